"""Finds the onset, the changes and the alerts that a chart marks, in the typed data of evidence."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.answers.charts.model import ChartMark, MarkKind
from interlock.core.evidence.model import Evidence
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.tools.analysis.changes.fields import shorten_old_and_new_values
from interlock.tools.analysis.changes.model import Change
from interlock.tools.analysis.diagnose.problem import RemedyKind
from interlock.tools.analysis.diagnose.report.data import DiagnosisReport

if TYPE_CHECKING:
    from interlock.tools.analysis.dependencies.activity import Activity

_MAX_LABEL_LENGTH, _MAX_OTHER_CHANGES, _MAX_ALERTS = 90, 3, 3
_MIN_MARKED_RELEVANCE = 0.45


def label_change(change: Change) -> str:
    """Describe a change in a few words, such as `api rollout: image 3.4.0 → 3.6.0`."""
    label = f"{change.subject.name} {change.kind}"
    if change.kind == "edit":
        label = f"{change.subject.kind} {label}"
    if change.fields:
        field = change.fields[0]
        label += f": {field.name or field.path}"
        if field.known:
            label += " {} → {}".format(*shorten_old_and_new_values(field))
    return shorten_with_ellipsis(label, _MAX_LABEL_LENGTH)


def iter_diagnosis_marks(diagnosis: Evidence) -> Iterator[ChartMark]:
    """Yield the start of the first problem, the change behind it, and the other changes that rank highest.

    A change is a suspect if the diagnosis ties it to the problem or advises to revert it.
    """
    report = diagnosis.parse_data(DiagnosisReport)
    for problem in report.problems[:1]:
        if problem.since:
            yield ChartMark(kind="onset", at=problem.since, label="onset")
        reverted_objects = {
            remedy.target for remedy in problem.remedies if remedy.kind is RemedyKind.REVERT_EDIT
        }
        cause = problem.cause
        if cause and cause.change and cause.change.at:
            is_suspect = cause.certainty != "coincident" or cause.change.subject in reverted_objects
            kind: MarkKind = "suspect" if is_suspect else "change"
            yield ChartMark(kind=kind, at=cause.change.at, label=label_change(cause.change))
        entries = report.what_changed.entries if report.what_changed else ()
        for entry in entries[:_MAX_OTHER_CHANGES]:
            change = entry.change
            if change and change.at and not change.automatic:
                is_suspect = entry.is_cause or change.subject in reverted_objects
                kind = "suspect" if is_suspect else "change"
                yield ChartMark(kind=kind, at=change.at, label=label_change(change))


def iter_activity_marks(dependencies: Evidence, suspect: ChartMark | None) -> Iterator[ChartMark]:
    """Yield the suspect, then the other changes near the onset."""
    from interlock.tools.analysis.dependencies.tool import DependencyReport

    activities = dependencies.parse_data(DependencyReport).activities
    if suspect:
        yield suspect
    others = [
        row
        for row in activities
        if row.relevance >= _MIN_MARKED_RELEVANCE and not is_marked_activity(row, suspect)
    ]
    for activity in others[:_MAX_OTHER_CHANGES]:
        yield ChartMark(kind="change", at=activity.at, label=label_activity(activity))


def is_marked_activity(activity: Activity, mark: ChartMark | None) -> bool:
    return mark is not None and mark.at == activity.at and mark.label == label_activity(activity)


def iter_alert_marks(alert: Mapping[str, JsonValue]) -> Iterator[ChartMark]:
    """Yield the start of the alert that was asked about, or of the first alerts of its group."""
    group = JsonView(dict(alert))
    for member in (group.get_children("others") or [group])[:_MAX_ALERTS]:
        if at := member.get_time("starts_at"):
            label = shorten_with_ellipsis(member.get_text("name"), _MAX_LABEL_LENGTH)
            yield ChartMark(kind="alert", at=at, label=label)


def label_activity(activity: Activity) -> str:
    if activity.change:
        return label_change(activity.change)
    return f"{activity.subject.name} {activity.kind}"
