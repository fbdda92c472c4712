"""Finds the comparison that measures the symptom of an alert which no check covers, such as a business figure."""

from __future__ import annotations

import re

from interlock.agent.context.comparison import SubjectComparison
from interlock.agent.context.names import CONTROLLER_KINDS
from interlock.agent.context.reader import Reader
from interlock.agent.question.words import COMMON_QUESTION_WORDS, KIND_WORDS
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.diagnose.inputs.scope import AlertIn

_WORD_PATTERN = re.compile(r"[A-Za-z][a-z]{3,}")
"""Also splits `PaymentsDeclined` and `declined_issuer`."""


def find_alert_comparison(
    reader: Reader, alert: AlertIn, namespace: str, subject: ObjectRef | None
) -> SubjectComparison | None:
    """Return the comparison of the alert's subject or namespace, if the alert names its strongest difference.

    A problem that the checks find even without the alert takes precedence. With an alert, they also report rare
    log errors, which say less than a measured change of the symptom itself.
    """
    if not alert.firing or alert.topic != "other" or not namespace:
        return None
    if subject and (subject.kind not in CONTROLLER_KINDS or reader.diagnose(subject).ongoing_problems):
        return None
    comparison = SubjectComparison(reader, namespace, subject.name if subject else "")
    difference = comparison.find_strongest_difference()
    if difference is None:
        return None
    value = difference.shift.value if difference.shift else ""
    measured_words = _split_topic_words(value or difference.topic)
    measured_words -= _split_topic_words(f"{namespace} {difference.workload.name}")
    if measured_words.isdisjoint(_split_topic_words(alert.full_text)):
        return None
    return comparison


def _split_topic_words(text: str) -> set[str]:
    words = {word.lower() for word in _WORD_PATTERN.findall(text)}
    return words - COMMON_QUESTION_WORDS - KIND_WORDS
