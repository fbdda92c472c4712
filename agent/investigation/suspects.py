"""Selects the problems that may have caused a reported symptom.

It excludes problems that are much older than the symptom, and unrelated faults of telemetry or batch jobs.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta

from interlock.agent.intake.words import parse_word_set
from interlock.agent.investigation.diagnosis import CitedProblem
from interlock.agent.investigation.search import contains_word_or_synonym
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.problem import Problem, Symptom
from interlock.tools.sources.kubernetes.relevance import extract_word_stems
from interlock.tools.sources.logs.lines import parse_log_line
from interlock.tools.sources.logs.telemetry import is_telemetry_backend

_AGE_PATTERN = compile_linear(
    r"\b(\d{1,3}) ?(m|min|minute|h|hour)s? ago\b|\bfor (?:about |the last )?(\d{1,3}) ?(m|min|minute|h|hour)s?\b"
)
_NOTICE_DELAY = timedelta(minutes=30)
"""How long a fault may last before a user notices its symptom."""
_STALE_PROBLEM_AGE = timedelta(days=2)
"""If the start of a symptom is unknown, a problem older than this is not a suspect, unless the user's report
names it.
"""
_TELEMETRY_WORDS = parse_word_set("trace traces tracing span spans telemetry metrics")
_BATCH_JOB_WORDS = parse_word_set(
    "job jobs cronjob cron run ran batch nightly daily stale old outdated missing late empty yesterday night morning"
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


def select_suspect_problems(
    problems: Sequence[CitedProblem], words: Sequence[str], started_at: datetime | None, now: datetime
) -> tuple[CitedProblem, ...]:
    """Return the problems that may explain a symptom.

    `words` describe the symptom, and `started_at` is the time when it began.
    """
    return tuple(
        cited
        for cited in problems
        if _is_problem_named_in_words(cited.problem, words)
        or not (
            _is_too_old_to_explain_symptom(cited.problem, started_at, now)
            or _is_unrelated_to_symptom(cited.problem, words)
        )
    )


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


def _is_problem_named_in_words(problem: Problem, words: Sequence[str]) -> bool:
    names = frozenset(extract_word_stems(" ".join(ref.name for ref in (problem.subject, *problem.affects))))
    return any(
        contains_word_or_synonym(word, names)
        for word in words
        if len(word) > 3 and word != problem.subject.namespace
    )


def _is_too_old_to_explain_symptom(problem: Problem, started_at: datetime | None, now: datetime) -> bool:
    if problem.since is None or problem.subject.kind in ("Job", "CronJob"):
        return False  # users notice a failed run only later, when its result is missing
    if started_at is None:
        return now - problem.since > _STALE_PROBLEM_AGE
    return started_at - problem.since > max(_NOTICE_DELAY, now - started_at)


def _is_unrelated_to_symptom(problem: Problem, words: Sequence[str]) -> bool:
    """Return whether the problem affects only telemetry or a batch job, and the symptom's words do not
    mention that topic.
    """
    if problem.affects or problem.may_affect:
        return False
    if is_telemetry_backend(problem.subject):
        return _TELEMETRY_WORDS.isdisjoint(words)
    return problem.subject.kind in ("Job", "CronJob") and _BATCH_JOB_WORDS.isdisjoint(words)
