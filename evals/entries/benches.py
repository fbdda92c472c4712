"""The benches: they measure costs."""

from evals import needs
from evals.entries.entry import Entry

_OUTAGE_BENCHES = (
    (
        "bench-outage",
        "Forty people ask amid 520 alerts, beside an earlier commit and one replica",
        "outage,peer,one-replica",
    ),
    ("bench-outage-troubles", "The outage, with questions about ten broken workloads", "troubles"),
    ("bench-outage-starved", "The outage, with a fifth of a core for each replica", "starved"),
    (
        "bench-outage-crowd",
        "400 people at once, and memory after 100 and 1,000 questions",
        "memory-early,flood,memory-late",
    ),
    (
        "bench-outage-faults",
        "Questions, alerts and decisions through PostgreSQL's restart or switchover, SIGTERM and SIGKILL, also behind PgBouncer; and ten minutes without Slack",
        "postgres,sigterm,sigkill,promotion,pool-postgres,pool-sigterm,pool-sigkill,pool-promotion,slack",
    ),
    (
        "bench-outage-checks",
        "Shared reads, the visible queue, a provider's 429 and the health page",
        "checks",
    ),
    ("bench-outage-throttle", "Twelve long questions under 100,000 tokens a minute", "throttle"),
)

BENCHES = (
    Entry(
        "bench",
        "bench",
        "Each feature through each interface, on a usual input and on ten times that, beside a peer",
        "evals.bench.features.command",
        fetch=needs.embedder,
        servers=True,
    ),
    Entry("bench", "plans", "Sixty real Terraform plans, beside checkov", "evals.plans.run"),
    Entry(
        "bench",
        "bench-redaction",
        "Recall, false positives and speed of the redactor",
        "evals.bench.redaction",
    ),
    Entry(
        "bench",
        "all-clears",
        'False all-clears and false alarms for "is anything wrong?" in recorded namespaces',
        "evals.lab.all_clears",
    ),
    *(
        Entry("bench", name, about, "evals.bench.outage.command", ("--scenarios", scenarios), servers=True)
        for name, about, scenarios in _OUTAGE_BENCHES
    ),
)
