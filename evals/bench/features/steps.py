"""The ways to call Interlock or a peer. Each returns the CPU seconds and the output of one call."""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable
from dataclasses import dataclass
from string import Template
from typing import NamedTuple

from evals.bench.features.site import Site, WrongAnswerError


class Sample(NamedTuple):
    """One call."""

    cpu_seconds: float
    output: str


@dataclass(frozen=True)
class Step[AnySite: Site]:
    """`name` is the interface, or the peer. A warm step calls a running server, whose first call is not counted."""

    name: str
    take_sample: Callable[[AnySite], Sample]
    is_warm: bool = False


def fill_facts(text: str, site: Site) -> str:
    """Replace each `$name` that is a fact of the site."""
    return Template(text).safe_substitute(site.facts)


def run_command(arguments: str) -> Step[Site]:
    """Start `interlock` once. The start counts."""
    return run_peer("command", f"interlock {arguments}")


def run_peer(name: str, command: str) -> Step[Site]:
    def take_sample(site: Site) -> Sample:
        read_stopwatch = site.start_stopwatch()
        output = site.run_program(shlex.split(fill_facts(command, site)))
        return Sample(read_stopwatch(), output)

    return Step(name, take_sample)


def call_tool(tool: str, **arguments: object) -> Step[Site]:
    """Call a tool of a running `interlock mcp`. `$call` differs in each call, for a tool that caches results."""

    def take_sample(site: Site) -> Sample:
        client = site.mcp_client
        site.facts["call"] = int(str(site.facts.get("call", 1))) + 1
        read_stopwatch = site.start_stopwatch(site.mcp_process.pid)
        answer = client.call(tool, json.loads(fill_facts(json.dumps(arguments), site)))
        if answer.failed:
            raise WrongAnswerError(answer.text)
        return Sample(read_stopwatch(), answer.text)

    return Step("MCP", take_sample, is_warm=True)
