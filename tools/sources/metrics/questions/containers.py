"""Defines the questions about memory, CPU, throttling, restarts and disks.

The metrics come from cAdvisor, the kubelet and kube-state-metrics.
"""

from __future__ import annotations

from interlock.tools.sources.metrics.questions.model import LabelScheme, Measure, MetricQuestion

_PER_CONTAINER_LABELS = ("pod", "container")
# These queries use `max`, because duplicates must not be summed. The old container's series stays for minutes
# after a restart, and two jobs may scrape the same kubelet.
_MEMORY_USAGE_QUERY = 'max by ($by) (container_memory_working_set_bytes{container!="",container!="POD",$of})'
_CPU_USAGE_QUERY = (
    'max by ($by) (rate(container_cpu_usage_seconds_total{container!="",container!="POD",$of}[$over]))'
)
_RESOURCE_LIMIT_QUERY = 'max by ($by) (kube_pod_container_resource_limits{resource="%s",$of})'
_VOLUME_CLAIM_SCHEMES = (LabelScheme("namespace", "persistentvolumeclaim", "claim"),)

QUESTIONS = (
    MetricQuestion(
        "memory",
        "memory against its limit",
        "ratio",
        "$name uses $value of its memory limit",
        (
            Measure(
                "cAdvisor and kube-state-metrics",
                ("container_memory_working_set_bytes", "kube_pod_container_resource_limits"),
                f"{_MEMORY_USAGE_QUERY} / {_RESOURCE_LIMIT_QUERY % 'memory'}",
            ),
            Measure(
                "cAdvisor",
                ("container_memory_working_set_bytes",),
                _MEMORY_USAGE_QUERY,
                unit="bytes",
                sentence_template="$name uses $value of memory; these metrics lack limits, so read them from the pods",
            ),
        ),
        breakdown_labels=_PER_CONTAINER_LABELS,
    ),
    MetricQuestion(
        "cpu",
        "CPU against its limit (saturation)",
        "ratio",
        "$name uses $value of its CPU limit",
        (
            Measure(
                "cAdvisor and kube-state-metrics",
                ("container_cpu_usage_seconds_total", "kube_pod_container_resource_limits"),
                f"{_CPU_USAGE_QUERY} / {_RESOURCE_LIMIT_QUERY % 'cpu'}",
            ),
            Measure(
                "cAdvisor",
                ("container_cpu_usage_seconds_total",),
                _CPU_USAGE_QUERY,
                unit="cores",
                sentence_template="$name uses $value; these metrics lack limits, so read them from the pods",
            ),
        ),
        breakdown_labels=_PER_CONTAINER_LABELS,
    ),
    MetricQuestion(
        "throttling",
        "share of CPU periods in which a container had to wait",
        "ratio",
        "$name is throttled in $value of its CPU periods",
        (
            Measure(
                "cAdvisor",
                ("container_cpu_cfs_periods_total", "container_cpu_cfs_throttled_periods_total"),
                "sum by ($by) (rate(container_cpu_cfs_throttled_periods_total{$of}[$over]))"
                " / (sum by ($by) (rate(container_cpu_cfs_periods_total{$of}[$over])) > 0)",
            ),
        ),
        breakdown_labels=_PER_CONTAINER_LABELS,
    ),
    MetricQuestion(
        "restarts",
        "restarts of containers within an hour",
        "count",
        "$name restarted $value times within the hour",
        (
            Measure(
                "kube-state-metrics",
                ("kube_pod_container_status_restarts_total",),
                "round(sum by ($by) (increase(kube_pod_container_status_restarts_total{$of}[$over])))",
            ),
        ),
        rate_window="1h",
    ),
    MetricQuestion(
        "disk",
        "space of volumes in use",
        "ratio",
        "the fullest volume of $name is $value full",
        (
            Measure(
                "the kubelet",
                ("kubelet_volume_stats_used_bytes", "kubelet_volume_stats_capacity_bytes"),
                "max by ($by) (kubelet_volume_stats_used_bytes{$of})"
                " / max by ($by) (kubelet_volume_stats_capacity_bytes{$of})",
                _VOLUME_CLAIM_SCHEMES,
            ),
        ),
        breakdown_labels=("persistentvolumeclaim",),
    ),
)
