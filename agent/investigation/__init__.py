"""Reads what a report or a language model needs to know about a fault: names, typed facts and the initial context."""
