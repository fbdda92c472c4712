"""`interlock feedback`: rates an answer, lists the ratings, and creates an eval case from a bad answer."""

from __future__ import annotations

import json
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.surfaces.cli.options import RuntimeOptions, add_data_source_options, add_json_option

if TYPE_CHECKING:
    from interlock.agent.team.feedback import Rating


@click.group(
    epilog="\b\nExamples:\n"
    "  interlock feedback up\n"
    "  interlock feedback down 'the cause was the memory limit, not the image'\n"
    "  interlock feedback list --rating down\n"
    "  interlock feedback case fb_1f0c9a52 cases/ --need 'memory limit'"
)
def feedback() -> None:
    """Rate answers, list the ratings, and turn a bad answer into an eval case."""


def _register_rating_command(rating: Rating, help_text: str, example: str) -> None:
    @feedback.command(
        rating, help=help_text, epilog=f"\b\nExample:\n  interlock feedback {rating} '{example}'"
    )
    @click.argument("reason", nargs=-1)
    @add_data_source_options
    @add_json_option
    def rate(reason: tuple[str, ...], source: RuntimeOptions, as_json: bool) -> None:
        from interlock.agent.team.feedback import FeedbackClient

        with source.open_runtime() as runtime:
            client, principal = FeedbackClient(runtime), runtime.principal
            stored_feedback = client.rate_answer(
                principal, client.get_own_conversation_turn(principal), rating, " ".join(reason), "terminal"
            )
        confirmation = f"{stored_feedback.id}: {rating} for your answer to: {escape_invisible_chars(stored_feedback.question)}"
        click.echo(json.dumps(stored_feedback.to_json()) if as_json else confirmation)


_register_rating_command("up", "Rate your last answer as good.", "found it at once")
_register_rating_command(
    "down", "Rate your last answer as bad, and give the reason.", "the cause was the memory limit"
)


@feedback.command("list", epilog="\b\nExample:\n  interlock feedback list --rating down --json")
@click.option("--rating", type=click.Choice(["up", "down"]), help="Only ratings of this kind.")
@click.option("--limit", type=click.IntRange(1, 500), default=20, show_default=True)
@add_data_source_options
@add_json_option
def list_feedback(rating: Rating | None, limit: int, source: RuntimeOptions, as_json: bool) -> None:
    """List your ratings, newest first. Members of team.reviewers see everyone's ratings."""
    from interlock.agent.team.feedback import FeedbackClient

    with source.open_runtime() as runtime:
        client, principal = FeedbackClient(runtime), runtime.principal
        ratings, is_reviewer = (
            client.list_recent_feedback(principal, rating=rating, limit=limit),
            client.is_reviewer(principal),
        )
    if as_json:
        click.echo(json.dumps({"feedback": [stored_feedback.to_json() for stored_feedback in ratings]}))
        return
    for stored_feedback in ratings:
        header = f"{stored_feedback.id}  {stored_feedback.at[:10]}  {stored_feedback.rating:4}  {stored_feedback.principal}  {stored_feedback.reason}".rstrip()
        click.echo(
            escape_invisible_chars(
                f"{header}\n  asked: {stored_feedback.question}\n  said:  {stored_feedback.brief}"
            )
        )
    if not ratings:
        click.echo("no feedback")
    if not is_reviewer:
        click.echo(f"note: only your own is shown; add {principal.id} to team.reviewers to see all", err=True)


@feedback.command(
    epilog="\b\nExample:\n  interlock feedback case fb_1f0c9a52 cases/ -n shop --need 'memory limit' --need 64Mi"
)
@click.argument("id")
@click.argument("folder", metavar="DIR", type=click.Path(path_type=Path))
@click.option(
    "--need", multiple=True, metavar="REGEX", help="A pattern that a correct answer must match (repeatable)."
)
@click.option(
    "-n",
    "--namespace",
    "namespaces",
    multiple=True,
    help="Record only this namespace (repeatable; default: all).",
)
@add_data_source_options
def case(
    id: str, folder: Path, need: tuple[str, ...], namespaces: tuple[str, ...], source: RuntimeOptions
) -> None:
    """Write a rated answer to DIR/ID as an eval case, with a redacted recording of the cluster as it is now."""
    from interlock.agent.access.source_contract.registry import plan_recording_parts
    from interlock.agent.access.source_contract.source import RecordingRequest, RecordPart
    from interlock.agent.team.cases import write_eval_case
    from interlock.agent.team.feedback import FeedbackClient

    print_progress = partial(click.echo, err=True)
    with source.open_runtime() as runtime:

        def plan_parts(cluster: str) -> dict[str, RecordPart]:
            if runtime.replay:  # the live stores of the settings say nothing about a recorded cluster
                return {}
            request = RecordingRequest(
                settings=runtime.settings,
                environment=runtime.environment,
                cluster=cluster,
                namespaces=namespaces,
                optional_parts=frozenset(),
                open_runtime=lambda: nullcontext(runtime),
                report=print_progress,
            )
            return plan_recording_parts(request)

        stored_feedback = FeedbackClient(runtime).get(runtime.principal, id)
        case_path = write_eval_case(
            runtime,
            runtime.principal,
            stored_feedback,
            folder,
            required_patterns=need,
            namespaces=namespaces,
            progress=print_progress,
            plan_parts=plan_parts,
        )
    click.echo(
        f"wrote {case_path}: the cluster as it is now; the answer is of {stored_feedback.turn.at[:16]} UTC"
    )
    click.echo(f"next, in a checkout of Interlock: python -m evals run feedback {folder}")
