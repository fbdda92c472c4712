"""Explains a problem by a rollout of the workload itself, or of another workload around the time when the
problem began.

A rollout is not blamed for an error that already appeared in the five minutes before it.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.revisions import RESTARTED_AT_ANNOTATION
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.whole_values import contains_whole_value
from interlock.core.text.wording import format_name_list, truncate_words_with_ellipsis
from interlock.tools.analysis.changes.fields import (
    describe_field_change,
    format_field_change_briefly,
    shorten_old_and_new_values,
)
from interlock.tools.analysis.changes.model import Change, FieldChange
from interlock.tools.analysis.changes.timeline import is_cosmetic_field, is_field_named_in_error
from interlock.tools.analysis.diagnose.causes.case import Case, get_logged_error
from interlock.tools.analysis.diagnose.model import Chain, Finding, Statement
from interlock.tools.analysis.diagnose.problem import Cause, Edge, Remedy, RemedyKind, Symptom
from interlock.tools.analysis.diagnose.relations.rollouts import (
    can_field_change_cause_finding,
    is_error_older_than_change,
)
from interlock.tools.analysis.diagnose.sentences import format_name_with_namespace
from interlock.tools.analysis.diagnose.triage.advice import build_finding_remedy, build_rollback_remedy
from interlock.tools.analysis.diagnose.triage.briefs import get_finding_remedy

_WINDOW_BEFORE_ONSET, _WINDOW_AFTER_ONSET = timedelta(minutes=15), timedelta(minutes=2)
_PEER_ROLLOUT_WINDOW = timedelta(hours=6)
"""The time that a new setting of a cache or a database may need to have an effect, because the store has to
fill first.
"""
_MAX_NEARBY_ROLLOUTS = 2
_MAX_NOTE_LENGTH = 70
_MIN_VALUE_LENGTH = 3
"""The minimum length of a value that is searched for in a log line.

A line may contain a shorter value by chance.
"""
_CONCURRENCY_SETTING_PATTERN = compile_linear(
    r"pool|conn|worker|thread|parallel|concurr|batch", ignore_case=True
)
"""Matches the settings that control how much of a shared resource a workload uses."""
_RESOURCE_CHECKS = frozenset(
    {"oom_killed", "child_killed", "pending_resources", "request_too_large", "quota_exceeded", "near_limit"}
)


def explain_by_own_rollout(case: Case, chain: Chain) -> Chain:
    """Set the cause to the rollout that a rule in `chains` linked to the root.

    The field that explains the fault is listed first.
    """
    finding = next(
        (
            change_finding
            for change_finding in chain.changes
            if change_finding.change and change_finding.change.fields
        ),
        None,
    )
    if finding is None or finding.change is None:
        return chain
    main_field = _select_field_behind_fault(finding.change.fields, chain.root)
    change = _move_field_to_front(finding.change, main_field)
    is_guessed = any(link.is_only_likely and link.cause.key == finding.key for link in case.causal_links)
    note = f" (“{truncate_words_with_ellipsis(change.note, _MAX_NOTE_LENGTH)}”)" if change.note else ""
    is_own_rollout = (
        change.subject == chain.root.workload or chain.root.workload not in case.context.workloads
    )
    rollout_label = (
        _format_revision(change)
        if is_own_rollout
        else f"{_format_revision(change)} of {format_name_with_namespace(change.subject, implied_namespace=case.namespace)}"
    )
    cause = Cause(
        certainty="proven" if chain.root.is_certain and finding.is_certain and not is_guessed else "likely",
        edge="own",
        subject=change.subject,
        change=change,
        summary=f"It began when {rollout_label} {describe_field_change(main_field)}{note}.",
    )
    return replace(chain, cause=cause)


def _select_field_behind_fault(fields: Sequence[FieldChange], root: Finding) -> FieldChange:
    """Select the changed field that best explains the fault.

    For example, if a release also lowers the memory limit, that limit explains an OOM kill.
    """
    candidates = [
        field for field in fields if can_field_change_cause_finding(field.path, root.check)
    ] or list(fields)
    candidates = [
        field for field in candidates if is_field_named_in_error(field, get_logged_error(root))
    ] or candidates
    if root.check == "shared_memory":
        candidates = [
            field
            for field in candidates
            if "/dev/shm" in format_field_change_briefly(field)  # noqa: S108
        ] or candidates
    if root.facts.get("why") and root.check == "probe_failing":
        candidates = [
            probe_field
            for probe_field in candidates
            if probe_field.path.endswith((".port", ".path", ".scheme"))
        ] or candidates
        candidates.sort(key=lambda field: not field.path.endswith(".port"))
    if root.check == "file_permission":
        candidates = [field for field in candidates if field.path.endswith(".runAsUser")] or candidates
    if root.check in _RESOURCE_CHECKS:
        candidates = [field for field in candidates if ".resources." in field.path] or candidates
    return candidates[0]


def _move_field_to_front(change: Change, first_field: FieldChange) -> Change:
    return change.model_copy(
        update={"fields": (first_field, *(field for field in change.fields if field is not first_field))}
    )


def _format_revision(change: Change) -> str:
    return f"revision {change.revision}" if change.revision else "a rollout"


def explain_by_other_rollouts(case: Case, chain: Chain) -> Chain:
    """Add the rollouts of other workloads around the time when the problem began.

    If the chain has no cause yet, a rollout is a likely cause if the error or a dependency links it to the
    problem. Otherwise it is a coincidence. A chain that already has changes stays unchanged.
    """
    if chain.changes:
        return chain
    rollouts = [
        rollout
        for rollout in list_changes_near_onset(case.unchained_findings, case.onset)
        if rollout.change and _is_rollout_relevant(case, chain.root, rollout.change)
    ]
    peer_rollout = _find_named_peer_rollout(case, chain.root)
    if not chain.cause:
        explained_chains = (
            explained_chain
            for rollout in (*rollouts, *([peer_rollout] if peer_rollout else []))
            if (explained_chain := _try_peer_rollout_as_cause(case, chain, rollout))
        )
        chain = next(explained_chains, chain)
    cause_subject = chain.cause.subject if chain.cause else None
    nearby_rollouts = tuple(
        sorted(rollouts, key=lambda finding: finding.workload != cause_subject)[:_MAX_NEARBY_ROLLOUTS]
    )
    chain = replace(chain, nearby_rollouts=nearby_rollouts, peer_rollout=peer_rollout)
    if chain.cause or not nearby_rollouts:
        return chain
    rollout_summaries = format_name_list(
        [format_rollout_summary(finding, case.namespace) for finding in nearby_rollouts]
    )
    coincidence = Cause(
        certainty="coincident", edge="none", subject=nearby_rollouts[0].workload, change=nearby_rollouts[0].change,
        summary=f"Changed at the same time: {rollout_summaries}.",
    )  # fmt: skip
    return replace(chain, cause=coincidence)


def _is_rollout_relevant(case: Case, root: Finding, change: Change) -> bool:
    """Return whether a rollout is worth reporting.

    A rollout of the failing workload itself must be more than a restart. Any other must be in the same
    namespace, be linked by a dependency, or be of a workload that the error names.
    """
    changed_workload = change.subject
    if changed_workload == case.workload:
        return any(RESTARTED_AT_ANNOTATION not in field.path for field in change.fields)
    if changed_workload.namespace == case.namespace:
        return True
    return (
        changed_workload in case.context.get_dependencies(case.workload)
        or case.has_shared_dependency(changed_workload)
        or (
            _is_workload_named_in_error(root, changed_workload)
            and _is_workload_name_unambiguous(case, changed_workload)
        )
    )


def _is_workload_named_in_error(root: Finding, workload: ObjectRef) -> bool:
    """Return whether the error names the workload.

    Only names with a hyphen count. A short name such as `payments` or `search` may be an ordinary word in the
    line.
    """
    return "-" in workload.name and workload.name in root.facts.get("names", "").split()


def list_changes_near_onset(findings: Iterable[Finding], onset: datetime | None) -> list[Finding]:
    """List the change findings from around the time when a problem began."""
    return [
        finding
        for finding in findings
        if finding.part == "change"
        and onset
        and finding.since
        and -_WINDOW_AFTER_ONSET <= onset - finding.since <= _WINDOW_BEFORE_ONSET
    ]


def _find_named_peer_rollout(case: Case, root: Finding) -> Finding | None:
    """Find a rollout of a workload that the logged error names, in the hours before the problem began."""
    changes = (
        finding
        for finding in case.unchained_findings
        if finding.part == "change" and finding.workload != root.workload
    )
    named_changes = (
        finding
        for finding in changes
        if _is_workload_named_in_error(root, finding.workload)
        and _is_workload_name_unambiguous(case, finding.workload)
    )
    onset = case.onset
    return next(
        (
            finding
            for finding in named_changes
            if onset
            and finding.since
            and _WINDOW_BEFORE_ONSET < onset - finding.since <= _PEER_ROLLOUT_WINDOW
        ),
        None,
    )


def _is_workload_name_unambiguous(case: Case, workload: ObjectRef) -> bool:
    """Return whether a name in an error can only mean this workload.

    That is true if it is in the namespace of the problem, if the failing workload calls it, or if no other
    workload has its name.
    """
    if workload.namespace == case.namespace or workload in case.context.get_dependencies(case.workload):
        return True
    return not any(ref.name == workload.name and ref != workload for ref in case.context.workloads)


def _try_peer_rollout_as_cause(case: Case, chain: Chain, finding: Finding) -> Chain | None:
    change = finding.change
    if change is None or not change.fields or change.subject == case.workload:
        return None
    if change.at and is_error_older_than_change(case.context, chain.root, change.at):
        return None
    field, edge = _find_field_linked_to_error(case, chain.root, change)
    if field is None:
        return None
    peer_label = format_name_with_namespace(change.subject, implied_namespace=case.namespace)
    cause = Cause(
        certainty="likely", edge=edge, subject=change.subject, change=_move_field_to_front(change, field),
        summary=f"It began after {_format_revision(change)} of {peer_label} {describe_field_change(field)}.",
    )  # fmt: skip
    is_check_remedy_vague = get_finding_remedy(chain.root) in (
        RemedyKind.INVESTIGATE,
        RemedyKind.FIX_CODE,
        RemedyKind.REPAIR_DEPENDENCY,
    )
    return replace(
        chain,
        cause=cause,
        remedies=(
            _build_rollback_remedy(change, field, peer_label),
            *(() if is_check_remedy_vague else build_finding_remedy(chain.root)),
        ),
    )


def _find_field_linked_to_error(case: Case, root: Finding, change: Change) -> tuple[FieldChange | None, Edge]:
    """Return the field of another workload's rollout that the error points to, and the kind of edge."""
    line = root.facts.get("line", "")
    if case.symptom is Symptom.SATURATED:
        increased_fields = (
            field_change
            for field_change in change.fields
            if _CONCURRENCY_SETTING_PATTERN.search(field_change.name)
            and _has_field_value_increased(field_change)
        )
        if (field := next(increased_fields, None)) and case.has_shared_dependency(change.subject):
            return field, "address"
    logged_fields = (
        field_change
        for field_change in change.fields
        if ".valueFrom." not in field_change.path
        and not is_cosmetic_field(field_change)
        and len(field_change.new or "") >= _MIN_VALUE_LENGTH
        and contains_whole_value(line, shorten_old_and_new_values(field_change)[1])
    )
    if field := next(logged_fields, None):
        return field, "log"
    field = select_most_impactful_field(change)
    if field is None or is_cosmetic_field(field):
        return None, "none"
    if _is_workload_named_in_error(root, change.subject):
        return field, "log"
    return (field, "address") if change.subject in case.list_suspect_peers(root) else (None, "none")


def _has_field_value_increased(field: FieldChange) -> bool:
    old, new = field.old or "", field.new or ""
    return new.isdecimal() and (field.old is None or (old.isdecimal() and int(new) > int(old)))


def _build_rollback_remedy(change: Change, field: FieldChange, workload_label: str) -> Remedy:
    if field.old is not None and field.new is not None and RESTARTED_AT_ANNOTATION not in field.path:
        step = f"set {field.name} of {workload_label} back to {shorten_old_and_new_values(field)[0]}"
    elif change.previous_revision:
        step = f"roll {workload_label} back to revision {change.previous_revision}"
    else:
        step = f"revert the change of {workload_label}"
    return build_rollback_remedy(change.subject, change.previous_revision, step)


def select_most_impactful_field(change: Change) -> FieldChange | None:
    """Select the changed field that is most likely to affect other workloads, or None if there is none.

    Only the first four fields count, because a finding states only those.
    """
    return min(
        change.fields[:4],
        key=lambda field: (
            is_cosmetic_field(field),
            not _CONCURRENCY_SETTING_PATTERN.search(field.name),
            ".valueFrom." in field.path,
        ),
        default=None,
    )


def format_rollout_summary(finding: Finding, namespace: str = "") -> str:
    """Format a rollout as `web (image a -> b)` or `web (restarted)`.

    The namespace is included if it differs from the given one.
    """
    ref = finding.workload
    name = f"{ref.namespace}/{ref.name}" if namespace and ref.namespace != namespace else ref.name
    field = select_most_impactful_field(finding.change) if finding.change else None
    return (
        f"{name} ({'restarted' if RESTARTED_AT_ANNOTATION in field.path else format_field_change_briefly(field)})"
        if field
        else name
    )


def build_coincidence_statement(finding: Finding, prefix: str = "Changed at the same time") -> Statement:
    """Build the statement about a rollout that matches the problem only in time.

    It describes the field that `format_rollout_summary` names.
    """
    statements = (finding.headline, *finding.details)
    field = select_most_impactful_field(finding.change) if finding.change else None
    statement = statements[finding.change.fields.index(field)] if finding.change and field else statements[0]
    return Statement(f"{prefix}: {statement.text}", statement.evidence_calls)
