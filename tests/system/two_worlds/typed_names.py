"""Puts an invented name into each text argument of a tool, and says where the result makes too much of it."""

import random

from interlock.core.errors import InterlockError
from interlock.tools.registry import build_tool_schema, load_all_tools
from tests.support.statement_checks import list_unsupported_values
from tests.system.two_worlds.plain_calls import PLAIN_CALLS
from tests.system.two_worlds.world import use_environment

UNFILTERED_ARGUMENTS = {("cloud_resources", "metrics")}
"""The stand-in answers this with data for every name."""


def iter_invented_arguments(tool, name):
    for argument, schema in build_tool_schema(load_all_tools()[tool])["properties"].items():
        if (tool, argument) in UNFILTERED_ARGUMENTS:
            continue
        if schema.get("type") == "string":
            yield {argument: name}
        elif schema.get("items", {}).get("type") == "string":
            yield {argument: [name]}


def iter_trusted_echoes(world, tool, seed):
    """Yield the calls whose result supports a statement about a name that no source has."""
    name = f"qzx-{random.Random(f'{tool} {seed}').randrange(1000, 9999)}"
    plain_arguments, _ = PLAIN_CALLS[tool][seed % len(PLAIN_CALLS[tool])]
    for arguments in iter_invented_arguments(tool, name):
        try:
            with use_environment(world.stage):
                evidence = world.client.call_tool(tool, **plain_arguments | arguments)
        except InterlockError:
            continue
        if name not in list_unsupported_values(f"The calls go to {name}.", evidence):
            yield arguments, evidence.text[:200]
