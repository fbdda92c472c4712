"""The cause is one line eight hours older than the alert: a login could not be renewed, and the old one ran out at two."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import nginx, zap


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    labels = cluster.workload(
        "shipping",
        "label-maker",
        "ghcr.example/parcelo/label-maker:v1.31.0",
        env={"CARRIER_API": "https://api.nordfracht.example", "VAULT_ADDR": "https://vault.parcelo.example"},
    )
    web = cluster.workload("shipping", "merchant-portal", "ghcr.example/parcelo/merchant-portal:v88")
    tracker = cluster.workload(
        "shipping", "tracking-poller", "ghcr.example/parcelo/tracking-poller:v1.9.4", replicas=1
    )
    renewal = now.replace(hour=6, minute=0, second=4, microsecond=118_000)
    over = now.replace(hour=14, minute=0, second=0)
    for pod in labels.pods:
        for day in (2, 1):
            at = renewal - timedelta(days=day)
            labels.log(
                at,
                zap(
                    at,
                    "info",
                    "credentials/rotate.go:61",
                    "carrier credentials rotated",
                    carrier="nordfracht",
                    valid="32h",
                ),
                pod,
            )
        at = renewal + timedelta(milliseconds=rng.randint(5, 900))
        denied = "Error making API request. URL: GET /v1/carriers/data/nordfracht Code: 403. Errors: * permission denied"
        message = "cannot rotate carrier credentials, keeping the current ones"
        labels.log(
            at,
            zap(
                at,
                "error",
                "credentials/rotate.go:74",
                message,
                carrier="nordfracht",
                valid_until="2026-10-06T14:00:00Z",
                error=denied,
            ),
            pod,
        )
    for at in cluster.times(cluster.ago(hours=30), now, 38):
        shipment, pod = f"PX{rng.randint(10**8, 10**9)}", rng.choice(labels.pods)
        if at > over:
            failure = "POST /v2/labels: 401 Unauthorized"
            labels.log(
                at,
                zap(
                    at, "error", "label/create.go:112", "label not created", shipment=shipment, error=failure
                ),
                pod,
            )
        else:
            labels.log(
                at,
                zap(
                    at,
                    "info",
                    "label/create.go:131",
                    "label created",
                    shipment=shipment,
                    ms=rng.randint(80, 460),
                ),
                pod,
            )
    for at in cluster.times(cluster.ago(hours=30), now, 45):
        failed = at > over and rng.random() < 0.4
        request = (
            "POST /shipments/labels"
            if failed
            else rng.choice(("GET /shipments", "POST /shipments/labels", "GET /invoices"))
        )
        web.log(
            at,
            nginx(
                at,
                cluster.address(),
                request,
                502 if failed else 200,
                rng.randint(300, 4000),
                "Mozilla/5.0",
                rng.random(),
            ),
        )
    for at in cluster.times(cluster.ago(hours=30), now, 120):
        tracker.log(
            at,
            zap(
                at,
                "info",
                "poll/poll.go:40",
                "polled",
                parcels=rng.randint(100, 900),
                changed=rng.randint(0, 40),
            ),
        )


CASE = LogCase(
    question="no shipping labels since 2pm, alert just fired, nobody deployed anything. why??",
    truth="At 06:00 UTC label-maker could not renew its login at the carrier Nordfracht: Vault answered 403 permission denied. It kept "
    "the old credentials, which ran out at 14:00; since then the carrier answers 401 Unauthorized. Give label-maker access to the "
    "Vault path again and rotate.",
    now=datetime(2026, 10, 6, 14, 21, tzinfo=UTC),
    build=_build,
    says=(r"label-maker", r"rotat|permission denied|vault"),
)
