"""Kubernetes' own rules as pure functions, so that diagnoses, reviews and listings agree."""
