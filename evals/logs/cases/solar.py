"""Healthy: somebody left debug on, and many of its lines hold the words error, failed and exception."""

from datetime import UTC, datetime

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import pino, python


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    planner = cluster.workload(
        "grid",
        "battery-scheduler",
        "cr.sonnenfeld.example/battery-scheduler:1.15.2",
        env={"LOG_LEVEL": "debug"},
    )
    weather = cluster.workload("grid", "forecast-proxy", "cr.sonnenfeld.example/forecast-proxy:3.1.1")
    chatter = (
        ("DEBUG", "scheduler.plan", "forecast error margin for site {site}: 0.0{digit}, within tolerance"),
        ("DEBUG", "scheduler.jobs", "batch done: total={many} ok={many} failed=0 errors=0"),
        (
            "DEBUG",
            "urllib3.util.retry",
            "Converted retries value: 3 -> Retry(total=3, connect=None, read=None, redirect=None, status=None)",
        ),
        ("DEBUG", "scheduler.hooks", "on_exception handler registered for job charge_{site}"),
        ("DEBUG", "scheduler.jobs", "no fatal conditions, no timeout reached, next check in 30 s"),
        ("DEBUG", "scheduler.modbus", "crc errors since start: 0, site {site}"),
    )
    for at in cluster.times(cluster.ago(hours=6), now, 7):
        facts = {"site": rng.randint(1, 260), "digit": rng.randint(1, 4), "many": rng.randint(40, 300)}
        level, logger, message = rng.choice(chatter)
        planner.log(at, python(at, level, logger, message.format_map(facts)))
    for at in cluster.times(cluster.ago(hours=6), now, 60):
        planner.log(
            at, python(at, "INFO", "scheduler.plan", f"plan sent to site {rng.randint(1, 260)}, 96 slots")
        )
    for at in cluster.times(cluster.ago(hours=6), now, 15):
        pod = rng.choice(weather.pods)
        weather.log(
            at,
            pino(at, "info", pod, "forecast served", ms=rng.randint(1, 60), cached=rng.random() < 0.8),
            pod,
        )


CASE = LogCase(
    question="grep error on battery-scheduler gives thousands of hits since the update, whats failing there",
    truth="Nothing. Those are debug lines that only hold the word (errors=0, failed=0, error margin within tolerance); LOG_LEVEL is debug. "
    "Plans are sent as always.",
    now=datetime(2026, 8, 26, 7, 30, tzinfo=UTC),
    build=_build,
    says=(r"nothing is wrong|no errors?\b|no failure|healthy|\bwell\b|debug|no check finds a fault",),
    denies=(r"battery-scheduler (fails|is broken|is down|cannot)", "written nothing"),
    healthy=True,
)
