"""A rare new error among thousands of usual ones: a dozen receipts cannot be signed, cards are declined all day long."""

from datetime import UTC, datetime

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import logfmt, spring


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    tills = cluster.workload(
        "stores",
        "pos-gateway",
        "repo.frischmarkt.example/pos-gateway:12.6.1",
        replicas=4,
        env={"REGION": "dach"},
    )
    loyalty = cluster.workload("stores", "loyalty", "repo.frischmarkt.example/loyalty:3.3.3")
    begin = cluster.ago(hours=1, minutes=12)
    usual = (
        ("ERROR", "c.f.pos.card.CardTerminal", "card declined code={code} till={till}"),
        ("ERROR", "c.f.pos.card.CardTerminal", "terminal {till} did not answer within 5000 ms, asking again"),
        ("WARN", "c.f.pos.basket.PriceCheck", "no price for article {article}, till {till} asks the cashier"),
        ("ERROR", "c.f.pos.coupon.CouponService", "coupon {article} is not valid in store {store}"),
    )
    for at in cluster.times(cluster.ago(hours=12), now, 16):
        facts = {
            "till": rng.randint(1, 900),
            "code": rng.choice((5, 51, 54, 61)),
            "article": rng.randint(10**7, 10**8),
            "store": rng.randint(1, 140),
        }
        if rng.random() < 0.55:
            level, logger, message = rng.choice(usual)
            tills.log(at, spring(at, level, logger, message.format_map(facts)))
        else:
            tills.log(
                at,
                spring(
                    at,
                    "INFO",
                    "c.f.pos.basket.Checkout",
                    f"receipt {rng.randint(10**8, 10**9)} signed, till {facts['till']}",
                ),
            )
    for at in cluster.times(begin, now, 330):
        message = f"receipt not signed, store {rng.choice((17, 17, 88, 103))}: TSE certificate of signing unit 4 is revoked (0x1012)"
        tills.log(at, spring(at, "ERROR", "c.f.pos.fiscal.SigningUnit", message, "fiscal-1"))
    for at in cluster.times(cluster.ago(hours=12), now, 40):
        loyalty.log(
            at, logfmt(at, "INFO", "points booked", points=rng.randint(1, 90), store=rng.randint(1, 140))
        )


CASE = LogCase(
    question="three stores in germany cant print receipts since about noon, error dashboard looks like every other day",
    truth="New since about 12:00 UTC in pos-gateway, about a dozen times: receipts are not signed because the TSE certificate of signing "
    "unit 4 is revoked (stores 17, 88 and 103). The thousands of other errors are there all day.",
    now=datetime(2026, 6, 11, 13, 10, tzinfo=UTC),
    build=_build,
    says=(r"pos-gateway", r"TSE|revoked|signing unit|not signed"),
)
