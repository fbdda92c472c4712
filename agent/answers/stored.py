"""Parses the answers that any release stored.

Threat: a damaged record loses the calls that decide who may see it, or makes its conversation fail.
Guarantee: a record that cannot be parsed becomes a notice, which rests on a call that nobody may see.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from pydantic import Field, JsonValue, SkipValidation, TypeAdapter

from interlock.agent.answers.answer import EMPTY_ANSWER_FIELDS, Answer
from interlock.agent.answers.finding import Finding
from interlock.agent.answers.parts import Sentences
from interlock.core.evidence.provenance import (
    CallRecord,
    reduce_locators_to_access_fields,
    select_text_arguments,
)
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.strict_model import defer_type_adapter

CALL_RECORDS_FIELD = "uncited"
FINDING_FIELD = "finding"
CALL_RECORD_ADAPTER: TypeAdapter[CallRecord] = defer_type_adapter(CallRecord)
UNREADABLE_TEXT = "This stored answer cannot be read. Ask again in a new conversation."
_UNREADABLE = "unreadable"
_SECTION_PATTERN = re.compile(r"^([A-Z][\w ]{2,30}):\n((?:- .*(?:\n|\Z))+)", re.MULTILINE)


class StoredAnswer(Answer):
    """An answer with its private records, which its JSON never has."""

    calls: SkipValidation[list[CallRecord]] = Field(exclude=True)
    """The tool calls behind the answer, cited or not. They decide who may see it."""
    finding: Finding | None = Field(default=None, exclude=True)
    """Answers of version 0.4 and earlier have none."""


def parse_stored_answer(record: Mapping[str, JsonValue]) -> StoredAnswer:
    """Missing fields get empty values, and unknown ones are left out."""
    try:
        fields = {name: value for name, value in record.items() if name in StoredAnswer.model_fields}
        defaults = {**EMPTY_ANSWER_FIELDS, "sections": _parse_text_sections(record)}
        return StoredAnswer.model_validate({**defaults, **fields, "calls": read_call_records(record)})
    except ValueError, AttributeError:  # The second one is raised if the record is no JSON object.
        notice = {"mode": _UNREADABLE, "brief": UNREADABLE_TEXT, "answer": UNREADABLE_TEXT}
        return StoredAnswer.model_validate(
            {**EMPTY_ANSWER_FIELDS, **notice, "calls": [CallRecord(_UNREADABLE)]}
        )


def read_call_records(record: Mapping[str, JsonValue]) -> list[CallRecord]:
    """Return what `add_call_records` wrote. Cited evidence that has no record becomes a call with unknown reads.

    Raises ValueError if the records are damaged.
    """
    raw_calls = record.get(CALL_RECORDS_FIELD, [])
    if not isinstance(raw_calls, list):
        raise ValueError("the call records are no list")
    calls = [_parse_call_record(view_json(raw_call)) for raw_call in raw_calls]
    recorded_refs = {call.ref for call in calls if call.ref}
    citations = JsonView(record).get_children("evidence")
    return calls + [
        _parse_call_record(cited) for cited in citations if cited.get_text("ref") not in recorded_refs
    ]


def _parse_call_record(raw_call: JsonView) -> CallRecord:
    fields = {
        name: raw_call.raw[name]
        for name in ("tool", "reads", "permits", "ref", "has_failed")
        if name in raw_call.raw
    }
    fields["fingerprints"] = raw_call.raw.get("fingerprints") or {}
    args = select_text_arguments(raw_call.get_child("args").raw)
    locators = reduce_locators_to_access_fields(locator.raw for locator in raw_call.get_children("locators"))
    return CALL_RECORD_ADAPTER.validate_python({**fields, "args": args, "locators": locators})


def _parse_text_sections(record: Mapping[str, JsonValue]) -> list[Sentences]:
    """Releases without `parts` stored the titled lists of an answer without a model only in its text."""
    if "parts" in record or record.get("mode") != "built-in":
        return []
    return [
        Sentences(
            title=title, sentences=tuple(line.removeprefix("- ") for line in lines.strip("\n").split("\n"))
        )
        for title, lines in _SECTION_PATTERN.findall(str(record.get("answer") or ""))
    ]
