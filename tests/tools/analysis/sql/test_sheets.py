"""A sheet gives the same table, however it was saved."""

from __future__ import annotations

import csv
import io
import random
from types import SimpleNamespace

import pytest

from interlock.core.redaction import Redactor
from interlock.tools.analysis.sql.engine.column_types import CELL, choose_conversions, iter_column_notes
from interlock.tools.analysis.sql.files.decoding import decode_file
from interlock.tools.analysis.sql.files.preview import describe_edge_rows
from interlock.tools.analysis.sql.inputs import Attachment, QueryInputs
from interlock.tools.analysis.sql.tables.files import list_attachments
from tests.tools.analysis.sql.databases import open_empty_database


def read_sheet(text, name="a.csv"):
    """Return the types, the rows as text, and the notes."""
    table = decode_file(name, text.encode(), Redactor()).tables[""]
    with open_empty_database() as connection:
        connection.execute("SET TimeZone = 'UTC'")
        conversions = choose_conversions(connection, table)
        cells = ", ".join(
            f'({conversion.expression.replace(CELL, f"cells[{number}]")})::{conversion.type} AS "{column}"'
            for number, (column, conversion) in enumerate(conversions.items(), 1)
        )
        query = f"CREATE TABLE sheet AS SELECT {cells} FROM (SELECT unnest(?::VARCHAR[][]) AS cells)"
        connection.execute(query, [list(map(list, table.iter_rows([*conversions])))])
        rows = connection.execute("SELECT COLUMNS(*)::VARCHAR FROM sheet").fetchall()
        notes = [*table.notes, *iter_column_notes(connection, "sheet", conversions)]
    return {column: conversion.type for column, conversion in conversions.items()}, rows, notes


def read_column(cells, name="cost"):
    _, rows, notes = read_sheet("\n".join(f"team;{cell}" for cell in [name, *cells]))
    return [cell for _, cell in rows], notes


@pytest.mark.parametrize("seed", range(12))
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
    types, rows, _ = read_sheet(file.getvalue())
    assert list(types.values()) == ["VARCHAR", "DECIMAL(21,6)", "VARCHAR", "TIMESTAMPTZ"]
    assert rows == [
        (name, f"{price:.2f}0000", "007", "2026-03-04 00:00:00+00")
        for name, price in zip(names, prices, strict=True)
    ]


def test_a_column_with_two_meanings_stays_text():
    assert read_sheet("amount;day\n1.200;03/04/2026")[0] == {"amount": "VARCHAR", "day": "VARCHAR"}


def test_a_row_of_another_width_is_named():
    assert "row 3 has 3 cells" in decode_file("a.csv", b"a,b\n1,2\n1,2,5\n", Redactor()).problem


@pytest.mark.parametrize(
    ("cells", "note"),
    [
        (["1200", "950", "-"], "because '-' is no"),
        (["1.200", "950"], "because '1.200' is no"),
        (["1.1", "1.10"], "count as equal"),
        (["15.1", "15.10"], "count as equal"),
        (["1.29", "1.30"], "For versions"),
        (["12/01/2025", "01/02/2026"], "cost is text"),
        (["12/31/25", "01/15/26"], "cost is text"),
        (["007", "12"], "because '007' is no"),
        (["$5", "€4"], "the same currency"),
        (["70.01", "30", "40"], "again: row 1 (70.01)"),
        (["3", "4", "7"], "again: row 3 (7)"),
        (["(2019)", "(2020)"], "cost is text"),
        (["(-5)", "4"], "cost is text"),
    ],
)
def test_a_doubtful_column_has_a_note(cells, note):
    assert note in read_column(cells)[1][0]


@pytest.mark.parametrize(
    ("cells", "values"),
    [
        (["12/31/2026", "1/2/2027 3:04 PM"], ["2026-12-31 00:00:00+00", "2027-01-02 15:04:00+00"]),
        (["31/12/2026", "01/02/2027"], ["2026-12-31 00:00:00+00", "2027-02-01 00:00:00+00"]),
        (["31-Oct-26", "NULL"], ["2026-10-31 00:00:00+00", None]),
        (["2026-10-31T12:00:00+02:00"], ["2026-10-31 10:00:00+00"]),
        (["$1,200.50", "-$3"], ["1200.500000", "-3.000000"]),
        (["(1,200.50)", "3"], ["-1200.500000", "3.000000"]),
        (["(5)", "3"], ["-5", "3"]),
        (["1.200,50 €"], ["1200.500000"]),
        (["1.5E-9", "2"], ["0.0000000015", "2.0000000000"]),
        (["10.25", "20.10"], ["10.250000", "20.100000"]),
        (["TRUE", "false"], ["true", "false"]),
    ],
)
def test_a_column_with_one_meaning_is_converted(cells, values):
    assert read_column(cells) == (values, [])


def test_a_version_keeps_its_digits():
    assert read_column(["1.30", "1.29"], "kubeletVersion")[0] == ["1.30", "1.29"]
    assert read_column(["1.25"], "conversion")[0] == ["1.250000"]


def test_titles_above_the_header_are_left_out():
    _, rows, notes = read_sheet('Costs\nMay\n\nteam,cost\n"ml, core",4\n')
    assert rows == [("ml, core", "4")]
    assert "Row 4 was taken as the header" in notes[0]


@pytest.mark.parametrize("separator", ";,\t|")
def test_a_title_changes_no_row(separator):
    body = "team,cost\na,1\nb,5\n".replace(",", separator)
    for title in ("Cost report\n", "Costs, May; net\n\n", "Costs, May\nnet\n"):
        table = decode_file("a.csv", (title.replace(separator, "") + body).encode(), Redactor()).tables[""]
        assert list(table.iter_rows(["team", "cost"])) == [("a", "1"), ("b", "5")]


@pytest.mark.parametrize("text", ["cost\n1,5\n2,5", "name\nDoe, Jo\nRoe, Al", "password\na,b\nc,1"])
def test_the_header_of_a_single_column_is_no_title(text):
    assert [*decode_file("a.csv", text.encode(), Redactor()).tables[""].columns] == text.split()[:1]


@pytest.mark.parametrize("other_cell", ["1.29", "1,29", "x"])
def test_another_column_never_decides_the_decimal_sign_without_a_note(other_cell):
    _, _, notes = read_sheet(f"other;cost\n{other_cell};1.200")
    assert [note.split()[0] for note in notes] == ["cost"]


@pytest.mark.parametrize("amount", ["€2.500", "2.500 €", "$2.500"])
def test_an_amount_with_three_digits_after_its_point_stays_text(amount):
    types, _, notes = read_sheet(f"team,cost\na,{amount}\nb,{amount.replace('2.500', '950')}")
    assert types["cost"] == "VARCHAR"
    assert "no certain number" in notes[0]


@pytest.mark.parametrize(("amount", "value"), [('"$2,500"', 2500), ("$2.50", 2.5), ("2.500", 2.5)])
def test_other_numbers_between_commas_have_a_decimal_point(amount, value):
    _, rows, _ = read_sheet(f"team,cost\na,{amount}")
    assert float(rows[0][1]) == value


@pytest.mark.parametrize("footer", [[], ["Exported today,", "Page 1,"]])
@pytest.mark.parametrize(("left_count", "right_count"), [(0, 0), (30, 0), (0, 30)])
def test_the_edge_rows_show_a_total_with_its_label(footer, left_count, right_count):
    header = [*map("l{}".format, range(left_count)), "team,cost", *map("r{}".format, range(right_count))]
    rows = ["a,1", "b,5", "c,8", "Total,14", "VAT,2", "Gross,16", *footer]
    lines = ["some value," * left_count + row + ",some value" * right_count for row in rows]
    text = "\n".join([",".join(header), *lines])
    table = decode_file("a.csv", text.encode(), Redactor()).tables[""]
    assert "Total | 14" in describe_edge_rows(table, ["cost"])


def test_an_exact_name_wins_over_numbered_files():
    files = [Attachment(f"file {name}", "") for name in ("1/b.csv", "2/b.csv", "b.csv")]
    context = SimpleNamespace(get_backend=lambda _: QueryInputs(files))
    assert list_attachments(context, "b.csv") == files[2:]
    assert list_attachments(context, "1/b.csv") == files[:1]
    files.reverse()
    assert len(list_attachments(context, "b.csv")) == 3, "an outdated file must not win"


def test_the_times_of_kibana_are_times():
    cells, notes = read_column(["Feb 1, 2027 @ 00:02:00.000", "Jan 31, 2027 @ 23:58:00.500"])
    assert (cells, notes) == (["2027-02-01 00:02:00+00", "2027-01-31 23:58:00.5+00"], [])


@pytest.mark.parametrize(
    ("cell", "has_note"),
    [
        ("Sun Jan 31 23:58:00 UTC 2027", True),
        ("January 31st 2027, 11:58 pm", True),
        ("31. Januar 2027", True),
        ("Jan 31 23:58:00", True),
        ("2027年1月31日", True),
        ("backup-2027.tar", False),
        ("the job was started again at 10:00", False),
    ],
)
def test_a_time_in_an_unknown_form_gets_a_note(cell, has_note):
    cells, notes = read_column([cell, cell])
    assert (cells, bool(notes)) == ([cell, cell], has_note)


@pytest.mark.parametrize("name", ["requests", "calls_2026", "Total calls"])
def test_the_column_after_a_secret_keeps_its_name(name):
    types, rows, _ = read_sheet(f"api_key,{name}\n{'Zk3vTq9x' * 3},10\n")
    assert list(types) == ["api_key", name]
    assert "Zk3v" not in str(rows)


@pytest.mark.parametrize("header", ["api_key", "client_secret"])
@pytest.mark.parametrize(
    "keys",
    [
        ["3f2b8c1e-9a4d-4e7b-8c21-5d6e7f8a9b0c"],
        ["k8Fz2Qp1", "m3Xc9Lr7", "7Tq4Wb5e"],
        ["sk_live_4eC39H", "sk_live_9aB21x", "sk_live_Zq7Lm2"],
    ],
)
def test_uuids_and_short_keys_are_hidden_below_a_visible_header(header, keys):
    types, rows, _ = read_sheet(f"{header},requests\n" + "".join(f"{key},10\n" for key in keys))
    assert list(types) == [header, "requests"]
    assert not any(key in str(rows) for key in keys)


@pytest.mark.parametrize("first_row", ["password,Hunter2abc9", "api_key,quiltedharbour"])
@pytest.mark.parametrize(
    "names",
    [
        ("user", "port"),
        ("s3_bucket", "k8s_s3_port"),
        ("S3BucketName", "OAuth2Id"),
        ("db:user", "größe"),
        ("Smtp1Port25", "EC2IPv4Address"),
        ("Route53HostedZoneId2Primary", "Ec2InstanceS3BucketV2Name"),
        ("", "NULL"),
        ("db1_host", "db2_host", "db3_host"),
        ("database", "username", "s3bucket"),
        ("10.20.31.14", "10.45.67.28", "10.78.92.53"),
    ],
)
def test_a_list_of_settings_shows_no_secret_as_a_column_name(first_row, names):
    types, _, notes = read_sheet(f"{first_row}\n" + "".join(f"{name},5432\n" for name in names))
    assert list(types)[1].startswith("<secret:")
    assert any("#2" in note for note in notes)


@pytest.mark.parametrize(
    "names",
    [
        ["1feb0ef4-3267-4183-a1ec-9d742d4117de"],
        ["00:1a:2b:3c:4d:5e", "0c:9f:e1:a7:b2:c4", "f4:d3:88:1b:6e:07"],
    ],
)
@pytest.mark.parametrize("setting", ["db_password", "db_pass"])
def test_ids_below_a_password_do_not_make_it_a_column_name(setting, names):
    types, _, _ = read_sheet(f"{setting};sunflower\n" + "".join(f"{name};tenant\n" for name in names))
    assert "sunflower" not in types
