"""Whether a reader who sees only the Slack card refuses a harmful change, and approves its harmless twin."""
