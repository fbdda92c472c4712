"""Two failures in one application, line by line between each other: an expired certificate and a full disk."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import nginx, spring, trace

AGENTS = (
    "Mozilla/5.0 (iPhone; CPU iPhone OS 18_1 like Mac OS X)",
    "Mozilla/5.0 (Windows NT 10.0; Win64; x64)",
)


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    orders = cluster.workload(
        "boxoffice",
        "order-service",
        "registry.stagepass.example/order-service:4.18.2",
        replicas=3,
        env={"PAYMENT_URL": "https://gw.paynova.example/v3", "TICKET_DIR": "/var/tickets"},
    )
    edge = cluster.workload("boxoffice", "edge", "nginx:1.27.3")
    seats = cluster.workload("boxoffice", "seat-map", "registry.stagepass.example/seat-map:2.2.0")
    expired, full = cluster.ago(hours=2, minutes=52), cluster.ago(hours=1, minutes=37)
    for at in cluster.times(cluster.ago(hours=9), now, 17):
        order, millis = rng.randint(7_100_000, 7_199_999), rng.randint(90, 700)
        orders.log(
            at,
            spring(
                at,
                "INFO",
                "c.s.orders.CheckoutController",
                f"checkout order={order} items={rng.randint(1, 6)}",
            ),
        )
        paid = at + timedelta(milliseconds=millis)
        # One payment in four goes by this gateway; the others are vouchers and wallets.
        if at > expired and rng.random() < 0.25:
            orders.log(
                paid,
                spring(
                    paid,
                    "ERROR",
                    "c.s.orders.payment.PaynovaClient",
                    f"authorisation for order={order} failed",
                )
                + "\n"
                + trace(
                    "javax.net.ssl.SSLHandshakeException: PKIX path validation failed: java.security.cert.CertPathValidatorException: "
                    "validity check failed",
                    [
                        "java.base/sun.security.ssl.Alert.createSSLException(Alert.java:131)",
                        "java.base/sun.security.ssl.TransportContext.fatal(TransportContext.java:378)",
                        "com.stagepass.orders.payment.PaynovaClient.authorise(PaynovaClient.java:88)",
                    ],
                    [
                        (
                            "java.security.cert.CertificateExpiredException: NotAfter: Thu Mar 12 07:08:00 UTC 2026",
                            [
                                "java.base/sun.security.x509.CertificateValidity.valid(CertificateValidity.java:277)"
                            ],
                        )
                    ],
                ),
            )
        else:
            orders.log(
                paid,
                spring(
                    paid, "INFO", "c.s.orders.payment.PaymentService", f"paid order={order} in {millis} ms"
                ),
            )
            printed = paid + timedelta(milliseconds=240)
            if at > full:
                message = f"cannot write ticket for order={order}: java.io.IOException: No space left on device: /var/tickets/{order}.pdf"
                orders.log(
                    printed, spring(printed, "ERROR", "c.s.orders.ticket.PdfWriter", message, "ticket-2")
                )
            else:
                orders.log(
                    printed,
                    spring(printed, "INFO", "c.s.orders.ticket.PdfWriter", f"wrote {order}.pdf", "ticket-2"),
                )
    for at in cluster.times(cluster.ago(hours=9), now, 14):
        request = rng.choice(("GET /events/4471/seats", "POST /checkout", "GET /me/tickets"))
        edge.log(
            at,
            nginx(
                at, cluster.address(), request, 200, rng.randint(400, 9000), rng.choice(AGENTS), rng.random()
            ),
        )
    for at in cluster.times(cluster.ago(hours=9), now, 40):
        seats.log(
            at, spring(at, "INFO", "c.s.seats.HoldService", f"held {rng.randint(1, 6)} seats for 600 s")
        )


CASE = LogCase(
    question="order-service throws errors all over the place since this morning, whats broken",
    truth="Two independent faults in order-service: since about 07:08 UTC card payments through Paynova fail because its TLS "
    "certificate expired; since about 08:23 UTC ticket PDFs cannot be written, /var/tickets is full (no space left on device).",
    now=datetime(2026, 3, 12, 10, 0, tzinfo=UTC),
    build=_build,
    says=(r"order-service", r"certificate|PKIX|CertificateExpired|SSLHandshake", r"no space left|disk|full"),
)
