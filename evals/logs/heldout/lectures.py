"""Broken: Sidekiq jobs time out at a video service outside and are given up after their last retry."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster


def _sidekiq(at: datetime, level: str, job: str, text: str) -> str:
    return f"{at:%Y-%m-%dT%H:%M:%S}.{at.microsecond // 1000:03}Z pid=1 tid=osd {job}{level}: {text}"


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    jobs = cluster.workload("campus", "video-jobs", "registry.vorlesung.example/campus:2026.4", replicas=3)
    web = cluster.workload("campus", "campus-web", "registry.vorlesung.example/campus:2026.4")
    begin = cluster.ago(hours=1, minutes=25)
    for at in cluster.times(cluster.ago(hours=8), now - timedelta(seconds=61), 16):
        job = f"class=PublishLecture jid={cluster.hexadecimal(24)} "
        pod = rng.choice(jobs.pods)
        jobs.log(at, _sidekiq(at, "INFO", job, "start"), pod)
        if at > begin:
            late = at + timedelta(seconds=60)
            error = "Net::OpenTimeout: Failed to open TCP connection to ingest.streamhost.example:443 (execution expired)"
            jobs.log(late, _sidekiq(late, "INFO", f"{job}elapsed=60.01 ", "fail"), pod)
            jobs.log(late, _sidekiq(late, "WARN", job, error), pod)
        else:
            done = at + timedelta(seconds=rng.randint(1, 8))
            jobs.log(done, _sidekiq(done, "INFO", f"{job}elapsed={rng.randint(1, 8)}.2 ", "done"), pod)
    for at in cluster.times(cluster.ago(hours=8), now, 12):
        page = rng.choice(("/lectures", "/me", "/courses/12"))
        web.log(at, f"method=GET path={page} format=html status=200 duration={rng.randint(8, 90)}.31")


CASE = LogCase(
    question="profs upload their lectures but they never show up for students, since lunch or so",
    truth="video-jobs cannot publish lectures since about 12:35 UTC: connections to ingest.streamhost.example:443, outside the cluster, time "
    "out (Net::OpenTimeout).",
    now=datetime(2026, 4, 28, 14, 0, tzinfo=UTC),
    build=_build,
    says=(r"video-jobs", r"streamhost"),
)
