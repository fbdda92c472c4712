"""Guesses what a question means from its words. Only the built-in model needs that."""
