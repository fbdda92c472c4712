"""Finds the changes whose effect depends on a controller that Interlock does not know.

No rule can object to them, so the silence of the rules must not lower the number of a draft's approvers.
"""

from __future__ import annotations

from collections.abc import Iterator

from pydantic import JsonValue

from interlock.core.assessment.cluster import ClusterChange, name_object
from interlock.core.assessment.model import ChangeFinding
from interlock.core.assessment.validity.objects import is_custom_resource
from interlock.core.clusters.objects import KubeObject
from interlock.tools.iac.drafts.preview.unrendered_sources import is_deployer
from interlock.tools.iac.rendering.basis.manifests import Manifest
from interlock.tools.iac.rendering.basis.unknowns import format_placeholders

_RATED_KINDS = {("argoproj.io", "Rollout"), ("keda.sh", "ScaledObject")}
"""The rules for workloads and autoscalers apply to these."""


def iter_unrated_findings(change: ClusterChange) -> Iterator[ChangeFinding]:
    """Yield a harm for each Ingress with another class, and each new or changed custom resource."""
    for ref, before, after in change.iter_versions():
        if not after:  # The rules rate the removal of any kind.
            continue
        if ref.kind == "Ingress" and before and _collect_classes(before) != _collect_classes(after):
            text = f"Hands {name_object(ref)} to another controller, whose exposure and checks are not known."
        elif _is_unknown_kind(after) and _read_instructions(before) != _read_instructions(after):
            verb = "Changes" if before else "Creates"
            text = f"{verb} {name_object(ref)}, a custom resource whose effect Interlock cannot rate."
        else:
            continue
        yield ChangeFinding(
            rule="not-judged",
            level="review",
            subject=format_placeholders(str(ref)),
            text=format_placeholders(text),
            environment=change.find_environment(ref),
        )


def _collect_classes(ingress: KubeObject) -> tuple[str, str]:
    """Return the class if the field wins, and if the annotation wins. Controllers differ on that."""
    annotated_class = ingress.annotations.get("kubernetes.io/ingress.class", "")
    field_class = ingress.get_text("spec", "ingressClassName")
    return field_class or annotated_class, annotated_class or field_class


def _is_unknown_kind(declaration: KubeObject) -> bool:
    manifest = Manifest(path="", document=declaration.raw)
    if (manifest.api_group, manifest.kind) in _RATED_KINDS:
        return False
    # What a deployer deploys is rendered and rated, or else the preview is incomplete.
    return is_custom_resource(declaration.raw) and not is_deployer(manifest)


def _read_instructions(declaration: KubeObject) -> dict[str, JsonValue]:
    """Labels are left out, because each version of a chart writes its number into them."""
    return {**declaration.raw, "metadata": dict(declaration.annotations)}
