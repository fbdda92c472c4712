"""Executes each approved change once. No other package writes to a cluster."""
