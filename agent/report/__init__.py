"""What Interlock says without a language model: a fixed report, the triage of an alert, and a few fixed phrases.

It matches exact names, and never interprets a question.
"""
