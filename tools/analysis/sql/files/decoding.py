"""Turns the bytes of a file into redacted tables, and into the text that a model sees.

Threat: an encoding hides a secret from the redactor, or a small file unpacks to a huge one.
Mechanism: the unpacked size is checked first. Values are redacted after they are decoded, and cut only after that.
Decoding can drop what names a secret, so a short text is also searched as it was written.

Up to `MAX_TEXT_BYTES`, text that is not CSV reaches the model as it was written, and broken JSON is a log.
That size also limits a Terraform plan, and a table given as `columns` and `rows`. JSON Lines are a log if the
first line has a level, `ts`, `message` or `fields`, or if a redacted line is not JSON.
"""

from __future__ import annotations

import gzip
import io
import json
import zlib
from contextlib import suppress
from dataclasses import replace
from typing import BinaryIO, TextIO, cast

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import parse_json_or_none
from interlock.core.formats.text_file import ENCODING_SAMPLE_BYTES, detect_encoding
from interlock.core.redaction import Redactor
from interlock.index.formats import MAX_FILE_BYTES as MAX_MARKUP_BYTES
from interlock.index.formats import select_file_reader
from interlock.index.readers import REFLOW_NOTE, decode_plain_text
from interlock.tools.analysis.sql.files.json_records import read_json_lines, read_json_lists
from interlock.tools.analysis.sql.files.packing import DecodedFile, PackedTable
from interlock.tools.analysis.sql.files.preview import format_preview
from interlock.tools.analysis.sql.files.row_batches import BATCH_BYTES, iter_lines, iter_overlapping_batches
from interlock.tools.analysis.sql.files.sheets import find_separator, pack_sheet, read_csv
from interlock.tools.analysis.sql.files.workbooks import read_workbook
from interlock.tools.analysis.sql.inputs import (
    GZIP_START,
    JSON_SUFFIXES,
    MAX_FILE_BYTES,
    MAX_TEXT_BYTES,
    SHEET_SUFFIXES,
    TOO_LARGE_REASON,
)
from interlock.tools.sources.logs.lines import parse_log_line

LINE_COLUMN = "message"
_LOG_KEYS = frozenset({"ts", "level", "message", "fields"})
_SAMPLE_CHARS = 500_000
_MARKUP_SUFFIXES = (".html", ".htm", ".mht", ".mhtml", ".ipynb", ".rtf", ".doc")
_BINARY_OFFICE_STARTS = (b"PK", b"\xd0\xcf")


def decode_file(name: str, content: bytes, redactor: Redactor) -> DecodedFile:
    """Raises BadInput with a reason that calls the file "it"."""
    redactor = redactor.copy_for_attachment(name).copy_for_call()
    name = name.lower().removesuffix(".gz")
    stream, size = _unpack_content(content)
    if name.endswith((".xlsx", ".xlsm")):
        return _decode_workbook(stream.read(), redactor)
    extract_text, max_bytes = select_file_reader(name)
    if extract_text is decode_plain_text:
        return _decode_text(name, stream, size, redactor)
    if size > max_bytes:
        raise BadInput(f"a document of its kind may have {max_bytes >> 20} MB")
    content = stream.read()
    document = extract_text(content)
    is_markup = name.endswith(_MARKUP_SUFFIXES) and not content.startswith(_BINARY_OFFICE_STARTS)
    if is_markup and size <= MAX_MARKUP_BYTES:
        _, redactor = _redact_and_learn_secrets(document.text or "", redactor)
        return _decode_text(name, io.BytesIO(content), size, redactor)
    if not document.text:
        raise BadInput(document.note.removeprefix("not read: ") or "it has no text")
    text_bytes = document.text.encode(errors="replace")
    file = _decode_text("", io.BytesIO(text_bytes), len(text_bytes), redactor)
    return replace(
        file, unread_reason=redactor.clean_text(document.note.replace(REFLOW_NOTE, "").strip("; "))
    )


def _unpack_content(content: bytes) -> tuple[BinaryIO, int]:
    stream: BinaryIO = io.BytesIO(content)
    size = len(content)
    if size <= MAX_FILE_BYTES and content.startswith(GZIP_START):
        stream = cast(BinaryIO, gzip.GzipFile(fileobj=stream))
        try:
            size = stream.seek(MAX_FILE_BYTES + 1)  # unpacks up to there, and keeps nothing
        except OSError, EOFError, zlib.error:
            raise BadInput("it is broken or incomplete gzip") from None
        stream.seek(0)
    if size > MAX_FILE_BYTES:
        raise BadInput(TOO_LARGE_REASON)
    return stream, size


def _decode_workbook(content: bytes, redactor: Redactor) -> DecodedFile:
    sheets = read_workbook(content)
    tables: dict[str, PackedTable] = {}
    for sheet in sheets:
        if sheet.content:
            table = pack_sheet(sheet.iter_rows(), redactor)
            table.notes += sheet.notes
            tables[redactor.clean_text(sheet.title)] = table
    if not tables:
        raise BadInput("it has no visible cell")
    _hide_secret_copies(tables, redactor)
    if len(tables) < len(sheets):
        for table in tables.values():
            table.notes.append("The workbook's hidden sheets were not read.")
    return _describe_tables(tables)


def _decode_text(name: str, content: BinaryIO, size: int, redactor: Redactor) -> DecodedFile:
    encoding = detect_encoding(content.read(ENCODING_SAMPLE_BYTES))
    content.seek(0)
    stream = io.TextIOWrapper(content, encoding, errors="replace")
    invalid_count = 0
    while block := stream.read(_SAMPLE_CHARS):
        invalid_count += block.count("\ufffd")
        if invalid_count and "\0" in block:
            raise BadInput("it is not text, gzip, a workbook or a document")
    is_windows_text = invalid_count > 0 and encoding == "utf-8" and _can_be_windows_1252(content)
    if is_windows_text:
        stream = io.TextIOWrapper(stream.detach(), "cp1252")
    stream.seek(0)
    try:
        if size <= MAX_TEXT_BYTES:
            file = _decode_short_text(name, stream.read().removeprefix("\ufeff"), redactor)
        else:
            file = _describe_tables(read_text_tables(name, stream, redactor))
    except RecursionError, UnicodeError:
        raise BadInput("its JSON is nested too deeply, or has half of a character") from None
    if is_windows_text and (table := file.tables.get("")) and table.kind == "sheet":
        table.notes.append(
            "It was read as Windows-1252. If it has another code page, some letters are wrong."
        )
        return file
    reason = f"{invalid_count} characters that are not valid {encoding.removesuffix('-sig').upper()}"
    return replace(file, unread_reason=reason) if invalid_count else file


def _can_be_windows_1252(content: BinaryIO) -> bool:
    """One valid UTF-8 character beyond ASCII shows that the file is damaged UTF-8 instead."""
    content.seek(0)
    while block := content.read(_SAMPLE_CHARS):
        if not block.decode(errors="ignore").isascii() or "\ufffd" in block.decode("cp1252", "replace"):
            return False
    return True


def _decode_short_text(name: str, text: str, redactor: Redactor) -> DecodedFile:
    """A model gets a short text as it was written, unless it is a valid CSV file."""
    if not text.strip():
        raise BadInput("it is empty")
    redacted_text, redactor = _redact_and_learn_secrets(text, redactor)
    document = parse_json_or_none(text)
    is_json_object = isinstance(document, dict) and not name.endswith((".jsonl", ".ndjson"))
    if is_json_object or isinstance(document, list):
        redacted_document, _ = redactor.clean_value(document)
        return DecodedFile(redacted_text, json_text=json.dumps(redacted_document, ensure_ascii=False))
    try:
        tables = read_text_tables(name, io.StringIO(text), redactor)
    except BadInput as error:
        if not name.endswith(JSON_SUFFIXES):
            return DecodedFile(redacted_text, problem=error.message)
        tables = {"": _read_log(io.StringIO(redacted_text), redactor)}
        tables[""].notes.append(f"It was read as a log, because {error.message}.")
    return _describe_tables(tables) if name.endswith(SHEET_SUFFIXES) else DecodedFile(redacted_text, tables)


def _redact_and_learn_secrets(text: str, redactor: Redactor) -> tuple[str, Redactor]:
    """Also return a redactor that hides the copies of all secrets found in the file so far."""
    redacted_text = redactor.clean_text(text)
    return redacted_text, redactor.copy_for_result("")


def read_text_tables(name: str, stream: TextIO, redactor: Redactor) -> dict[str, PackedTable]:
    redactor = redactor.copy_for_call()
    tables = _read_by_format(name.lower(), stream, redactor)
    _hide_secret_copies(tables, redactor)
    return tables


def _read_by_format(name: str, stream: TextIO, redactor: Redactor) -> dict[str, PackedTable]:
    sample = stream.read(_SAMPLE_CHARS)
    stream.seek(0)
    first_line = sample.lstrip().partition("\n")[0]
    starts_as_json = first_line.startswith(("{", "["))
    if name.endswith(SHEET_SUFFIXES):
        return {"": read_csv(stream, sample, redactor)}
    if isinstance(first_record := parse_json_or_none(first_line), dict):
        log = _read_log(stream, redactor)  # finds the secrets that span lines
        is_log = parse_log_line(first_line).has_explicit_level or not _LOG_KEYS.isdisjoint(first_record)
        if name.endswith(JSON_SUFFIXES) and not is_log:
            lines = (line for (line,) in log.iter_rows([LINE_COLUMN]) if line.strip())
            with suppress(BadInput):  # a log can mix JSON with other lines
                return {"": read_json_lines(lines, redactor)}
        return {"": log}
    if starts_as_json:
        try:
            return read_json_lists(stream, redactor)
        except BadInput:
            if name.endswith(JSON_SUFFIXES):
                raise
    elif not parse_log_line(first_line).at and find_separator(sample):
        return {"": read_csv(stream, sample, redactor)}
    stream.seek(0)
    log = _read_log(stream, redactor)
    if name.endswith(JSON_SUFFIXES):
        log.notes.append("Its first line is not JSON, so it was read as a log.")
    return {"": log}


def _read_log(stream: TextIO, redactor: Redactor) -> PackedTable:
    table = PackedTable("log")
    rows = ([line.rstrip("\r\n")] for line in iter_lines(stream))
    for earlier_rows, batch, later_rows in iter_overlapping_batches(rows, BATCH_BYTES):
        text = "\n".join(line for (line,) in [*earlier_rows, *batch, *later_rows])
        lines = redactor.clean_text(text).split("\n")[len(earlier_rows) :][: len(batch)]
        table.add_columns({LINE_COLUMN: lines}, len(lines))
    return table


def _hide_secret_copies(tables: dict[str, PackedTable], redactor: Redactor) -> None:
    """A secret that one batch names can stand without a name in another."""
    batch_count = sum(len(table.batch_sizes) for table in tables.values())
    if batch_count > 1 and (hide_copies := redactor.take_copy_hider()):
        for table in tables.values():
            table.rewrite_cells(hide_copies)


def _describe_tables(tables: dict[str, PackedTable]) -> DecodedFile:
    previews = [format_preview(table, key if len(tables) > 1 else "") for key, table in tables.items()]
    return DecodedFile("\n\n".join(previews), tables)
