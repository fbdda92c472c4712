"""Explains a problem by a rollout of the workload itself, or of a workload that it calls.

A rollout is not blamed for an error that already appeared in the five minutes before it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta

from interlock.core.clusters.revisions import RESTARTED_AT_ANNOTATION
from interlock.core.text.wording import truncate_words_with_ellipsis
from interlock.tools.analysis.changes.fields import (
    describe_field_change,
    format_field_change_briefly,
    shorten_old_and_new_values,
)
from interlock.tools.analysis.changes.model import Change, FieldChange
from interlock.tools.analysis.changes.timeline import is_cosmetic_field, is_field_named_in_error
from interlock.tools.analysis.diagnose.causes.case import Case, get_logged_error
from interlock.tools.analysis.diagnose.model import Chain, Finding
from interlock.tools.analysis.diagnose.problem import Cause, Remedy, RemedyKind
from interlock.tools.analysis.diagnose.relations.rollouts import (
    can_field_change_cause_finding,
    is_error_older_than_change,
)
from interlock.tools.analysis.diagnose.sentences import format_name_with_namespace
from interlock.tools.analysis.diagnose.triage.advice import build_finding_remedy, build_rollback_remedy
from interlock.tools.analysis.diagnose.triage.briefs import get_finding_remedy

_WINDOW_BEFORE_ONSET, _WINDOW_AFTER_ONSET = timedelta(minutes=15), timedelta(minutes=2)
_MAX_NOTE_LENGTH = 70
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
    is_proven = chain.root.is_certain and finding.is_certain and not is_guessed
    opening = f"It began when {rollout_label}" if is_proven else f"The main suspect is {rollout_label}, which"
    cause = Cause(
        certainty="proven" if is_proven else "likely",
        edge="own",
        subject=change.subject,
        change=change,
        summary=f"{opening} {describe_field_change(main_field)}{note}.",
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
        field
        for field in candidates
        if is_field_named_in_error(field, get_logged_error(root))
        or root.facts.get("missing", "").endswith(f" {field.new}")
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


def explain_by_peer_rollout(case: Case, chain: Chain) -> Chain:
    """Set the cause to the rollout of a workload that the failing one calls, if the problem began with it."""
    if chain.cause or chain.changes or case.onset is None:
        return chain
    for finding in case.unchained_findings:
        change = finding.change
        if finding.part != "change" or change is None or change.at is None:
            continue
        if not -_WINDOW_AFTER_ONSET <= case.onset - change.at <= _WINDOW_BEFORE_ONSET:
            continue
        fields = [field for field in change.fields if not is_cosmetic_field(field)]
        is_peer = change.subject in case.list_suspect_peers(chain.root)
        if fields and is_peer and not is_error_older_than_change(case.context, chain.root, change.at):
            field = _select_field_behind_fault(fields, chain.root)
            return _set_peer_rollout_as_cause(case, chain, change, field)
    return chain


def _set_peer_rollout_as_cause(case: Case, chain: Chain, change: Change, field: FieldChange) -> Chain:
    peer_label = format_name_with_namespace(change.subject, implied_namespace=case.namespace)
    cause = Cause(
        certainty="likely", edge="address", subject=change.subject, change=_move_field_to_front(change, field),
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


def _build_rollback_remedy(change: Change, field: FieldChange, workload_label: str) -> Remedy:
    if field.old is not None and field.new is not None and RESTARTED_AT_ANNOTATION not in field.path:
        step = f"set {field.name} of {workload_label} back to {shorten_old_and_new_values(field)[0]}"
    elif change.previous_revision:
        step = f"roll {workload_label} back to revision {change.previous_revision}"
    else:
        step = f"revert the change of {workload_label}"
    return build_rollback_remedy(change.subject, change.previous_revision, step)
