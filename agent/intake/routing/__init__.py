"""Decides which clusters a question is about."""
