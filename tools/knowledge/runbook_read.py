"""The runbook_read tool, which reads lines of a page that a search has returned."""

from __future__ import annotations

from pydantic import Field, JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView, view_json
from interlock.tools.knowledge.included_files import IncludeResolver
from interlock.tools.knowledge.page import build_line_fields, build_section_url_for_line, find_live_texts
from interlock.tools.knowledge.pages import (
    iter_excerpt_locators,
    render_page_excerpts,
    require_knowledge_base,
)
from interlock.tools.knowledge.procedures import compute_page_text_limit
from interlock.tools.knowledge.runbook_actions import DeclaredActions, read_declared_actions
from interlock.tools.knowledge.runbook_tasks import add_runbook_tasks, format_runbook_tasks
from interlock.tools.tool import Args, Context, Result, Tool

DEFAULT_LINE_COUNT = 200


class RunbookReadArgs(Args):
    """The page and the range of lines to read."""

    path: str = Field(min_length=1, description="the path as a search showed it")
    start_line: int = Field(1, ge=1, description="the first line")
    end_line: int | None = Field(None, ge=1, description="the last line; empty: 200 lines from the first")


class RunbookRead(Tool[RunbookReadArgs]):
    """Tool that reads lines of a knowledge page."""

    name = "runbook_read"
    title = "Read a page of knowledge"
    description = (
        "Lines of a runbook or a file of code by the path that a search showed, as `path:LINE text`."
    )
    systems = ("knowledge",)
    args = RunbookReadArgs

    def run(self, args: RunbookReadArgs, context: Context) -> Result:
        """Read the requested lines and the actions that the page declares."""
        end = args.end_line or args.start_line + DEFAULT_LINE_COUNT - 1
        if end < args.start_line:
            raise BadInput(f"runbook_read: line {end} comes before line {args.start_line}")
        library = require_knowledge_base(context)
        page = library.page(args.path)
        if args.start_line > len(page.lines):
            raise BadInput(f"{page.path} has {len(page.lines)} lines", hint="start_line is past its end")
        end = min(end, len(page.lines))
        live_texts = find_live_texts(page.path, page.lines)
        excerpt: dict[str, JsonValue] = {
            "path": page.path,
            "folder": page.folder,
            "repository": library.get_path_prefix(page.folder),
            "line_count": len(page.lines),
            **build_line_fields(page.lines, range(args.start_line, end + 1), live_texts),
        }
        resolver = IncludeResolver(library)
        excerpt = resolver.add_includes(excerpt)
        url = build_section_url_for_line(page.lines, args.start_line)
        earlier_count = args.start_line - 1
        remaining_count = len(page.lines) - end
        declared = read_declared_actions(library, page)
        data: dict[str, JsonValue] = {"about": page.path, "pieces": [excerpt]}
        result = Result(
            kind="document",
            subject="",
            data={**data, "actions": [*declared.actions]}
            if declared.actions and not declared.untrusted_reason
            else data,
            locators=tuple(iter_excerpt_locators(library, [JsonView({**excerpt, "url": url})])),
            limits=(
                *resolver.limits,
                *library.describe_old_copies(
                    source for source in library.folders if source.was_cited_as(page.folder)
                ),
                *(
                    [f"{earlier_count} earlier lines of {len(page.lines)} are not shown"]
                    if earlier_count
                    else []
                ),
                *([f"{remaining_count} more lines follow"] if remaining_count else []),
                *_describe_ignored_actions(page.path, declared),
            ),
            summary=f"{end - args.start_line + 1} lines",
        )
        return add_runbook_tasks(result, library)

    def compute_text_limit(self, text: str) -> int:
        return compute_page_text_limit(text)

    def render_text(self, data: JsonValue) -> str:
        """Render each line as `path:LINE text`, followed by the declared actions if the page is trusted."""
        view = view_json(data)
        action_names = view.get_string_list("actions")
        return "\n".join(
            [
                render_page_excerpts(data),
                *(f"{view.get_text('about')} names the action {name}" for name in action_names),
                *format_runbook_tasks(data),
            ]
        )


def _describe_ignored_actions(path: str, declared: DeclaredActions) -> list[str]:
    names = ", ".join(declared.actions)
    return (
        [f"{path} names the action {names}, which does not count: {declared.untrusted_reason}"]
        if declared.untrusted_reason
        else []
    )


TOOL = RunbookRead()
