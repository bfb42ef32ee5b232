"""The scenarios that run.py runs."""
from . import access, ending, failing_over, finding, odd_http, picking, preservation, readme, registering, watching

MODULES = (registering, readme, finding, preservation, failing_over, picking, watching, access, ending, odd_http)
