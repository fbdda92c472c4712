"""Asks the demo's question with default settings, for each provider and case. Keys are fake, and all is on loopback."""

from __future__ import annotations

import os
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager
from functools import partial

import click

from evals.bench.report import Figure, report
from evals.prove.providers.cases import CASES, FINAL_TEXT, Case, Json, Outcome
from interlock.agent.answers.events import AnswerEvent, TurnEvent
from interlock.agent.runtime import Runtime
from interlock.core.messaging.events import StatusEvent, ToolFinished
from interlock.core.settings.load import resolve_cache_dir
from interlock.surfaces.demo.runtime import open_demo_runtime
from tests.fakes.model_providers import AWS_KEY_ID, KEY, standing_in
from tests.support.demo import QUESTION
from tests.support.model_conversation import ScriptedConversation
from tests.support.model_settings import MODELS, build_agent_section

PROVIDERS = ("openai", "azure", "anthropic", "bedrock", "gemini")
"""These get every case. The other ways to reach a model get only the conversation."""
_CONVERSATION = "a conversation of three turns"
_MODEL_NAME_AT_PROVIDER = {"azure": {"name": "gpt-6"}}
"""This deployment gets the Responses API, in whose streams Azure throttles."""


@click.command()
@click.option(
    "--provider", "providers", multiple=True, default=tuple(MODELS), type=click.Choice(tuple(MODELS))
)
@click.option("--case", "case_text", default="", help="Run only the cases whose name has this text.")
def main(providers: Sequence[str], case_text: str) -> None:
    """Check that each case ends in the model's answer. It takes at least three minutes."""
    figures = run_cases(providers, case_text)
    report(figures)
    sys.exit(0 if figures and all(figure.holds for figure in figures) else 1)


def run_cases(providers: Sequence[str], case_text: str) -> list[Figure]:
    """Start each case when the one before it waits or ends. First reads that share a core would time out."""
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    figures = [_run_conversation(provider) for provider in providers if case_text in _CONVERSATION]
    main_providers = [provider for provider in providers if provider in PROVIDERS]
    runs = [(provider, case) for case in CASES for provider in main_providers if case_text in case.name]
    futures = []
    with ThreadPoolExecutor(len(runs) + 1) as pool:
        for provider, case in runs:
            idle = threading.Event()
            futures.append(pool.submit(_run_case, provider, case, idle.set))
            futures[-1].add_done_callback(partial(_set_event, idle))
            idle.wait()
    return figures + [future.result() for future in futures]


def _set_event(event: threading.Event, _: object) -> None:
    event.set()


def _open_demo(provider: str, url: str) -> AbstractContextManager[Runtime]:
    section = build_agent_section(provider, url, **_MODEL_NAME_AT_PROVIDER.get(provider, {}))
    if provider == "anthropic":
        del section["models"]  # as in the README: only the model's name, and its key in the environment
    return open_demo_with_model(section, url)


@contextmanager
def open_demo_with_model(section: Json, url: str) -> Iterator[Runtime]:
    with tempfile.TemporaryDirectory(prefix="providers-") as state_dir:
        environment = {
            "PATH": os.environ["PATH"],
            "INTERLOCK_STATE_DIR": state_dir,
            "INTERLOCK_CACHE_DIR": str(resolve_cache_dir(os.environ)),
            "MODEL_KEY": KEY,
            "ANTHROPIC_API_KEY": KEY,
            "ANTHROPIC_API_URL": url,
            "AWS_ACCESS_KEY_ID": AWS_KEY_ID,
            "AWS_SECRET_ACCESS_KEY": "stand-in-aws-secret",
        }
        with open_demo_runtime({"agent": section}, environment=environment) as runtime:
            yield runtime


def _run_conversation(provider: str) -> Figure:
    conversation = ScriptedConversation()
    with standing_in(conversation.choose_reply) as server, _open_demo(provider, server.url) as runtime:
        problems = conversation.ask_questions(runtime) + server.refused
        server.signature_errors.clear()  # They are among the refusals.
    name = f"{provider}, {_CONVERSATION}"
    click.echo(f"{name}: {'; '.join(problems) or 'answered'}", err=True)
    return Figure(name, len(problems), "problems", "0", peer="", holds=not problems)


def _run_case(provider: str, case: Case, on_wait: Callable[[], None]) -> Figure:
    with standing_in(case.build_script(on_wait)) as server, _open_demo(provider, server.url) as runtime:
        outcome = collect_outcome(list(runtime.ask(QUESTION)))
    answer = outcome.answer
    problems = [*server.refused, *outcome.tool_errors, *answer["notices"]]
    if answer["mode"] != runtime.limits.model or FINAL_TEXT not in answer["answer"]:
        problems.append("the answer is not the model's")
    if not case.holds(outcome):
        problems.append("the condition of the case does not hold")
    name = f"{provider}, {case.name}"
    click.echo(f"{name}: {'; '.join(problems) or 'answered'} {answer['usage']}", err=True)
    return Figure(name, len(problems), "problems", "0", peer="", holds=not problems)


def collect_outcome(events: Sequence[TurnEvent]) -> Outcome:
    tool_calls = [event for event in events if isinstance(event, ToolFinished)]
    return Outcome(
        answer=next(
            event.answer.model_dump(mode="json") for event in events if isinstance(event, AnswerEvent)
        ),
        statuses=[event.text for event in events if isinstance(event, StatusEvent)],
        tool_errors=[f"{call.tool}: {call.error}" for call in tool_calls if call.error],
        tool_names=[call.tool for call in tool_calls],
    )
