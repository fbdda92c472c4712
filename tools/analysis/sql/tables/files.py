"""The table of a file that came with the question: a sheet, JSON records, a Terraform plan or a log."""

from __future__ import annotations

import io
import json
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import lru_cache

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import report_gap
from interlock.core.formats.json_view import JsonView, parse_json_or_none
from interlock.tools.analysis.sql.advice import mark_as_advice
from interlock.tools.analysis.sql.batches import RowWriter
from interlock.tools.analysis.sql.files.decoding import LINE_COLUMN, read_text_tables
from interlock.tools.analysis.sql.files.json_records import name_row_cells
from interlock.tools.analysis.sql.files.packing import DecodedFile, PackedTable
from interlock.tools.analysis.sql.files.preview import describe_edge_rows
from interlock.tools.analysis.sql.inputs import Attachment, QueryInputs
from interlock.tools.analysis.sql.messages import JSON, TEXT, Scan, TableSchema
from interlock.tools.analysis.sql.tables.log_columns import LOG_TYPES, iter_log_rows
from interlock.tools.analysis.sql.tables.table import Coverage, Table, build_record_table
from interlock.tools.iac.terraform.plan.changes import parse_resource_changes
from interlock.tools.sources.logs.lines import parse_log_line
from interlock.tools.sources.logs.multiline import group_record_rows
from interlock.tools.tool import Context

PLAN_TYPES = {**dict.fromkeys(("address", "module", "type", "action"), TEXT), "before": JSON, "after": JSON}
_FILE_LOG_COLUMNS = ("ts", "level", "status", "duration_ms", "message", "fields")


def list_attachments(context: Context, name: str = "") -> list[Attachment]:
    attachments = (context.get_backend(QueryInputs) or QueryInputs()).attachments
    endings = (f" {name}".casefold(), f"/{name}".casefold())
    # A corrected file replaces the earlier one. Two replies or pasted texts only share a label.
    latest = {file.name if "file " in file.name else file: file for file in attachments}
    matches = [file for file in latest.values() if not name or f" {file.name}".casefold().endswith(endings)]
    newest = [file for file in attachments if file in matches][-1:]
    return [file for file in newest if file.name.casefold() == f"file {name}".casefold()] or matches


def list_attached_plans(context: Context, name: str) -> list[Attachment]:
    attachments = list_attachments(context, name)
    return [file for file in attachments if '"resource_changes"' in (file.text or _load_file(file).text)]


def open_file(context: Context, name: str = "", key: str = "", text: str = "") -> Table:
    """`key` chooses a sheet or a list. `text` names the columns that stay text, with commas between them."""
    matches = list_attachments(context, name)
    if not name:
        matches = [file for file in matches if file.text or file.load_file] or matches
    if len(matches) != 1:
        names = ", ".join(attachment.name for attachment in list_attachments(context)) or "nothing"
        raise BadInput(f"{len(matches)} attached files are named {name!r}", hint=f"attached: {names}")
    (attachment,) = matches
    text_columns = [column.strip().lower() for column in text.split(",")]
    try:
        return _open_attachment(context, attachment, key, text_columns)
    except BadInput as error:
        raise BadInput(f"cannot read {attachment.name}: {error.message}", hint=error.hint) from None


def _load_file(attachment: Attachment) -> DecodedFile:
    if attachment.load_file:
        return attachment.load_file()
    return DecodedFile(attachment.text, unread_reason=attachment.unread_reason)


def _open_attachment(
    context: Context, attachment: Attachment, key: str, text_columns: Collection[str]
) -> Table:
    title = attachment.name
    file = _load_file(attachment)
    if file.problem or not file.text:
        raise BadInput(file.problem or file.unread_reason)
    if file.unread_reason:
        report_gap("chat", "cut", f"a part of {title} ({file.unread_reason})")
    tables = file.tables
    if not tables:
        # The asker wrote this text, so its secrets get no numbers that could be compared with those of a source.
        redactor = context.redaction.hidden_values.redactor.copy_for_attachment(title)
        text = file.text.removeprefix("\ufeff")
        document = parse_json_or_none(file.json_text or text)
        if isinstance(document, dict | list):
            if key in ("", "rows"):
                document = name_row_cells(document)  # first, because a column's name can declare a secret
            return open_document(title, redactor.clean_value(document)[0], key, text_columns, is_file=True)
        tables = read_text_tables(title, io.StringIO(text, newline=None), redactor)
    return _open_packed_table(title, tables[_choose_key(title, [*tables], key)], text_columns, is_file=True)


def _open_packed_table(
    title: str, table: PackedTable, text_columns: Collection[str], *, is_file: bool
) -> Table:
    """JSON Lines can be a log too, so they get the columns of a log whose names are free."""
    own_names = [] if table.kind == "log" else [*table.columns]
    log_names = _FILE_LOG_COLUMNS if table.kind in ("log", "json_lines") else ()
    log_types = {name: LOG_TYPES[name] for name in log_names if name not in map(str.lower, own_names)}
    untyped_columns = {name: table.columns[name] for name in own_names if name.lower() not in text_columns}
    types = dict.fromkeys(own_names, TEXT) | log_types
    notes = [f"{title}: {note}" for note in table.notes]

    def read_rows(scan: Scan, writer: RowWriter) -> Coverage:
        if table.kind == "log":
            return Coverage("as records of a log", [*notes, *_write_log_records(table, scan, writer)])
        if log_types.keys().isdisjoint(scan.columns):
            writer.add_rows(table.iter_rows(scan.columns))
        else:
            writer.add_rows(_iter_rows_with_log_cells(table, scan.columns))
        return Coverage(mark_as_advice(describe_edge_rows(table, scan.columns)) if is_file else "", notes)

    return Table(title, TableSchema(types, untyped_cells=replace(table, columns=untyped_columns)), read_rows)


def _write_log_records(table: PackedTable, scan: Scan, writer: RowWriter) -> list[str]:
    """Write a row for each record, and return a note if some have several lines."""
    parse_row = lru_cache(maxsize=2)(parse_log_line)
    rows = (row for (row,) in table.iter_rows([LINE_COLUMN]) if row.strip())
    joined_count = 0

    def iter_records() -> Iterator[tuple[object, str]]:
        nonlocal joined_count
        for record in group_record_rows(rows, lambda row: parse_row(row).to_log_line("", 0)):
            lines = list(map(parse_row, record.split("\n")))
            joined_count += len(lines) - 1
            yield lines[0].at, "\n".join(line.text for line in lines)

    writer.add_rows(iter_log_rows(scan.columns, iter_records(), {}))
    return [f"Lines that continue a record are part of its row: {joined_count}."] if joined_count else []


def _iter_rows_with_log_cells(table: PackedTable, columns: Sequence[str]) -> Iterator[list[object]]:
    for row in table.iter_rows([*table.columns]):
        record = dict(zip(table.columns, row, strict=True))
        fields = {name: cell for name, cell in record.items() if cell is not None}
        line = parse_log_line(json.dumps(fields, ensure_ascii=False))
        (log_cells,) = iter_log_rows(columns, [(line.at, line.text)], {})
        yield list(map(record.get, columns, log_cells, strict=False))


def open_document(
    title: str, document: JsonValue, key: str, text_columns: Collection[str] = (), *, is_file: bool = False
) -> Table:
    """Return the list of records in a redacted document. `key` chooses among several."""
    if isinstance(document, dict) and "resource_changes" in document and not key:
        changes = parse_resource_changes(JsonView(document))
        records = [{name: getattr(change, name) or None for name in PLAN_TYPES} for change in changes]
        return build_record_table(title, records, TableSchema(PLAN_TYPES))
    parts: Mapping[str, JsonValue] = document if isinstance(document, dict) else {"": document}
    view = JsonView(parts)
    keys = [name for name in parts if view.get_children(name)]
    table = PackedTable("records")
    table.add_records([record.raw for record in view.get_children(_choose_key(title, keys, key))])
    return _open_packed_table(title, table, text_columns, is_file=is_file)


def _choose_key(title: str, keys: Sequence[str], key: str) -> str:
    if not keys:
        raise BadInput(f"{title} holds no list of records")
    if key not in keys and (key or len(keys) > 1):
        raise BadInput(f"which list of {title} is meant?", hint=f"set `key :=` to one of {', '.join(keys)}")
    return key or keys[0]
