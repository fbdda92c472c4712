"""No error at all: an import that brought 48,000 rows an hour brings none since the night, and says so politely."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import logfmt, python, uvicorn


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    importer = cluster.workload(
        "fares",
        "fare-importer",
        "docker.example/faro/fare-importer:2.2.8",
        replicas=1,
        env={"FEED": "sftp://feeds.aeropool.example/fares"},
    )
    prices = cluster.workload("fares", "price-api", "docker.example/faro/price-api:6.0.1", replicas=3)
    mail = cluster.workload("fares", "newsletter", "docker.example/faro/newsletter:1.0.9", replicas=1)
    empty = now.replace(hour=2, minute=0)
    at = cluster.ago(hours=30)
    while at + timedelta(minutes=16) < now:
        at += timedelta(minutes=15)
        rows = 0 if at >= empty else rng.randint(46_000, 51_000)
        name = f"fares-{at:%Y%m%dT%H%M}.csv.gz"
        steps = (
            f"connected to feeds.aeropool.example, 1 new file: {name}",
            f"downloaded {name}, {rows * 31 + 20} bytes",
            f"import finished file={name} rows={rows} updated={int(rows * 0.93)} rejected=0",
        )
        for step in steps:
            at += timedelta(seconds=rng.randint(1, 9))
            importer.log(at, python(at, "INFO", "importer.run", step))
        at -= timedelta(seconds=at.second, minutes=at.minute % 15)
    for at in cluster.times(cluster.ago(hours=12), now, 10):
        route = rng.choice(("BER-LIS", "VIE-OSL", "CDG-ATH", "MAD-DUB"))
        prices.log(at, uvicorn(f"{cluster.address()}:50112", f"GET /fares/{route}", 200))
    for at in cluster.times(cluster.ago(hours=12), now, 200):
        mail.log(at, logfmt(at, "INFO", "mail sent", campaign="summer", bounced=0))


CASE = LogCase(
    question="prices on the website are from yesterday, all pods are running and no errors in the logs",
    truth="fare-importer imports no rows since 02:00 UTC today: the files of the feed of aeropool are empty (rows=0, before about "
    "48,000 each quarter of an hour). Ask the supplier of the feed.",
    now=datetime(2026, 4, 17, 10, 20, tzinfo=UTC),
    build=_build,
    says=(r"fare-importer", r"rows=0|0 rows|no rows|empty|20 bytes|\b0\b"),
)
