"""Benches: each measures one promise against a target and a peer."""
