"""Finds what the API server would refuse in one object, without a server. Text that is filled in later passes."""
