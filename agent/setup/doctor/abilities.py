"""Defines what a probe found out about one ability of a repository: values, history, previews or plans."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Ability:
    """`summary` is a sentence that starts with the ability. One that is merely not set up is no problem."""

    summary: str
    is_problem: bool = False
    remedy: str = ""
