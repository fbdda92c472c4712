"""`interlock ask`: answers a question and shows the evidence."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput
from interlock.surfaces.cli.options import RuntimeOptions, add_answer_options
from interlock.surfaces.cli.runbook_hint import print_runbook_hint
from interlock.surfaces.cli.startup.first_status import load_code_with_status

if TYPE_CHECKING:
    from interlock.agent.answers.answer import Answer
    from interlock.agent.runtime import Runtime


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock ask 'why is deployment checkout-api not ready in shop?'\n"
    "  interlock ask --replay demo 'how is ledger-api?'\n"
    "  interlock ask --demo 'why are all payments in wisteria declined?'\n"
    "  kubectl logs web-0 | interlock ask 'why does it crash?'\n"
    "  interlock ask E3                 open evidence E3 of the last answer\n"
    "\n\b\nWith a language model:\n"
    "  interlock ask --continue 'and which code sets that?'\n"
    "  interlock ask 'give the API 3 replicas in staging' && interlock ask --patch | git apply\n"
    "  interlock ask --full 'why is checkout slow?'"
)
@click.argument("question", nargs=-1)
@click.option("--continue", "continued", is_flag=True, help="Continue your last conversation.")
@click.option(
    "--input",
    "input_paths",
    multiple=True,
    metavar="FILE",
    help="Attach a text file or screenshot as evidence (repeatable); `-` waits for standard input to end. Piped text is attached without this.",
)
@click.option(
    "--patch",
    "prints_patch",
    is_flag=True,
    help="Print the last draft of your last conversation, for `git apply`.",
)
@click.option(
    "--csv", "csv_id", metavar="ID", help="Print a table of your last conversation, such as E3, as CSV."
)
@add_answer_options
def ask(
    question: tuple[str, ...],
    continued: bool,
    input_paths: tuple[str, ...],
    csv_id: str | None,
    prints_patch: bool,
    cluster: str,
    source: RuntimeOptions,
    full: bool,
    chart: bool | None,
    as_json: bool,
) -> None:
    """Ask one question, also about piped text.

    Every statement in the answer cites its evidence. `interlock ask help` lists what you can ask here.
    Without a language model, you get a fixed report on the namespaces and workloads that you name.
    """
    text = " ".join(question).strip()
    if csv_id:
        _print_last_table(source, csv_id.upper(), has_other_request=bool(text or as_json or prints_patch))
        return
    if prints_patch:
        _print_last_patch(source, has_other_request=bool(text or as_json))
        return
    if not text:
        raise BadInput("the question is empty", hint="interlock ask 'what is wrong in namespace shop?'")
    if not as_json:
        load_code_with_status("interlock.agent.runtime", "interlock.agent.turn.conversation")
    from interlock.agent.intake.model import Question
    from interlock.surfaces.cli.evidence_view import parse_evidence_request, print_evidence
    from interlock.surfaces.cli.piped_input import read_question_input
    from interlock.surfaces.cli.view import print_progress_and_answer

    with source.open_runtime() as runtime:
        if not as_json and (evidence_request := parse_evidence_request(text)):
            answers = [turn.answer for turn in runtime.continue_last()]
            print_evidence(runtime, answers, evidence_request)
            return
        if source.demo_role and not (continued or input_paths or cluster or as_json):
            _tell_demo_story(runtime, text, full=full, shows_charts=chart is not False)
            return
        quotes = tuple(quote for path in input_paths or [None] for quote in read_question_input(path, text))
        user_question = Question(text, runtime.principal, cluster=cluster, quotes=quotes)
        answer = print_progress_and_answer(
            runtime.ask(user_question, continued=continued), as_json=as_json, full=full, chart=chart
        )
        if not as_json:
            _require_source_for_answer(runtime, answer)
            _label_shipped_runbooks(runtime, answer)
        if not as_json and (proposal := answer.note):
            from interlock.surfaces.cli.notes import prompt_for_note

            prompt_for_note(runtime, proposal)
        if answer.offers and not as_json:
            from interlock.surfaces.cli.offers import prompt_for_offered_change

            prompt_for_offered_change(runtime, answer)


def _tell_demo_story(runtime: Runtime, question: str, *, full: bool, shows_charts: bool) -> None:
    """Answer a question, and request the first fix that the answer offers, if that is due. It never waits for input."""
    from interlock.surfaces.cli.answer_layout import lay_out_answer
    from interlock.surfaces.cli.demo import explain_skipped_request, print_demo_question, print_other_commands
    from interlock.surfaces.cli.offers import request_and_print_offer
    from interlock.surfaces.cli.view import show_progress_until_answer

    print_demo_question(runtime, question)
    answer = show_progress_until_answer(runtime.ask(question), lists_steps=False)
    click.echo("\n".join(lay_out_answer(answer, full=full, shows_charts=shows_charts)))
    if not answer.offers:
        return
    click.echo()
    if reason := explain_skipped_request(runtime, question):
        click.echo(f"Nothing was requested: {reason}")
        return
    request_and_print_offer(
        runtime, runtime.continue_last()[-1].reference, 0, is_stored=runtime.demo is not None
    )
    if runtime.demo:
        print_other_commands()


def _print_last_patch(source: RuntimeOptions, *, has_other_request: bool) -> None:

    if has_other_request:
        raise BadInput(
            "--patch takes no question or --json", hint="ask for the change first, and read its preview"
        )
    with source.open_runtime() as runtime:
        drafts = [draft for turn in runtime.continue_last() if (draft := turn.answer.draft)]
    if not drafts:
        raise BadInput(
            "your last conversation has no draft", hint="interlock ask 'give the API 3 replicas in staging'"
        )
    if drafts[-1].patch_refusal:
        raise BadInput(drafts[-1].patch_refusal)
    click.echo(drafts[-1].patch.encode(), nl=False)


def _print_last_table(source: RuntimeOptions, display_id: str, *, has_other_request: bool) -> None:
    from interlock.surfaces.result_tables import render_csv

    if has_other_request:
        raise BadInput("--csv takes no question, --json or --patch", hint="ask for the table first")
    with source.open_runtime() as runtime:
        answers = [turn.answer for turn in runtime.continue_last()]
    tables_by_id = {table.display_id: table for answer in answers for table in answer.tables}
    if display_id not in tables_by_id:
        hint = f"it has {', '.join(tables_by_id)}" if tables_by_id else "ask for the table first"
        raise BadInput(f"your last conversation has no table {display_id}", hint=hint)
    click.echo(render_csv(tables_by_id[display_id]).encode(), nl=False)


def _require_source_for_answer(runtime: Runtime, answer: Answer) -> None:
    """Raise BadInput if the answer looked for evidence and found none because nothing is configured."""
    from interlock.agent.turn.capabilities import has_any_source

    if runtime.clusters.names or answer.evidence or not (answer.usage.tool_calls or answer.needs_cluster):
        return
    if not has_any_source(runtime.sources, runtime.calls(runtime.principal, "")):
        raise BadInput(
            "no cluster is configured",
            hint="run `interlock init`, or add --replay demo to try a recorded incident",
        )


def _label_shipped_runbooks(runtime: Runtime, answer: Answer) -> None:
    if answer.find_last_evidence("runbook_search") and not (runtime.replay or runtime.knowledge.folders):
        print_runbook_hint()
