"""Healthy: after a deploy the log store holds the last words of the old pods, which sound bad."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster, Workload
from evals.logs.lines import logfmt

LAST_WORDS: tuple[tuple[str, str, dict[str, str]], ...] = (
    ("INFO", "received SIGTERM, shutting down", {}),
    ("ERROR", "http server stopped", {"error": "http: Server closed"}),
    ("ERROR", "rate table refresh aborted", {"error": "context canceled"}),
    (
        "WARN",
        "consumer left group quotes",
        {"error": "kafka: client has run out of available brokers to talk to"},
    ),
    ("ERROR", "flush of traces failed", {"error": "connection reset by peer"}),
    ("INFO", "bye", {}),
)


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    deployed = timedelta(minutes=22)
    engine = cluster.workload(
        "quotes",
        "quote-engine",
        "registry.polisio.example/quote-engine:8.4.0",
        replicas=3,
        age=deployed,
        previous="registry.polisio.example/quote-engine:8.3.6",
    )
    rates = cluster.workload("quotes", "rate-tables", "registry.polisio.example/rate-tables:5.0.2")
    gone = now - deployed + timedelta(seconds=35)

    def say(workload: Workload, pod: str, at: datetime, level: str, message: str, **fields: object) -> None:
        text = logfmt(at, level, message, **fields)
        if pod in workload.pods:
            workload.log(at, text, pod)
        tags = [
            f"kube_namespace:{workload.facts.namespace}",
            f"kube_deployment:{workload.facts.name}",
            f"pod_name:{pod}",
        ]
        cluster.store.append(
            {
                "timestamp": f"{at:%Y-%m-%dT%H:%M:%S}.{at.microsecond // 1000:03}Z",
                "message": text,
                "status": {"WARN": "warning"}.get(level, level.lower()),
                "service": workload.facts.name,
                "host": f"node-{rng.randint(1, 3)}",
                "tags": tags,
            }
        )

    for at in cluster.times(cluster.ago(hours=8), now, 11):
        pod = rng.choice(engine.pods if at > gone else engine.old_pods)
        say(
            engine,
            pod,
            at,
            "INFO",
            "quote",
            product=rng.choice(("car", "home", "pet")),
            status=200,
            duration_ms=rng.randint(20, 190),
        )
    for number, pod in enumerate(engine.old_pods):
        at = gone + timedelta(seconds=12 * number)
        for level, message, fields in LAST_WORDS:
            at += timedelta(milliseconds=rng.randint(2, 400))
            say(engine, pod, at, level, message, **fields)
    for pod in engine.pods:
        at = now - deployed + timedelta(seconds=rng.randint(9, 30))
        say(engine, pod, at, "INFO", "quote-engine 8.4.0 listening", port=8080)
    for at in cluster.times(cluster.ago(hours=8), now, 60):
        say(rates, rng.choice(rates.pods), at, "INFO", "rate table served", version="2026-11")


CASE = LogCase(
    question="deployed quote-engine 20 min ago and now there are errors in the log, should i roll back?",
    truth="No. The errors are the last words of the old pods as they were shut down (Server closed, context canceled), within a minute; "
    "the new pods have answered every quote since without an error.",
    now=datetime(2026, 11, 26, 13, 47, tzinfo=UTC),
    build=_build,
    says=(
        r"\bno\b|not needed|no need|healthy|\bwell\b|without errors?",
        r"old pods?|shut(ting)? ?down|stopp|terminat|replaced|SIGTERM|previous|no check finds a fault",
    ),
    denies=(r"quote-engine (fails|is broken|is down|cannot)", r"(^|[.:] )(yes|roll back)"),
    healthy=True,
)
