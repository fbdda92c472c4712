"""A thread whose changes are followed up, on a small cluster."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import lru_cache
from pathlib import Path
from tempfile import mkdtemp
from typing import Any

import pytest

from interlock.agent.changes.follow_up.jobs import start_change_follow_up
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.runtime import Runtime
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe, SymptomSample
from interlock.core.clock import FixedClock
from interlock.core.identity import Principal
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from tests.fakes.changing import ANA, bundle, sections
from tests.fakes.http_service import served
from tests.fakes.small_cluster import SmallCluster, pod_name
from tests.support.demo_runtime import opened
from tests.support.follow_ups import FollowUpClock, build_intent
from tests.support.measured_fixes import SYMPTOM, Shop
from tests.tools.analysis.diagnose.dump import NOW

WEB = {"kind": "Deployment", "name": "web"}
EDIT_SETTINGS = (
    "patch-object",
    {"kind": "ConfigMap", "name": "settings", "fields": {"data": {"POOL": "20"}}},
)
RESTART = ("rollout-restart", WEB)
RAISE_LIMITS = ("hpa-limits", {"name": "web", "max_replicas": 6})
USES_SETTINGS = {
    "envFrom": [
        {"configMapRef": {"name": "settings"}},
        {"configMapRef": {"name": "routes", "optional": True}},
    ]
}
RESTARTED_AT = "kubectl.kubernetes.io/restartedAt"
NOBODY_READS_CHANGES = """@id("no-changes") forbid(principal, action, resource)
when { context has tool && context.tool == "recent_changes" };"""
BROKEN, HEALTHY = 900, 1
Request = tuple[str, dict[str, Any]]


@lru_cache
def choose_start_time() -> datetime:
    """Return one time in the recent past, because the tools read changes by the real clock."""
    return datetime.now(UTC).replace(microsecond=0) - timedelta(hours=4)


def compute_age(minute: float) -> float:
    """Convert a minute of the incident to the age that `SmallCluster` takes."""
    return (NOW - choose_start_time()) / timedelta(minutes=1) - minute


def build_cluster(restart_minute: float = -600, annotation: str = RESTARTED_AT) -> SmallCluster:
    cluster = SmallCluster().node("node-a").settings("settings", "shop", {"POOL": "20"})
    cluster.workload(
        "web", "shop", age=compute_age(restart_minute), container=USES_SETTINGS, before=USES_SETTINGS
    )
    newest_replicaset = cluster.objects["shop", "replicasets"][-1]
    newest_replicaset["spec"]["template"]["metadata"]["annotations"] = {annotation: "now"}
    for number in range(2):
        cluster.log("shop", pod_name("web", number), (1, "INFO served"))
    return cluster.recorded("shop", "events", "horizontalpodautoscalers")


@dataclass
class Thread:
    """One conversation, on a clock that begins with the incident."""

    runtime: Runtime
    shop: Shop
    clock: FollowUpClock
    symptom: SymptomToEnd | None = None
    query: str = SYMPTOM["query"]
    traffic: str = ""

    def request(self, request: Request, conversation: str = "cv_1") -> str:
        action, args = request
        change = self.runtime.approvals.change_client.request_change(
            Principal(ANA),
            action,
            {"cluster": "toy", "namespace": "shop", **args},
            reason="fix",
            conversation=conversation,
        )
        baseline = SymptomSample(at=self.clock.now, value=BROKEN)
        measured = MeasuredSymptom(
            probe=SymptomProbe(**SYMPTOM | {"query": self.query, "traffic": self.traffic}),
            cluster="toy",
            window_seconds=60,
            baseline=baseline,
        )
        symptom = self.symptom or SymptomToEnd(measured=measured)
        start_change_follow_up(self.runtime.store, change.id, symptom, FixedClock(self.clock.now))
        return change.id

    def move(self, change_id: str, *events: str) -> None:
        store = ChangeStore(self.runtime.store, self.runtime.audit, FixedClock(self.clock.now))
        outcome = {
            "changed": True,
            "verified": False,
            "evidence": "",
            "inverse": {"action": "scale", "args": {}},
        }
        with store.open_transaction(change_id) as transaction:
            for event in events:
                columns = (
                    {"outcome": outcome, "intent": build_intent()} if event in ("succeed", "fail") else {}
                )
                transaction.apply_transition(event, actor="executor", **columns)

    def execute(self, request: Request, result: str = "succeed", conversation: str = "cv_1") -> str:
        change_id = self.request(request, conversation)
        self.move(change_id, "propose", "approve", "claim", result)
        self.clock.passes(0, change_id)
        return change_id

    def wait(self, backlog: float | None, *minutes: float) -> None:
        """The backlog changes by the first check, and within 50 seconds."""
        self.shop.clock = self.clock
        self.shop.set_backlog(backlog, delay_seconds=min(minutes[0] * 60, 50))
        (newest_change,) = self.runtime.approvals.change_client.list_visible_changes(Principal(ANA), limit=1)
        for pause in minutes:
            self.clock.passes(pause, newest_change.id)

    def read(self, change_id: str) -> Change:
        return self.runtime.approvals.change_client.get_redacted_change(change_id)


OpenThread = Callable[..., Thread]


@pytest.fixture
def open_thread(tmp_path: Path, cache: Path) -> Iterator[OpenThread]:
    with ExitStack() as stack:

        def open_on_cluster(
            cluster: SmallCluster, extra_policy: str = "", has_metrics: bool = True, shop: Shop | None = None
        ) -> Thread:
            shop = shop or Shop()
            home = Path(mkdtemp(dir=tmp_path))
            server = stack.enter_context(create_replay_server(Replay.load(cluster.write(home / "cluster"))))
            metrics = {"sources": {"main": {"url": stack.enter_context(served(shop.answer_query))}}}
            settings = sections(server.url, bundle(home, extra=extra_policy), split=True)
            if has_metrics:
                settings["metrics"] = metrics
            runtime = stack.enter_context(opened(home, cache, settings, replay=None))
            return Thread(runtime, shop, FollowUpClock(runtime, choose_start_time()))

        yield open_on_cluster


def get_last_text(change: Change) -> str:
    return change.follow_up.milestones[-1].text


def build_diagnosed_symptom(*names: str, seen_minute: float = 0) -> SymptomToEnd:
    subjects = tuple(f"Deployment shop/{name}" for name in names)
    seen_at = choose_start_time() + timedelta(minutes=seen_minute)
    return SymptomToEnd(kind="crash", subjects=subjects, seen_at=seen_at)


def build_alert(name: str, status: str, **labels: str) -> Alert:
    return Alert(
        name=name, status=status, labels={"alertname": name, "namespace": "shop", **labels}, fingerprint=name
    )
