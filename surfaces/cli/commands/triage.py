"""The `interlock triage` command, which takes an alert and reports what is broken, since when, and why."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput
from interlock.surfaces.cli.options import RuntimeOptions, add_answer_options

if TYPE_CHECKING:
    from interlock.agent.intake.alerts.alert import Alert

MAX_LISTED_ALERTS = 20


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock triage alert.json --replay DIR\n"
    "  interlock triage --replay demo\n"
    "  amtool alert -o json | interlock triage - --pick 2"
)
@click.argument("alert", required=False, metavar="ALERT.json")
@click.option(
    "--pick", type=click.IntRange(min=1), metavar="N", help="Which alert to triage if the input has several."
)
@add_answer_options
def triage(
    alert: str | None,
    pick: int | None,
    cluster: str,
    source: RuntimeOptions,
    full: bool,
    chart: bool | None,
    as_json: bool,
) -> None:
    """Find the cause of an alert.

    The alert comes from a file, or from standard input with -. With --replay, the default is the recorded alert. The input is an Alertmanager or Grafana webhook payload,
    the output of `amtool alert -o json`, or a response of the Alertmanager or Prometheus API.
    """
    from interlock.surfaces.cli.view import print_progress_and_answer

    supplied_alert = _select_alert_from_file(alert, pick) if alert else None
    with source.open_runtime() as runtime:
        selected_alert = supplied_alert or runtime.recorded_alert()
        if selected_alert.note:
            click.echo(f"note: {selected_alert.note}", err=True)
        answer = print_progress_and_answer(
            runtime.triage(selected_alert, cluster=cluster), as_json=as_json, full=full, chart=chart
        )
        if answer.offers and not as_json:
            from interlock.surfaces.cli.offers import prompt_for_offered_change

            prompt_for_offered_change(runtime, answer)


def _select_alert_from_file(path: str, pick: int | None) -> Alert:
    """Read the alerts in a file, or on standard input if `path` is "-", and return one of them.

    If there are several, `pick` (counted from 1) or a prompt at the terminal selects one. Raises BadInput if
    the input cannot be read, if it has several alerts and none is selected, or if `pick` is too high.
    """
    from interlock.agent.intake.alerts.alert import format_alert_choices, parse_alerts
    from interlock.surfaces.cli.inputs import read_file_or_stdin

    if path == "-" and sys.stdin.isatty():
        click.echo("paste the alert, then press Ctrl-D on a line of its own", err=True)
    source_label = "the alert on standard input" if path == "-" else f"the alert {path}"
    alerts = parse_alerts(read_file_or_stdin(path, "the alert"), source_label)
    if pick is None and len(alerts) > 1:
        rows = format_alert_choices(alerts)
        omitted_note = (
            f"\n  and {len(rows) - MAX_LISTED_ALERTS} more" if len(rows) > MAX_LISTED_ALERTS else ""
        )
        alert_list = "\n  ".join(rows[:MAX_LISTED_ALERTS]) + omitted_note
        if path == "-" or not sys.stdin.isatty():
            raise BadInput(
                f"{source_label} is a list of {len(alerts)}", hint=f"choose one with --pick N\n  {alert_list}"
            )
        click.echo(f"  {alert_list}", err=True)
        pick = click.prompt("which alert", type=click.IntRange(1, len(alerts)), err=True)
    if (pick or 1) > len(alerts):
        raise BadInput(f"there is no alert {pick}: {source_label} holds {len(alerts)}")
    return alerts[(pick or 1) - 1]
