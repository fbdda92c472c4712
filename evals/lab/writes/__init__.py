"""Tasks in the format of k8s-ai-bench, done through Interlock and graded by their own scripts."""
