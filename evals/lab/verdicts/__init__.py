"""Whether the verdicts on fourteen fixes are true, on a real node with real Prometheus."""
