"""Picks the change that an answer, its chart and its page all name as the suspect."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from interlock.core.text.linear_regex import contains_whole_name

if TYPE_CHECKING:
    from interlock.tools.analysis.dependencies.activity import Activity

_MIN_SUSPECT_RELEVANCE = 0.65


def select_suspect_activity(activities: Sequence[Activity], model_text: str | None = None) -> Activity | None:
    """Return the suspect among the ranked activities, or None.

    In a language model's answer, it is the most relevant change to an object that `model_text` names. Otherwise
    it is the most relevant change, if that is close to the subject and to the onset.
    """
    if model_text is not None:
        return next(
            (row for row in activities if contains_whole_name(model_text, row.subject.name)),
            None,
        )
    return activities[0] if activities and activities[0].relevance >= _MIN_SUSPECT_RELEVANCE else None
