"""Compares our rendered objects with those that real Argo CD deploys."""
