"""Builds the services and the data sources from the settings, and checks them for `interlock doctor`."""
