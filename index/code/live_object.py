"""Data types for finding the code that owns a live cluster object: the object and its owner candidates."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from interlock.core.clusters.objects import KubeObject
from interlock.index.code.model import LineRange

_HELM_RELEASE_ANNOTATION = "meta.helm.sh/release-name"
_HELM_CHART_LABEL = "helm.sh/chart"


@dataclass(frozen=True, slots=True)
class LiveObject:
    """The kind, name, namespace, labels and annotations of an object in a cluster."""

    kind: str
    name: str
    namespace: str = ""
    labels: Mapping[str, str] = field(default_factory=dict)
    annotations: Mapping[str, str] = field(default_factory=dict)

    @classmethod
    def from_object(cls, live: KubeObject) -> LiveObject:
        return cls(live.kind, live.name, live.namespace, live.labels, live.annotations)

    @property
    def title(self) -> str:
        """The object's title, in the form `Kind namespace/name`."""
        return f"{self.kind} {'/'.join(part for part in (self.namespace, self.name) if part)}"

    @property
    def release(self) -> str:
        """The Helm release that created the object, or '' if its metadata names none."""
        release = self.annotations.get(_HELM_RELEASE_ANNOTATION, "")
        is_managed_by_helm = (
            self.labels.get("app.kubernetes.io/managed-by") == "Helm" or "heritage" in self.labels
        )
        return release or (
            self.labels.get("app.kubernetes.io/instance") or self.labels.get("release", "")
            if is_managed_by_helm
            else ""
        )

    @property
    def chart(self) -> tuple[str, str]:
        """The name and version of the object's Helm chart. Both are '' if its labels name no chart."""
        chart = self.labels.get(_HELM_CHART_LABEL) or self.labels.get("chart", "")
        name, dash, version = chart.rpartition("-")
        while name and version and not version[0].isdigit():
            name, dash, version_prefix = name.rpartition("-")
            version = f"{version_prefix}-{version}"
        return (name, version) if dash else (chart, "")


@dataclass(frozen=True, slots=True)
class OwnerCandidate:
    """Code that may own a live object, with a confidence score of up to 100 and the reasons for it."""

    location: LineRange
    name: str
    score: float
    reasons: tuple[str, ...]
