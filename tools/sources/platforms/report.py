"""The arguments, result format and text rendering that all platform tools share."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from pydantic import BaseModel, Field, JsonValue

from interlock.core.errors import NotServed
from interlock.core.evidence.model import Locator
from interlock.core.formats.json_view import view_json
from interlock.core.text.wording import format_name_list
from interlock.tools.sources.platforms.shapes import (
    AliasSeen,
    ComputeCluster,
    Cost,
    Endpoint,
    JobNotice,
    Run,
    Version,
)
from interlock.tools.sources.platforms.sources import SYSTEM, Platforms
from interlock.tools.sources.platforms.unread_notes import report_unread_notes
from interlock.tools.tool import Args, ArgsT, Context, Result, Tool

_RECORD_TYPES: Mapping[str, Any] = {
    "aliases": AliasSeen, "runs": Run, "versions": Version, "endpoints": Endpoint, "costs": Cost,
    "clusters": ComputeCluster,
}  # fmt: skip
_MAX_NAMES_SHOWN = 40


class PlatformArgs(Args):
    """The name to search for and the platform to search."""

    name: str = Field("", max_length=300, description="a name, or words of it; empty: all")
    source: str = Field("", description="one platform; empty: all")


class PlatformTool(Tool[ArgsT]):
    """A tool that returns the result of `build_platform_result`."""

    systems = (SYSTEM,)
    cost = "moderate"

    def render_text(self, data: JsonValue) -> str:
        """Render one line for each record, with its log or events below it."""
        return render_platform_report(data)


def get_readable_platforms(context: Context) -> Platforms:
    """Return the platforms that the requester may read. The collection is empty if none is connected."""
    return context.get_backend(Platforms) or Platforms(()).apply_redaction(context.redaction)


def build_no_platform_error(capability: str) -> NotServed:
    """Build the error which says that no readable platform provides the requested kind of data."""
    return NotServed(
        f"no platform that you may read has {capability}",
        hint="connect one under platforms.sources: `interlock manual` lists them",
    )


def build_platform_result(
    query_description: str,
    records: Mapping[str, Sequence[BaseModel]],
    names: Sequence[str],
    limits: Sequence[str],
    source_locators: Sequence[Locator],
    *,
    context: Context,
) -> Result:
    """Build the result of a platform tool. `names` lists all names that the user could ask for."""
    data: dict[str, JsonValue] = {
        key: [record.model_dump(mode="json", exclude_defaults=True) for record in typed_records]
        for key, typed_records in records.items()
    }
    unread_notes: list[JsonValue] = [*report_unread_notes(limits, has_records=any(records.values()))]
    data |= {"names": [*dict.fromkeys(names)], "unread": unread_notes}
    # Beside real values, a right guess in the description would be hidden as a copy of its secret.
    redacted_data = view_json(context.redact_value(data)).raw
    return Result(
        kind="report",
        subject="",
        data={"asked": query_description, **redacted_data},
        locators=tuple(source_locators),
        limits=tuple(limits),
        summary=", ".join(
            f"{len(typed_records)} {key}" for key, typed_records in records.items() if typed_records
        )
        or "nothing",
        echoes=() if any(records.values()) else (query_description,),
    )


def render_platform_report(data: JsonValue) -> str:
    """Render a platform result as text.

    The platforms that could not be read come first, then a count, then one line per record. If there are no
    records, the available names are listed.
    """
    node = view_json(data)
    records = [
        record_type.model_validate(raw_record.raw)
        for key, record_type in _RECORD_TYPES.items()
        for raw_record in node.get_children(key)
    ]
    lines = [*node.get_string_list("unread")]
    lines.append(f"{node.get_text('asked')}: {len(records)}{' in what could be read' if lines else ''}")
    lines += [JobNotice.model_validate(notice.raw).summary_line for notice in node.get_children("notices")]
    for record in records:
        lines += [record.summary_line, *(f"  {line}" for line in getattr(record, "log", ()))]
    if not records and node.get_string_list("names"):
        lines.append(f"there are: {format_name_list(node.get_string_list('names'), _MAX_NAMES_SHOWN)}")
    return "\n".join(lines)
