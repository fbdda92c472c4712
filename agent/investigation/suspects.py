"""Reads the stated start of a symptom, and recognises a problem that is only a logged warning."""

from __future__ import annotations

from datetime import datetime, timedelta

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.problem import Problem, Symptom
from interlock.tools.sources.logs.lines import parse_log_line

_AGE_PATTERN = compile_linear(
    r"\b(\d{1,3}) ?(m|min|minute|h|hour)s? ago\b|\bfor (?:about |the last )?(\d{1,3}) ?(m|min|minute|h|hour)s?\b"
)


def parse_symptom_start_time(text: str, now: datetime) -> datetime | None:
    """Parse the start time of a symptom from a phrase such as `20 minutes ago` or `for 2 hours`.

    Return None if the text has no such phrase.
    """
    match = _AGE_PATTERN.search(text.lower())
    if match is None:
        return None
    amount, unit = int(match[1] or match[3]), match[2] or match[4]
    return now - timedelta(minutes=amount * 60 if unit.startswith("h") else amount)


def is_only_logged_warning(problem: Problem) -> bool:
    """Return whether a problem is only a warning about a call or an error, with no cause and all pods ready.

    Programs log such warnings all day for calls that they retry.
    """
    return (
        problem.symptom in (Symptom.UNREACHABLE, Symptom.LOG_ERROR)
        and problem.ready == problem.wanted
        and (problem.cause is None or problem.cause.certainty == "coincident")
        and parse_log_line(problem.quote).level == "warn"
    )
