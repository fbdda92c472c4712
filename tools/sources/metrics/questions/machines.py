"""Defines the questions about GPUs, model servers and cost.

The metrics come from DCGM, vLLM, Triton, KServe's queue proxy and OpenCost.

Sources: the field names of dcgm-exporter, the metric pages of vLLM, Triton and Knative Serving, and
OpenCost's example queries.
"""

from __future__ import annotations

from interlock.tools.sources.metrics.questions.model import (
    EXPORTED_SCHEMES,
    KUBERNETES_SCHEMES,
    LabelScheme,
    Measure,
    MetricQuestion,
)

_PER_GPU_LABELS = ("Hostname", "hostname", "gpu")
_KNATIVE_SCHEMES = (LabelScheme("k8s_namespace_name", "kn_service_name"), *KUBERNETES_SCHEMES)
_KNATIVE_REVISION_SCHEMES = (
    LabelScheme("namespace_name", "service_name"),
    LabelScheme("namespace_name", "configuration_name"),
)
_NODE_PRICE_JOIN = "* on (node) group_left () max by (node) (%s)"

QUESTIONS = (
    MetricQuestion(
        "gpu",
        "use of GPUs",
        "ratio",
        "$name uses $value of its GPU time",
        (
            Measure(
                "DCGM",
                ("DCGM_FI_DEV_GPU_UTIL",),
                "avg by ($by) (DCGM_FI_DEV_GPU_UTIL{$of}) / 100",
                EXPORTED_SCHEMES,
            ),
            Measure(
                "DCGM",
                ("DCGM_FI_PROF_GR_ENGINE_ACTIVE",),
                "avg by ($by) (DCGM_FI_PROF_GR_ENGINE_ACTIVE{$of})",
                EXPORTED_SCHEMES,
            ),
        ),
    ),
    MetricQuestion(
        "gpu-memory",
        "memory of GPUs in use",
        "ratio",
        "the fullest GPU of $name has $value of its memory in use",
        (
            Measure(
                "DCGM",
                ("DCGM_FI_DEV_FB_USED", "DCGM_FI_DEV_FB_FREE"),
                "max by ($by) (DCGM_FI_DEV_FB_USED{$of})"
                " / (max by ($by) (DCGM_FI_DEV_FB_USED{$of}) + max by ($by) (DCGM_FI_DEV_FB_FREE{$of}))",
                EXPORTED_SCHEMES,
            ),
        ),
        breakdown_labels=_PER_GPU_LABELS,
    ),
    MetricQuestion(
        "gpu-errors",
        "uncorrectable memory (ECC) errors of GPUs since their last reset",
        "count",
        "the GPUs of $name have $value uncorrectable memory errors",
        (
            Measure(
                "DCGM",
                ("DCGM_FI_DEV_ECC_DBE_VOL_TOTAL",),
                "sum by ($by) (DCGM_FI_DEV_ECC_DBE_VOL_TOTAL{$of})",
                EXPORTED_SCHEMES,
            ),
            # The exporter's default metric list has no ECC counter, but it has the next two metrics.
            Measure(
                "DCGM",
                ("DCGM_FI_DEV_XID_ERRORS",),
                "max by ($by) (DCGM_FI_DEV_XID_ERRORS{$of}) > 0",
                EXPORTED_SCHEMES,
                sentence_template="a GPU of $name last reported XID error $value; ECC errors are not counted",
            ),
            Measure(
                "DCGM",
                ("DCGM_FI_DEV_UNCORRECTABLE_REMAPPED_ROWS",),
                "sum by ($by) (DCGM_FI_DEV_UNCORRECTABLE_REMAPPED_ROWS{$of})",
                EXPORTED_SCHEMES,
                sentence_template="the GPUs of $name have $value rows remapped for uncorrectable memory errors",
            ),
        ),
    ),
    MetricQuestion(
        "queue",
        "requests that wait for a model",
        "count",
        "$value requests wait for $name",
        (
            Measure("vLLM", ("vllm:num_requests_waiting",), "sum by ($by) (vllm:num_requests_waiting{$of})"),
            Measure(
                "Triton",
                ("nv_inference_pending_request_count",),
                "sum by ($by) (nv_inference_pending_request_count{$of})",
            ),
            Measure(
                "KServe's queue proxy",
                ("kn_serving_queue_depth",),
                "sum by ($by) (kn_serving_queue_depth{$of})",
                _KNATIVE_SCHEMES,
            ),
            Measure(
                "KServe's queue proxy",
                ("revision_queue_depth",),
                "sum by ($by) (revision_queue_depth{$of})",
                _KNATIVE_REVISION_SCHEMES,
            ),
        ),
    ),
    MetricQuestion(
        "tokens",
        "tokens that a model writes a second",
        "per second",
        "tokens that $name writes: $value",
        (
            Measure(
                "vLLM",
                ("vllm:generation_tokens_total",),
                "sum by ($by) (rate(vllm:generation_tokens_total{$of}[$over]))",
            ),
        ),
    ),
    MetricQuestion(
        "cost",
        "cost of CPU and memory",
        "dollars an hour",
        "$name costs $value",
        (
            Measure(
                "OpenCost",
                (
                    "container_cpu_allocation",
                    "container_memory_allocation_bytes",
                    "node_cpu_hourly_cost",
                    "node_ram_hourly_cost",
                ),
                f"sum by ($by) (container_cpu_allocation{{$of}} {_NODE_PRICE_JOIN % 'node_cpu_hourly_cost'})"
                f" + sum by ($by) (container_memory_allocation_bytes{{$of}} / 2^30 {_NODE_PRICE_JOIN % 'node_ram_hourly_cost'})",
                KUBERNETES_SCHEMES,
            ),
        ),
        overview_labels=("namespace",),
    ),
)
