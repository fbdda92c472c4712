"""Prints the output of `interlock logs --patterns`: each pattern with its count, its trend and an example
line.
"""

from __future__ import annotations

import json
import os
from typing import TYPE_CHECKING

import click

from interlock.core.formats.json_view import view_json

if TYPE_CHECKING:
    from interlock.core.evidence.model import Evidence

_TREND_COLOURS = {"new": "red", "surging": "yellow"}


def print_log_patterns(evidence: Evidence, *, as_json: bool) -> None:
    """Print the result of `log_search` with `patterns`: each pattern with its example, or one JSON object per
    line.
    """
    search_result = view_json(evidence.data)
    rows = search_result.get_children("patterns")
    if as_json:
        for row in rows:
            click.echo(json.dumps(dict(row.raw), ensure_ascii=False))
        return
    if not rows:
        click.echo(evidence.text, err=True)
        return
    click.echo(
        f"{search_result.get_text('read')} lines, {search_result.get_text('before')} in as long a time before",
        err=True,
    )
    colour = False if "NO_COLOR" in os.environ else None
    for row in rows:
        trend = row.get_text("trend")
        trend_label = click.style(f"{trend:<8}", fg=_TREND_COLOURS.get(trend), bold=True)
        click.echo(
            f"{row.get_text('count'):>7} {row.get_text('share'):>5} % {trend_label}{row.get_text('pattern')}",
            color=colour,
        )
        time_range = " to ".join(dict.fromkeys(row.get_text(key) or "-" for key in ("first", "last")))
        example = f"{time_range}, {row.get_text('path')}:{row.get_text('line')} {row.get_text('example')}"
        click.echo(click.style(f"{'':24}{example}", dim=True), color=colour)
        if origins := "; ".join(f"{name}: {values}" for name, values in row.get_string_map("from").items()):
            click.echo(click.style(f"{'':24}{origins}", dim=True), color=colour)
