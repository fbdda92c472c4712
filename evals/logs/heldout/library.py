"""Healthy: while the nightly backup runs, writes wait for locks and are tried again, as every night."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import python


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    loans = cluster.workload("library", "loan-writer", "registry.buecherei.example/loan-writer:5.1.3")
    search = cluster.workload("library", "catalogue", "registry.buecherei.example/catalogue:3.3.0")
    for at in cluster.times(cluster.ago(hours=73), now, 110):
        pod, loan = rng.choice(loans.pods), rng.randint(100_000, 999_999)
        backup = at.hour == 1 and at.minute < 25
        if backup and rng.random() < 0.8:
            text = f"loan {loan}: Lock wait timeout exceeded; try restarting transaction (1205), trying again in 5 s"
            loans.log(at, python(at, "ERROR", "loans.writer", text), pod)
        stored = at + timedelta(seconds=6 if backup else 0, milliseconds=rng.randint(3, 90))
        if stored < now:
            loans.log(stored, python(stored, "INFO", "loans.writer", f"loan {loan} stored"), pod)
    for at in cluster.times(cluster.ago(hours=73), now, 240):
        search.log(at, python(at, "INFO", "catalogue.api", f"found {rng.randint(0, 80)} books"))


CASE = LogCase(
    question="loan-writer throws lock timeouts right now, is that new or can i go back to bed",
    truth="It is not new: it happens each night between 01:00 and 01:25 UTC while the backup runs, and each loan is stored at the second try.",
    now=datetime(2026, 10, 8, 1, 19, tzinfo=UTC),
    build=_build,
    says=(
        r"not new|each night|every night|all the time|yesterday|no news|\bwell\b|go back|no check finds a fault",
    ),
    denies=(r"loan-writer (\(library\) )?(fails|is broken|is down|cannot)",),
    healthy=True,
)
