"""Prints the result of a tool for the commands that call one tool without a model."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import click

if TYPE_CHECKING:
    from interlock.core.evidence.model import Evidence


def print_report(evidence: Evidence, *, as_json: bool) -> None:
    """Print the whole text, and its limits on standard error. As JSON, print the data with a `limits` field."""
    if as_json:
        report = evidence.data if isinstance(evidence.data, dict) else {}
        click.echo(json.dumps({**report, "limits": list(evidence.limits)}))
        return
    click.echo(evidence.full_text)
    for limit in evidence.limits:
        click.echo(f"limit: {limit}", err=True)
