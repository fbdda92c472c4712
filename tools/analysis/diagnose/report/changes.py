"""Builds the change timeline of a diagnosis: the objects in focus, and the changes around the first problem."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import timedelta

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.changes.timeline import Focus, Timeline
from interlock.tools.analysis.diagnose.causes.case import get_logged_error
from interlock.tools.analysis.diagnose.inputs.cloud_addresses import list_cloud_addresses
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.related_objects import list_transitive_dependencies
from interlock.tools.analysis.diagnose.model import Chain
from interlock.tools.analysis.diagnose.problem import Problem

_MAX_TARGETS, _MAX_ENTRIES, _MAX_REPORT_ENTRIES = 5, 10, 3
_LOOKBACK = timedelta(days=1)


def build_timeline_focus(
    context: DiagnosisContext, chains: Sequence[Chain], problems: Sequence[Problem]
) -> Focus | None:
    """Return the focus of the timeline: the requested objects or else the first problem, with their
    dependencies.

    Return None if there is neither a requested object nor a problem.
    """
    targets = sorted(context.target_workloads)[:_MAX_TARGETS]
    if not chains:
        if not targets:
            return None
        return Focus(
            related=tuple(list_transitive_dependencies(context, targets)),
            first_symptom=problems[0].since if problems else None,
            addresses=_list_addresses(context, targets),
        )
    chain = chains[0]
    root, cause = chain.root, chain.cause if chain.cause and chain.cause.certainty != "coincident" else None
    workloads = dict.fromkeys((*targets, *(finding.workload for finding in reversed(chain.path))))
    failing_objects = tuple(
        ref for ref in dict.fromkeys((root.workload, root.subject, *root.related)) if ref.kind != "Pod"
    )
    changed_objects = [cause.subject] if cause and cause.change else []
    return Focus(
        related=tuple(
            dict.fromkeys(
                (
                    *list_transitive_dependencies(
                        context, (ref for ref in workloads if ref in context.workloads)
                    ),
                    *failing_objects,
                    *changed_objects,
                )
            )
        ),
        failing=failing_objects,
        first_symptom=problems[0].since
        or min((finding.since for finding in chain.path if finding.since), default=None),
        error=get_logged_error(root),
        cause=cause.subject if cause else None,
        change=cause.change if cause else None,
        cause_time=cause.cloud.at if cause and cause.cloud else None,
        addresses=_list_addresses(context, (root.workload, *workloads)),
    )


def _list_addresses(context: DiagnosisContext, workloads: Iterable[ObjectRef]) -> tuple[str, ...]:
    if context.cloud is None:
        return ()
    return tuple(
        dict.fromkeys(address for ref in workloads for address in list_cloud_addresses(context, ref))
    )


def read_change_timeline(context: DiagnosisContext, focus: Focus) -> Timeline | None:
    """Return the changes since one day before the first symptom, or since the cause if that is earlier.

    Return None if the diagnosis has no reader for changes.
    """
    if context.changes is None:
        return None
    since = (focus.first_symptom or context.now) - _LOOKBACK
    since = min(since, focus.change.at or since) if focus.change else since
    return context.changes.build_timeline(focus, since, _MAX_ENTRIES, with_runs=False)


def format_timeline_lines(timeline: Timeline | None) -> list[str]:
    """Format the first timeline entries for the report. Entries for the creation of objects are omitted."""
    if timeline is None:
        return []
    entries = [entry for entry in timeline.entries if not (entry.change and entry.change.kind == "creation")]
    lines = [line for entry in entries[:_MAX_REPORT_ENTRIES] for line in entry.lines]
    return [f"changes, {timeline.order_description}:", *lines] if entries else []
