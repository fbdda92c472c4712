"""Decides who may see an answer, which data may reach a hosted model, and which credentials are masked."""
