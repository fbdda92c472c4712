"""Streams the audit records of a search as CSV or as JSON lines, oldest first.

Threat: a part of the log is taken for the whole, or a file shows what the page hides.
Mechanism: only the whole log in JSON lines has hashes. The name and the content of a part say that it is an extract.
A hash would give away a hidden field. So the whole log needs `audit.show_questions`, and a log without word searches.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from itertools import islice

from fastapi.responses import Response, StreamingResponse
from pydantic import JsonValue

from interlock.core.audit import Record
from interlock.core.audit.export_file import EXTRACT_FIELD
from interlock.core.audit.formats import convert_reason_to_json, convert_record_to_json
from interlock.core.audit.search import AuditSelection, find_audit_records
from interlock.core.formats.json_view import iter_json_strings
from interlock.surfaces.http.pages.service.audit import describe_record, list_record_actors
from interlock.surfaces.http.pages.service.audit_changes import UNCOVERED_REASON
from interlock.surfaces.http.pages.service.audit_reader import AuditReader
from interlock.surfaces.result_tables import format_csv_row

_COLUMNS = (
    "record",
    "time (UTC)",
    "kind",
    "person",
    "id of the person",
    "action",
    "change",
    "reason",
    "details",
)
_WORD_SEARCH_KIND, _HIDDEN_COUNT_FIELD = "logs.word_search", "dropped"
_LINES_PER_CHUNK = 200


def build_audit_download(audit_reader: AuditReader, *, is_csv: bool) -> Response:
    """Raises StoreFailed if the download cannot be audited."""
    audit_log, extension = audit_reader.runtime.audit, "csv" if is_csv else "jsonl"
    extract = audit_reader.describe_search()
    if not audit_reader.can_read_all_questions:
        extract = f"{extract or 'all records'}, without the details of other people's questions"
    if not (extract or is_csv) and find_audit_records(
        audit_log, AuditSelection(kind_prefix=_WORD_SEARCH_KIND), 1
    ):
        extract = "all records, without hashes and without the hidden hits of word searches"
    # The values of a filter may name a person, whom the log could never forget.
    filter_names: list[JsonValue] = [*audit_reader.filter.criteria]
    audit_fields = {"principal": audit_reader.reader.id, "what": "download", "format": extension}
    record = audit_log.append("audit.read", {**audit_fields, "filters": filter_names})
    lines = _iter_csv_lines(audit_reader, extract) if is_csv else _iter_json_lines(audit_reader, extract)
    filename = f"audit-{'extract' if extract else 'log'}-{record.at[:10]}.{extension}"
    return StreamingResponse(
        iter(lambda: "".join(islice(lines, _LINES_PER_CHUNK)), ""),
        media_type="text/csv" if is_csv else "application/x-ndjson",
        headers={"content-disposition": f'attachment; filename="{filename}"'},
    )


def _iter_csv_lines(audit_reader: AuditReader, extract: str) -> Iterator[str]:
    """The note is the title of an empty column, so the file stays a plain table."""
    notes, names = [f"An extract of the audit log: {extract}"] if extract else [], audit_reader.names
    yield "\N{BYTE ORDER MARK}" + format_csv_row([*_COLUMNS, *notes])
    for _, record in audit_reader.iter_records(is_oldest_first=True):
        actors = list_record_actors(record)
        action, details = describe_record(record, names)
        plain_reason = record.body.get(UNCOVERED_REASON) or record.body.get("note", "")
        reason = record.reason.text if record.reason else str(plain_reason)
        person_cells = (names.format_names(actors), " ".join(actors))
        change_cells = (str(record.body.get("change", "")), names.replace_ids(reason))
        cells = (record.seq, record.at, record.kind, *person_cells, action, *change_cells, details)
        yield format_csv_row([*cells, *("" for _ in notes)])


def _iter_json_lines(audit_reader: AuditReader, extract: str) -> Iterator[str]:
    for stored_record, record in audit_reader.iter_records(is_oldest_first=True):
        line = convert_record_to_json(stored_record) | _build_side_fields(audit_reader, stored_record, record)
        if extract:
            del line["hash"], line["previous"]
            line[EXTRACT_FIELD] = extract
        if record.kind == _WORD_SEARCH_KIND:
            line["body"] = {
                name: value for name, value in stored_record.body.items() if name != _HIDDEN_COUNT_FIELD
            }
        yield json.dumps(line, separators=(",", ":")) + "\n"


def _build_side_fields(
    audit_reader: AuditReader, stored_record: Record, record: Record
) -> dict[str, JsonValue]:
    """Names and texts stand beside the body, because its hash covers only pseudonyms and digests."""
    id_by_pseudonym = audit_reader.id_by_pseudonym
    people: dict[str, JsonValue] = {
        text: {"id": id_by_pseudonym[text], "name": audit_reader.names.format_name(id_by_pseudonym[text])}
        for text in iter_json_strings(stored_record.body)
        if text in id_by_pseudonym
    }
    context = {name: value for name, value in record.body.items() if name not in stored_record.body}
    return {"people": people, "context": context, **convert_reason_to_json(record)}
