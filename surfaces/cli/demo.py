"""Prints the demo's story in the terminal: the first request, the way on, and the measured recovery."""

from __future__ import annotations

import shlex
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.surfaces.cli.terminal_text import print_wrapped
from interlock.surfaces.demo.roles import APPROVER
from interlock.surfaces.demo.wording import RECORDING_NOTICE, list_approval_arguments

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime

OTHER_COMMANDS = {
    "A runbook": "ask --demo 'how do I void authorisations?'",
    "Logs": "logs --demo acquirer -n wisteria --grep approved --limit 5",
    "Terraform": "review --demo",
    "An IDE": "mcp install --demo --client vscode",
    "A browser": "serve --demo --open",
}


def print_demo_question(runtime: Runtime, question: str) -> None:
    """Say that the cluster is a recording, and print its alert while that fires, and the question."""
    from interlock.core.process import sandbox_problem

    if runtime.demo:
        print_wrapped(RECORDING_NOTICE, dim=True)
        if problem := sandbox_problem():
            print_wrapped(
                f"No commit can be cited, because Git is read only in a sandbox: {problem}.", dim=True
            )
        if not runtime.demo.state_file.read().is_fixed:
            alert = runtime.recorded_alert()
            print_wrapped(f"Alert {alert.name}: {alert.summary}", colour="red")
        click.echo()
    print_wrapped(f"> {question}", bold=True)
    click.echo()


def explain_skipped_request(runtime: Runtime, question: str) -> str:
    """Return why the fix that an answer offers is not requested, or '' if it is."""
    if runtime.demo is None or runtime.approvals is None:
        return ""
    client = runtime.approvals.change_client
    if client.read_halt_reason():
        return f"changes are halted until `{format_program_name()} resume --demo`."
    if question == runtime.demo.recording.incident.question:
        return ""
    if client.list_visible_changes(runtime.principal, states=("REQUESTED", "PROPOSED")):
        return f"a change is already open; `{format_program_name()} proposals --demo` lists it."
    return ""


def print_approval_command(change_id: str, digest: str) -> None:
    """Print the command with which the user approves a proposal in the second role."""
    print_wrapped(f"You asked for it, so you are refused unless you add --as {APPROVER}:")
    parts = [f"  {format_program_name()}", *list_approval_arguments(change_id, digest)]
    width = shutil.get_terminal_size().columns if sys.stdout.isatty() else sys.maxsize
    click.echo(format_shell_lines(parts, width))


def format_shell_lines(parts: Sequence[str], width: int) -> str:
    """Join the parts of a command. If it is too wide, break it between parts, so that it still pastes as one."""
    lines = [parts[0]]
    for part in parts[1:]:
        if len(f"{lines[-1]} {part} \\") < width:
            lines[-1] += f" {part}"
        else:
            lines.append(f"    {part}")
    return " \\\n".join(lines)


def print_other_commands() -> None:
    click.echo("\nAlso try:")
    for title, arguments in OTHER_COMMANDS.items():
        click.echo(f"  {title:<10} {format_program_name()} {arguments}")


def print_recovery_reports(runtime: Runtime, change_id: str) -> None:
    """Print what the follow-up measured, with its chart, and the command that checks the audit log."""
    from interlock.agent.changes.follow_up.report import list_follow_up_turns
    from interlock.surfaces.cli.answer_layout import lay_out_chart

    for turn in list_follow_up_turns(runtime, change_id):
        answer = turn.answer
        for chart in answer.charts:
            click.echo()
            print_wrapped(answer.brief)
            click.echo("\n".join(["", *lay_out_chart(chart)]))
    click.echo()
    print_wrapped(RECORDING_NOTICE, dim=True)
    click.echo(f"Check the record: {format_program_name()} audit verify --demo")


def format_program_name() -> str:
    """Return the command that starts this program from the user's shell."""
    program = Path(sys.argv[0])
    program_on_path = shutil.which("interlock")
    if program.name != "interlock" or (program_on_path and Path(program_on_path).samefile(program)):
        return "interlock"
    return shlex.quote(sys.argv[0])
