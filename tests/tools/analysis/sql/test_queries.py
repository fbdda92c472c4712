"""Queries through the real, confined engine."""

from __future__ import annotations

import json

import pytest

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.core.errors import BadInput, InterlockError, PolicyDenied
from interlock.tools.analysis.sql.inputs import Attachment
from interlock.tools.analysis.sql.tables.pod_logs import FIRST_PAGE_BYTES
from tests.support.statement_checks import list_unsupported_values
from tests.tools.analysis.sql.conftest import ANA, CY, PASSWORD, POLICY, call_sql, format_log, select_rows

pytestmark = pytest.mark.system


def test_amounts_follow_the_rules_of_the_scheduler(runtime):
    query = """SELECT p.name, p.cpu_request_cores, p.memory_limit_gib, gpus, uses[1], n.cpu_request_cores,
        quantity(n.doc->'$.status.allocatable.cpu'), quantity('2Gi'), current_timestamp
        FROM pods p JOIN nodes n ON n.name = p.node WHERE NOT finished ORDER BY 1"""
    shared_cells = (3.3, 7.5, 2**31, "2026-03-02T12:00:00Z")
    assert select_rows(runtime, query) == [
        ("trainer", 3.2, None, 4, "ServiceAccount/default", *shared_cells),
        ("web", 0.1, 0.5, 0, "Secret/tls", *shared_cells),
    ]


def test_fixed_columns_are_the_same_with_and_without_redaction(runtime):
    query = "SELECT status, duration_ms, level {} FROM logs WHERE workload = 'web' ORDER BY ts"
    fixed_rows = select_rows(runtime, query.format(""))
    assert [row[:2] for row in fixed_rows] == [(502, 30), (200, 20), (200, 10)]
    text_cells = ", fields->>'user.mail' = 'ana@example.com', regexp_matches(message, '[0-9]{6}'), message"
    rows = select_rows(runtime, query.format(text_cells))
    assert [row[:3] for row in rows] == fixed_rows
    assert rows[0][3:5] == (True, False)
    assert "<email#" in rows[0][5]
    assert rows[0][5].isascii()


def test_a_log_of_several_pages_is_counted_once(company, open_company):
    line_count = FIRST_PAGE_BYTES // 200
    lines = [f"status=200 duration_ms={number} note={'x' * 250}" for number in range(line_count)]
    company.log("shop", "web", "api.log", format_log(lines, seconds_apart=0.01))
    query = "SELECT count(*), count(DISTINCT fields->>'duration_ms') FROM logs WHERE pod = 'web'"
    assert select_rows(open_company(), query) == [(line_count, line_count)]


def test_a_secret_and_its_copy_are_gone_before_the_query_sees_them(runtime):
    guess = f"'{PASSWORD[:5]}' || '{PASSWORD[5:]}'"
    rows = select_rows(
        runtime, f"SELECT count(*) FILTER (contains(doc, '{PASSWORD[:5]}')), {guess} FROM pods"
    )
    assert rows == [(0, PASSWORD)]  # a marker in place of the guess would confirm it


def test_a_forbidden_namespace_gives_no_row_and_no_total(runtime):
    query = (
        "SELECT namespace FROM pods UNION SELECT namespace FROM logs UNION SELECT namespace FROM containers"
    )
    evidence = call_sql(runtime, query, ANA)
    assert evidence.data["rows"] == [["shop"]]
    assert evidence.text.startswith("Partial, not the total.")
    later_evidence = call_sql(
        runtime, "SELECT count(*) FROM evidence('E1')", ANA, find_evidence={"E1": evidence}.get
    )
    assert later_evidence.text.startswith("Partial, not the total.")


def test_a_result_keeps_the_readers_of_its_rows(runtime):
    shop_count = call_sql(runtime, "SELECT count(*) FROM pods WHERE namespace = 'shop'")
    total = call_sql(runtime, "SELECT count(*) FROM pods")
    derived_total = call_sql(runtime, "FROM evidence('E1')", find_evidence={"E1": total}.get)
    failures = []
    with pytest.raises(BadInput, match="trainer"):
        runtime.calls(CY, "", watch=failures.append).call_tool(
            "sql_query", {"query": "SELECT name::INT FROM pods"}
        )
    assert can_all_see_call_results(runtime, [ANA], shop_count.list_call_records())
    for evidence in (total, derived_total, failures[0]):
        assert can_all_see_call_results(runtime, [CY], evidence.list_call_records())
        assert not can_all_see_call_results(runtime, [ANA], evidence.list_call_records())


def test_a_policy_that_refuses_a_tool_refuses_its_table(open_company):
    rule = '@id("no-logs") forbid(principal, action == Interlock::Action::"read", resource) when { context.tool == "pod_logs" };'
    with pytest.raises(PolicyDenied, match="no-logs"):
        call_sql(open_company(POLICY + rule), "SELECT count(*) FROM logs")


@pytest.mark.parametrize(
    ("query", "choice"),
    [
        ("SELECT sum(gpu) FROM pods", "memory_request_gib"),
        ("SELECT count(*) FROM pods WHERE namespace = 'shpo'", "shop"),
        ("SELECT count(*) FROM logs WHERE workload = 'wbe'", "web"),
    ],
)
def test_a_misspelt_name_is_an_error_that_lists_the_choices(runtime, query, choice):
    with pytest.raises(InterlockError) as caught:
        call_sql(runtime, query)
    assert choice in caught.value.format_with_hint()


def test_a_key_that_no_row_has_opens_the_result_with_the_choices(runtime):
    first_line = call_sql(runtime, "SELECT count(labels->>'team') FROM pods").text.partition("\n")[0]
    assert "unset or misspelt" in first_line
    assert "example.com/team" in first_line


def test_attached_files_join_and_hide_sensitive_values(runtime):
    change = {
        "actions": ["delete", "create"],
        "after": {"size": 3, "motto": "plain words"},
        "after_sensitive": {"motto": True},
    }
    plan = {
        "format_version": "1.2",
        "resource_changes": [{"address": "disk.a", "type": "disk", "change": change}],
    }
    attachments = [
        Attachment("file a/plan.json", json.dumps(plan)),
        Attachment("file p.csv", "type;price\ndisk;1.200,5"),
    ]
    query = "SELECT action, (after->>'size')::INT * price, contains(after, 'plain') FROM plan('plan.json') JOIN file('p.csv') USING (type)"
    assert select_rows(runtime, query, attachments=attachments) == [("replace", 3601.5, False)]


def test_only_what_came_from_rows_supports_a_statement(runtime):
    query = """SELECT sum(duration_ms), coalesce(max(fields->>'merchant'), 'none'), count(*) + 4708, count(*) FILTER (pod = 'pg-replica-9') AS "815 lost" FROM logs WHERE workload = 'web'"""
    sentence = "For m-7 it took 60 ms, with 4711 timeouts and 815 losses on pg-replica-9."
    assert set(list_unsupported_values(sentence, call_sql(runtime, query))) == {"4711", "815", "pg-replica-9"}


def test_an_alias_and_a_negation_turn_no_constant_into_evidence(runtime):
    query = """SELECT count(*) AS "db7.corp.example", 4711, 'nan'::DOUBLE, age(max(created_at)) FROM pods"""
    evidence = call_sql(runtime, query)
    assert evidence.data["rows"] == [[3, 4711, "nan", "02:00:00"]]
    assert list_unsupported_values("There are 4711 pods that are not ready.", evidence) == ["4711"]
    assert list_unsupported_values("They call db7.corp.example.", evidence) == ["db7.corp.example"]


def test_a_search_for_a_part_of_a_hidden_value_says_so(runtime):
    evidence = call_sql(runtime, "SELECT count(*) FROM logs WHERE message LIKE '%@example.com%'")
    assert "message holds hidden values" in evidence.text


def test_a_zero_from_an_empty_column_says_so(runtime):
    evidence = call_sql(runtime, "SELECT count(*) FROM logs WHERE namespace = 'ml' AND status >= 500")
    assert evidence.text.startswith("No row that was read has a value in status")
