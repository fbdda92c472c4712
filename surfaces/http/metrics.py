"""The service's Prometheus metrics.

They contain counts and durations, but no names of people and nothing from their questions.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram, ProcessCollector, generate_latest
from pydantic import JsonValue

from interlock.core.audit import Record
from interlock.core.cancellation import Stopped
from interlock.core.messaging.work_queue import WorkQueue


class ServiceMetrics:
    """The service's Prometheus metrics, in a separate registry."""

    def __init__(self) -> None:
        self.registry = CollectorRegistry()
        ProcessCollector(registry=self.registry)
        self._requests = self._create_counter("http_requests", "Requests", "method", "route", "status")
        self._request_seconds = Histogram(
            "interlock_http_request_seconds",
            "Time to the end of a response",
            ["route"],
            buckets=(0.01, 0.05, 0.25, 1, 5, 30, 120),
            registry=self.registry,
        )
        self._refusals = self._create_counter("refusals", "Refusals by the rule that gave them", "rule")
        self._tool_calls = self._create_counter("tool_calls", "Calls of tools", "tool", "outcome")
        self._model_calls = self._create_counter(
            "model_calls", "Calls of models", "provider", "model", "outcome"
        )
        self._tokens = self._create_counter(
            "model_tokens", "Tokens of models", "provider", "model", "direction"
        )
        self._cost = self._create_counter("model_cost_usd", "Tokens at agent.prices", "provider", "model")
        self._change_events = self._create_counter("change_events", "Steps of changes taken here", "event")
        self._database_writable = Gauge(
            "interlock_database_writable", "1 while our own database accepts writes", registry=self.registry
        )
        self._database_up = Gauge(
            "interlock_database_up", "1 while our own database answers", registry=self.registry
        )
        self._questions = Counter(
            "interlock_questions",
            "Questions by kind and outcome",
            ["kind", "outcome"],
            registry=self.registry,
        )
        self._question_seconds = Histogram(
            "interlock_question_seconds",
            "Time to an answer",
            ["kind"],
            buckets=(0.5, 1, 2, 5, 10, 30, 60, 120),
            registry=self.registry,
        )
        self._running_questions = Gauge(
            "interlock_questions_running", "Questions being answered", registry=self.registry
        )
        self._free_slots = Gauge(
            "interlock_question_places_free", "Questions that could begin at once now", registry=self.registry
        )
        self._waiting_questions = Gauge(
            "interlock_questions_waiting", "Questions that wait for a place", registry=self.registry
        )
        self._jobs = Counter(
            "interlock_jobs",
            "Background jobs by name and outcome",
            ["job", "outcome"],
            registry=self.registry,
        )
        self._audit_log_intact = Gauge(
            "interlock_record_intact",
            "1 if the audit log passed its last verification, else 0",
            registry=self.registry,
        )
        self._audit_log_intact.set(True)

    def _create_counter(self, name: str, description: str, *labels: str) -> Counter:
        return Counter(f"interlock_{name}", description, labels, registry=self.registry)

    def count_request(self, method: str, route: str, status: int, seconds: float) -> None:
        """Count one HTTP request and record its duration."""
        self._requests.labels(method, route, status).inc()
        self._request_seconds.labels(route).observe(seconds)

    def count_refusal(self, rule: str) -> None:
        """Count one refusal under the rule that caused it."""
        self._refusals.labels(rule).inc()

    def set_database_up(self, *, up: bool) -> None:
        """Set the gauge that shows whether Interlock's database responds."""
        self._database_up.set(up)

    def set_database_writable(self, *, is_writable: bool) -> None:
        self._database_writable.set(is_writable)

    def count_audit_event(self, record: Record) -> None:
        """Count a new audit record if it is about a tool result, a refusal, a model call or a change.

        Counting from the audit log treats every surface the same.
        """
        body, (subject, _, event) = record.body, record.kind.partition(".")
        if record.kind in ("tool.outcome", "tool.failed"):
            self._tool_calls.labels(body.get("tool"), "failed" if event == "failed" else "done").inc()
        elif record.kind == "policy.refused":
            self.count_refusal(str(body.get("rule")))
        elif record.kind == "model.call":
            self._count_model_call(body)
        elif subject in ("change", "changes"):
            self._change_events.labels(event).inc()

    def _count_model_call(self, body: Mapping[str, JsonValue]) -> None:
        model_labels = body.get("provider"), body.get("model")
        # The part after a colon would be the provider's own text.
        self._model_calls.labels(*model_labels, str(body.get("outcome")).partition(":")[0][:40]).inc()
        if isinstance(cost := body.get("cost_microusd"), int) and cost >= 0:
            self._cost.labels(*model_labels).inc(cost / 1_000_000)
        for direction in ("in", "out"):
            tokens = body.get(f"tokens_{direction}")
            if isinstance(tokens, int) and tokens > 0:
                self._tokens.labels(*model_labels, direction).inc(tokens)

    @contextmanager
    def measure_question(self, kind: str) -> Iterator[None]:
        """Count one question and record its duration."""
        started, outcome = time.monotonic(), "failed"
        try:
            yield
            outcome = "answered"
        except Stopped:
            outcome = "stopped"
            raise
        finally:
            self._questions.labels(kind, outcome).inc()
            self._question_seconds.labels(kind).observe(time.monotonic() - started)

    def register_source_gauge(self, count_outdated_sources: Callable[[], int]) -> None:
        """Report the number of outdated knowledge sources. It is read again on each scrape."""
        description = "Git and wiki sources whose copy is old or missing"
        gauge = Gauge("interlock_knowledge_sources_outdated", description, registry=self.registry)
        gauge.set_function(count_outdated_sources)

    def register_queue_gauges(self, queue: WorkQueue) -> None:
        """Report the questions of all surfaces. The numbers are read again on each scrape."""
        self._running_questions.set_function(queue.count_running_questions)
        self._waiting_questions.set_function(queue.count_waiting_questions)
        self._free_slots.set_function(queue.count_free_slots)

    def count_job_run(self, name: str, outcome: str) -> None:
        """Count one run of a background job."""
        self._jobs.labels(name, outcome).inc()

    def set_audit_log_intact(self, is_intact: bool) -> None:
        """Set the gauge that shows whether the audit log is intact."""
        self._audit_log_intact.set(is_intact)

    def render_prometheus_text(self) -> bytes:
        """Render all metrics in the Prometheus text format."""
        return generate_latest(self.registry)
