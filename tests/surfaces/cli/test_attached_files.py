"""An attached table gives the same result in each format, whatever secrets it holds."""

from __future__ import annotations

import json
import random
import string

import pytest

from tests.fakes.cost_export import FORMATS, iter_cost_records, write_table

pytestmark = pytest.mark.system


@pytest.fixture
def select_from_each_format(tmp_path, interlock):
    def select_rows(records, cells):
        arguments = ["--json", "--replay", "demo"]
        for suffix in FORMATS:
            path = tmp_path / f"costs.{suffix}"
            path.write_bytes(write_table(records, suffix))
            arguments += ["--input", str(path)]
        query = " UNION ALL ".join(f"SELECT {cells} FROM file('costs.{suffix}')" for suffix in FORMATS)
        result = interlock("sql", query, *arguments)
        assert result.code == 0, result.err
        return json.loads(result.out)["rows"]

    return select_rows


def test_each_format_gives_the_exact_result(select_from_each_format):
    records = list(iter_cost_records(60, seed=1))
    late_records = [record for record in records if record["ChargePeriodStart"] >= "2026-09-15 12"]
    expected_row = [
        str(sum(record["BilledCost"] for record in late_records)),
        sum(record["Tags"] is not None for record in records),
        "012345678901",
    ]
    cells = "(sum(BilledCost) FILTER (ChargePeriodStart >= '2026-09-15T12:00:00Z'))::VARCHAR, count(Tags), max(BillingAccountId)"
    assert select_from_each_format(records, cells) == [expected_row] * len(FORMATS)


def test_other_secrets_give_the_same_result(select_from_each_format):
    results = []
    for seed in range(2):
        rng = random.Random(seed)
        passwords = ["".join(rng.choices(string.ascii_lowercase, k=5 + seed)) + "42x" for _ in range(5)]
        records = [{"password": password} for password in passwords]
        results.append(select_from_each_format(records, "string_agg(reverse(password))"))
    assert results[0] == results[1]


def test_a_version_and_a_local_time_keep_their_meaning(tmp_path, interlock):
    (tmp_path / "a.csv").write_text("k8s,day,cost,account\n1.30,31-Oct-26,1.5,007\n1.29,02-Dec-26,1.6,008\n")
    cells = "max(k8s), max(day) AT TIME ZONE 'Europe/Berlin', max(day), median(cost)"
    query = f"SELECT {cells} FROM file('a.csv', text := 'k8s')"
    result = json.loads(interlock("sql", query, "--input", "a.csv", "--json", "--replay", "demo").out)
    assert result["rows"] == [["1.30", "2026-12-02 01:00:00", "2026-12-02T00:00:00Z", 1.55]]
    assert "account" not in str(result["notes"])


def test_a_result_shows_the_rows_where_a_total_can_stand(tmp_path, interlock):
    teams = ["Budget", "ads", "search", "Summe", "Mittel"]
    records = [{"team": team, "cost": "7"} for team in teams]
    for name in ("a.csv", "a.json"):
        (tmp_path / name).write_bytes(write_table(records, name[2:]))
        result = interlock("sql", "SELECT sum(cost::INT) FROM file()", "--input", name)
        assert [team for team in teams if team in result.err] == ["Budget", "search", "Summe", "Mittel"]


def test_a_failed_sum_says_why_its_column_is_text(tmp_path, interlock):
    (tmp_path / "a.csv").write_text("team;cost\na;1.200\n")
    assert "no certain number" in interlock("sql", "SELECT sum(cost) FROM file()", "--input", "a.csv").err
