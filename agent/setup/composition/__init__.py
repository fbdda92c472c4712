"""Builds the services of a `Runtime` from the settings. `agent/runtime.py` is the entry point."""
