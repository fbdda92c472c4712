"""Finds the sentences and citations of a text, and looks up its numbers, names and quotations in evidence."""
