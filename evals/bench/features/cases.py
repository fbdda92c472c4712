"""The table of the bench. In a command, a path or an answer, `$name` stands for a fact of the site."""

from __future__ import annotations

from evals.bench.features.sites import files, repositories, team
from evals.bench.features.sites.history import RARE_WORKLOAD
from evals.bench.features.steps import call_tool, run_command, run_peer
from evals.bench.features.table import Case, Input
from evals.bench.features.team_steps import APPROVE_CHANGE, ASK_STEPS, REQUEST_CHANGE, fetch_path
from evals.bench.outage.scripts import ANSWER_MARK

_LIST_PODS = run_peer("kubectl", "kubectl --server $cluster get pods -A")
_CLUSTER_CASES = (
    Case("ask, to the first model request", ASK_STEPS, ANSWER_MARK, _LIST_PODS),
    Case(
        "diagnose all namespaces",
        [run_command("tools call diagnose"), call_tool("diagnose")],
        "128Mi",
        _LIST_PODS,
    ),
    Case(
        "list pods",
        [
            run_command("tools call kubernetes_list kind=pods"),
            call_tool("kubernetes_list", kind="pods"),
        ],
        "Running",
        _LIST_PODS,
    ),
)

_LOG_CASES = (
    Case(
        "search a rare text",
        [run_command("logs depot.log --grep customs"), call_tool("log_search", text="customs")],
        "$oldest_error",
        run_peer("ripgrep", "rg customs depot.log"),
    ),
    Case(
        "search a common text",
        [run_command("logs depot.log --grep printer"), call_tool("log_search", text="printer")],
        "$newest_warning",
        run_peer("ripgrep", "rg printer depot.log"),
    ),
    Case(
        "log patterns",
        [run_command("logs depot.log --patterns"), call_tool("log_search", patterns=True)],
        "customs declaration rejected",
        run_peer("sed, sort, uniq", """sh -c "sed 's/[0-9][0-9a-f]*//g' depot.log | sort | uniq -c" """),
    ),
)

_COST_QUERY = "SELECT round(sum(BilledCost))::BIGINT FROM {} WHERE ServiceName = '$service'"
_RUN_DUCKDB = "python -c 'import duckdb, sys; print(duckdb.sql(sys.argv[1]).fetchall())'"
_COST_CASES = (
    Case(
        "SQL over a CSV",
        [run_command(f'''sql --csv --input costs.csv "{_COST_QUERY.format("file('costs.csv')")}"''')],
        r"\b$total\b",
        run_peer("DuckDB", f'''{_RUN_DUCKDB} "{_COST_QUERY.format("'costs.csv'")}"'''),
    ),
)

_RUNBOOK_CASES = (
    Case(
        "index runbooks",
        [run_command("index build")],
        ": $size read",
        run_peer(
            "SQLite FTS5",
            """sqlite3 :memory: "CREATE VIRTUAL TABLE pages USING fts5(text);"""
            """ INSERT INTO pages SELECT data FROM fsdir('.')" """,
        ),
    ),
    Case(
        "search runbooks",
        [
            run_command("search 'sorter is jammed' -k 1"),
            call_tool("runbook_search", query="sorter is jammed"),
        ],
        "conveyor.md",
        run_peer("ripgrep", "rg -i jammed ."),
    ),
)

_LOAD_MODULES = run_peer("terraform get", "terraform -chdir=live/prod get")
_TERRAFORM_EDIT = {"path": "modules/service1/main.tf", "old": "= 14", "new": "= 2$call"}
_TERRAFORM_CASES = (
    Case("review Terraform", [run_command("review HEAD")], "from 14 to 3", _LOAD_MODULES),
    Case(
        "Terraform values",
        [
            run_command("values allocated_storage --where service0"),
            call_tool("iac_values", setting="allocated_storage", where="service0"),
        ],
        r"\b30\b",
        _LOAD_MODULES,
    ),
    Case(
        "draft Terraform",
        [call_tool("iac_draft", title="Keep backups longer", edits=[_TERRAFORM_EDIT])],
        "period: 14 → 2$call",
        _LOAD_MODULES,
    ),
)

_RENDER_CHART = run_peer("helm template", "helm template charts/service0 -f charts/service0/values-prod.yaml")
_CHART_EDIT = {"path": "charts/service1/values-prod.yaml", "old": "512Mi", "new": "60${call}Mi"}
_CHART_CASES = (
    Case("review Helm", [run_command("review HEAD")], "512Mi.*768Mi", _RENDER_CHART),
    Case(
        "grep code",
        [run_command("tools call iac_grep pattern=768Mi"), call_tool("iac_grep", pattern="768Mi")],
        "service0/values-prod.yaml:1",
        run_peer("git grep", "git grep 768Mi"),
    ),
    Case(
        "Helm values",
        [
            run_command("values memory --where service0"),
            call_tool("iac_values", setting="memory", where="service0"),
        ],
        "768Mi",
        _RENDER_CHART,
    ),
    Case(
        "draft Helm",
        [call_tool("iac_draft", title="Raise the memory", edits=[_CHART_EDIT])],
        "512Mi.*60${call}Mi",
        _RENDER_CHART,
    ),
)

_PLAN_CASES = (
    Case(
        "review a plan",
        [run_command("review plan.json")],
        "aws_db_instance.parcels",
        run_peer("jq", "jq '.resource_changes[].change.actions' plan.json"),
    ),
)

_DUMP_DATABASE = run_peer("dump, gzip", """sh -c "$dump | gzip > dump.gz" """)
_READ_AUDIT_LOG = run_peer("read, sha256sum", """sh -c "$query 'SELECT * FROM audit' | sha256sum" """)
_HISTORY_CASES = (
    Case(
        "list changes",
        [run_command("history"), fetch_path("/changes"), fetch_path("/api/v1/changes")],
        "$change",
        run_peer("its SQL", "$query 'SELECT * FROM change ORDER BY requested_at DESC LIMIT 50'"),
    ),
    Case(
        "search changes",
        [fetch_path("/changes?q=$change")],
        "/changes/$change",
        run_peer(
            "its SQL", """$query "SELECT id FROM change WHERE CAST(request AS TEXT) LIKE '%$change%'" """
        ),
    ),
    Case(
        "list incidents",
        [run_command("incidents"), fetch_path("/incidents"), fetch_path("/api/v1/incidents")],
        "$incident",
        run_peer("its SQL", "$query 'SELECT * FROM incident ORDER BY joined_at DESC LIMIT 50'"),
    ),
    Case(
        "SQL over incidents",
        [run_command("sql --csv 'SELECT count(*) FROM incidents WHERE ts > now() - INTERVAL 20 DAY'")],
        r"\b$recent_count\b",
        run_peer("its SQL", "$query 'SELECT * FROM incident'"),
    ),
    Case(
        "search the audit log",
        [fetch_path("/audit?q=tariff")],
        RARE_WORKLOAD,
        run_peer("its SQL", """$query "SELECT seq FROM audit WHERE $body LIKE '%tariff%'" """),
    ),
    Case("verify the audit log", [run_command("audit verify")], r"ok: \d+ records", _READ_AUDIT_LOG),
    Case("export the audit log", [run_command("audit export")], RARE_WORKLOAD, _READ_AUDIT_LOG),
    Case("back up", [run_command("store backup all.backup")], r"\d+ rows, sha256", _DUMP_DATABASE),
    Case("approval to write", [APPROVE_CHANGE], "SUCCEEDED", REQUEST_CHANGE),
)

INPUTS = (
    Input(team.open_cluster, 500, "pods", _CLUSTER_CASES),
    Input(files.open_log, 20_000, "log lines", _LOG_CASES),
    Input(files.open_cost_export, 5_000, "rows", _COST_CASES),
    Input(files.open_runbooks, 50, "pages", _RUNBOOK_CASES),
    Input(repositories.open_terraform, 10, "modules", _TERRAFORM_CASES),
    Input(repositories.open_charts, 20, "charts", _CHART_CASES),
    Input(files.open_plan, 300, "resources", _PLAN_CASES),
    Input(team.open_sqlite_history, 100, "incidents in SQLite", _HISTORY_CASES),
    Input(team.open_postgres_history, 100, "incidents in PostgreSQL", _HISTORY_CASES),
)
