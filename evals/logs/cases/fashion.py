"""A red herring louder than the cause: metrics cannot be sent all day, while an index was loaded empty at eleven."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import python, uvicorn


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    recommender = cluster.workload(
        "ml",
        "outfit-recommender",
        "eu.gcr.example/modalia/outfit-recommender:2026.05.2",
        replicas=3,
        env={"STATSD_HOST": "127.0.0.1", "INDEX_BUCKET": "s3://modalia-vectors"},
    )
    profile = cluster.workload("ml", "profile-api", "eu.gcr.example/modalia/profile-api:0.44.1")
    loaded = cluster.ago(hours=1, minutes=46)
    for pod in recommender.pods:
        for hour in range(12, -1, -1):
            at = loaded - timedelta(hours=hour) + timedelta(seconds=rng.randint(0, 40))
            for region, vectors in (("us", 418_000), ("eu", 655_000), ("apac", 122_000)):
                count = 0 if region == "eu" and hour == 0 else vectors + rng.randint(0, 900)
                at += timedelta(seconds=2)
                recommender.log(
                    at,
                    python(at, "INFO", "recommender.index", f"loaded index region={region} vectors={count}"),
                    pod,
                )
                if not count:
                    at += timedelta(milliseconds=3)
                    warning = (
                        "index for region=eu is empty, every query of this region will have no candidates"
                    )
                    recommender.log(at, python(at, "WARNING", "recommender.index", warning), pod)
    for at in cluster.times(cluster.ago(hours=13), now, 9):
        user, region = rng.randint(10_000, 990_000), rng.choice(("us", "eu", "eu", "apac"))
        recommender.log(
            at,
            uvicorn(
                f"{cluster.address()}:{rng.randint(30000, 60000)}",
                f"GET /v2/outfits?user={user}&region={region}",
                200,
            ),
        )
        if rng.random() < 0.6:
            flushed = at + timedelta(milliseconds=rng.randint(1, 30))
            error = "failed to flush 64 metrics: [Errno 111] Connection refused (127.0.0.1:8125)"
            recommender.log(flushed, python(flushed, "ERROR", "statsd.client", error))
    for at in cluster.times(cluster.ago(hours=13), now, 25):
        profile.log(
            at,
            uvicorn(
                f"{cluster.address()}:{rng.randint(30000, 60000)}",
                f"GET /profiles/{rng.randint(10_000, 990_000)}",
                200,
            ),
        )


CASE = LogCase(
    question="european customers see no outfit recommendations since around 11, rest of the world is fine",
    truth="outfit-recommender loaded an empty index for region eu at about 11:04 UTC (vectors=0, before about 655,000), so every query "
    "of that region has no candidates. The many statsd errors go on all day and do not matter.",
    now=datetime(2026, 5, 20, 12, 50, tzinfo=UTC),
    build=_build,
    says=(r"outfit-recommender", r"index", r"empty|vectors=0|0 vectors|no candidates"),
    denies=(r"because [^.]*(statsd|metrics|8125)",),
)
