"""Whether each statement of the verdicts on ten fixes is true, on a real node with real Prometheus."""
