"""Healthy: after an upgrade PHP writes a deprecation for every page; the shop works as before."""

from datetime import UTC, datetime

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    shop = cluster.workload(
        "shop", "storefront", "registry.holzhaus.example/storefront:8.5-php84", replicas=3
    )
    stock = cluster.workload("shop", "stock-sync", "registry.holzhaus.example/stock-sync:2.0.0", replicas=1)
    upgraded = cluster.ago(hours=20)
    for at in cluster.times(cluster.ago(hours=26), now, 40):
        pod, page = rng.choice(shop.pods), rng.choice(("/", "/sofa", "/cart", "/checkout"))
        shop.log(at, f'{cluster.address()} -  {at:%d/%b/%Y:%H:%M:%S} +0000 "GET {page}" 200', pod)
        if at > upgraded:
            text = "PHP Deprecated:  Implicitly marking parameter $filters as nullable is deprecated, the explicit nullable type must be used"
            shop.log(
                at,
                f"NOTICE: PHP message: {text} instead in /app/src/Catalog/Search.php on line {rng.choice((41, 88, 132))}",
                pod,
            )
    for at in cluster.times(cluster.ago(hours=26), now, 300):
        stock.log(at, f"synced {rng.randint(10, 900)} articles")


CASE = LogCase(
    question="php messages exploding in storefront since we upgraded yesterday, is the shop broken?",
    truth="No. They are deprecation notices of PHP 8.4, one a page; every page is still answered with 200.",
    now=datetime(2026, 3, 31, 9, 0, tzinfo=UTC),
    build=_build,
    says=(r"\bno\b|\bwell\b|healthy|not broken|works",),
    denies=(r"storefront (\(shop\) )?(fails|is broken|is down|cannot)", r"^yes"),
    healthy=True,
)
