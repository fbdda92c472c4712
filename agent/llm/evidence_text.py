"""Formats evidence for a language model.

The text is placed between markers that the evidence cannot forge. Repeated lines are omitted, and long text
is read page by page.
"""

from __future__ import annotations

import re

from pydantic import Field

from interlock.agent.answers.markers import wrap_in_evidence_markers
from interlock.agent.llm.log_digest import collapse_repeated_lines, summarize_omitted_lines
from interlock.core.evidence.gaps import format_unread
from interlock.core.evidence.model import Evidence
from interlock.core.text.repeated_paths import drop_repeated_paths
from interlock.core.text.truncation import DEFAULT_MAX_RESULT_BYTES
from interlock.tools.tool import Args

PAGING_TOOL = "evidence_read"
PAGING_TOOL_DESCRIPTION = "Reads lines left out of evidence, or evidence of an earlier question."
_TRUNCATION_SUFFIX = "; page them by the handle ...]"
_EMPTY_CHECK_PATTERN = re.compile(r"^checked \w+: (?!\d+ active$)|^\w+ of .+ led to \w+ of ")
_MAX_CREATION_LINES = 8


class PageArgs(Args):
    """Selects the evidence and the lines of it to read."""

    id: str = Field(description="such as E3")
    from_line: int = Field(1, ge=1)
    contains: str = Field("", description="only lines with this text")


def format_evidence_for_model(display_id: str, evidence: Evidence, note: str = "") -> str:
    """Format evidence under its display id, and mark it as data. `note` is appended to the title."""
    omitted_note = f"; {evidence.omitted_lines} lines left out" if evidence.omitted_lines else ""
    limits = "".join(f"\n{format_unread(limit)}" for limit in evidence.limits)
    return (
        wrap_in_evidence_markers(
            f"[{display_id}] {_format_evidence_title(evidence)}{note}{omitted_note}",
            _condense_evidence_text(display_id, evidence),
        )
        + limits
    )


def format_evidence_page(display_id: str, evidence: Evidence, page_args: PageArgs) -> str:
    """Format one page of the full evidence text. The title gives the line at which the next page starts."""
    lines = evidence.full_text.split("\n")
    page: list[str] = []
    remaining_bytes, continuation_hint = DEFAULT_MAX_RESULT_BYTES, "the end"
    for number, line in enumerate(lines[page_args.from_line - 1 :], page_args.from_line):
        if page_args.contains.casefold() not in line.casefold():
            continue
        remaining_bytes -= len(line.encode()) + 1
        if remaining_bytes < 0 and page:
            continuation_hint = f"more with from_line={number}"
            break
        page.append(
            line if remaining_bytes >= 0 else f"{line[:DEFAULT_MAX_RESULT_BYTES]} [... the line is cut]"
        )
    title = f"[{display_id}] {_format_evidence_title(evidence)}; {len(page)} of {len(lines)} lines, then {continuation_hint}"
    return wrap_in_evidence_markers(title, "\n".join(page))


def format_tool_call(evidence: Evidence) -> str:
    """Format the tool call that produced the evidence as one line, without arguments that are mappings."""
    arguments = (f"{key}={value}" for key, value in evidence.args.items() if not isinstance(value, dict))
    return " ".join(f"{evidence.tool}({', '.join(arguments)})".split())


def _format_evidence_title(evidence: Evidence) -> str:
    cluster = evidence.args.get("cluster")
    return (
        f"{evidence.tool}: {evidence.subject or evidence.kind}{f' in cluster {cluster}' if cluster else ''}"
    )


def _condense_evidence_text(display_id: str, evidence: Evidence) -> str:
    """Return the evidence text without lines of little value.

    It omits repeated log lines, checks that found nothing, and the older creation events of an installation.
    """
    lines = [
        f"{line.removesuffix(_TRUNCATION_SUFFIX)}: {PAGING_TOOL}(id={display_id}, from_line={number}) ...]"
        if line.endswith(_TRUNCATION_SUFFIX)
        else line
        for number, line in enumerate(evidence.text.split("\n"), 1)
    ]
    if evidence.kind == "document":
        lines = list(drop_repeated_paths(lines))
    if evidence.kind == "log":
        lines = list(collapse_repeated_lines(lines))
    if evidence.uncut and (evidence.kind == "log" or evidence.tool == "chat_read"):
        lines = [*summarize_omitted_lines(evidence.full_text, evidence.text), *lines]
    omitted_indexes, omission_note = set[int](), ""
    if evidence.tool == "diagnose":
        omitted_indexes = {index for index, line in enumerate(lines) if _EMPTY_CHECK_PATTERN.match(line)}
        omission_note = "lines of checks that found nothing are left out"
    elif evidence.tool == "recent_changes" and not evidence.args.get("what"):
        omitted_indexes = set(
            [index for index, line in enumerate(lines) if line.endswith(" created")][_MAX_CREATION_LINES:]
        )
        omission_note = "older creations are left out; what=[creation] lists them"
    remaining_lines = [line for index, line in enumerate(lines) if index not in omitted_indexes]
    return "\n".join(
        [*remaining_lines, f"{len(omitted_indexes)} {omission_note}"] if omitted_indexes else remaining_lines
    )
