"""A package, so that its control plane stops after these tests. An idle one still uses the processor."""
