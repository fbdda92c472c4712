"""Runs the demo: a recording with approvals enabled, apart from the user's settings and state."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput
from interlock.surfaces.cli.options import RuntimeOptions, open_replay_folder

if TYPE_CHECKING:
    from pydantic import JsonValue

    from interlock.agent.runtime import Runtime

DEMO_RECORDING = "issuer_declines"


def print_demo_answer(source: RuntimeOptions, question: str, *, full: bool, shows_charts: bool) -> None:
    """Answer a question about the recording, and request the first fix that the answer offers."""
    from interlock.agent.answers.answer import parse_stored_answer
    from interlock.surfaces.cli.answer_layout import lay_out_answer
    from interlock.surfaces.cli.offers import request_and_print_offer
    from interlock.surfaces.cli.terminal_text import print_wrapped
    from interlock.surfaces.cli.view import show_progress_until_answer

    with open_demo_runtime(source, {}) as runtime:
        print_wrapped(f"> {question}", bold=True)
        click.echo()
        answer = parse_stored_answer(show_progress_until_answer(runtime.ask(question), lists_steps=False))
        click.echo("\n".join(lay_out_answer(answer, full=full, shows_charts=shows_charts)))
        if answer.offers:
            click.echo()
            request_and_print_offer(runtime, runtime.continue_last()[-1].number, 0, is_stored=False)


def triage_demo_alerts(runtime: Runtime) -> None:
    """Deliver the recording's alerts as a webhook would, and triage them. The demo has no language model."""
    from interlock.agent.incidents.client import IncidentClient
    from interlock.surfaces.alerts.background import create_incident_worker

    if runtime.replay is None or runtime.replay.alert is None:
        return
    try:
        alert = runtime.recorded_alert()
    except BadInput as error:
        click.echo(f"warning: the recording's alert is not triaged: {error.message}", err=True)
        return
    click.echo("triaging the recording's alert for the Incidents page", err=True)
    client = IncidentClient(runtime)
    intake = client.receive_alerts(alert.members or (alert,), runtime.principal)
    worker = create_incident_worker(runtime, client)
    for _ in intake.incidents:
        worker.run_next_due_job()


@contextmanager
def open_demo_runtime(source: RuntimeOptions, flags: dict[str, JsonValue]) -> Iterator[Runtime]:
    """Open a recording with changes enabled, in a temporary state folder.

    It has none of the user's settings or environment, so it has no cluster and no credential to write with.
    """
    from tempfile import TemporaryDirectory

    from interlock.agent.runtime import open_runtime
    from interlock.core.identity import local_principal
    from interlock.core.settings import Settings
    from interlock.core.settings.load import resolve_cache_dir

    if source.config or source.cluster_url or source.knowledge:
        raise BadInput(
            "--demo reads only a recording", hint="leave out --config, --cluster-url and --knowledge"
        )
    with (
        TemporaryDirectory(prefix="interlock-demo-") as state_dir,
        open_replay_folder(source.replay or DEMO_RECORDING) as replay_dir,
        open_runtime(
            Settings({**flags, "approvals": {"enabled": True, "solo": True}}),
            principal=local_principal(),
            replay=replay_dir,
            state_dir=Path(state_dir),
            cache_dir=resolve_cache_dir(os.environ),
            environment={},
        ) as runtime,
    ):
        yield runtime
