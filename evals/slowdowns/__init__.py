"""Measures on public data how often traces and metrics put the faulty service first."""
