"""Converts statements about code into tool results.

Each statement names its file and lines, and is one line of the evidence.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from posixpath import join
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.evidence.model import FileLocator, QueryLocator
from interlock.core.formats.json_view import view_json
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.page import format_cited_path
from interlock.tools.knowledge.pages import link_locator, require_knowledge_base
from interlock.tools.tool import Context, Result

if TYPE_CHECKING:
    from interlock.index.code.model import LineRange
    from interlock.index.code.snapshots import CodeSnapshot

MAX_STATEMENTS = 60
"""Maximum number of statements shown. The remaining statements are only counted."""


@dataclass(frozen=True)
class CodeStatement:
    """A sentence about code, with its topic (such as `set`, `used` or `owner`) and its source lines."""

    text: str
    about: str
    line_range: LineRange | None = None


def load_infrastructure_code(context: Context) -> CodeSnapshot:
    """Return the configured infrastructure code in its current state.

    Raises NotServed if no knowledge source is configured.
    """
    return require_knowledge_base(context).code.read_current_snapshot()


def build_code_statements_result(
    library: KnowledgeBase,
    code: CodeSnapshot,
    topic: str,
    statements: Sequence[CodeStatement],
    limits: Iterable[str] = (),
    *,
    subject: str = "",
) -> Result:
    """Build the tool result for statements about code.

    If there are no statements, the result states that nothing was found.
    """
    visible_statements = list(statements[:MAX_STATEMENTS])
    line_ranges = dict.fromkeys(
        statement.line_range for statement in visible_statements if statement.line_range
    )
    rows: list[JsonValue] = [
        {"text": _qualify_statement_path(library, code, statement), "about": statement.about}
        for statement in visible_statements
    ]
    omitted_note = (
        [f"{len(statements) - MAX_STATEMENTS} more are not shown"] if len(statements) > MAX_STATEMENTS else []
    )
    return Result(
        kind="report",
        subject=subject,
        data={"about": topic, "found": len(statements), "statements": rows},
        locators=tuple(
            link_locator(library, _build_file_locator(code, line_range)) for line_range in line_ranges
        )
        or (QueryLocator(system="code", query=topic),),
        limits=(*limits, *omitted_note),
        summary=f"{len(statements)} statements",
        says_none_found=not statements,
    )


def render_code_statements(data: JsonValue) -> str:
    """Render the statements of a result, one per line."""
    node = view_json(data)
    lines = [statement.get_text("text") for statement in node.get_children("statements")]
    return "\n".join(lines) or f"no code here answers: {node.get_text('about')}"


def _qualify_statement_path(library: KnowledgeBase, code: CodeSnapshot, statement: CodeStatement) -> str:
    """Return the statement's text with the repository before the file path and the commit after it."""
    source_root = code.codebase.roots.get(statement.line_range.path) if statement.line_range else None
    if statement.line_range is None or source_root is None:
        return statement.text
    path = statement.line_range.path
    qualified_path = join(library.get_path_prefix(str(source_root.path)), path)
    return statement.text.replace(f"{path}:", f"{format_cited_path(qualified_path, source_root.commit)}:", 1)


def _build_file_locator(code: CodeSnapshot, line_range: LineRange) -> FileLocator:
    source_root = code.codebase.roots.get(line_range.path)
    return FileLocator(
        path=format_cited_path(line_range.path, source_root.commit if source_root else ""),
        start_line=line_range.start,
        end_line=line_range.end,
        root=str(source_root.path) if source_root else "",
    )
