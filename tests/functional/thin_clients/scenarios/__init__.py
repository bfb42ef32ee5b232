"""The scenarios that run.py runs."""
from . import access, ending, failing_over, finding, picking, preservation, readme, registering, watching

MODULES = (registering, readme, finding, preservation, failing_over, picking, watching, access, ending)
