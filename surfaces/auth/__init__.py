"""Authentication over HTTP: sign-in, sessions, tokens, and the checks that run before every request."""
