"""Checks whether an edit would also change another environment.

Other environments are the cluster's other deliveries (Argo CD or Flux sources), the deliveries that the
repository declares, and every other kustomization. Each one that reads the edited file is rendered before and
after the edit. An environment that only another cluster knows is not detected.
"""

from __future__ import annotations

import posixpath
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from interlock.approvals.pull_requests.repositories import Snapshot, matches_repository_name
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.deployment_files import KUSTOMIZATION_FILE_NAMES
from interlock.core.formats.file_tree import Files
from interlock.core.formats.text_file import decode_text
from interlock.tools.iac.edits.fields import build_shared_value_error
from interlock.tools.iac.edits.model import FileEdit
from interlock.tools.iac.edits.rendering import DeliverySource
from interlock.tools.iac.edits.search import RenderBaseline
from interlock.tools.iac.rendering.basis.manifests import parse_manifests
from interlock.tools.iac.rendering.kubernetes.deliveries import (
    Delivery,
    parse_argocd_deliveries,
    parse_flux_delivery,
)
from interlock.tools.iac.rendering.kubernetes.flux_sources import resolve_declared_source
from interlock.tools.iac.rendering.kubernetes.kustomizations import (
    collect_kustomization_files,
    find_kustomization_file,
)

MAX_OTHER_ENVIRONMENTS = 8
"""Maximum number of other environments that are rendered. If more of them read the file, it counts as shared.
"""
_BASE_FOLDER_NAMES = frozenset({"base", "bases"})
_ARGO_API_GROUP, _FLUX_API_GROUP = "argoproj.io", "kustomize.toolkit.fluxcd.io"


def require_no_other_environment_affected(
    source: DeliverySource,
    edit: FileEdit,
    snapshot: Snapshot,
    repository: str,
    live_deliveries: Sequence[Delivery] = (),
) -> None:
    """Require that an edit affects no other environment.

    `live_deliveries` are the cluster's other deliveries of this repository.

    Raises EditRefused with the name of the file and of the other environment that reads it.
    """
    location = f"{edit.path}:{edit.splices[0].line}"
    require_no_symlink_to_file(snapshot, edit.path, location)
    if source.is_chart and _has_custom_values_file(source) and edit.path != source.value_files[-1]:
        raise build_shared_value_error(
            location, f"other environments: only {source.value_files[-1]} is this one's own"
        )
    other_deliveries = [
        *live_deliveries,
        *_list_other_declared_deliveries(source, repository),
        *_iter_overlays_including_file(source, edit.path),
        *_iter_alternate_values_deliveries(source),
    ]
    reading_sources = [
        other_source
        for delivery in other_deliveries
        if edit.path in _list_input_files_or_empty(other_source := DeliverySource(delivery, source.files))
    ]
    for count, other_source in enumerate(reading_sources):
        if count >= MAX_OTHER_ENVIRONMENTS or _is_affected_by_edit(other_source, edit):
            raise build_shared_value_error(location, other_source.delivery.declared_by)
    folder = posixpath.dirname(edit.path)
    if not source.is_chart and not _is_own_or_base_folder(source, folder):
        raise build_shared_value_error(location, f"{folder or '.'}/, which may be an environment of its own")


def require_no_symlink_to_file(snapshot: Snapshot, path: str, location: str) -> None:
    """Raise EditRefused if a symbolic link gives the file a second name."""
    for link, target in snapshot.links.items():
        if f"{path}/".startswith(f"{target}/"):
            raise build_shared_value_error(location, f"the link {link}")


def _has_custom_values_file(source: DeliverySource) -> bool:
    """Return whether a chart is installed with a values file in addition to its defaults."""
    defaults = [] if source.delivery.path is None else [posixpath.join(source.folder, "values.yaml")]
    return any(path not in defaults for path in source.value_files)


def _list_input_files_or_empty(source: DeliverySource) -> frozenset[str]:
    try:
        return source.input_files
    except BadInput:  # a chart that cannot be read deploys nothing
        return frozenset()


def _is_affected_by_edit(other_source: DeliverySource, edit: FileEdit) -> bool:
    try:
        return bool(
            RenderBaseline(other_source).find_unexpected_differences(
                other_source.render_manifests(edit.apply_to_files(other_source.files))
            )
        )
    except BadInput:
        return True


def _list_other_declared_deliveries(source: DeliverySource, repository: str) -> list[Delivery]:
    """Return the deliveries of this repository and branch that the repository's files declare.

    The first one that matches `source` is omitted. A revision that is empty or `HEAD` matches any branch.
    """
    declared = [
        delivery
        for delivery in _iter_deliveries_in_files(source.files)
        if not delivery.repository_url or matches_repository_name(delivery.repository_url, repository)
    ]
    current_delivery = next(
        (
            delivery
            for delivery in declared
            if _build_delivery_key(delivery) == _build_delivery_key(source.delivery)
        ),
        None,
    )
    branch = source.delivery.revision
    return [
        delivery
        for delivery in declared
        if delivery is not current_delivery
        and (delivery.revision == branch or {delivery.revision, branch} & {"", "HEAD"})
    ]


def _build_delivery_key(delivery: Delivery) -> tuple[object, ...]:
    """Return a key that identifies a delivery.

    It omits the namespace, which a file often leaves to its kustomization.
    """
    return delivery.declared_by.split(" ")[1].rpartition("/")[2], delivery.path, delivery.value_files


def _iter_deliveries_in_files(files: Files) -> Iterator[Delivery]:
    for path, content in files.items():
        if path.endswith((".yaml", ".yml")) and (
            _ARGO_API_GROUP.encode() in content or _FLUX_API_GROUP.encode() in content
        ):
            with suppress(BadInput):
                for manifest in parse_manifests(path, decode_text(content, path))[0]:
                    kind = (manifest.api_group, manifest.kind)
                    deliveries = []
                    if kind == (_ARGO_API_GROUP, "Application"):
                        deliveries = parse_argocd_deliveries(KubeObject(manifest.document))
                    elif kind == (_FLUX_API_GROUP, "Kustomization"):
                        source = resolve_declared_source(files, manifest)
                        deliveries = [parse_flux_delivery(KubeObject(manifest.document), source)]
                    for delivery in deliveries:
                        yield replace(delivery, declared_by=f"{delivery.declared_by} in {path}")


def _iter_overlays_including_file(source: DeliverySource, path: str) -> Iterator[Delivery]:
    """Yield a delivery for each other kustomization that includes the file.

    One that this source builds on counts too, unless it is inside the source's folder or its folder is named
    as a base.
    """
    files = source.files
    for folder in sorted(
        {
            posixpath.dirname(file_path)
            for file_path in files
            if posixpath.basename(file_path) in KUSTOMIZATION_FILE_NAMES
        }
    ):
        kustomization_file = find_kustomization_file(files, folder)
        if not (
            kustomization_file in source.input_files and _is_own_or_base_folder(source, folder)
        ) and path in collect_kustomization_files(files, folder):
            yield Delivery(kustomization_file, "", "", folder)


def _is_own_or_base_folder(source: DeliverySource, folder: str) -> bool:
    """Return whether a folder is inside the source's folder or is named as a base.

    An overlay can build on another environment, such as prod on staging. Only the name distinguishes that
    from a base.
    """
    return (
        not source.folder
        or f"{folder}/".startswith(f"{source.folder}/")
        or bool(_BASE_FOLDER_NAMES & set(folder.split("/")))
    )


def _iter_alternate_values_deliveries(source: DeliverySource) -> Iterator[Delivery]:
    """Yield a delivery for each other values file of a chart that is installed with only its default values."""
    if source.is_chart and source.delivery.path is not None and not _has_custom_values_file(source):
        for path in source.files:
            relative_path = posixpath.relpath(path, source.folder or ".")
            is_beside_defaults = not relative_path.startswith(
                ("..", "charts/", "templates/", "ci/", "crds/", "tests/")
            )
            if (
                is_beside_defaults
                and "values" in relative_path
                and relative_path.endswith((".yaml", ".yml"))
                and relative_path != "values.yaml"
            ):
                yield replace(source.delivery, declared_by=path, value_files=(path,))
