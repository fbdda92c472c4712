"""The action that runs several others as its steps."""
