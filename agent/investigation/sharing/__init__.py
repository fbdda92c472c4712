"""Lets people with equal rights share the reads of an investigation for a minute."""
