"""Assesses the units of a change, for approvers and for reviews alike.

Guarantee: all rendered objects count, however few of their differences a preview shows. What an unknown value
keeps from being judged is a gap. The texts are not redacted again. The namespaces are those of the rendered
objects; `namespaces` finds the others.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain

from interlock.core.assessment.cluster import ClusterChange, name_object
from interlock.core.assessment.live_objects import LiveObjects
from interlock.core.assessment.model import ChangeAssessment, ChangeFinding
from interlock.core.assessment.objects import Check, assess_cluster_change, iter_findings
from interlock.core.assessment.terraform import DESTROYING_RULES
from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.own_objects import has_own_labels
from interlock.core.formats.placeholders import is_known
from interlock.core.text.wording import format_name_list
from interlock.tools.iac.drafts.preview import RENDERING_THREADS
from interlock.tools.iac.drafts.preview.units import UnitComparison, iter_value_findings
from interlock.tools.iac.drafts.review.application_sets import list_application_set_findings
from interlock.tools.iac.drafts.review.definition_upgrades import drop_routine_definition_findings
from interlock.tools.iac.drafts.review.object_schemas import SchemaChecker
from interlock.tools.iac.drafts.review.reinstalled_releases import add_reinstall_findings
from interlock.tools.iac.drafts.review.rendered_objects import (
    GUESSED_NAMESPACE,
    PlacedUnit,
    group_by_environment,
    iter_placement_gaps,
    join_units,
    split_rival_units,
)
from interlock.tools.iac.drafts.review.terraform import list_terraform_findings
from interlock.tools.iac.drafts.review.terraform_code import iter_code_findings
from interlock.tools.iac.drafts.review.unfilled_variables import check_unfilled_variables
from interlock.tools.iac.drafts.review.unrated_objects import iter_unrated_findings
from interlock.tools.iac.rendering.basis.unknowns import (
    COMPUTED,
    UNKNOWN_HASH_SUFFIX,
    build_placeholder,
    format_placeholders,
    restore_personal_markers,
    restore_secret_markers,
)
from interlock.tools.iac.rendering.kubernetes.objects import remove_name_hash

_JUDGED_FIELD_PATTERN = re.compile(
    r"(?:^|\.)(?:securityContext|image|replicas|m(?:in|ax)Replicas|serviceAccount(?:Name)?|host(?:Network|PID|IPC|Path)"
    r"|secret(?:Name|Ref|KeyRef)|selector|(?:pod|namespace)Selector|ipBlock|roleRef|subjects|verbs|webhooks|suspend"
    r"|loadBalancerSourceRanges)(?:$|[.\[])|^spec\.type$"
)
"""The fields whose values decide whether a change is a harm."""
_RULES_OF_ANY_NAME = (*DESTROYING_RULES, "removed", "privileged", "public", "new-access", "weakened")
"""These hold however a hidden name is spelled. A placeholder itself can break the others, such as `invalid`."""


@dataclass(frozen=True)
class AssessedUnits:
    """The assessment, and what could not be assessed."""

    assessment: ChangeAssessment
    gaps: tuple[str, ...]
    undefined_kinds: frozenset[str] = frozenset()
    unrated_findings: tuple[ChangeFinding, ...] = ()
    """What no rule can rate. It raises the quorum of a draft, and is no part of a review."""


def assess_units_offline(units: Sequence[UnitComparison], namespace: str = "") -> AssessedUnits:
    """Assess from the files alone, so that the result is the same when the change is executed.

    `namespace` is for the objects to which neither they nor their unit give one.
    """
    placed_units = [
        PlacedUnit.from_comparison(unit, namespace or GUESSED_NAMESPACE) for unit in units if not unit.error
    ]
    changes = [
        join_units(part, LiveObjects())
        for group in group_by_environment(placed_units)
        for part in split_rival_units(group)
    ]
    assessed_units = assess_units(units, changes)
    own_harms = ChangeAssessment.from_findings(
        harm for change in changes for harm in _iter_own_objects(change)
    )
    assessment = assessed_units.assessment + own_harms
    harmed_objects = {(harm.environment, harm.subject) for harm in assessment.findings if harm.is_harm}
    unrated_findings = tuple(
        finding
        for change in changes
        for finding in iter_unrated_findings(change)
        if (finding.environment, finding.subject) not in harmed_objects
    )
    return replace(assessed_units, assessment=assessment, unrated_findings=unrated_findings)


def assess_units(
    units: Sequence[UnitComparison],
    changes: Sequence[ClusterChange],
    extra_checks: Sequence[Check] = (),
    *,
    is_review: bool = False,
) -> AssessedUnits:
    """Assess the Terraform code of the units, and the `changes` that their objects make to clusters."""
    # A root with sensitive values is evaluated again.
    findings = list(chain(*map_in_threads(list_terraform_findings, units, RENDERING_THREADS)))
    findings += iter_value_findings(units)
    findings += [finding for unit in units for finding in iter_code_findings(unit, is_review=is_review)]
    schema_checker = SchemaChecker(units, changes, is_review=is_review)
    findings += schema_checker.iter_findings()
    namespaces: set[str] = set()
    for change in changes:
        assessment = assess_cluster_change(change, extra_checks)
        superseded_subjects = _collect_superseded_subjects(change)
        findings += [
            _drop_unknown_hash(finding)
            for finding in assessment.findings
            if (finding.rule != "removed" or finding.subject not in superseded_subjects)
            and not _is_about_new_job(finding)
        ]
        findings += iter_findings(change, [check_unfilled_variables], is_measured=False)
        namespaces.update(assessment.namespaces)
    findings = add_reinstall_findings(units, findings)
    findings += list_application_set_findings(units, findings)
    if is_review:  # a draft's approvers depend on these findings
        findings = drop_routine_definition_findings(findings, units)
        findings = _drop_guessed_namespaces(findings, changes)
    findings = list(map(_restore_markers, findings))
    gaps = [*_iter_unknown_harms(findings), *(gap for unit in units for gap in _iter_unknown_fields(unit))]
    gaps += [gap for unit in units if not unit.error for gap in iter_placement_gaps(unit)]
    return AssessedUnits(
        assessment=ChangeAssessment.from_findings(
            filter(_is_finding_known, findings),
            # An unknown namespace can be any.
            (namespace if is_known(namespace) else "" for namespace in namespaces),
        ),
        gaps=tuple(dict.fromkeys(map(format_placeholders, gaps))),
        undefined_kinds=frozenset(schema_checker.undefined_kinds),
    )


def _drop_guessed_namespaces(
    findings: Sequence[ChangeFinding], changes: Sequence[ClusterChange]
) -> list[ChangeFinding]:
    names = {
        str(ref): f"{ref.kind} {ref.name}"
        for change in changes
        if not change.live.name
        for ref in change.unplaced_refs
    }
    return [
        finding.model_copy(update={"subject": names.get(finding.subject, finding.subject)})
        for finding in findings
    ]


def _iter_own_objects(change: ClusterChange) -> Iterator[ChangeFinding]:
    for ref, before, after in change.iter_versions():
        if has_own_labels(before) or has_own_labels(after):
            yield ChangeFinding(
                rule="protected",
                level="review",
                subject=str(ref),
                text=f"Changes {name_object(ref)}, which is a part of Interlock.",
                environment=change.find_environment(ref),
            )


def _collect_superseded_subjects(change: ClusterChange) -> set[str]:
    """Return the objects of a Kustomize generator that only get another hash in their name."""
    new_names = {
        (ref.kind, ref.namespace, remove_name_hash(ref.name).removesuffix(UNKNOWN_HASH_SUFFIX))
        for ref in change.refs
        if ref in change.after.rendered
    }
    return {
        str(ref)
        for ref in change.refs
        if ref not in change.after.rendered
        and (ref.kind, ref.namespace, remove_name_hash(ref.name).removesuffix(UNKNOWN_HASH_SUFFIX))
        in new_names
    }


def _is_about_new_job(finding: ChangeFinding) -> bool:
    """A Job whose name is random, or counts the upgrades, is created anew each time."""
    is_job = finding.subject.startswith("Job ")
    return finding.rule == "immutable" and is_job and finding.subject.endswith(COMPUTED)


def _drop_unknown_hash(finding: ChangeFinding) -> ChangeFinding:
    """The deletion of a generated object is certain, even if its hidden values make its hash unknown."""
    if finding.rule != "removed":
        return finding
    subject = finding.subject.replace(UNKNOWN_HASH_SUFFIX, "")
    return finding.model_copy(
        update={"subject": subject, "text": finding.text.replace(UNKNOWN_HASH_SUFFIX, "")}
    )


def _restore_markers(finding: ChangeFinding) -> ChangeFinding:
    """Show a masked value as its marker, with or without a number, so that its finding is still said."""
    text = restore_personal_markers(finding.text).replace(build_placeholder("redacted email"), "<email>")
    if finding.rule not in _RULES_OF_ANY_NAME:
        return finding.model_copy(update={"text": text})
    subject = restore_secret_markers(finding.subject)
    return finding.model_copy(update={"subject": subject, "text": restore_secret_markers(text)})


def _is_finding_known(finding: ChangeFinding) -> bool:
    return is_known(finding.subject + finding.text)


def _iter_unknown_harms(findings: Iterable[ChangeFinding]) -> Iterator[str]:
    for finding in findings:
        if finding.is_harm and not _is_finding_known(finding):
            yield f"{finding.rule} for {finding.subject}: a value is unknown before deployment"


def _iter_unknown_fields(unit: UnitComparison) -> Iterator[str]:
    """Yield a gap for each object in which a judged field becomes unknown."""
    old_values = {(setting.subject, setting.key): setting.value for setting in unit.before.settings}
    keys_by_subject: dict[str, list[str]] = {}
    for setting in unit.after.settings:
        if setting.subject not in unit.after.manifests or is_known(setting.value):
            continue
        is_changed = old_values.get((setting.subject, setting.key)) != setting.value
        if is_changed and _JUDGED_FIELD_PATTERN.search(setting.key):
            keys_by_subject.setdefault(setting.subject, []).append(setting.key)
    for subject, keys in keys_by_subject.items():
        yield f"{format_name_list(keys)} of {subject}: a value is unknown before deployment"
