"""How a bench or proof reports: a table for people, and the same figures for the row of the run."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

import click

from evals.result import current_result
from evals.rows import Measurement

_LOCATION_PATTERN = re.compile(r"(?<![^\s\"=])(?:/\w+/|\w+://)[^\s\",]*")
"""A path or an address, which a committed row must not hold."""


@dataclass(frozen=True)
class Figure:
    """One measured figure, its target and the peer or limit measured in the same run."""

    name: str
    value: float
    unit: str
    target: str
    peer: str
    holds: bool


def report(figures: Sequence[Figure]) -> None:
    """Print the table and add the figures to the row."""
    for figure in figures:
        mark = "holds" if figure.holds else "DOES NOT HOLD"
        click.echo(f"{figure.name:28} {figure.value:10.3f} {figure.unit:20} target {figure.target:8} {mark}")
    for peer in dict.fromkeys(figure.peer for figure in figures if figure.peer):
        click.echo(f"beside: {peer}")
    current_result().figures += [
        Measurement(
            name=f.name,
            value=round(float(f.value), 4),
            unit=f.unit,
            target=f.target,
            holds=bool(f.holds),
            peer=_LOCATION_PATTERN.sub("<location>", f.peer),
        )
        for f in figures
    ]
