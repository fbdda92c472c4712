"""Asks a language model what a change will break. Its advice decides nothing, and is not signed."""
