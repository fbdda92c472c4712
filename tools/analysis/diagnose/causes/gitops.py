"""Explains a problem by a failed GitOps sync or by an object that was removed from Git.

Also adds the origin to any cause.
"""

from __future__ import annotations

from dataclasses import replace

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import format_time_of_day
from interlock.tools.analysis.diagnose.causes.case import CLOCK_TOLERANCE, Case
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.inputs.references import list_workload_config_references
from interlock.tools.analysis.diagnose.inputs.related_objects import find_missing_services
from interlock.tools.analysis.diagnose.model import Chain, Statement
from interlock.tools.analysis.diagnose.problem import Cause, Remedy, RemedyKind
from interlock.tools.analysis.diagnose.sentences import format_name_with_namespace


def explain_by_failed_sync(case: Case, chain: Chain) -> Chain:
    """Set the cause to the last GitOps sync if it could not apply an object that the workload needs.

    If that object is missing, this cause replaces any other cause.
    """
    reader = case.context.changes
    if reader is None or chain.root.check == "custom_resource":
        return chain
    required_refs = _list_required_objects(case, chain)
    for application in reader.find_deploying_applications([*required_refs, case.workload]):
        sync = next(
            (
                candidate_sync
                for candidate_sync in reversed(application.syncs)
                if candidate_sync.rejected_objects or not candidate_sync.failure
            ),
            None,
        )
        refused_ref = next((ref for ref in required_refs if sync and ref in sync.rejected_objects), None)
        if sync is None or refused_ref is None:
            continue
        is_missing = chain.root.check == "missing_reference" or refused_ref in find_missing_services(
            case.context, case.workload
        )
        if not is_missing and (
            chain.cause or sync.started_at > (case.onset or case.context.now) + CLOCK_TOLERANCE
        ):
            continue
        reader.add_application_locator(application)
        object_label = (
            f"{refused_ref.kind} {format_name_with_namespace(refused_ref, implied_namespace=case.namespace)}"
        )
        summary = f"{application.tool} could not apply {object_label} at {format_time_of_day(sync.ended_at, case.context.now)}: {quote_excerpt(sync.failure, 110)}."
        remedy = Remedy(
            kind=RemedyKind.FIX_CONFIG,
            target=refused_ref,
            summary=f"correct {object_label} in Git, so that the sync can apply it",
        )
        cause = Cause(certainty="likely", edge="reference", subject=application.ref, summary=summary)
        return replace(chain, cause=cause, remedies=(remedy,))
    return chain


def explain_by_git_removal(case: Case, chain: Chain) -> Chain:
    """Set the cause to the removal from Git of an object that the workload needs and that was pruned."""
    missing_refs = find_missing_services(case.context, case.workload)
    missing_refs += _list_required_objects(case, chain) if chain.root.check == "missing_reference" else []
    reader = case.context.changes
    if not missing_refs or reader is None or not reader.can_read_git_history([case.workload]):
        return chain
    entries = case.list_timeline_entries([case.workload, *missing_refs])
    deleted_refs = set(missing_refs) - {
        ObjectRef(live_object.kind, live_object.namespace, live_object.name)
        for live_object in reader.list_live_objects(missing_refs)
    }
    removals = (
        timeline_entry
        for timeline_entry in entries
        if timeline_entry.subject in deleted_refs
        and timeline_entry.change
        and timeline_entry.change.kind == "removal"
    )
    removal = max(removals, key=lambda candidate_removal: candidate_removal.at, default=None)
    if removal is None or removal.at > (case.onset or case.context.now) + CLOCK_TOLERANCE:
        return chain
    object_label = f"{removal.subject.kind} {format_name_with_namespace(removal.subject, implied_namespace=case.namespace)}"
    summary = f"{object_label} was removed from Git, and deleted at {format_time_of_day(removal.at, case.context.now)}."
    return replace(
        chain,
        changes=(),
        cause=Cause(
            certainty="likely",
            edge="reference",
            subject=removal.subject,
            change=removal.change,
            summary=summary,
        ),
        statements=(Statement(removal.text),),
        remedies=(
            Remedy(
                kind=RemedyKind.CREATE_OBJECT,
                target=removal.subject,
                summary=f"put {object_label} back in Git",
            ),
        ),
    )


def add_cause_origin(case: Case, chain: Chain) -> Chain:
    """Add the origin to the cause: the sync, commit and pull request, or the signed change.

    The chain stays unchanged if the cause is only a coincidence or cannot be traced.
    """
    cause, reader = chain.cause, case.context.changes
    if cause is None or cause.certainty == "coincident" or reader is None:
        return chain
    refs = [case.workload, *([cause.subject] if cause.change else _list_required_objects(case, chain))]
    if not reader.can_trace_change_origins(refs):
        return chain
    change = cause.change
    entries = sorted(
        case.list_timeline_entries(refs), key=lambda timeline_entry: timeline_entry.at, reverse=True
    )
    cause_entry = next(
        (
            timeline_entry
            for timeline_entry in entries
            if (
                timeline_entry.matches_change(change)
                if change
                else not timeline_entry.change and timeline_entry.subject == cause.subject
            )
        ),
        None,
    )
    if cause_entry is None:
        return chain
    cause_entry = reader.attach_ci_runs(cause_entry)
    origin_lines = (
        *([] if change else [cause_entry.text]),
        *(line.strip() for line in cause_entry.lines[1:]),
    )
    return replace(
        chain,
        cause=cause.model_copy(update={"origin": cause_entry.origin, "signed": cause_entry.signed}),
        statements=(*chain.statements, *map(Statement, origin_lines)),
    )


def _list_required_objects(case: Case, chain: Chain) -> list[ObjectRef]:
    referenced_refs = (
        ObjectRef(reference.kind, case.namespace, reference.name)
        for reference in list_workload_config_references(case.context, case.workload)
    )
    return list(
        dict.fromkeys(
            (*referenced_refs, *chain.root.related, *find_missing_services(case.context, case.workload))
        )
    )
