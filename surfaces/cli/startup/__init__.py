"""Tunes the process of a command for a fast start. A program that uses the Python API is left alone."""
