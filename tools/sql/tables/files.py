"""The table of a file that came with the question: a sheet, JSON records, a Terraform plan or a log."""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import report_gap
from interlock.core.formats.json_view import JsonView, parse_json_or_none
from interlock.tools.logs.lines import parse_log_line
from interlock.tools.sql.batches import RowWriter
from interlock.tools.sql.inputs import Attachment, QueryInputs
from interlock.tools.sql.messages import JSON, TEXT, Scan, TableSchema
from interlock.tools.sql.tables.log_columns import LOG_TYPES, iter_log_rows
from interlock.tools.sql.tables.sheets import find_separator, parse_sheet
from interlock.tools.sql.tables.table import Coverage, Table, build_record_table
from interlock.tools.terraform.plan.changes import parse_resource_changes
from interlock.tools.tool import Context

PLAN_TYPES = {**dict.fromkeys(("address", "module", "type", "action"), TEXT), "before": JSON, "after": JSON}
_FILE_LOG_COLUMNS = ("ts", "level", "status", "duration_ms", "message", "fields")


def list_attachments(context: Context, name: str = "") -> list[Attachment]:
    attachments = (context.get_backend(QueryInputs) or QueryInputs()).attachments
    endings = (f" {name}".casefold(), f"/{name}".casefold())
    return [
        file
        for file in dict.fromkeys(attachments)
        if not name or f" {file.name}".casefold().endswith(endings)
    ]


def open_file(context: Context, name: str = "", key: str = "") -> Table:
    matches = list_attachments(context, name)
    if len(matches) != 1:
        names = ", ".join(attachment.name for attachment in list_attachments(context)) or "nothing"
        raise BadInput(f"{len(matches)} attached files are named {name!r}", hint=f"attached: {names}")
    (attachment,) = matches
    title = attachment.name
    if attachment.unread_reason:
        report_gap("chat", "cut", f"a part of {title} ({attachment.unread_reason})")
    # The asker wrote this text, so its secrets get no numbers that could be compared with those of a source.
    redactor = context.redaction.hidden_values.redactor
    text = attachment.text.removeprefix("\ufeff")
    document = parse_json_or_none(text)
    if isinstance(document, dict | list):
        return open_document(title, redactor.clean_value(document)[0], key)
    first_line = text.lstrip().partition("\n")[0]
    is_log = first_line.startswith(("{", "[")) or parse_log_line(first_line).at or not find_separator(text)
    if title.lower().endswith((".csv", ".tsv")) or not is_log:
        return parse_sheet(title, text, redactor)
    text = redactor.clean_text(text)

    def read_lines(scan: Scan, writer: RowWriter) -> Coverage:
        lines = (parse_log_line(line.rstrip("\r")) for line in text.split("\n") if line.strip())
        writer.add_rows(iter_log_rows(scan.columns, ((line.at, line.text) for line in lines), {}))
        return Coverage("as lines of a log")

    return Table(title, TableSchema({name: LOG_TYPES[name] for name in _FILE_LOG_COLUMNS}), read_lines)


def open_document(title: str, document: JsonValue, key: str) -> Table:
    """Return the list of records in a redacted document. `key` chooses among several."""
    if isinstance(document, dict) and "resource_changes" in document and not key:
        changes = parse_resource_changes(JsonView(document))
        records = [{name: getattr(change, name) or None for name in PLAN_TYPES} for change in changes]
        return build_record_table(title, records, TableSchema(PLAN_TYPES))
    parts: Mapping[str, JsonValue] = document if isinstance(document, dict) else {"": document}
    view = JsonView(parts)
    keys = [name for name in parts if view.get_children(name)]
    if not keys:
        raise BadInput(f"{title} holds no list of records")
    if key not in keys and (key or len(keys) > 1):
        raise BadInput(f"which list of {title} is meant?", hint=f"set `key :=` to one of {', '.join(keys)}")
    return build_record_table(title, [record.raw for record in view.get_children(key or keys[0])])
