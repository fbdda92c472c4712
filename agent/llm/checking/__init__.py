"""Checks the answer of a language model against its evidence, and has the model repair it."""
