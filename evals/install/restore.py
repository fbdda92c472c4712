"""Backs up a team's installation, loses it, and restores it with the commands of the upgrade page."""

from __future__ import annotations

from collections.abc import Iterator

from evals.bench.report import Figure
from evals.install import page
from evals.install.company import CHAT, Company
from evals.install.lab import NAMESPACE, at_most, fact
from evals.lab import cluster

_HISTORY_TABLES = ("turn", "evidence", "audit", "change", "change_event", "person", "token")
_QUESTION = {"question": "how many nodes are there?", "conversation": "before-the-backup"}


def check_restore(
    company: Company, asker: str, secrets_command: str, helm_options: str = ""
) -> Iterator[Figure]:
    """Restore after the loss of namespace, database and roles. `secrets_command` creates the namespace and Secrets."""
    lab = company.lab
    client = company.client()
    client.sign_in(CHAT, asker)
    client.post(f"{CHAT}/api/v1/ask", _QUESTION)
    columns = read_history_columns(company)
    old_rows = read_row_digests(company, columns)
    lab.shell(page.block("Back up"))

    cluster.report("deleting the namespace and the database")
    lab.shell(f"helm uninstall interlock -n {NAMESPACE}; kubectl delete namespace {NAMESPACE}")
    company.sql(
        "DROP DATABASE interlock; DROP ROLE interlock_chat, interlock_approvals, interlock;", "postgres"
    )

    company.make_database()
    lab.shell(secrets_command)
    lab.shell(page.block("Restore").replace("-f values.yaml", f"-f values.yaml {helm_options}"))
    company.wait_for_ingress()

    verdict = lab.shell(page.commands("Check")[0]).strip()
    lost_rows = old_rows - read_row_digests(company, columns)
    detail = f"{len(old_rows)} rows restored; {verdict}"
    yield at_most("rows lost in the restore", len(lost_rows), 0, "rows", detail)
    follow_up = client.post(f"{CHAT}/api/v1/ask", _QUESTION)
    turn_count = company.sql(f"SELECT count(*) FROM turn WHERE conversation = '{_QUESTION['conversation']}'")
    yield fact("session and conversation go on", (follow_up.status, turn_count) == (200, ["2"]))


def read_history_columns(company: Company) -> dict[str, str]:
    """Return the column list of each table that holds history."""
    query = "SELECT table_name, string_agg(quote_ident(column_name), ',') FROM information_schema.columns"
    rows = company.sql(f"{query} WHERE table_schema = 'public' GROUP BY table_name")
    return {table: columns for table, columns in (row.split("|") for row in rows) if table in _HISTORY_TABLES}


def read_row_digests(company: Company, columns: dict[str, str]) -> set[str]:
    """Return a digest of these columns for each row."""
    queries = [f"SELECT '{table}', md5(ROW({names})::text) FROM {table};" for table, names in columns.items()]
    return set(company.sql("".join(queries)))
