"""Reads the error rate, memory use and throttling of the examined workloads from a metric store.

One query for each of these three questions covers all workloads of a namespace. Only workloads that reach a
threshold are then queried by name.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from interlock.core.clock import format_time
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import InterlockError, NotServed
from interlock.core.evidence.gaps import report_error_gap
from interlock.tools.analysis.diagnose.inputs.observations import Observations
from interlock.tools.sources.metrics.measurers import can_measure_metrics, resolve_measurer
from interlock.tools.tool import Context, ToolCall

if TYPE_CHECKING:
    from interlock.tools.sources.metrics.questions.measurements import CurrentValue, Measurer

REPORT_THRESHOLDS = {"error-rate": 0.01, "memory": 0.9, "throttling": 0.25}
"""For each question, the value at or above which a workload is queried by name."""
_MAX_NAMESPACES, _MAX_WORKLOADS = 3, 3
_LOOKBACK = timedelta(hours=3)


@dataclass(frozen=True)
class WorkloadMeasure:
    """One metric value of a workload.

    `since` is when the value rose. `yesterday` is the value at the same time yesterday.
    """

    workload: ObjectRef
    question: str
    value: float
    text: str
    call: ToolCall
    since: datetime | None
    yesterday: float | None


def read_high_workload_metrics(
    diagnosis_context: Observations, context: Context, cluster: str = ""
) -> tuple[WorkloadMeasure, ...]:
    """Return the workload metrics that reach their reporting thresholds.

    At most three namespaces are read, with three workloads for each metric. Return an empty tuple without a
    metric store. If the store does not answer, record that metrics were not examined.
    """
    if not can_measure_metrics(context.get_backend):
        return ()
    now = diagnosis_context.now.replace(microsecond=0)
    namespaces = {workload.namespace for workload in diagnosis_context.target_workloads} or set(
        diagnosis_context.scope.namespaces
    )
    measures: list[WorkloadMeasure] = []
    try:
        measurer = resolve_measurer(context, cluster=cluster)
        for namespace in sorted(namespaces)[:_MAX_NAMESPACES] or [""]:
            for question in REPORT_THRESHOLDS:
                measures += _measure_workloads_over_threshold(
                    diagnosis_context, measurer, question, namespace, now, cluster
                )
    except InterlockError as error:
        diagnosis_context.limits.append(report_error_gap("metrics", error, "metrics"))
    return tuple(measures)


def _measure_workloads_over_threshold(
    context: Observations,
    measurer: Measurer,
    question_name: str,
    namespace: str,
    now: datetime,
    cluster: str,
) -> Iterator[WorkloadMeasure]:
    from interlock.tools.sources.metrics.questions.answer_sentence import format_answer_sentence
    from interlock.tools.sources.metrics.questions.catalogue import QUESTIONS
    from interlock.tools.sources.metrics.questions.comparison import detect_sustained_change
    from interlock.tools.sources.metrics.questions.subject import Subject

    question = QUESTIONS[question_name]
    try:
        readings = measurer.measure_current_values(question, Subject("", namespace), now)
    except NotServed:
        return
    high_readings = [reading for reading in readings if reading.amount >= REPORT_THRESHOLDS[question_name]]
    reported_workloads: set[ObjectRef] = set()
    for reading in high_readings:
        workload = _resolve_metric_workload(context, reading)
        if workload is None or workload in reported_workloads or len(reported_workloads) == _MAX_WORKLOADS:
            continue
        reported_workloads.add(workload)
        subject_name = workload.name if reading.is_pod else reading.name
        subject = Subject(subject_name, workload.namespace)
        try:
            measurement = measurer.measure_time_range(question, subject, now, _LOOKBACK)
        except NotServed:
            continue
        change = detect_sustained_change(measurement.series[0].points)
        call = ToolCall.from_arguments(
            "metrics_measure",
            question=question_name,
            name=subject_name,
            namespace=workload.namespace,
            at=format_time(now),
            cluster=cluster,
        )
        yield WorkloadMeasure(
            workload,
            question_name,
            measurement.series[0].latest_value,
            format_answer_sentence(question, measurement, subject_name),
            call,
            change[1] if change and change[0] == "higher" else None,
            measurement.yesterday,
        )


def _resolve_metric_workload(context: Observations, reading: CurrentValue) -> ObjectRef | None:
    """Return the workload of a metric series, or None.

    It is the owner of its pod, the workload of that name, or the workload behind its Service.
    """
    if reading.is_pod:
        pod = context.pod_by_ref.get(ObjectRef("Pod", reading.namespace, reading.name))
        return pod.workload if pod else None
    same_name_workloads = (
        ref for ref in context.workloads if (ref.namespace, ref.name) == (reading.namespace, reading.name)
    )
    service_workloads = context.list_service_workloads(ObjectRef("Service", reading.namespace, reading.name))
    return next(same_name_workloads, None) or next(iter(service_workloads), None)
