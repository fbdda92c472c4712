"""Defines the data types that describe a named metric question."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from interlock.tools.sources.metrics.units import Unit

NameFormat = Literal["exact", "pod", "job", "claim"]
"""How a label holds a workload's name: exactly, as the start of a pod name, after `namespace/`, or inside a
volume claim's name.
"""


@dataclass(frozen=True)
class LabelScheme:
    """The labels that identify the namespace and the workload of a series.

    If one label holds both, `joined` is the pattern of its value.
    """

    namespace: str
    name: str
    naming: NameFormat = "exact"
    joined: str = ""


KUBERNETES_SCHEMES = (LabelScheme("namespace", "pod", "pod"),)
EXPORTED_SCHEMES = (LabelScheme("exported_namespace", "exported_pod", "pod"), *KUBERNETES_SCHEMES)
"""Label schemes for an exporter that names pods itself.

Prometheus renames the exporter's labels if honor_labels is off.
"""
APPLICATION_SCHEMES = (
    LabelScheme("namespace", "service"),
    LabelScheme("k8s_namespace_name", "k8s_deployment_name"),
    LabelScheme("k8s_namespace_name", "service_name"),
    LabelScheme("namespace", "service_name"),
    LabelScheme("namespace", "job", "job"),
    LabelScheme("namespace", "app"),
    *KUBERNETES_SCHEMES,
    # Prometheus' OTLP receiver promotes no attribute by default, and names the job `namespace/name`.
    LabelScheme("", "job", joined="{namespace}/{name}"),
)


@dataclass(frozen=True)
class Measure:
    """One way to answer a question, using the metrics of one exporter.

    In `query`, `$of` stands for the subject's matchers, `$by` for the labels to group by, and `$over` for the
    window of a rate. The query cannot run without `required_metrics`. The first of those metrics has the
    labels of `label_schemes`. If set, `unit` and `sentence_template` replace those of the question.
    The measure is tried only if the first metric has a series that satisfies `probe_matcher`, which ends in a comma.
    """

    exporter: str
    required_metrics: tuple[str, ...]
    query: str
    label_schemes: tuple[LabelScheme, ...] = KUBERNETES_SCHEMES
    unit: Unit | None = None
    sentence_template: str = ""
    probe_matcher: str = ""


@dataclass(frozen=True)
class MetricQuestion:
    """A named question about metrics.

    In `sentence_template`, `$name` is the subject and `$value` is the answer. The query groups by
    `breakdown_labels`, and the highest group is the answer. Without those labels, a workload has one value.
    If no workload is named, the query groups by `overview_labels` instead of by workload.
    """

    name: str
    title: str
    unit: Unit
    sentence_template: str
    measures: tuple[Measure, ...]
    breakdown_labels: tuple[str, ...] = ()
    overview_labels: tuple[str, ...] = ()
    rate_window: str = "5m"
