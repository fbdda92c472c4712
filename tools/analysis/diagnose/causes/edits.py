"""Explains a problem by an in-place edit.

The edited object is a ConfigMap or Secret that the workload reads, or an object that the finding is about.

A ConfigMap that supplies environment variables is blamed only if pods started after its edit.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.wording import format_name_list, format_time_of_day
from interlock.tools.analysis.changes.edits import find_last_edit
from interlock.tools.analysis.changes.fields import shorten_old_and_new_values
from interlock.tools.analysis.changes.model import GIT_ACTOR, Change
from interlock.tools.analysis.changes.timeline import is_field_named_in_error
from interlock.tools.analysis.diagnose.causes.case import (
    CLOCK_TOLERANCE,
    Case,
    format_change_actor,
    get_logged_error,
)
from interlock.tools.analysis.diagnose.inputs.references import (
    list_referenced_config_objects,
    list_workload_config_references,
)
from interlock.tools.analysis.diagnose.model import Chain
from interlock.tools.analysis.diagnose.problem import Cause, Edge, Remedy, RemedyKind, Symptom
from interlock.tools.analysis.diagnose.sentences import format_name_with_namespace
from interlock.tools.analysis.diagnose.triage.advice import build_finding_remedy
from interlock.tools.analysis.diagnose.triage.briefs import get_finding_remedy

_EFFECT_WINDOW = timedelta(minutes=90)
"""The time for which a cache or a pool may still hold an old value."""
_DAY, _WEEK = timedelta(days=1), timedelta(days=7)
_LOGIN_ERROR_PATTERN = compile_linear(
    r"authenticat|access denied|password|credential|\b401\b|WRONGPASS", ignore_case=True
)
_SYMPTOMS_UNRELATED_TO_SETTINGS = frozenset({
    Symptom.UNSCHEDULABLE, Symptom.NOT_CREATED, Symptom.IMAGE_PULL, Symptom.EVICTED, Symptom.VOLUME, Symptom.ROUTING,
    Symptom.AUTOSCALING, Symptom.STUCK_DELETION, Symptom.NODE_DOWN, Symptom.NODE_PRESSURE, Symptom.JOB_LATE, Symptom.STARTING,
})  # fmt: skip
_RESOURCE_BY_KIND = {
    "Service": "services", "NetworkPolicy": "networkpolicies", "Ingress": "ingresses", "ResourceQuota": "resourcequotas",
    "CronJob": "cronjobs", "HorizontalPodAutoscaler": "horizontalpodautoscalers",
}  # fmt: skip


def explain_by_changed_secret(case: Case, chain: Chain) -> Chain:
    """Explain a refused login by an earlier change of the workload's Secret.

    An image holds no password, so a rollout that changed only the image is dropped as the cause, even if no
    such change of a Secret is found.
    """
    root, rollout = chain.root, chain.cause.change if chain.cause else None
    login_refused = root.check in ("missing_setting", "credential_refused") and _LOGIN_ERROR_PATTERN.search(
        root.facts.get("line", "")
    )
    if (
        not login_refused
        or root.facts.get("newer")
        or (rollout and any(field.name != "image" for field in rollout.fields))
    ):
        return chain
    # An image holds no password, so the rollout is not the cause.
    chain = replace(chain, changes=(), cause=None)
    latest_time = (case.onset + CLOCK_TOLERANCE) if case.onset else None
    edits = (
        edit
        for edit in _list_referenced_config_edits(case, case.workload, "Secret")
        if edit.at and case.context.now - _WEEK <= edit.at <= (latest_time or edit.at)
    )
    edit = next(edits, None)
    if edit is None:
        return chain
    step = (
        f"make the password where it logs in the one of Secret {edit.subject.name}, or put the old one back"
    )
    remedy = Remedy(kind=RemedyKind.RENEW_CREDENTIAL, target=edit.subject, summary=step)
    return replace(_set_edit_as_cause(case, chain, edit, "reference"), remedies=(remedy,))


def explain_by_edited_config_key(case: Case, chain: Chain) -> Chain:
    """Set the cause to a Git edit of a ConfigMap key that the error names.

    The edit replaces the rollout that made the pods read it, unless that rollout changed the image or a field
    that the error names.
    """
    rollout, error = chain.cause.change if chain.cause else None, get_logged_error(chain.root)
    if (
        rollout is None
        or rollout.kind != "rollout"
        or any(is_field_named_in_error(field, error) or field.name == "image" for field in rollout.fields)
    ):
        return chain
    edits = (
        edit
        for edit in _iter_effective_config_edits(case, case.workload, "ConfigMap")
        if edit.actor == GIT_ACTOR and any(is_field_named_in_error(field, error) for field in edit.fields)
    )
    edit = next(edits, None)
    if edit is None:
        return chain
    chain = replace(chain, changes=(), cause=None)
    return replace(
        _set_edit_as_cause(case, chain, edit, "log"), remedies=_build_edit_remedies(case, chain, edit)
    )


def explain_by_preceding_edit(case: Case, chain: Chain) -> Chain:
    """Set the cause to the first related edit found that was made before the problem began.

    Edits of the objects that the finding is about come first, then those of the ConfigMaps and Secrets that
    the workload reads, then those of its peers' ConfigMaps. An existing cause is replaced only if it has no
    change and is about the edited object.
    """
    known_subject = chain.cause.subject if chain.cause and chain.cause.change is None else None
    if chain.root.facts.get("newer") or (chain.cause and known_subject is None):
        return chain
    for edit, edge in _iter_candidate_edits(case, chain):
        if known_subject in (None, edit.subject):
            explained_chain = _set_edit_as_cause(case, chain, edit, edge)
            return (
                explained_chain
                if chain.remedies
                else replace(explained_chain, remedies=_build_edit_remedies(case, chain, edit))
            )
    return chain


def _iter_candidate_edits(case: Case, chain: Chain) -> Iterator[tuple[Change, Edge]]:
    context, root = case.context, chain.root
    for ref in dict.fromkeys((root.subject, *root.related, case.workload)):
        kube_objects = (
            context.list_optional_in_namespace(_RESOURCE_BY_KIND[ref.kind], ref.namespace)
            if ref.kind in _RESOURCE_BY_KIND
            else ()
        )
        edits = (
            edit
            for kube_object in kube_objects
            if kube_object.name == ref.name
            for edit in case.list_changes_in_effect(kube_object, find_last_edit(kube_object), "edit")
        )
        yield from ((edit, "reference") for edit in edits if _is_shortly_before_onset(case, edit.at, _DAY))
    if case.symptom in _SYMPTOMS_UNRELATED_TO_SETTINGS:
        return
    yield from (
        (edit, "reference") for edit in _iter_effective_config_edits(case, case.workload, "ConfigMap")
    )
    if case.symptom in (Symptom.CRASH, Symptom.CANNOT_START, Symptom.REFUSED):
        yield from (
            (edit, "reference") for edit in _iter_effective_config_edits(case, case.workload, "Secret")
        )
    for peer in case.list_suspect_peers(root):
        yield from ((edit, "address") for edit in _iter_effective_config_edits(case, peer, "ConfigMap"))


def _iter_effective_config_edits(case: Case, workload: ObjectRef, kind: str) -> Iterator[Change]:
    edits = _list_referenced_config_edits(case, workload, kind)
    return (edit for edit in edits if _has_edit_taken_effect(case, workload, edit))


def _list_referenced_config_edits(case: Case, workload: ObjectRef, kind: str) -> list[Change]:
    """List the edits of the ConfigMaps or Secrets that a workload reads, newest first."""
    edits = (
        edit
        for kube_object in list_referenced_config_objects(case.context, workload, kind)
        for edit in case.list_changes_in_effect(kube_object, find_last_edit(kube_object), "edit")
    )
    return sorted(edits, key=lambda edit: str(edit.at), reverse=True)


def _has_edit_taken_effect(case: Case, workload: ObjectRef, edit: Change) -> bool:
    """Return whether the workload read the edited values shortly before the problem began.

    A workload reads a mounted file at once. It reads other values only when a pod starts. For a Job or
    CronJob, an edit within the day before the problem counts.
    """
    if edit.at is None or case.onset is None or edit.at > case.onset + CLOCK_TOLERANCE:
        return False
    matching_references = [
        config_reference
        for config_reference in list_workload_config_references(case.context, workload)
        if (config_reference.kind, config_reference.name) == (edit.subject.kind, edit.subject.name)
    ]
    edited_keys = {field.name for field in edit.fields}
    if edited_keys and not any(
        config_reference.key in ("", *edited_keys) for config_reference in matching_references
    ):
        return False
    if workload.kind in ("Job", "CronJob"):
        return _is_shortly_before_onset(case, edit.at, _DAY)
    pods = case.context.list_workload_pods(workload)
    start_times = [
        started_at
        for pod in pods
        for started_at in (pod.raw.created_at, *(container.running_since for container in pod.containers))
        if started_at
    ]
    restarted_at = min((started_at for started_at in start_times if started_at >= edit.at), default=None)
    read_from_volume = any(
        reference.usage == "volume" for reference in matching_references
    ) and _is_shortly_before_onset(case, edit.at, _DAY)
    return read_from_volume or (
        _is_shortly_before_onset(case, restarted_at, _EFFECT_WINDOW)
        and _is_shortly_before_onset(case, edit.at, _WEEK)
    )


def _is_shortly_before_onset(case: Case, timestamp: datetime | None, window: timedelta) -> bool:
    return (
        timestamp is not None and -CLOCK_TOLERANCE <= (case.onset or case.context.now) - timestamp <= window
    )


def _set_edit_as_cause(case: Case, chain: Chain, edit: Change, edge: Edge) -> Chain:
    certainty = chain.cause.certainty if chain.cause else "likely"
    cause = Cause(
        certainty=certainty, edge=edge, subject=edit.subject, change=edit, summary=_describe_edit(case, edit)
    )
    return replace(chain, cause=cause, statements=(*chain.statements, case.build_change_statement(edit)))


def _format_edited_object(case: Case, edit: Change) -> str:
    return f"{edit.subject.kind} {format_name_with_namespace(edit.subject, implied_namespace=case.namespace)}"


def _describe_edit(case: Case, edit: Change) -> str:
    key_names = list(dict.fromkeys(field.name for field in edit.fields))
    keys_clause = f"{format_name_list(key_names)} in " if key_names else ""
    values_clause = ""
    if len(key_names) == 1 and edit.fields[0].known:
        old, new = shorten_old_and_new_values(edit.fields[0])
        values_clause = f" from {old} to {new}" if old != new else ""
    time_clause = f" at {format_time_of_day(edit.at, case.context.now)}" if edit.at else ""
    return f"{keys_clause}{_format_edited_object(case, edit)} {'were' if len(key_names) > 1 else 'was'} changed{values_clause}{time_clause}{format_change_actor(edit)}."


def _build_edit_remedies(case: Case, chain: Chain, edit: Change) -> tuple[Remedy, ...]:
    """Build the remedy that reverts the edit, followed by the remedy of the check if that one is specific."""
    if len(edit.fields) == 1 and edit.fields[0].known:
        step = f"set {edit.fields[0].name} in {_format_edited_object(case, edit)} back to {shorten_old_and_new_values(edit.fields[0])[0]}"
    else:
        step = f"undo that edit of {_format_edited_object(case, edit)}"
    revert_remedy = Remedy(kind=RemedyKind.REVERT_EDIT, target=edit.subject, summary=step)
    is_check_remedy_vague = get_finding_remedy(chain.root) in (RemedyKind.INVESTIGATE, RemedyKind.FIX_CODE)
    return (revert_remedy,) if is_check_remedy_vague else (revert_remedy, *build_finding_remedy(chain.root))
