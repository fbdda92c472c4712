"""What lies behind the root of a chain: a change, or a setting. Every cause needs an edge; time alone is a coincidence."""
