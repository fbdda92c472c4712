"""Follows a change from its request until its symptom has stayed gone.

This package only reads and reports. It never decides on a change and never changes a cluster.
"""
