"""Totals are found by arithmetic, and chance seldom looks like one."""

from __future__ import annotations

import random

import pytest

from interlock.tools.analysis.sql.engine.possible_totals import (
    MAX_SEARCHED_NUMBERS,
    find_totals,
    iter_total_notes,
)
from tests.tools.analysis.sql.databases import open_empty_database

DRAW_BY_KIND = {
    "money": lambda rng: round(rng.lognormvariate(4, 1.5), 2),
    "credits": lambda rng: round(rng.uniform(-200, 900), 2),
    "counts": lambda rng: rng.randint(1, 100),
    "digits": lambda rng: rng.randint(1, 9),
}


def draw_report(rng, draw):
    """Return pairs of a number and whether it is a total."""
    is_above = rng.random() < 0.5

    def add_total(rows, is_above):
        total = (sum(number for number, is_total in rows if not is_total), True)
        return [total, *rows] if is_above else [*rows, total]

    def draw_group(depth, min_size):
        if not depth:
            return [(draw(rng), False) for _ in range(rng.randint(min_size, 8))]
        sizes = rng.sample([2, 1, 1, 2], rng.randint(3, 4))
        return [row for size in sizes for row in add_total(draw_group(depth - 1, size), is_above)]

    depth = rng.randint(0, 2)
    rows = draw_group(depth, 2)
    return add_total(rows, rng.random() < 0.5) if not depth or rng.random() < 0.7 else rows


def measure_named_share(kind, count):
    rng = random.Random(kind)
    named_count = 0
    for _ in range(count):
        rows = draw_report(rng, DRAW_BY_KIND[kind])
        totals = [index for index, (_, is_total) in enumerate(rows) if is_total]
        named_count += find_totals([number for number, _ in rows]) == totals
    return named_count / count


def measure_false_share(kind, count, max_rows=40):
    rng = random.Random(kind)
    tables = ([DRAW_BY_KIND[kind](rng) for _ in range(rng.randint(3, max_rows))] for _ in range(count))
    return sum(bool(find_totals(numbers)) for numbers in tables) / count


@pytest.mark.parametrize("kind", ["money", "credits"])
def test_exactly_the_totals_of_a_report_are_found(kind):
    assert measure_named_share(kind, 200) >= 0.95


@pytest.mark.parametrize(
    ("kind", "limit"), [("money", 0.01), ("credits", 0.01), ("counts", 0.02), ("digits", 0.08)]
)
def test_a_table_without_totals_seldom_has_one(kind, limit):
    assert measure_false_share(kind, 300) <= limit


@pytest.mark.parametrize(
    ("numbers", "totals"),
    [
        ([100.5, 30.25, -10, 120.75, 24.15, 144.9], [3, 5]),
        ([1, 2, 3, 4, 10], [4]),
        ([5] * 9, []),
        (list(range(1, 9)), []),
    ],
)
def test_tax_follows_a_subtotal_and_a_regular_series_has_no_total(numbers, totals):
    assert find_totals(numbers) == totals


@pytest.mark.parametrize("count", [5, MAX_SEARCHED_NUMBERS + 1])
def test_a_note_counts_empty_cells_as_rows_and_a_long_table_keeps_its_last_total(count):
    with open_empty_database() as connection:
        cells = f"CASE range WHEN 0 THEN NULL WHEN {count + 1} THEN {7 * count} ELSE 7 END"
        connection.execute(f"CREATE TABLE sheet AS SELECT {cells} AS cost FROM range({count + 2})")
        (note,) = iter_total_notes(connection, "sheet", ["cost"])
    assert f"row {count + 2} ({7 * count})" in note


@pytest.mark.parametrize("parts", [[10, 0], [0, 10], [0, 0, 10], [5, -5, 10], [10, 10], [4, 4, 0]])
def test_a_last_row_that_adds_up_the_others_is_always_named(parts):
    with open_empty_database() as connection:
        connection.execute(f"CREATE TABLE sheet AS SELECT unnest({[*parts, sum(parts)]}) AS cost")
        (note,) = iter_total_notes(connection, "sheet", ["cost"])
    assert f"row {len(parts) + 1} ({sum(parts)})" in note
