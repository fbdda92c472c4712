"""Fits a reply into `mcp.max_result_bytes`, because coding agents cut longer results and offer no way to read on.

Other programs get whole structured fields, unless the user has set that limit.

Guarantee: every field keeps its type, the result says what was cut, and `more` returns all of it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from os.path import commonprefix
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.clock import SystemClock
from interlock.core.errors import StoreFailed
from interlock.core.evidence.model import Evidence, generate_evidence_id
from interlock.core.text.truncation import DEFAULT_MAX_RESULT_BYTES, truncate_middle_lines
from interlock.surfaces.mcp.results import Reply, dump_json, measure_json_bytes
from interlock.surfaces.mcp.settings import McpSettings

if TYPE_CHECKING:
    from mcp_types import CallToolResult

    from interlock.agent.runtime import Runtime
    from interlock.surfaces.mcp.caller import McpCaller

PAGING_BYTES = 300
"""Room for the fields that say what was cut."""
_SHORT_FIELD_BYTES = 500
"""A field of this size is never shortened."""


def build_sized_result(
    reply: Reply, runtime: Runtime, caller: McpCaller, *, keeps_end: bool = False
) -> CallToolResult:
    """Build the result of a reply. With `keeps_end`, a long text loses its middle instead of its end."""
    if caller.notes:
        reply = replace(reply, fields={**reply.fields, "settings": "; ".join(caller.notes)})
    settings = runtime.settings.get_section(McpSettings)
    short_reply = reply
    if reply.measure_bytes() > settings.max_result_bytes:
        short_reply = _shorten_reply(reply, settings.max_result_bytes, runtime, caller, keeps_end=keeps_end)
    result = short_reply.build_result()
    if not caller.is_coding_agent and "max_result_bytes" not in settings.model_fields_set:
        program_reply = _limit_evidence_text(reply, short_reply, keeps_end=keeps_end)
        result.structured_content = program_reply.build_result().structured_content
    return result


def _limit_evidence_text(reply: Reply, short_reply: Reply, *, keeps_end: bool) -> Reply:
    """Keep every field and an answer whole. A tool's text has no bound, so it gets the limit of all evidence.

    The paging fields are always there, so that a result's shape does not depend on its size.
    """
    text = reply.text
    if reply.text_field == "text" and len(text.encode()) > DEFAULT_MAX_RESULT_BYTES:
        text = _cut_text(text, DEFAULT_MAX_RESULT_BYTES, keeps_end=keeps_end)
    omitted_bytes = len(reply.text.encode()) - len(text.encode())
    fields: dict[str, JsonValue] = {"truncated": False, "omitted_bytes": 0, "next": None, **reply.fields}
    if omitted_bytes:
        fields |= {"truncated": True, "omitted_bytes": omitted_bytes}
    if isinstance(next_page := short_reply.fields.get("next"), dict):
        offset = len(commonprefix([reply.text, text]))  # noqa: RUF071 - not paths
        fields["next"] = {**next_page, "offset": offset}
    return replace(reply, text=text, fields=fields)


def _shorten_reply(
    reply: Reply, max_bytes: int, runtime: Runtime, caller: McpCaller, *, keeps_end: bool
) -> Reply:
    max_bytes -= PAGING_BYTES
    fields = dict(reply.fields)
    free_bytes = max_bytes - replace(reply, fields={}).measure_bytes()
    _shorten_fields(fields, reply.detail_fields, max(free_bytes, max_bytes // 3))
    _shorten_fields(fields, list(fields), max(free_bytes, max_bytes * 2 // 3))
    short_reply = shorten_text(replace(reply, fields=fields), max_bytes, keeps_end=keeps_end)
    shortened_names = [name for name in fields if fields[name] != reply.fields[name]]
    full_text = "\n".join(
        [reply.text, *(f"{name}: {dump_json(reply.fields[name])}" for name in shortened_names)]
    )
    fields["truncated"] = True
    if shortened_names:
        fields["shortened"] = [*shortened_names]
    fields["omitted_bytes"] = len(full_text.encode()) - len(short_reply.text.encode())
    footer = "the rest could not be stored; ask for less"
    if handle := _store_full_text(full_text, runtime, caller):
        offset = len(commonprefix([reply.text, short_reply.text]))  # noqa: RUF071 - not paths
        fields["next"] = {"handle": handle, "offset": offset}
        footer = f"read on: more(handle={handle!r}, offset={offset})"
    detail_fields = (*reply.detail_fields, "next")
    return replace(short_reply, fields=fields, footer=footer, detail_fields=detail_fields)


def shorten_text(reply: Reply, max_bytes: int, *, keeps_end: bool = False) -> Reply:
    """Cut the text, between lines if possible, until both forms fit."""
    short_reply = reply
    text_bytes = max_bytes
    while short_reply.text and short_reply.measure_bytes() > max_bytes:
        short_reply = replace(reply, text=_cut_text(reply.text, text_bytes, keeps_end=keeps_end))
        text_bytes = text_bytes * 19 // 20
    return short_reply


def _cut_text(text: str, max_bytes: int, *, keeps_end: bool) -> str:
    if keeps_end and max_bytes:
        return truncate_middle_lines(text, max_bytes).text
    beginning = text[:max_bytes].encode()[:max_bytes].decode(errors="ignore")
    return beginning[: beginning.rfind("\n", len(beginning) // 2) + 1] or beginning


def _shorten_fields(fields: dict[str, JsonValue], names: Sequence[str], max_bytes: int) -> None:
    candidates = [name for name in names if name in fields]
    while candidates and measure_json_bytes(fields) > max_bytes:
        name = max(candidates, key=lambda candidate: measure_json_bytes(fields[candidate]))
        shorter_value = _halve_value(fields[name])
        if shorter_value == fields[name] or measure_json_bytes(fields[name]) <= _SHORT_FIELD_BYTES:
            candidates.remove(name)
        else:
            fields[name] = shorter_value


def _halve_value(value: JsonValue) -> JsonValue:
    """Halve a list or a text, or the largest member of an object. The entries of a list stay whole."""
    if isinstance(value, dict) and value:
        largest_key = max(value, key=lambda key: measure_json_bytes(value[key]))
        if largest_key == "patch" and value["patch"]:  # Git could apply a part of it
            return {**value, "patch": ""}
        return {**value, largest_key: _halve_value(value[largest_key])}
    if isinstance(value, list | str):
        return value[: len(value) // 2]
    return value


def _store_full_text(text: str, runtime: Runtime, caller: McpCaller) -> str | None:
    """Store the text for the caller alone. Return its handle, or None if the database cannot be written."""
    evidence = Evidence(
        id=generate_evidence_id(),
        tool="more",
        args={},
        kind="report",
        subject="a long MCP result",
        text="",
        taken_at=SystemClock().now(),
        principal=caller.principal.id,
    )
    try:
        with runtime.store.write() as connection:
            return runtime.evidence.save_evidence(connection, evidence, text).handle
    except StoreFailed:
        return None
