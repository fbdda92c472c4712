"""Reads which tools a request to a model offers, whole or by name."""

import re


def list_callable_tools(request):
    """Return the names of the tools in a request of OpenAI's chat API."""
    functions = {tool["function"]["name"]: tool["function"] for tool in request.get("tools") or ()}
    if indirect_tool := functions.pop("call_tool", None):
        signatures = indirect_tool["parameters"]["properties"]["name"]["description"]
        return {*functions, *re.findall(r"(?m)^([\w-]+)\(", signatures)}
    return set(functions)
