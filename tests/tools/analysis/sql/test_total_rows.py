"""A table has the same sum with and without its totals, and a row that is only called Total stays."""

from __future__ import annotations

import random

import pytest

from interlock.core.redaction import Redactor
from interlock.tools.analysis.sql.engine.column_types import choose_conversions
from interlock.tools.analysis.sql.engine.total_rows import find_total_rows
from interlock.tools.analysis.sql.files.sheets import pack_sheet
from interlock.tools.analysis.sql.inputs import Attachment
from interlock.tools.analysis.sql.result import SqlResult
from tests.tools.analysis.sql.conftest import call_sql
from tests.tools.analysis.sql.databases import open_empty_database


def draw_report(rng):
    """Return each row's label and cents, and whether it is a total."""
    is_above = rng.random() < 0.5

    def add_total(rows, is_above):
        label = rng.choice(["Total", "SUBTOTAL", "Compute total", "Total (EUR)"])
        total = (label, sum(cents for _, cents, is_total in rows if not is_total), True)
        return [total, *rows] if is_above else [*rows, total]

    def draw_group(depth, min_size):
        if not depth:
            labels = rng.choices(["Cache", "Total Energies"], [9, 1], k=rng.randint(min_size, 6))
            return [(label, rng.randint(100, 99_999), False) for label in labels]
        sizes = rng.sample([2, 1, 1, 2], rng.randint(3, 4))
        return [row for size in sizes for row in add_total(draw_group(depth - 1, size), is_above)]

    depth = rng.randint(0, 2)
    rows = draw_group(depth, 3)
    return add_total(rows, rng.random() < 0.5) if rng.random() < 0.7 else rows


def test_exactly_the_totals_of_a_report_are_left_out():
    rng = random.Random(0)
    with open_empty_database() as connection:
        for _ in range(40):
            report = draw_report(rng)
            rows = [[label, "2026", f"{cents / 100:.2f}"] for label, cents, _ in report]
            table = pack_sheet([["service", "year", "cost"], *rows], Redactor(), batch_bytes=500)
            totals, _ = find_total_rows(connection, table, choose_conversions(connection, table))
            assert totals == {index for index, (*_, is_total) in enumerate(report) if is_total}, report


@pytest.mark.parametrize(("users", "totals"), [("900", set()), ("23.5", {2}), ("47", {2})])
def test_each_number_of_a_total_is_a_sum_or_could_be_an_average(users, totals):
    rows = [["some", "10", "40"], ["some", "20", "7"], ["total", "30", users]]
    rows = [["outage", "minutes", "users", "year"], *([*row, "2025"] for row in rows)]
    table = pack_sheet(rows, Redactor(), batch_bytes=500)
    with open_empty_database() as connection:
        assert find_total_rows(connection, table, choose_conversions(connection, table))[0] == totals


@pytest.mark.parametrize(
    ("rows", "row_count", "cost", "note"),
    [
        ("a,120\nb,\nc,35\nTotal,155", 3, 155, "left out: row 4 (Total: 155)"),
        ("a,120\nb,35\nGrand Total,155", 2, 155, "left out"),
        ("a,120\nTotal,120", 1, 120, "left out"),
        ("a,120\nb,35\nTotal,40", 3, 195, "despite their label"),
        ("a,120\nTotal Energies,120", 2, 240, "despite their label"),
        ("a,10\nb,20\nTotal Energies,30", 3, 60, "despite their label"),
        ("a,4\nb,5\nc,1\nTotal Wine,10\nd,108", 5, 128, "despite their label"),
        ("a,4\nb,5\nc,2\nTotal cost,11", 3, 11, "left out"),
        ("a,120\nb,35\nSumme,155", 3, 310, "a sum counts again: row 3 (155)"),
    ],
)
def test_label_and_arithmetic_must_agree_and_the_result_says_so(runtime, rows, row_count, cost, note):
    attachments = [Attachment("file a.csv", f"service,cost\n{rows}\n")]
    query = "SELECT (SELECT count(*) FROM file()), sum(cost) FROM file()"
    result = call_sql(runtime, query, attachments=attachments).parse_data(SqlResult)
    assert result.rows == ((row_count, cost),) and note in str(result.notes)
