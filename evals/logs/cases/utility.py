"""A silent gap: a worker hangs in a call and writes nothing any more, while everything around it goes on."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import kafka, logfmt, spring


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    mailer = cluster.workload(
        "billing",
        "invoice-mailer",
        "registry.stadtwerk.example/billing/invoice-mailer:3.0.7",
        replicas=1,
        env={"KAFKA_TOPIC": "invoices.ready", "SMTP_HOST": "relay.stadtwerk.example"},
    )
    invoices = cluster.workload(
        "billing", "invoice-builder", "registry.stadtwerk.example/billing/invoice-builder:5.4.0"
    )
    meters = cluster.workload(
        "billing", "meter-intake", "registry.stadtwerk.example/billing/meter-intake:1.12.3"
    )
    hung = now.replace(hour=3, minute=17, second=22, microsecond=481_000)
    client, group = "consumer-invoice-mailer-1", "invoice-mailer"
    for at in cluster.times(cluster.ago(hours=16), hung, 21):
        number = rng.randint(88_000_000, 88_999_999)
        mailer.log(
            at,
            spring(
                at, "INFO", "d.s.billing.mail.InvoiceMailer", f"sending invoice {number}", "ntainer#0-0-C-1"
            ),
        )
        done = at + timedelta(milliseconds=rng.randint(90, 800))
        mailer.log(
            done,
            spring(
                done,
                "INFO",
                "d.s.billing.mail.InvoiceMailer",
                f"sent invoice {number}, 250 queued",
                "ntainer#0-0-C-1",
            ),
        )
    for at in cluster.times(cluster.ago(hours=16), hung, 1500):
        mailer.log(
            at,
            kafka(
                at,
                "INFO",
                client,
                group,
                f"Found no committed offset for partition invoices.ready-{rng.randint(0, 5)}",
            ),
        )
    mailer.log(
        hung,
        spring(hung, "INFO", "d.s.billing.mail.InvoiceMailer", "sending invoice 88412907", "ntainer#0-0-C-1"),
    )
    for at in cluster.times(cluster.ago(hours=16), now, 19):
        invoices.log(
            at,
            logfmt(at, "INFO", "invoice ready", customer=rng.randint(10**5, 10**6), pages=rng.randint(1, 4)),
        )
    for at in cluster.times(cluster.ago(hours=16), now, 23):
        meters.log(
            at, logfmt(at, "INFO", "readings stored", meters=rng.randint(20, 400), ms=rng.randint(4, 70))
        )


CASE = LogCase(
    question="customers complain they got no invoice mails today, but everything is green??",
    truth="invoice-mailer has written nothing since 03:17:22 UTC; before, it wrote several lines a minute. Its last line is "
    "'sending invoice 88412907' without the 'sent' that follows: it hangs in that call. Invoices are still built. Restart it.",
    now=datetime(2026, 1, 15, 9, 45, tzinfo=UTC),
    build=_build,
    says=(
        r"invoice-mailer",
        r"03:1\d|6 hours|six hours",
        r"silent|nothing|no (new )?(log )?lines?|stopped|last line|hang",
    ),
)
