"""The version of this package."""

__version__ = "0.8.0"  # flit_core looks for this name
VERSION = __version__
