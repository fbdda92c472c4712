"""Decodes the sheets of an Excel workbook into rows.

Threat: a workbook exploits or exhausts its parser. Mechanism: openpyxl runs in a confined process with limits on
time, memory and output. The rows are redacted outside it.

Merged cells, hidden rows and formulas without a saved value get a note. A million cells can unpack to the
size limit of a file, so larger tables must be saved as CSV.
"""

from __future__ import annotations

import gzip
import io
import json
import mimetypes
import re
import zipfile
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any, BinaryIO

from interlock.core.errors import BadInput
from interlock.core.extensions.extras import format_install_command, is_extra_installed
from interlock.core.process.confined_calls import ConfinedCaller
from interlock.core.process.confined_python import (
    ANSWER_SCRIPT,
    build_python_sandbox,
    raise_if_failed,
    run_python,
)
from interlock.tools.analysis.sql.files.packing import require_table_size
from interlock.tools.analysis.sql.files.row_batches import iter_lines
from interlock.tools.analysis.sql.inputs import MAX_FILE_BYTES

_MAX_PROCESS_BYTES = 200_000_000
_MAX_SECONDS = 300
_MAX_SHEETS = 50
_PADDED_FORMAT_PATTERN = re.compile("00+")
_TOO_LARGE_REASON = (
    f"it unpacks to more than {MAX_FILE_BYTES >> 20} MB; save it as CSV, which is much smaller"
)
_AMBIGUOUS_NUMBER_PATTERN = re.compile(r"\W{0,3}[1-9]\d{0,2}[.,]\d{3}\W{0,3}")
_AMBIGUOUS_NUMBER_NOTE = (
    "Some numbers are saved as text in the form 1.200 or 1,200, so they can be wrong by a factor of 1000."
)
_NOTES_BY_XML_REGEX = {
    rb"f>\s*<(/(\w+:)?c>|(\w+:)?v\s*(/>|></))": "Some formulas have no saved value, so their cells are empty. Save it in Excel to compute them.",
    rb"mergeCell\s": "It has merged cells. Only the first of each group has the value, and the others are empty.",
    rb'row\s[^<>]{0,300}hidden="(1|true)"': "Its hidden or filtered rows were read too.",
}
_XML_BLOCK_BYTES = 1_000_000
_XML_OVERLAP_BYTES = 400


@dataclass(frozen=True)
class Worksheet:
    """`content` is gzip, with one JSON list of cells a line. A hidden sheet has none."""

    title: str
    width: int = 0
    content: bytes = b""
    notes: tuple[str, ...] = ()

    def iter_rows(self) -> Iterator[list[str]]:
        require_table_size(self.width, 0)
        with gzip.open(io.BytesIO(self.content), "rt") as stream:
            for cells in map(json.loads, iter_lines(stream)):
                yield cells + [""] * (self.width - len(cells))


def read_workbook(content: bytes) -> list[Worksheet]:
    if not is_extra_installed("office"):
        raise BadInput(f"it needs the extra `office`: {format_install_command('openpyxl')}")
    caller = ConfinedCaller(_run_confined_process, MAX_FILE_BYTES, failure_hint="save it as CSV")
    return caller.call_function(f"{__name__}:{parse_workbook.__name__}", list[Worksheet], content=content)


def _run_confined_process(descriptor: int) -> None:
    sandbox = replace(build_python_sandbox(), used_memory=_MAX_PROCESS_BYTES)
    script = ANSWER_SCRIPT.format(descriptor=descriptor)
    raise_if_failed(run_python(script, sandbox, (descriptor,), _MAX_SECONDS))


def parse_workbook(content: bytes) -> list[Worksheet]:
    """Runs in the confined process."""
    mimetypes.knownfiles.clear()  # Landlock shows /etc/mime.types, but denies it
    try:
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            if sum(member.file_size for member in archive.infolist()) > MAX_FILE_BYTES:
                raise BadInput(_TOO_LARGE_REASON)
        return list(_iter_worksheets(content))
    except BadInput, MemoryError:
        raise
    except Exception:  # openpyxl passes on the errors of all its parsers
        raise BadInput("it is a broken or encrypted workbook") from None


def _iter_worksheets(content: bytes) -> Iterator[Worksheet]:
    from openpyxl import load_workbook

    workbook = load_workbook(io.BytesIO(content), read_only=True, data_only=True, keep_links=False)
    if len(workbook.worksheets) > _MAX_SHEETS:
        raise BadInput(f"it has more than {_MAX_SHEETS} sheets")
    byte_count = 0
    for sheet in workbook.worksheets:
        if sheet.sheet_state != "visible":
            yield Worksheet(sheet.title)
            continue
        sheet.reset_dimensions()  # some writers declare too few rows
        with sheet._get_source() as xml_stream:
            notes = set(_iter_xml_notes(xml_stream))
        width = 0
        output = io.BytesIO()
        with gzip.open(output, "wt", compresslevel=1) as stream:
            for number, row in enumerate(sheet.iter_rows()):
                cells = list(map(_format_cell, row))
                texts = (cell.value for cell in row if isinstance(cell.value, str))
                if any(map(_AMBIGUOUS_NUMBER_PATTERN.fullmatch, texts)):
                    notes.add(_AMBIGUOUS_NUMBER_NOTE)
                while cells and not cells[-1]:
                    cells.pop()
                width = max(width, len(cells))
                require_table_size(width or 1, number)
                byte_count += sum(map(len, cells))
                if byte_count > MAX_FILE_BYTES:  # many cells can share one long text
                    raise BadInput(_TOO_LARGE_REASON)
                stream.write(f"{json.dumps(cells)}\n")
        if width:
            yield Worksheet(sheet.title, width, output.getvalue(), tuple(sorted(notes)))


def _iter_xml_notes(stream: BinaryIO) -> Iterator[str]:
    """The streaming reader of openpyxl reports none of these."""
    xml = b""
    while block := stream.read(_XML_BLOCK_BYTES):
        xml = xml[-_XML_OVERLAP_BYTES:] + block
        yield from (note for regex, note in _NOTES_BY_XML_REGEX.items() if re.search(regex, xml))


def _format_cell(cell: Any) -> str:  # noqa: ANN401 - openpyxl has no types
    value = cell.value
    if isinstance(value, float):
        # Excel keeps 15 digits. A whole number keeps all, so that the redactor recognizes a card number.
        return f"{value:.0f}" if value.is_integer() else f"{value:.15g}"
    if isinstance(value, int) and _PADDED_FORMAT_PATTERN.fullmatch(cell.number_format):
        return str(value).zfill(len(cell.number_format))
    return "" if value is None else str(value)
