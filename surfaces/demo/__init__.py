"""The demo: the real gate, follow-up and audit log on a recorded cluster, apart from the user's own data."""
