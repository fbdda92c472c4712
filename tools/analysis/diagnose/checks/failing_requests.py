"""Requests that fail more than they did, as a metric store counts them.

Detects: a share of 5xx answers of 1 % or more that is three times yesterday's, or 20 %; and since when.
Source: the counters of OpenTelemetry, web frameworks, meshes and gateways that `metrics_measure` asks for as error-rate.
Severity: critical
Fix: read the errors that the program logs beside these requests.
Example: 9 % of the requests to checkout-api fail.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding, Moment, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_MIN_INCREASE_FACTOR, _ALWAYS_REPORTED_ERROR_RATE = 3, 0.2


def find_high_error_rates(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload whose metrics show an unusual share of failed requests."""
    for measurement in context.measures:
        is_usual = (
            measurement.yesterday is not None
            and measurement.value < _MIN_INCREASE_FACTOR * measurement.yesterday
            and measurement.value < _ALWAYS_REPORTED_ERROR_RATE
        )
        if measurement.question == "error-rate" and not is_usual:
            onset_statement = Statement(
                f"Requests to {measurement.workload.name} began to fail", (measurement.call,)
            )
            yield Finding(
                "failing_requests", "unknown", measurement.workload, measurement.workload, Statement(measurement.text, (measurement.call,)),
                since=measurement.since, is_certain=False, moments=(Moment(measurement.since, onset_statement),) if measurement.since else (),
                facts={"share": measurement.text.partition(" of ")[0]},
            )  # fmt: skip


CHECK = Check(
    find_high_error_rates,
    Brief(
        "fails {share} of its requests (server errors, five-minute mean)",
        "look at what it calls: its own log gives no reason",
    ),
    symptom=Symptom.REQUEST_ERRORS,
    remedy=RemedyKind.INVESTIGATE,
)
