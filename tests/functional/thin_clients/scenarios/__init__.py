"""The scenarios that run.py runs."""
from . import access, ending, failing_over, finding, odd_http, outages, picking, preservation, readme, registering, releases, returning, watching

MODULES = (registering, returning, readme, outages, finding, preservation, failing_over, picking, releases, watching, access, ending, odd_http)
