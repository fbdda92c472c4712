"""Builds the edit for an object that Argo CD or Flux delivers.

The input is the files of one commit, and the output is the byte ranges to replace in one file.

The value of an external chart is edited in a values file, an Application, an ApplicationSet's template or
list element, a HelmRelease, or its `valuesFrom` ConfigMap.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.approvals.pull_requests.repositories import Snapshot
from interlock.core.clusters.object_diff import FieldChange
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.file_tree import join_repository_path
from interlock.core.formats.json_view import JsonView
from interlock.tools.iac.edits.chart_values import NOT_RENDERED_NOTE, map_change_to_helm_value
from interlock.tools.iac.edits.embedded_values import EmbeddedValues
from interlock.tools.iac.edits.fields import EditRefused
from interlock.tools.iac.edits.inputs import compute_delivery_inputs_digest
from interlock.tools.iac.edits.model import CheckedEdit
from interlock.tools.iac.edits.rendering import DeliverySource
from interlock.tools.iac.edits.search import LiteralSearch, RenderBaseline
from interlock.tools.iac.edits.sharing import require_no_other_environment_affected
from interlock.tools.iac.rendering.kubernetes.deliveries import Delivery


def build_manifest_edit(
    snapshot: Snapshot,
    repository: str,
    delivery: Delivery,
    subject: KubeObject,
    changes: Sequence[FieldChange],
    other_deliveries: Sequence[Delivery] = (),
) -> CheckedEdit:
    """Build the edit of one repository file that makes `changes` to the live object `subject`.

    `delivery` is the Argo CD or Flux source of the object. `other_deliveries` are the cluster's other sources
    in the same repository.

    Raises EditRefused, with the name of the file, if there is no such edit or it would affect another
    environment.
    """
    source = DeliverySource(
        delivery, snapshot.files, EmbeddedValues.from_field_path(subject, changes[0].path)
    )
    for path in snapshot.files:
        if delivery.path is not None and path.startswith(
            join_repository_path(source.folder, ".argocd-source")
        ):
            raise EditRefused(f"{path} overrides what {source} says")
    comparison = RenderBaseline(source)
    if source.has_external_chart:
        merged_values = KubeObject(comparison.original_manifests[0].document)
        names = (delivery.release, delivery.chart, *_list_chart_names(source.chart))
        values = merged_values.get_child("values").raw
        value_changes = [
            map_change_to_helm_value(values, subject, change, names, str(source)) for change in changes
        ]
        subject, changes = (
            merged_values,
            [replace(change, path=("values", *change.path)) for change in value_changes],
        )
    edit = LiteralSearch(comparison, subject, changes).find_file_edit()
    require_no_other_environment_affected(source, edit, snapshot, repository, other_deliveries)
    checks = (f"{source.render_description} before and after: nothing else differs",)
    gaps = (NOT_RENDERED_NOTE,) if source.has_external_chart else ()
    return CheckedEdit(edit, checks, gaps, compute_delivery_inputs_digest(source, snapshot, edit.path))


def _list_chart_names(chart: JsonView) -> list[str]:
    """Return the chart's name, and the name of its dependency if it has exactly one."""
    dependencies = chart.get_children("dependencies")
    return [
        chart.get_text("name"),
        *(
            dependency.get_text("alias") or dependency.get_text("name")
            for dependency in dependencies
            if len(dependencies) == 1
        ),
    ]
