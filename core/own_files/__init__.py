"""Reads the YAML files that people write for Interlock: settings, policies, tasks, requests and the like.

`reader` finds repeated keys and ambiguous values, `restrictions` decides what a repeated key means, and `mistakes`
warns or refuses. A file without a suspect value loads no pydantic, so that `interlock mcp` starts fast.
"""
