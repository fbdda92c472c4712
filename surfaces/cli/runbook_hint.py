"""Tells a person in a terminal that a search covered none of their own pages."""

import click


def print_runbook_hint() -> None:
    click.echo(
        "hint: your runbooks are not connected, so any page above is a general one that ships with Interlock;"
        " add `--knowledge .`, or put `knowledge: {folders: [.]}` into interlock.yaml",
        err=True,
    )
