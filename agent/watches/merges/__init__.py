"""Follows anyone's merge into the cluster, and judges the workloads that it changed. No model is called."""
