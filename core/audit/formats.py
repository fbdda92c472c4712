"""Converts audit records to the formats of other systems: JSON lines, OCSF API Activity and CEF.

Sources: OCSF 1.3 class 6003 (API Activity, https://schema.ocsf.io/1.3.0/classes/api_activity) and the Common
Event Format (ArcSight CEF, revision 25).

This module is pure. Each format carries the complete body of a record and its hash. CEF omits the previous
record's hash.
"""

from __future__ import annotations

import json
from datetime import datetime
from typing import Literal

from pydantic import JsonValue

from interlock import __version__
from interlock.core.audit.chain import Record

Format = Literal["jsonl", "ocsf", "cef"]
_OCSF_VERSION = "1.3.0"
_ACTIVITY_READ, _ACTIVITY_CREATE, _ACTIVITY_UPDATE, _ACTIVITY_OTHER = 2, 1, 3, 99
_CEF_SEVERITY_BY_KEYWORD = {
    "unreadable": 5,
    "refused": 3,
    "failed": 3,
    "denied": 3,
    "broken": 5,
    "halt": 5,
    "execution": 4,
}


def format_audit_record(record: Record, export_format: Format) -> str:
    """Format an audit record as one line in the given format."""
    if export_format == "cef":
        return format_record_as_cef(record)
    document = convert_record_to_ocsf(record) if export_format == "ocsf" else convert_record_to_json(record)
    return json.dumps(document, sort_keys=True, separators=(",", ":"), ensure_ascii=False)


def convert_record_to_json(record: Record) -> dict[str, JsonValue]:
    """Return the fields of an audit record as a JSON object."""
    return {
        "seq": record.seq,
        "at": record.at,
        "kind": record.kind,
        "body": record.body,
        "previous": record.previous,
        "hash": record.hash,
        **convert_reason_to_json(record),
    }


def convert_reason_to_json(record: Record) -> dict[str, JsonValue]:
    """Return the field that stands beside the body of a decision's record."""
    if record.reason is None:
        return {}
    reason = record.reason
    return {"reason": {"text": reason.text, "salt": reason.salt, "covered": bool(reason.salt)}}


def convert_record_to_ocsf(record: Record) -> dict[str, JsonValue]:
    """Convert an audit record to an OCSF API Activity event."""
    activity_id = _get_ocsf_activity_id(record.kind)
    is_failure = _is_failure_record(record)
    return {
        "activity_id": activity_id,
        "category_uid": 6,
        "class_uid": 6003,
        "type_uid": 600300 + activity_id,
        "time": _get_epoch_milliseconds(record),
        "severity_id": 3 if is_failure else 1,
        "status_id": 2 if is_failure else 1,
        "metadata": {
            "version": _OCSF_VERSION,
            "uid": record.hash,
            "sequence": record.seq,
            "log_name": "audit",
            "product": {"name": "Interlock", "vendor_name": "Interlock", "version": __version__},
        },
        "actor": {"user": {"uid": str(record.body.get("principal", "")), "type_id": 0}},
        "src_endpoint": {"name": "interlock"},
        "api": {
            "operation": record.kind,
            "service": {"name": str(record.body.get("tool", "interlock"))},
            "request": {"uid": str(record.body.get("conversation", ""))},
        },
        "unmapped": {
            "body": record.body,
            "previous": record.previous,
            "hash": record.hash,
            **convert_reason_to_json(record),
        },
    }


def format_record_as_cef(record: Record) -> str:
    """Format an audit record as a CEF line."""
    severity = next(
        (level for keyword, level in _CEF_SEVERITY_BY_KEYWORD.items() if keyword in record.kind), 1
    )
    header = "|".join(
        (
            "CEF:0",
            "Interlock",
            "Interlock",
            __version__,
            _escape_cef_header(record.kind),
            _escape_cef_header(record.kind),
            str(severity),
        )
    )
    extension_fields = {
        "rt": str(_get_epoch_milliseconds(record)),
        "suid": str(record.body.get("principal", "")),
        "act": record.kind,
        "externalId": str(record.seq),
        "cs1Label": "hash",
        "cs1": record.hash,
        "cs2Label": "body",
        "cs2": json.dumps(record.body, sort_keys=True, separators=(",", ":"), ensure_ascii=False),
    }
    if reason_fields := convert_reason_to_json(record):
        extension_fields |= {
            "cs3Label": "reason",
            "cs3": json.dumps(reason_fields["reason"], ensure_ascii=False),
        }
    return (
        header
        + "|"
        + " ".join(
            f"{name}={_escape_cef_extension(value)}" for name, value in extension_fields.items() if value
        )
    )


def _get_epoch_milliseconds(record: Record) -> int:
    try:
        return int(datetime.fromisoformat(record.at).timestamp() * 1000)
    except ValueError:  # someone edited the time, but the record must still be exported
        return 0


def _get_ocsf_activity_id(kind: str) -> int:
    if kind.startswith(("tool.", "question", "model.", "answer", "read")) or kind.endswith(".read"):
        return _ACTIVITY_READ
    if kind.startswith(("request", "proposal", "change.request", "change.propose")):
        return _ACTIVITY_CREATE
    if kind.startswith(("decision", "execution", "change.", "changes.")):
        return _ACTIVITY_UPDATE
    return _ACTIVITY_OTHER


def _is_failure_record(record: Record) -> bool:
    return "error" in record.body or record.kind.endswith((".failed", ".refused"))


def _escape_cef_header(text: str) -> str:
    return text.replace("\\", "\\\\").replace("|", "\\|").replace("\n", " ")


def _escape_cef_extension(text: str) -> str:
    return text.replace("\\", "\\\\").replace("=", "\\=").replace("\r", "").replace("\n", "\\n")
