"""Shows how far a change has come, from its request to the end of its symptom."""

from __future__ import annotations

from datetime import datetime

from interlock.approvals.record.changes import Change
from interlock.approvals.record.view import ChangeView, build_change_view
from interlock.surfaces.http.pages.html import Html, render_tag
from interlock.surfaces.http.pages.times import format_utc_time

_STEPS = ("Request", "Preview", "Approval", "Change")
_STEP_BY_OPEN_STATE = {"REQUESTED": 1, "PROPOSED": 2, "APPROVED": 3, "CLAIMED": 3}
_LABEL_BY_BAD_STAGE = {"not_helped": "Its work failed", "unknown": "Outcome unknown", "closed": "Closed"}
_TONE_BY_STATUS = {"applied": "good", "kept": "good", "failed": "bad", "denied": "bad", "refused": "bad"}


def is_in_progress(change: Change) -> bool:
    """Return whether the change or its follow-up can still move on by itself or by a decision."""
    if change.state == "SUCCEEDED" and not change.was_undone:
        return change.follow_up is None or change.follow_up.stage is None or bool(change.follow_up.waiting)
    return change.state in _STEP_BY_OPEN_STATE


def can_still_move(change: Change) -> bool:
    """Return whether a page follows the change: it is in progress, or waits for its end or for a person."""
    awaits_review = change.night_approval is not None and change.night_approval.review is None
    return is_in_progress(change) or build_change_view(change).is_open or awaits_review


def has_ended_symptom(change: Change) -> bool:
    return (
        not change.was_undone and change.follow_up is not None and change.follow_up.stage in ("gone", "held")
    )


def render_state_pill(view: ChangeView, now: datetime) -> Html:
    tone = "warn" if view.is_open else _TONE_BY_STATUS.get(view.status, "")
    if view.needs_attention:
        tone = "bad"
    end_time = format_utc_time(view.ends_at, now) if view.ends_at else ""
    return render_tag("span", f"{view.label}{view.qualifier}{end_time}", class_=f"pill {tone}".strip())


def render_change_progress(change: Change) -> Html:
    """Render the steps of a change, with the one that it waits or stopped at. Its standing has a line of its own."""
    names = list(_STEPS)
    if change.outcome and change.outcome.pull_request:
        names[-1] = "Pull request"
    steps: list[tuple[str, str | None]] = [(name, "done") for name in names[: _count_finished_steps(change)]]
    follow_up = change.follow_up
    if change.state != "SUCCEEDED":
        steps.append((names[len(steps)], "current" if change.state in _STEP_BY_OPEN_STATE else "stopped"))
        steps += [(name, None) for name in names[len(steps) :]]
    elif change.undone_by:
        steps.append(("Undo", "stopped"))
    elif has_ended_symptom(change):
        steps.append(("Symptom gone", "done"))
    elif follow_up and follow_up.verdict_label:
        steps.append((follow_up.verdict_label, "stopped"))
    elif follow_up and follow_up.stage in _LABEL_BY_BAD_STAGE:
        steps.append((_LABEL_BY_BAD_STAGE[follow_up.stage], "stopped"))
    elif follow_up and follow_up.waiting:
        steps.append(("Watching", "current"))
    rows = (
        render_tag("li", name, class_=css_class, aria_current="step" if css_class == "current" else None)
        for name, css_class in steps
    )
    return render_tag("ol", *rows, class_="progress", aria_label="Progress")


def _count_finished_steps(change: Change) -> int:
    if change.state == "SUCCEEDED":
        return len(_STEPS)
    if change.state in _STEP_BY_OPEN_STATE:
        return _STEP_BY_OPEN_STATE[change.state]
    if change.state in ("FAILED", "OUTCOME_UNKNOWN", "STALE"):
        return 3
    return 2 if change.card else 1
