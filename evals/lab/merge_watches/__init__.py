"""Merges by a person, followed on a real cluster."""
