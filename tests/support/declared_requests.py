"""The product with one declared request, before a small Airflow and a cluster that runs the request's Job."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field
from typing import Any

import pytest

from interlock.agent.runtime import Runtime, open_runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.settings import Settings
from tests.fakes.changing import ANA, BO, bundle, sections
from tests.fakes.http_service import Reply, Request, Service
from tests.fakes.job_kube import JobKube, run_job_kube
from tests.support.database.migrated import migrated

IMAGE = f"registry.example.com/interlock@sha256:{'a' * 64}"
PARAMETERS = {"dag": "training", "run": "manual__2026-01-02T03:04:05+00:00", "task": "fit"}
ARGS = {"cluster": "toy", "namespace": "ops-tasks", "task": "retry", "parameters": PARAMETERS}
ENDED = "2026-01-02T03:09:09Z"


@dataclass
class SmallAirflow(Service):
    """Its task stays as it is after the call, until a test starts the next attempt."""

    state: str = "failed"
    attempt: int = 1
    ended: str = ENDED
    failed_task_count: int | None = None
    read_status: int = 200
    call_reply: Reply = field(default_factory=Reply)
    requests: list[Request] = field(default_factory=list)
    on_request: Callable[[Request], None] = lambda _: None

    @property
    def calls(self) -> list[Request]:
        return [request for request in self.requests if request.method != "GET"]

    def answer_request(self, request: Request) -> Reply:
        self.requests.append(request)
        self.on_request(request)
        if request.method != "GET":
            return self.call_reply
        document = {"state": self.state, "try_number": self.attempt, "end_date": self.ended}
        document["total_entries"] = self.failed_task_count
        return Reply.of(document, self.read_status)


@dataclass
class RequestHarness:
    runtime: Runtime
    airflow: SmallAirflow
    kube: JobKube

    @property
    def client(self):
        return self.runtime.approvals.change_client

    def request_retry(self, principal=ANA, conversation="", **args):
        return self.client.request_change(
            Principal(principal),
            "run-task",
            ARGS | args,
            reason="the data is back",
            conversation=conversation,
        )

    def run_change(self, change):
        approver = Approver(ResolvedPrincipal(Principal(BO), True, "oidc:bo"), SystemClock().now(), "", "web")
        self.runtime.approvals.workflow.submit_decision(approver, change.id, change.digest, "approve", "")
        return self.runtime.approvals.execute_approved_change(change.id)


def build_request_task(url: str, **overrides: Any) -> dict[str, Any]:
    request = {
        "uses": "airflow-retry-task",
        "url": url,
        "plain_http": True,
        "source": "platform:airflow",
        "choices": {"dag": ["training"]},
    }
    return {"namespace": "ops-tasks", "secret": "airflow", "request": request | overrides}


@pytest.fixture
def open_harness(tmp_path) -> Iterator[Callable[..., RequestHarness]]:
    with ExitStack() as stack:

        def open_with_settings(
            edit_settings=lambda _: None, model=None, extra_policy="", changes="", environment=None
        ) -> RequestHarness:
            airflow = stack.enter_context(SmallAirflow())
            kube = stack.enter_context(run_job_kube(tmp_path / "account"))
            tasks = {"retry": build_request_task(airflow.url)}
            policy = bundle(tmp_path / "policy", extra=extra_policy, changes=changes)
            settings = sections(kube.url, policy, task_image=IMAGE, tasks=tasks, steps=True)
            source = {"kind": "airflow", "url": airflow.url, "secret_variable": "READER", "readers": ["ops"]}
            settings["platforms"] = {"sources": {"airflow": source}}
            edit_settings(settings)
            runtime = open_runtime(
                Settings(settings),
                principal=Principal(ANA),
                state_dir=migrated(tmp_path / "state"),
                cache_dir=tmp_path / "cache",
                environment={"READER": "invented-read-token", **(environment or {})},
                model=model,
            )
            return RequestHarness(stack.enter_context(runtime), airflow, kube)

        yield open_with_settings
