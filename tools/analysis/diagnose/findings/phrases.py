"""Formatting helpers that the checks share for names, quotes, counts and times.

The output is short and true to its source.
"""

from __future__ import annotations

from datetime import datetime

from interlock.core.clock import format_time
from interlock.core.clusters.objects import KubeObject
from interlock.core.text.linear_regex import Pattern, compile_linear
from interlock.core.text.wording import format_count, truncate_to_whole_words
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod

_MAX_QUOTE_LENGTH = 400
_MAX_LEAD_LENGTH = 120


def quote_excerpt(text: str, max_length: int = _MAX_QUOTE_LENGTH) -> str:
    """Put text in quotation marks, truncated at a word boundary.

    Curly marks are used if the text contains straight ones.
    """
    single_line = " ".join(text.split())
    excerpt = truncate_to_whole_words(single_line, max_length) or "…"
    return f"“{excerpt}”" if '"' in excerpt else f'"{excerpt}"'


_NOTE_ANNOTATION_PATTERN = compile_linear(
    r"(?:^|[/.-])(?:note|notes|reason|comment|why|change-cause)$", ignore_case=True
)


def read_note_annotation(kube_object: KubeObject) -> str:
    """Return the annotation in which a person explained the object's state, or ''.

    Its key marks it as a note, a reason, a comment or the change cause.
    """
    return next(
        (
            value
            for key, value in sorted(kube_object.annotations.items())
            if value and _NOTE_ANNOTATION_PATTERN.search(key)
        ),
        "",
    )


def format_at_time(moment: datetime | None) -> str:
    """Return ` at TIME`, or '' if there is no time."""
    return f" at {format_time(moment)}" if moment else ""


def format_since_time(moment: datetime | None) -> str:
    """Return ` since TIME`, or '' if there is no time."""
    return f" since {format_time(moment)}" if moment else ""


def list_pods_with_recorded_status(context: DiagnosisContext) -> tuple[list[Pod], str]:
    """Return the live target pods that have a container status, and a note that counts the other ones.

    The note is '' if there are no others. A pod without a status must not be reported as healthy.
    """
    pods = context.live_target_pods
    pods_with_status = [
        pod for pod in pods if pod.is_healthy or any(container.status for container in pod.containers)
    ]
    unrecorded_count = len(pods) - len(pods_with_status)
    return (
        pods_with_status,
        f"; the status of {format_count(unrecorded_count, 'more pod')} is not recorded"
        if unrecorded_count
        else "",
    )


def excerpt_text_around_match(text: str, pattern: Pattern, trailing_length: int = 90) -> str:
    """Return the line from its start to shortly after a match.

    If the match is far from the start, begin at the match. Without a match, return the start of the line.

    The text before a match is never cut in the middle. The redactor recognizes a value by the name before it,
    so the two must stay together.
    """
    match = pattern.search(text)
    if not match:
        return truncate_to_whole_words(text, _MAX_QUOTE_LENGTH)
    start = 0 if match.start() <= _MAX_LEAD_LENGTH else match.start()
    end = min(len(text), match.end() + trailing_length)
    return truncate_to_whole_words(text[start:], end - start)


_QUOTED_FIELD_PATTERN = compile_linear(r'"?[\w.]+"?[=:]\s?"((?:[^"\\]|\\.)*)"')


def extract_error_text(text: str, pattern: Pattern, max_length: int = 100) -> str:
    """Return the part of a log line that says what is wrong.

    This is the quoted field that contains the match of `pattern`. Without such a field it is the whole line,
    or the text from the match on if the line is longer than `max_length`. Without a match, it is the line cut
    to `max_length`.
    """
    match = pattern.search(text)
    if not match:
        return truncate_to_whole_words(text, max_length)
    for field in _QUOTED_FIELD_PATTERN.finditer(text):
        if field.start(1) <= match.start() and match.end() <= field.end(1):
            return field[1].replace('\\"', '"')
    return text if len(text) <= max_length else text[match.start() :]


def extract_search_text(text: str, pattern: Pattern) -> str:
    """Return up to 80 characters to find the log line again: the match, or else the start of the line."""
    match = pattern.search(text)
    return (match[0] if match else text)[:80].strip()
