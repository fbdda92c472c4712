"""`interlock chat`: opens a conversation in the terminal."""

from __future__ import annotations

import click

from interlock.core.errors import BadInput
from interlock.surfaces.cli.options import (
    RuntimeOptions,
    add_cluster_option,
    add_model_option,
    add_source_and_demo_options,
    is_interactive_terminal,
)


@click.command(
    epilog="\b\nExamples:\n  interlock\n  interlock chat --replay demo\n  interlock chat --continue"
)
@click.option("--continue", "continued", is_flag=True, help="Continue your last conversation.")
@add_cluster_option
@add_source_and_demo_options
@add_model_option
def chat(continued: bool, cluster: str, source: RuntimeOptions) -> None:
    """Open a conversation (the default on a terminal).

    Type help to see what you can ask. An evidence id such as E3 opens that evidence, Tab completes names, Ctrl-C
    stops a question, and Ctrl-D leaves.
    """
    if not is_interactive_terminal():
        raise BadInput(
            "`interlock chat` needs a terminal",
            hint="in a pipe or a script, use: COMMAND | interlock ask 'QUESTION'",
        )
    from interlock.surfaces.cli.chat.loop import run_chat

    run_chat(source, cluster, continued=continued)
