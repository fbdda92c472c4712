"""The billed and the cached tokens of a simple question and of a conversation, with a team's full settings.

    python -m evals run bench-tokens

The settings are those of bench-question-cost, with the demo's repository. Anthropic's library asks a scripted
stand-in, which counts a token for 2.7 bytes and caches as Anthropic documents. A refused request is not billed.
"""

from __future__ import annotations

import os
import shutil
import tempfile
from collections import deque
from collections.abc import Iterator, Sequence
from pathlib import Path

import click

from evals.bench.question_cost import serve_team_systems
from evals.bench.report import Figure, report
from evals.places import ROOT
from evals.runner import answered, opened
from interlock.core.settings import Settings
from interlock.core.settings.load import resolve_cache_dir
from tests.fakes.model_billing import Meter, Usage
from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import KEY, standing_in
from tests.support.model_conversation import ScriptedConversation, read_tools
from tests.support.model_settings import build_agent_section

_SIMPLE_QUESTIONS = {
    "a simple question, cold cache": "how many replicas does checkout-api have in prod?",
    "a simple question, warm cache": "how many replicas does ledger-api have in prod?",
}


@click.command(help=__doc__)
def main() -> None:
    """Measure and report."""
    conversation = ScriptedConversation()
    with (
        tempfile.TemporaryDirectory() as folder,
        serve_team_systems() as (_, sections),
        standing_in(conversation.choose_reply) as server,
    ):
        repository = shutil.copytree(ROOT / "replay" / "demo" / "company", Path(folder, "company"))
        sections["knowledge"] = {"folders": [str(repository)]}
        sections["agent"] = build_agent_section("anthropic", server.url)
        environment = {"PATH": os.environ["PATH"], "MODEL_KEY": KEY, "STUB_KEY": "not-a-key"}
        cache = resolve_cache_dir(os.environ)
        settings = Settings(sections)
        with opened(Path(folder), None, cache=cache, environment=environment, settings=settings) as runtime:
            if problems := conversation.ask_questions(runtime):
                raise click.ClickException("; ".join(problems))
            figures = list(_iter_token_figures("three turns, cold cache", server.usages))
            server.meter = Meter()
            for name, question in _SIMPLE_QUESTIONS.items():
                server.usages.clear()
                conversation.replies = deque([Answer("It has several replicas [LAST].")])
                answered(runtime, question)
                figures += _iter_token_figures(name, server.usages)
    tool_count = len(read_tools(server.requests[0].body))
    report([*figures, Figure("tools in each request", tool_count, "tools", "none", peer="", holds=True)])


def _iter_token_figures(name: str, usages: Sequence[Usage]) -> Iterator[Figure]:
    tokens_by_kind = {
        "input": sum(usage.input for usage in usages),
        "of these, read from the cache": sum(usage.cached for usage in usages),
        "of these, written to the cache": sum(usage.written for usage in usages),
    }
    for kind, tokens in tokens_by_kind.items():
        yield Figure(f"{name}: {kind}", tokens, "tokens", "none", peer=f"{len(usages)} calls", holds=True)
