"""Object edits: their arguments, what they may touch, and how their difference is rated and shown."""
