"""Judges what a command does: it reads, changes or destroys. Whatever no rule covers is unknown.

This is advice for a reader, not a guard. A script or an alias can hide any effect.
"""
