"""Excel and PowerPoint files, through the real libraries in the real sandbox."""

import sys
from datetime import date

import pytest

from interlock.index.readers.office import convert_office_file, convert_office_files
from interlock.index.sources import iter_with_office_batches
from interlock.index.store.schema import hash_indexing_code
from tests.support import documents


def test_steps_cells_and_marks_are_those_of_markdown(confinement):
    files = []
    for seed in range(3):
        procedure = documents.generate_procedure(f"{confinement} {seed}")
        meaning = documents.read_meaning(documents.save_markdown(procedure).decode()) | {"code": []}
        files.append((meaning, "a.pptx", documents.save_presentation(procedure)))
        files.append((meaning | {"steps": []}, "a.xlsx", documents.save_workbook(procedure)))
    converted_files = list(iter_with_office_batches(files))
    assert converted_files == files
    for meaning, _, content in converted_files:
        extracted = convert_office_file(content)
        assert documents.read_meaning(extracted.text or "") == meaning, extracted.note
        assert convert_office_file(content) is extracted


@pytest.mark.sandbox
def test_a_broken_or_huge_file_does_not_stop_its_batch():
    from openpyxl import Workbook

    huge_workbook = Workbook()
    for number in range(1, 500):
        huge_workbook.active.cell(number, number, "x")
    workbook = Workbook()
    workbook.active.append([0.8, 7, date(2026, 1, 2)])
    workbook.active["A1"].number_format = "0%"
    workbook.active["B1"].number_format = "000"
    workbook.create_sheet("Old").sheet_state = "hidden"
    workbook["Old"].append(["wipe"])
    contents = [b"no archive", *map(documents.save_office_document, [huge_workbook, workbook])]
    broken, huge, readable = convert_office_files(contents)
    assert broken.note == "not read: a broken or encrypted Office file"
    assert "more than 200,000 cells" in huge.note
    assert "| 80% | 007 | 2026-01-02 |" in readable.text
    assert readable.text.endswith("# Old (hidden sheet, not read)\n")


@pytest.mark.sandbox
def test_an_amount_keeps_its_currency():
    from openpyxl import Workbook

    text_by_format = {
        r"#,##0.00\ [$€-407]": "1200 €",
        r"[$USD]\ #,##0;[Red]-#,##0": "1200 USD",
        '_("$"* #,##0.00_);_("$"* "-"??_)': "1200 $",
        '"CHF" #,##0': "1200 CHF",
        "£#,##0": "1200 £",
        '$#,##0,"k"': "1200 $",
        r"#,##0\ _€": "1200",
        "[$-407]#,##0": "1200",
    }
    workbook = Workbook()
    for column, number_format in enumerate(text_by_format, 1):
        workbook.active.cell(1, column, 1200).number_format = number_format
    extracted = convert_office_file(documents.save_office_document(workbook))
    assert f"| {' | '.join(text_by_format.values())} |" in extracted.text


def test_a_file_names_the_missing_extra_and_installing_it_renews_the_index(load, monkeypatch):
    digest_with_extra = hash_indexing_code()
    monkeypatch.setitem(sys.modules, "openpyxl", None)
    assert "the extra `office`" in load({"a.xlsx": b"PK"}).warnings[0].message
    assert hash_indexing_code.__wrapped__() != digest_with_extra
