"""A sheet gives the same table, however it was saved."""

from __future__ import annotations

import csv
import io
import json
import random
import zlib

import pytest

from interlock.core.errors import BadInput
from interlock.core.redaction import Redactor
from interlock.tools.sql.batches import ReadBudget, RowWriter
from interlock.tools.sql.messages import Scan
from interlock.tools.sql.tables.sheets import parse_sheet


def read_sheet(text):
    table = parse_sheet("the sheet", text, Redactor())
    writer = RowWriter(ReadBudget())
    table.read_rows(Scan(tuple(table.schema.types)), writer)
    writer.pack_rows()
    return table.schema.types, [row for batch in writer.batches for row in json.loads(zlib.decompress(batch))]


@pytest.mark.parametrize("seed", range(30))
def test_separators_and_number_formats_change_nothing(seed):
    generator = random.Random(seed)
    names = ["a" + "".join(generator.choices('b,;|"\n ä', k=5)) + "z" for _ in range(8)]
    prices = [generator.uniform(-9e6, 9e6) for _ in names]
    separator = generator.choice(",;\t|")
    signs = str.maketrans(",.", generator.choice([",.", ".,", " ,", "'."]))
    day = generator.choice(["2026-03-04", "04.03.2026"])
    file = io.StringIO()
    file.write(generator.choice(["", f"sep={separator}\r\n"]))
    writer = csv.writer(file, delimiter=separator, lineterminator=generator.choice(["\n", "\r\n"]))
    writer.writerow(["name", "price", "account", "day"])
    writer.writerows(
        [name, f"{price:,.2f}".translate(signs), "007", day]
        for name, price in zip(names, prices, strict=True)
    )
    types, rows = read_sheet(file.getvalue())
    assert list(types.values()) == ["VARCHAR", "DOUBLE", "VARCHAR", "TIMESTAMPTZ"]
    assert rows == [
        [name, f"{price:.2f}", "007", "2026-03-04T00:00:00+00:00"]
        for name, price in zip(names, prices, strict=True)
    ]


def test_a_column_with_two_meanings_stays_text():
    assert read_sheet("amount;day\n1.200;03/04/2026")[0] == {"amount": "VARCHAR", "day": "VARCHAR"}


def test_a_row_of_another_width_is_named():
    with pytest.raises(BadInput, match="row 3 of the sheet has 3 cells"):
        read_sheet("a,b\n1,2\n1,2,5\n")


@pytest.mark.parametrize(
    ("cells", "note"),
    [
        (["1200", "950", "-"], "because '-' is no"),
        (["1.200", "950"], "because '1.200' is no"),
        (["1.1", "1.10"], "count as equal"),
        (["12/31/2025", "01/15/2026"], "cost is text"),
        (["3", "4", "7"], "the sum of the others"),
    ],
)
def test_a_doubtful_column_has_a_note_whenever_it_is_used(cells, note):
    table = parse_sheet("the sheet", "\n".join(f"team;{cell}" for cell in ["cost", *cells]), Redactor())
    assert note in table.read_rows(Scan(("cost",)), RowWriter(ReadBudget())).notes[0]
    assert table.read_rows(Scan(("team",)), RowWriter(ReadBudget())).notes == []
