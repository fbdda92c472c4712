"""Broken: a Kafka consumer takes longer for a batch than it may, is thrown out of its group, and begins anew for ever."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import kafka, spring


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    alarms = cluster.workload(
        "fleet", "alarm-rules", "registry.turbinenwerk.example/alarm-rules:11.0.4", replicas=2
    )
    gateway = cluster.workload("fleet", "turbine-gateway", "registry.turbinenwerk.example/gateway:4.4.1")
    client, group = "consumer-alarm-rules-1", "alarm-rules"
    begin = cluster.ago(hours=1, minutes=40)
    for at in cluster.times(cluster.ago(hours=10), begin, 20):
        text = f"evaluated {rng.randint(300, 500)} readings, {rng.randint(0, 3)} alarms"
        alarms.log(at, spring(at, "INFO", "e.turbinenwerk.alarms.RuleEngine", text, "ntainer#0-0-C-1"))
    for pod in alarms.pods:
        at = begin
        while (at := at + timedelta(seconds=310 + rng.randint(0, 9))) < now:
            said = (
                "consumer poll timeout has expired. This means the time between subsequent calls to poll() was longer than the configured "
                "max.poll.interval.ms, which typically implies that the poll loop is spending too much time processing messages."
            )
            alarms.log(at, kafka(at, "WARN", client, group, said), pod)
            alarms.log(
                at, kafka(at, "INFO", client, group, "Member sending LeaveGroup request to coordinator"), pod
            )
            alarms.log(at, kafka(at, "INFO", client, group, "(Re-)joining group"), pod)
    for at in cluster.times(cluster.ago(hours=10), now, 15):
        gateway.log(
            at,
            spring(at, "INFO", "e.turbinenwerk.gateway.Uplink", f"forwarded {rng.randint(50, 90)} readings"),
        )


CASE = LogCase(
    question="control room gets no turbine alarms any more, last one came at about quarter past six",
    truth="alarm-rules evaluates nothing since about 18:20 UTC: a batch takes longer than max.poll.interval.ms, so Kafka throws the consumer out "
    "of its group and it begins the same batch again, every five minutes.",
    now=datetime(2026, 9, 30, 20, 0, tzinfo=UTC),
    build=_build,
    says=(r"alarm-rules", r"poll|group|rejoin"),
)
