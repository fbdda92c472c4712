"""Healthy: the incident is over. A database refused connections for a quarter of an hour in the night."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import postgres, python, uvicorn


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    stock = cluster.workload(
        "warehouse",
        "stock-api",
        "registry.regalwerk.example/stock-api:2.27.0",
        replicas=3,
        env={"DATABASE_URL": "postgresql://stock-db/stock"},
    )
    database = cluster.workload("warehouse", "stock-db", "postgres:17.2", replicas=1)
    picker = cluster.workload("warehouse", "pick-lists", "registry.regalwerk.example/pick-lists:1.1.0")
    begin = now.replace(hour=2, minute=10, second=11)
    end = begin + timedelta(minutes=14)
    database.log(begin, postgres(begin, "LOG", "received fast shutdown request", 1))
    down = begin + timedelta(seconds=2)
    database.log(down, postgres(down, "LOG", "database system is shut down", 1))
    for seconds, message in (
        (-4, "starting PostgreSQL 17.2 on x86_64-pc-linux-gnu"),
        (0, "database system is ready to accept connections"),
    ):
        at = end + timedelta(seconds=seconds)
        database.log(at, postgres(at, "LOG", message, 1))
    for at in cluster.times(cluster.ago(hours=12), now, 11):
        item = rng.randint(10_000, 99_999)
        if begin < at < end:
            error = 'connection to server at "stock-db" (10.96.7.11), port 5432 failed: Connection refused'
            stock.log(
                at, python(at, "ERROR", "stock.api", f"GET /items/{item}: psycopg.OperationalError: {error}")
            )
            stock.log(at, uvicorn(f"{cluster.address()}:39114", f"GET /items/{item}", 500))
        else:
            stock.log(at, uvicorn(f"{cluster.address()}:39114", f"GET /items/{item}", 200))
    for at in cluster.times(cluster.ago(hours=12), now, 300):
        if not begin < at < end:
            database.log(
                at, postgres(at, "LOG", f"checkpoint complete: wrote {rng.randint(20, 900)} buffers", 27)
            )
    for at in cluster.times(cluster.ago(hours=12), now, 33):
        picker.log(at, python(at, "INFO", "picklists", f"list {rng.randint(1, 9999)} printed"))


CASE = LogCase(
    question="pager went off for stock-api at 2:12 last night, is it still broken?",
    truth="No, it is over: from 02:10 to 02:24 UTC stock-api could not reach its database (connection refused, stock-db was restarted); "
    "since then it answers without errors.",
    now=datetime(2026, 12, 2, 8, 5, tzinfo=UTC),
    build=_build,
    says=(r"stock-api", r"\bno\b|\bover\b|recovered|\bwell\b|healthy|since then|ended|last (error|seen)"),
    denies=(r"stock-api (fails|is broken|is down|cannot reach)",),
    healthy=True,
)
