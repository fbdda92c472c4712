"""A table gives the same sum however it was exported, or a warning names the rows that change it."""

from __future__ import annotations

import csv
import io
import json
import random
from functools import partial

import pytest

from interlock.core.errors import BadInput
from interlock.core.redaction import Redactor
from interlock.tools.analysis.sql.files.decoding import decode_file
from interlock.tools.analysis.sql.files.sheets import pack_sheet
from interlock.tools.analysis.sql.inputs import Attachment
from interlock.tools.analysis.sql.result import SqlResult
from tests.tools.analysis.sql.conftest import PASSWORD, call_sql

HEADER = ["day", "service", "cost"]


def query_file(runtime, name, content, select="sum(cost)"):
    attachment = Attachment(f"file {name}", "", load_file=partial(decode_file, name, content, Redactor()))
    evidence = call_sql(runtime, f"SELECT {select} FROM file()", attachments=[attachment])
    return evidence.parse_data(SqlResult).remove_advice()


def draw_rows(rng):
    cents = [-rng.randint(100, 9_999), *(rng.randint(100, 99_999) for _ in range(5))]
    return [["2026-09-01", f"Données {index}", amount] for index, amount in enumerate(cents)]


def save_csv(rows, rng, footer=""):
    separator = rng.choice(",;\t|")
    negative_form = rng.choice(["(€{})", "€({})", "({} €)"])
    file = io.StringIO()
    file.write(rng.choice(["", "September costs\r\n\r\n"]))
    writer = csv.writer(file, delimiter=separator)
    writer.writerow(HEADER)
    for *labels, cents in rows:
        form = negative_form if cents < 0 else "€{}"
        writer.writerow([*labels, form.format(f"{abs(cents) / 100:.2f}")])
    file.write(footer.replace("\t", separator))
    return file.getvalue()


@pytest.mark.parametrize("seed", range(4))
def test_an_export_has_the_same_sum_with_and_without_its_totals(runtime, seed):
    rng = random.Random(seed)
    rows = draw_rows(rng)
    cents = [row[-1] for row in rows]
    footer = ["", "\r\nExported today\r\n", "(6 rows)", "\t\t\r\nExported today\t\t\r\nPage 1\t\t"][seed]
    encoding = ["cp1252", "utf-16", "cp1252", "utf-8-sig"][seed]
    content = save_csv(rows, rng, footer).encode(encoding)
    result = query_file(runtime, "a.csv", content, "sum(cost), count(*), min(service)")
    assert (result.rows, result.missing) == (((sum(cents) / 100, 6, "Données 0"),), ())
    assert ("footer" in str(result.notes)) == bool(footer)
    assert ("Windows-1252" in str(result.notes)) == (encoding == "cp1252")
    assert "sum of" not in str(result.notes)

    subtotals = [
        ["", "Subtotal", sum(cents[:3])],
        ["", "Subtotal", sum(cents[3:])],
        ["", "Total", sum(cents)],
    ]
    content = save_csv([*rows[:3], subtotals[0], *rows[3:], *subtotals[1:]], rng, footer).encode(encoding)
    assert query_file(runtime, "a.csv", content, "sum(cost), count(*), min(service)").rows == result.rows


@pytest.mark.parametrize(
    "columns",
    [HEADER, [{"type": "string", "name": name} for name in HEADER], [{"text": name} for name in HEADER]],
)
def test_json_with_columns_and_rows_is_that_table(runtime, columns):
    rows = draw_rows(random.Random(0))
    content = json.dumps({"columns": columns, "rows": rows}).encode()
    result = query_file(runtime, "a.json", content, "sum(cost), count(*)")
    assert result.rows == ((sum(row[-1] for row in rows), 6),)


def test_the_name_of_a_json_column_hides_its_cells(runtime):
    content = json.dumps({"columns": ["user", "password"], "rows": [["ana", PASSWORD]]}).encode()
    ((user, password),) = query_file(runtime, "a.json", content, "*").rows
    assert user == "ana" and password.startswith("<secret:")


def test_a_json_row_of_another_width_is_named(runtime):
    content = json.dumps({"columns": [{"name": "a"}, {"name": "b"}], "rows": [[1, 2], [3]]}).encode()
    with pytest.raises(BadInput, match="row 2 has 1 cells"):
        query_file(runtime, "a.json", content, "count(*)")


@pytest.mark.parametrize("text", ["a,b\nx,1\ny\nz,2", "a,b\nx,1\n\ny\nz,2", "a,b\n1,2\n3", "a,b\nx"])
def test_a_short_row_that_is_no_footer_is_refused(text):
    assert "has 1 cells" in decode_file("a.csv", text.encode(), Redactor()).problem


@pytest.mark.parametrize("number", ["40", "-4.5", "€40", "(40.00)", "40 %"])
def test_a_short_last_row_with_a_number_is_no_footer(number):
    content = f"team,cost,note\na,10,x\nb,25,y\n\nc,{number}\n".encode()
    assert "row 5 has 2 cells" in decode_file("a.csv", content, Redactor()).problem


@pytest.mark.parametrize(
    ("footer", "quote"),
    [
        ("\nc,,", "'c'"),
        ("Exported\nby ops", "'Exported by ops'"),
        (f"password: {PASSWORD}", "'password: <secret:"),
    ],
)
def test_the_note_quotes_the_redacted_footer(footer, quote):
    content = f"team,service,cost\na,vm,10\nb,db,25\n{footer}\n".encode()
    (note,) = decode_file("a.csv", content, Redactor()).tables[""].notes
    assert quote in note and PASSWORD not in note


@pytest.mark.parametrize("text", ["a,b\nx,1\ny,", "a,b\n\ny,\nx,1", "a,b\nx,1\n\ny,2", "a\nx\n\ny"])
def test_a_row_of_data_is_no_footer(text):
    table = decode_file("a.csv", text.encode(), Redactor()).tables[""]
    assert (table.batch_sizes, table.notes) == ([2], [])


def test_utf8_with_a_broken_byte_is_not_read_as_windows_1252():
    file = decode_file("a.csv", "a,b\nMüller,1\n".encode() + b"\xff,2", Redactor())
    assert "Müller" in file.text and "not valid UTF-8" in file.unread_reason


def test_a_secret_in_the_footer_of_a_long_sheet_hides_its_copies():
    rows = [["note", "cost"], [f"tried {PASSWORD}", "1"], [], [f"From postgres://app:{PASSWORD}@db/x"]]
    ((note,),) = pack_sheet(rows, Redactor()).iter_rows(["note"])
    assert note.startswith("tried <secret:copy")
