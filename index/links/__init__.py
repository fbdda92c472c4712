"""From an alert to its page by the link that the team gave it: in the question, or in the alert's rule.

A link is only ever compared with what is indexed. Nothing is fetched from it.
"""
