"""Parses the commands in an answer, warns of what they destroy, checks them against the cluster, and offers
them as requests.

No command is run.
"""
