"""Offers turn the next step of an answer into a change request that one button press submits.

An offer only requests a change. People approve or reject the change elsewhere.
"""
