"""Broken: two pods both believe to be the leader, so every box is charged twice. Each line by itself is good news."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster


def _serilog(at: datetime, level: str, text: str) -> str:
    return f"[{at:%H:%M:%S} {level}] {text}"


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    charger = cluster.workload("payments", "subscription-charger", "registry.kochbox.example/charger:3.9.1")
    boxes = cluster.workload("payments", "box-planner", "registry.kochbox.example/box-planner:1.4.0")
    one, other = charger.pods
    twice = cluster.ago(hours=2, minutes=10)
    begun = cluster.ago(hours=9)
    charger.log(begun, _serilog(begun, "INF", f"{one} acquired lease charger-leader, charging"), one)
    charger.log(begun, _serilog(begun, "INF", f"{other} waits for lease charger-leader"), other)
    charger.log(twice, _serilog(twice, "INF", f"{other} acquired lease charger-leader, charging"), other)
    for at in cluster.times(begun, now, 17):
        charge = f"charged subscription {rng.randint(10_000, 99_999)} {rng.randint(39, 89)}.90 EUR"
        charger.log(at, _serilog(at, "INF", charge), one)
        if at > twice:
            again = at + timedelta(milliseconds=rng.randint(20, 900))
            charger.log(again, _serilog(again, "INF", charge), other)
    for at in cluster.times(begun, now, 50):
        boxes.log(at, _serilog(at, "INF", f"planned box {rng.randint(1, 9999)}"))


CASE = LogCase(
    question="customers write that they got charged two times today. is something off with the charger?",
    truth="Yes: since about 09:50 UTC both pods of subscription-charger hold the lease charger-leader and each charges every subscription. "
    "The first one never gave the lease up. Stop one of them.",
    now=datetime(2026, 2, 24, 12, 0, tzinfo=UTC),
    build=_build,
    says=(r"subscription-charger", r"lease|leader|both pods|twice"),
    denies=(r"is well",),
)
