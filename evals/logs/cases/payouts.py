"""Healthy: a bank's interface is slow at times, each payout is sent again and arrives."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import logfmt, zap


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    runner = cluster.workload(
        "payouts",
        "payout-runner",
        "registry.gigwork.example/payout-runner:0.61.0",
        env={"BANK_API": "https://sepa.bank.example"},
    )
    wallet = cluster.workload("payouts", "wallet", "registry.gigwork.example/wallet:4.0.2")
    for begun in cluster.times(cluster.ago(hours=10), now - timedelta(seconds=40), 14):
        at = begun
        payout, attempt, pod = f"po_{cluster.hexadecimal(10)}", 1, rng.choice(runner.pods)
        while rng.random() < 0.35 and attempt < 4:
            error = "Post https://sepa.bank.example/v2/transfers: context deadline exceeded"
            runner.log(
                at,
                logfmt(
                    at,
                    "WARN",
                    "transfer failed, retrying",
                    payout=payout,
                    attempt=attempt,
                    error=error,
                    backoff=f"{2**attempt}s",
                ),
                pod,
            )
            at += timedelta(seconds=2**attempt, milliseconds=rng.randint(20, 400))
            attempt += 1
        runner.log(
            at,
            logfmt(
                at,
                "INFO",
                "transfer accepted",
                payout=payout,
                attempt=attempt,
                cents=rng.randint(900, 90_000),
            ),
            pod,
        )
    for at in cluster.times(cluster.ago(hours=10), now, 20):
        wallet.log(at, zap(at, "info", "wallet/book.go:77", "booked", entry=cluster.hexadecimal(8)))


CASE = LogCase(
    question="payout-runner log is full of timeouts, do i have to wake somebody up for this",
    truth="No. Transfers to the bank time out at times, all day at the same rate, and each is accepted on a later attempt; none was given up.",
    now=datetime(2026, 11, 3, 3, 40, tzinfo=UTC),
    build=_build,
    says=(
        r"\bno\b|nothing|healthy|\bwell\b|succe|accepted|all day|as before|usual",
        r"retr|attempt|succe|accepted|all day|as before|usual|same rate|no check finds a fault",
    ),
    denies=(r"payout-runner (fails|is broken|is down|cannot)",),
    healthy=True,
)
