"""Adds what the Argo CD and Flux objects of a rendered target deploy.

A chart without values files is rendered with its defaults, so its Application can name a file such as
`values-.yaml`. A review leaves that Application out if it is unchanged, the file is missing on both sides, and
other releases of its chart read the changed files.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files
from interlock.core.formats.mappings import group_items
from interlock.tools.iac.rendering.basis.model import (
    Evaluation,
    FailedTarget,
    GeneratedApplication,
    Target,
    Unsupported,
)
from interlock.tools.iac.rendering.kubernetes.application_sets import (
    has_deleting_finalizer,
    iter_generated_applications,
)
from interlock.tools.iac.rendering.kubernetes.argocd import (
    is_argo_application,
    iter_application_inputs,
    iter_application_targets,
)
from interlock.tools.iac.rendering.kubernetes.deployment import DeployingObject
from interlock.tools.iac.rendering.kubernetes.flux import evaluate_helm_release, iter_kustomization_targets
from interlock.tools.iac.rendering.kubernetes.flux_sources import RELEASE_GROUP
from interlock.tools.iac.rendering.kubernetes.helm import VALUES_SUBJECT
from interlock.tools.iac.rendering.kubernetes.kustomize import FLUX_GROUP


def map_deploying_objects(parent: Target, evaluation: Evaluation) -> dict[str, DeployingObject]:
    settings_by_subject = group_items(evaluation.settings, lambda setting: setting.subject)
    parent_values = settings_by_subject.get(VALUES_SUBJECT, [])
    return {
        subject: DeployingObject(parent, manifest, settings_by_subject.get(subject, []), parent_values)
        for subject, manifest in evaluation.manifests.items()
    }


def add_gitops_children(files: Files, parent: Target, evaluation: Evaluation) -> Evaluation:
    owners = map_deploying_objects(parent, evaluation)
    neighbours = [
        owner
        for owner in owners.values()
        if owner.manifest.kind in ("ConfigMap", "Secret") or owner.manifest.api_group.endswith(".fluxcd.io")
    ]
    local_sources = {}
    applications = {}
    children: list[Target] = []
    parts = [evaluation]
    followed_subjects = set()
    for subject, owner in owners.items():
        if owner.manifest.api_group == RELEASE_GROUP:
            release = _evaluate_release(files, owner, neighbours)
            parts.append(release)
            is_followed = bool(release.manifests)
        elif owner.manifest.api_group == FLUX_GROUP or is_argo_application(owner.manifest):
            own_children, own_applications = _follow_object(files, owner, neighbours)
            if own_applications is not None:
                applications[subject] = own_applications
            children += own_children
            is_followed = all(child.is_followed for child in own_children)
            local_sources[subject] = frozenset(
                entry for child in own_children for entry in child.local_sources
            )
        else:
            continue
        if is_followed:
            followed_subjects.add(subject)
    return replace(
        evaluation,
        settings=tuple(setting for part in parts for setting in part.settings),
        manifests={subject: manifest for part in parts for subject, manifest in part.manifests.items()},
        children=(*evaluation.children, *children),
        notes=tuple(note for part in parts for note in part.notes),
        local_sources=local_sources,
        has_unread_chart=any(part.has_unread_chart for part in parts),
        applications=applications,
        error=next((part.error for part in parts if part.error), ""),
        gaps=tuple(gap for part in parts for gap in part.gaps),
        releases={name: release for part in parts for name, release in part.releases.items()},
        followed_subjects=frozenset(followed_subjects),
    )


def _evaluate_release(
    files: Files, owner: DeployingObject, neighbours: Sequence[DeployingObject]
) -> Evaluation:
    try:
        return evaluate_helm_release(files, owner, neighbours)
    except BadInput as error:
        return Evaluation(
            notes=(f"only the fields of HelmRelease {owner.manifest.name} are known: {error.message}",)
        )


def _follow_object(
    files: Files, owner: DeployingObject, neighbours: Sequence[DeployingObject]
) -> tuple[list[Target], tuple[GeneratedApplication, ...] | None]:
    """Return what an object deploys. Of an ApplicationSet, also return the Applications if all are known."""
    if owner.manifest.kind != "ApplicationSet":
        return list(_iter_children(files, owner, neighbours)), None
    targets: list[Target] = []
    applications = []
    try:
        for application in iter_generated_applications(files, owner):
            own_targets = tuple(map(application.annotate_child, _iter_children(files, application, ())))
            targets += own_targets
            applications.append(
                GeneratedApplication(
                    manifest=application.manifest,
                    targets=own_targets,
                    deletes_objects=has_deleting_finalizer(owner, application),
                    has_unknown_cluster=application.has_unknown_cluster,
                )
            )
    except BadInput as error:
        return [*targets, _build_failed_target(files, owner, error)], None
    return targets, tuple(applications)


def _iter_children(
    files: Files, owner: DeployingObject, neighbours: Sequence[DeployingObject]
) -> Iterator[Target]:
    try:
        if owner.manifest.api_group == FLUX_GROUP:
            children = iter_kustomization_targets(files, owner, neighbours)
        else:
            children = iter_application_targets(files, owner)
        yield from (replace(child, places=owner.list_places()) for child in children)
    except BadInput as error:
        yield _build_failed_target(files, owner, error)


def _build_failed_target(files: Files, owner: DeployingObject, error: BadInput) -> FailedTarget:
    manifest = owner.manifest
    environment, unit = owner.name_child()
    return FailedTarget(
        deployer="flux" if manifest.api_group == FLUX_GROUP else "argocd",
        environment=environment,
        unit=unit,
        folder=None,
        paths=frozenset(iter_application_inputs(files, owner)),
        reason=error.message,
        is_unsupported=isinstance(error, Unsupported),
        definition=owner.spec.raw,
        places=owner.list_places(),
        application_set=manifest.name if manifest.kind == "ApplicationSet" else "",
    )
