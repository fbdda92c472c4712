"""`interlock demo`: starts the demo anew, and asks its first question."""

from __future__ import annotations

import click

from interlock.surfaces.cli.commands.ask import ask
from interlock.surfaces.cli.options import add_model_option

_QUESTION = "why are all payments in wisteria declined?"


@click.command("demo", epilog="\b\nExamples:\n  interlock demo\n  interlock demo --full")
@click.option("--full", is_flag=True, help="Print the whole answer, with its timeline and evidence.")
@add_model_option
@click.pass_context
def start_demo(context: click.Context, full: bool, model: str) -> None:
    """Try Interlock on a recorded incident.

    It needs no cluster, no key and no network. The demo starts anew, finds the cause, requests the fix, and
    prints the command with which you approve it. Other commands join the demo with --demo.
    """
    context.invoke(ask, question=(_QUESTION,), reset_demo=True, full=full, model=model)
