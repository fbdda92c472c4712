"""Rates a change by its effect, from the objects before and after, whichever way the change arrives.

It reads nothing itself. Whether a harmful change is refused or needs more approvers is for its callers to decide.
"""
