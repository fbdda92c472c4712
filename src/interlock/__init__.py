"""Interlock: it can look at everything and move nothing without a signature.

The Python API is described in docs/reference/python.md. It loads on first use, so that the command line starts fast.
"""

from importlib import import_module

from interlock.core.vendor_calls import disable_vendor_calls

__version__ = "0.8.0"

_API_MODULES = {
    "Client": "interlock.surfaces.python_api",
    "InterlockError": "interlock.core.errors",
    "connect": "interlock.surfaces.python_api",
}


def __getattr__(name: str) -> object:
    if name not in _API_MODULES:
        raise AttributeError(f"module 'interlock' has no attribute {name!r}")
    return getattr(import_module(_API_MODULES[name]), name)


disable_vendor_calls()
