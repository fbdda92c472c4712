"""The cluster connections of a runtime, with their history and cache."""
