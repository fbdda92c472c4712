"""Runs the language model, and checks what it writes: its statements and its commands.

LangChain is loaded only if a model is configured.
"""
