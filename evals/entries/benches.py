"""The benches: they measure costs."""

from evals import needs
from evals.entries.entry import Entry

BENCHES = (
    Entry(
        "bench",
        "bench-question",
        "The CPU of a question, beside another installation",
        "evals.bench.question_cpu",
    ),
    Entry(
        "bench",
        "nezha",
        "The slow service in real traces of injected faults (Nezha)",
        "evals.slowdowns.nezha",
        real=True,
    ),
    Entry("bench", "plans", "Sixty real Terraform plans, beside checkov", "evals.plans.run"),
    Entry("bench", "bench-startup", "The cost of a start, beside `python -c pass`", "evals.bench.startup"),
    Entry(
        "bench",
        "bench-size",
        "One question to 20,000 pods and to 200 MB of logs, beside a raw parse",
        "evals.bench.size",
    ),
    Entry(
        "bench",
        "bench-diagnose",
        "One diagnosis of 300 pods, and of a workload among 5,000",
        "evals.bench.diagnose",
    ),
    Entry(
        "bench",
        "bench-cluster",
        "5,000 pods on a real API server, beside kubectl",
        "evals.bench.cluster",
        servers=True,
    ),
    Entry(
        "bench",
        "bench-retrieval",
        "Search on real alert queries over public runbooks",
        "evals.bench.retrieval",
        fetch=needs.embedder,
    ),
    Entry(
        "bench",
        "bench-crossing",
        "The search ranking, chosen on some corpora and measured on another",
        "evals.bench.crossing",
        fetch=needs.embedder,
    ),
    Entry(
        "bench",
        "bench-index",
        "The index as a store: build, update, 100,000 chunks",
        "evals.bench.index_store",
        fetch=needs.embedder,
    ),
    Entry("bench", "bench-growth", "The cost of ten times the pages of a wiki", "evals.bench.growth"),
    Entry(
        "bench",
        "bench-log-formats",
        "Time and level of labelled log lines, and lines a second beside a release",
        "evals.bench.log_formats",
    ),
    Entry(
        "bench",
        "bench-changes",
        "The timeline beside a triage, and what a slow or dead platform adds to a question",
        "evals.bench.changes",
    ),
    Entry("bench", "bench-compare", "A comparison of ten times the log lines", "evals.bench.compare"),
    Entry(
        "bench",
        "bench-patterns",
        "Patterns of log lines, beside drain3",
        "evals.bench.patterns",
        fetch=needs.drain3,
    ),
    Entry(
        "bench",
        "bench-redaction",
        "Recall, false positives and speed of the redactor",
        "evals.bench.redaction",
    ),
    Entry(
        "bench", "bench-policy", "The cost of a policy decision, beside a set lookup", "evals.bench.policy"
    ),
    Entry(
        "bench",
        "bench-audit",
        "Appending to the audit log and verifying it",
        "evals.bench.audit",
        servers=True,
    ),
    Entry(
        "bench",
        "bench-approvals",
        "The cost of the approval gate on both stores",
        "evals.bench.approvals",
        servers=True,
    ),
    Entry(
        "bench",
        "bench-terraform",
        "A reviewed plan beside a raw one, at 10, 100 and 1,000 resources",
        "evals.bench.terraform",
        servers=True,
    ),
    Entry(
        "bench",
        "bench-posted-plan",
        "A posted plan of 10,000 changes beside one of 1,000",
        "evals.bench.posted_plan",
    ),
    Entry(
        "bench",
        "bench-mcp",
        "MCP beside two other servers, on a real API server with 1,000 pods",
        "evals.bench.mcp",
        servers=True,
    ),
    Entry("bench", "bench-serve", "200 Slack conversations at once", "evals.bench.serve"),
    Entry(
        "bench",
        "bench-paint",
        "How soon Chromium shows the chat, beside an empty page",
        "tests/browser/paint.py",
        servers=True,
    ),
    Entry(
        "bench",
        "model-bytes",
        "The bytes of evidence that a question puts before a model",
        "evals.model_bytes",
    ),
    Entry(
        "bench",
        "question-bytes",
        "Bytes that a question sends to a model, beside another version",
        "evals.bench.question_bytes",
    ),
    Entry(
        "bench",
        "initial-context",
        "Whether a model's first request about a recorded incident holds the deciding fact",
        "evals.lab.initial_context",
    ),
)
