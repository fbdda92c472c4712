"""Reads the YAML files that people write for Interlock: settings, policies, tasks, requests and the like.

`reader` refuses repeated keys and finds ambiguous values, and `mistakes` warns of those or refuses them.
A file without a suspect value loads no pydantic, so that `interlock mcp` starts fast.
"""
