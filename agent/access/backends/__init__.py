"""Adapters between the agent and metrics, platforms, model registries and executed changes."""
