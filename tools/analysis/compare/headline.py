"""Words a difference as one plain sentence: what differs, since when, and how it was before."""

from __future__ import annotations

import re
from datetime import datetime

from interlock.core.text.wording import format_time_of_day, truncate_words_with_ellipsis
from interlock.tools.analysis.compare.effects import is_outcome_field
from interlock.tools.analysis.compare.model import Difference, Shift
from interlock.tools.analysis.compare.samples import is_duration_field
from interlock.tools.analysis.compare.series import format_number

_REQUEST_PATTERN = re.compile(r"(?:GET|POST|PUT|PATCH|DELETE) /\S*")
_COLLECTION_PATTERN = re.compile(r"POST \S*/([a-z]+[^su]s)")
_PARTICIPLE_PATTERN = re.compile(
    r"(?:declined|rejected|denied|refused|blocked|dropped|throttled|cancell?ed)(?![a-z])"
)


def describe_difference(difference: Difference, now: datetime) -> str:
    name = difference.workload.name
    topic = truncate_words_with_ellipsis(difference.topic, 50)
    lines = _name_lines(difference)
    detail = truncate_words_with_ellipsis(difference.text, 130)
    if difference.at is None:
        return f"The pods of {name} differ from each other in their {lines}: {detail}."
    start = format_time_of_day(difference.at, now)
    if difference.follows_excerpts:
        start += " or earlier"
    if difference.ended_at:
        period = f"from {start} to {format_time_of_day(difference.ended_at, now)}"
        return f"{_describe_ended_harm(difference, lines, period)} That is over."
    since = f"since {start}"
    if difference.latest_value is not None:
        return _describe_eased_harm(difference, lines, since)
    if difference.shift and difference.kind == "share":
        return _describe_share(difference, difference.shift, lines, since)
    if difference.shift:
        return _describe_median(difference, difference.shift, lines, since)
    if difference.kind == "new":
        example = truncate_words_with_ellipsis(difference.example, 130)
        return (
            f"{name} has logged lines like `{example}` {since}; {_name_baseline(difference)}, it logged none."
        )
    if difference.kind == "gone":
        return f"{name} has logged no {lines} {since}; {_name_baseline(difference)}, it did so regularly."
    if difference.kind == "metric":
        return f"The {topic} of {name} has been {detail} {since}."
    return f"The {lines} of {name} have changed {since}: {detail}."


def describe_harm(difference: Difference) -> str:
    """Word a worsening as a clause that follows the name of its workload."""
    lines = _name_lines(difference)
    shift = difference.shift
    latest = f"; latest: {value}" if (value := _format_latest_value(difference)) else ""
    if shift is None or difference.kind != "share":
        return f"is slow in its {lines}: {truncate_words_with_ellipsis(difference.text, 130)}{latest}"
    if collection := _COLLECTION_PATTERN.fullmatch(difference.topic):
        lines = collection[1]
    share = f"{format_share(shift.after)} of its {lines}"
    verb = "has had" if latest else "has"
    if latest:
        latest += " failed or unusual"
    baseline = "in older excerpts" if difference.follows_excerpts else "before"
    before = f"({baseline}: {format_share(shift.before)}{latest})"
    if participle := _PARTICIPLE_PATTERN.match(shift.value):
        return f"{verb} {share} {participle[0]} {before}"
    return f"{verb} {difference.feature} {truncate_words_with_ellipsis(shift.value, 60)} in {share} {before}"


def _name_baseline(difference: Difference) -> str:
    """Claim nothing about a time that was not read."""
    return "in older excerpts" if difference.follows_excerpts else "before that"


def describe_onset(difference: Difference) -> str:
    """Word the start of a difference for a timeline."""
    if difference.follows_excerpts:
        return f"The behaviour of {difference.workload} had changed by this time"
    return f"The behaviour of {difference.workload} changed"


def _name_lines(difference: Difference) -> str:
    topic = truncate_words_with_ellipsis(difference.topic, 50)
    return f"{topic} requests" if _REQUEST_PATTERN.fullmatch(topic) else f"`{topic}` lines"


def describe_difference_kind(difference: Difference) -> str:
    """Name a difference in fixed words, for people who may not read the logs or metrics behind it."""
    shift = difference.shift
    if shift and shift.after > shift.before:
        participle = _PARTICIPLE_PATTERN.match(shift.value)
        if participle and is_outcome_field(difference.feature):
            return f"more {participle[0]} requests"
        if difference.kind != "share" and is_duration_field(difference.feature):
            return "slower responses"
    if difference.kind == "metric":
        return "a changed metric"
    return "changed log lines"


def list_derived_values(difference: Difference) -> list[str]:
    """Return the values in the sentence that the typed difference holds, but the report's text may lack."""
    values = [difference.topic, difference.text, difference.example]
    if shift := difference.shift:
        format_value = format_share if difference.kind == "share" else format_number
        values += [format_value(shift.before), format_value(shift.after)]
    if latest_value := _format_latest_value(difference):
        values.append(latest_value)
    return values


def format_share(share: float) -> str:
    """Format a share as a percentage. Rounding never turns a part into all or none."""
    if share in (0, 1):
        return "all" if share else "none"
    return f"{min(max(round(100 * share), 1), 99)} %"


def _format_latest_value(difference: Difference) -> str:
    if difference.latest_value is None:
        return ""
    format_value = format_share if difference.kind == "share" else format_number
    return format_value(difference.latest_value)


def _describe_eased_harm(difference: Difference, lines: str, since: str) -> str:
    """Word a harm that got better, but is not shown to be over."""
    measure = (
        "share of failed or unusual outcomes"
        if difference.kind == "share"
        else f"median {difference.feature}"
    )
    harm = _describe_ended_harm(difference, lines, f"for a time {since}")
    return f"{harm} The latest {measure} is {_format_latest_value(difference)}, which proves no recovery."


def _describe_ended_harm(difference: Difference, lines: str, period: str) -> str:
    name, shift = difference.workload.name, difference.shift
    if shift and difference.kind == "share":
        return _describe_share(difference, shift, lines, period)
    if shift:
        values = f"was {format_number(shift.after)}; {_name_baseline(difference)}, it was {format_number(shift.before)}"
        return f"The {lines} of {name} were slow {period}: the median {difference.feature} {values}."
    if difference.kind == "new":
        return f"{name} logged lines like `{truncate_words_with_ellipsis(difference.example, 130)}` {period}."
    return f"The {lines} of {name} were worse {period}: {truncate_words_with_ellipsis(difference.text, 130)}."


def _describe_share(difference: Difference, shift: Shift, lines: str, period: str) -> str:
    is_past = difference.ended_at or difference.latest_value is not None
    be_form, have_form = ("were", "had") if is_past else ("have been", "have had")
    if collection := _COLLECTION_PATTERN.fullmatch(difference.topic):
        lines = collection[1]
    article = "the " if shift.after in (0, 1) else ""
    subject = f"{format_share(shift.after).capitalize()} of {article}{lines} in {difference.workload.name}"
    before = format_share(shift.before)
    participle = _PARTICIPLE_PATTERN.match(shift.value)
    if participle and is_outcome_field(difference.feature):
        verb = "were" if shift.before else "was"
        outcome = shift.value if shift.value == participle[0] else f"{participle[0]} ({shift.value})"
        return f"{subject} {be_form} {outcome} {period}; {_name_baseline(difference)}, {before} {verb}."
    value = truncate_words_with_ellipsis(shift.value, 60)
    return f"{subject} {have_form} {difference.feature} {value} {period}; {_name_baseline(difference)}, {before} had."


def _describe_median(difference: Difference, shift: Shift, lines: str, since: str) -> str:
    subject = f"The {lines} of {difference.workload.name}"
    values = f"the median {difference.feature} is {format_number(shift.after)}; {_name_baseline(difference)}, it was {format_number(shift.before)}"
    if is_duration_field(difference.feature) and shift.after > shift.before:
        return f"{subject} have been slow {since}: {values}."
    return f"{subject} have changed {since}: {values}."
