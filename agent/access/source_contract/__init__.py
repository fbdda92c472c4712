"""The contract that every data source implements, and the registry of the sources in `agent/setup/sources`."""
