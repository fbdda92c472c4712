"""A slow creep of durations: no line is an error, every request is answered, and each hour takes longer."""

from datetime import UTC, datetime

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import logfmt, zap


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    search = cluster.workload("search", "query-node", "quay.example/lexfind/query-node:0.23.1", replicas=3)
    ingest = cluster.workload("search", "ingest", "quay.example/lexfind/ingest:0.23.1")
    accounts = cluster.workload("search", "accounts", "quay.example/lexfind/accounts:1.2.0")
    creep = cluster.ago(hours=7, minutes=30)
    for at in cluster.times(cluster.ago(hours=14), now, 13):
        hours = max(0.0, (at - creep).total_seconds() / 3600)
        segments = int(14 + 260 * hours) + rng.randint(0, 3)
        millis = int((38 + 1.55 * (segments - 14)) * rng.lognormvariate(0, 0.3))
        hits = rng.randint(0, 2000)
        search.log(
            at,
            logfmt(
                at,
                "INFO",
                "query",
                path="/v1/query",
                status=200,
                hits=hits,
                segments=segments,
                duration_ms=millis,
            ),
        )
    for at in cluster.times(cluster.ago(hours=14), now, 30):
        ingest.log(
            at,
            zap(
                at,
                "info",
                "writer/commit.go:210",
                "segment committed",
                docs=rng.randint(50, 400),
                took=rng.random(),
            ),
        )
    for at in cluster.times(cluster.ago(hours=14), now, 35):
        accounts.log(
            at,
            logfmt(at, "INFO", "token checked", path="/v1/token", status=200, duration_ms=rng.randint(2, 9)),
        )


CASE = LogCase(
    question="search is painfully slow today and got worse over the day. no errors anywhere, what am i missing",
    truth="query-node answers every query, but takes longer and longer since about 07:30 UTC: from about 40 ms to about 3 s now. The "
    "number of segments a query reads grows along (from 14 to about 1,960): they are no longer merged.",
    now=datetime(2026, 9, 8, 15, 0, tzinfo=UTC),
    build=_build,
    says=(r"query-node", r"slow|longer|duration|latency|takes", r"\d ?(ms|s|seconds|times)\b"),
    denies=(r"nothing is wrong|\bis well\b|are well|healthy",),
)
