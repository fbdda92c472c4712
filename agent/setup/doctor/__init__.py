"""The health checks of `interlock doctor`."""
