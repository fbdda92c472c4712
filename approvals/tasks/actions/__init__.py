"""The action that starts a task."""
