"""Faults that recur, look alike, or leave no evidence: Interlock beside a shell that keeps notes."""
