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
    Entry(
        "bench",
        "nezha",
        "The slow service in real traces of injected faults (Nezha)",
        "evals.slowdowns.nezha",
        real=True,
    ),
    Entry(
        "bench",
        "candidates",
        "The faulty service among the candidates that metrics give (Cloud-OpsBench)",
        "evals.slowdowns.candidates",
        fetch=needs.embedder,
        real=True,
    ),
    Entry("bench", "plans", "Sixty real Terraform plans, beside checkov", "evals.plans.run"),
    Entry(
        "bench",
        "bench-check",
        "The time of `make check` on recent small commits, and the planted faults that it catches",
        "evals.bench.quick_check",
    ),
    Entry("bench", "bench-startup", "The cost of a start, beside `python -c pass`", "evals.bench.startup"),
    Entry(
        "bench",
        "bench-commands",
        "The CPU of six commands, and a cold question's time to the model, beside another installation",
        "evals.bench.commands",
    ),
    Entry(
        "bench",
        "bench-log-search",
        "The CPU of text and regex searches in a million log lines, beside ripgrep",
        "evals.bench.log_search",
    ),
    Entry(
        "bench",
        "bench-sql",
        "SQL over 10,000 pods and a million lines, beside kubectl and jq",
        "evals.bench.sql",
    ),
    Entry(
        "bench",
        "bench-attached-files",
        "A cost export of 50,000 rows in Slack: exact sums, time and memory",
        "evals.bench.attached_files",
    ),
    Entry(
        "bench",
        "bench-repository-size",
        "A one-line draft and review at 500 and 5,000 files, beside an earlier release",
        "evals.bench.repository_size",
    ),
    Entry(
        "bench",
        "bench-large-cluster",
        "Five questions at 1,000 and 10,000 pods and under a namespace policy, beside kubectl",
        "evals.bench.large_cluster",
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
    Entry(
        "bench",
        "bench-warm",
        "A service with history and cache on 10,000 changing pods",
        "evals.bench.warm_service",
    ),
    Entry(
        "bench", "bench-waiting", "Fifty questions at once to a slow model", "evals.bench.waiting_questions"
    ),
    Entry(
        "bench",
        "bench-first-request",
        "CPU until the first model request, beside another installation",
        "evals.bench.first_request",
    ),
    Entry(
        "bench",
        "bench-question-cost",
        "What a question loads and stores with a team's settings, beside an earlier commit",
        "evals.bench.question_cost",
    ),
    Entry(
        "bench",
        "bench-tokens",
        "The billed and the cached tokens of a question and of a conversation, with a team's settings",
        "evals.bench.conversation_tokens",
    ),
    Entry(
        "bench",
        "bench-storm",
        "520 alerts of two causes: incidents, threads, model calls",
        "evals.bench.storm",
    ),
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
        "bench",
        "bench-hidden-values",
        "What the redactor hides in a folder of public clones, with a sample to label",
        "evals.repositories.hidden_values",
    ),
    Entry(
        "bench",
        "bench-redacted-syntax",
        "Files of public clones that parse before redaction and not after it",
        "evals.repositories.syntax",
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
        "bench-planner",
        "A plan through a planner beside `tofu init` and `tofu plan`",
        "evals.bench.planner",
        servers=True,
    ),
    Entry(
        "bench",
        "bench-flux-local",
        "The objects and the cost of a review of a Flux repository beside flux-local's",
        "evals.bench.flux_local",
        servers=True,
    ),
    Entry(
        "bench",
        "bench-drafts",
        "A draft with its preview beside the renderers alone",
        "evals.bench.drafts",
        servers=True,
    ),
    Entry(
        "bench",
        "bench-mcp",
        "MCP beside two other servers, on a real API server with 1,000 pods",
        "evals.bench.mcp",
        servers=True,
    ),
    Entry("bench", "bench-notes", "A warm question with 10,000 team notes", "evals.bench.notes"),
    Entry(
        "bench", "bench-mcp-start", "CPU time until the MCP tool list, beside --help", "evals.bench.mcp_start"
    ),
    Entry("bench", "bench-serve", "200 Slack conversations at once", "evals.bench.serve"),
    Entry(
        "bench",
        "bench-paint",
        "How soon Chromium shows the chat, beside an empty page",
        "tests/support/browser/paint.py",
        servers=True,
    ),
    Entry(
        "bench",
        "initial-context",
        "Whether a model's first request about a recorded incident holds the deciding fact",
        "evals.lab.initial_context",
    ),
    Entry(
        "bench",
        "all-clears",
        'False all-clears and false alarms for "is anything wrong?" in recorded namespaces',
        "evals.lab.all_clears",
    ),
    Entry(
        "bench",
        "bench-overview",
        'The CPU time of "what is broken?" at 10,000 pods, beside another version',
        "evals.bench.overview",
    ),
    *(
        Entry("bench", name, about, "evals.bench.outage.command", ("--scenarios", scenarios), servers=True)
        for name, about, scenarios in _OUTAGE_BENCHES
    ),
)
