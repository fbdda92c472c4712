"""Reads the Notion pages that are shared with an integration.

The time of the last edit shows whether a page changed.

Notion's API does not report who may read a page, so the source's configuration decides that.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

from interlock.core.text.wording import parse_time_or_none
from interlock.index.documents.connection_settings import (
    build_tls_and_proxy_arguments,
    pop_connection_settings,
)
from interlock.index.documents.model import RemotePage
from interlock.index.readers import normalize_typography
from interlock.index.readers.markup import Run, format_table_row, render_code_lines, render_runs

_PAGE_SIZE = 100  # the maximum for one response
_TIMEOUT_SECONDS = 60.0
_EDIT_TIME_TOLERANCE = timedelta(minutes=2)
"""The uncertainty of an edit time.

Notion rounds it down to the minute, and Notion's clock may differ from ours.
"""
_UNREADABLE_STATUSES = (400, 403, 404)
_RETRY_STATUSES = (429, 502, 503, 504)
_MARKDOWN_PREFIXES = {
    "heading_1": "# ",
    "heading_2": "## ",
    "heading_3": "### ",
    "bulleted_list_item": "* ",
    "quote": "> ",
}


class NotionPages:
    """The Notion pages that are shared with an integration."""

    def __init__(self, arguments: Mapping[str, Any], timeout_seconds: float = _TIMEOUT_SECONDS) -> None:
        """Create the client from the arguments of llama-index's NotionPageReader and a timeout for a silent
        server.
        """
        from llama_index.readers.notion import base
        from urllib3.util import Retry  # noqa: TID251

        from interlock.core.http.requests_session import create_requests_session

        self._reader_module = base
        reader_arguments = dict(arguments)
        connection = pop_connection_settings(reader_arguments)
        self._request_options = build_tls_and_proxy_arguments(connection)
        self._headers = {
            **connection.get_unmasked_headers(),
            **base.NotionPageReader(**reader_arguments).headers,
        }
        self._timeout_seconds = timeout_seconds
        retries = Retry(5, read=0, status_forcelist=_RETRY_STATUSES, allowed_methods=None, backoff_factor=1)
        self._session = create_requests_session(retries)

    def list_pages(self) -> Iterator[RemotePage]:
        """Yield every page that is not archived or in the trash."""
        params = {"filter": {"property": "object", "value": "page"}, "page_size": _PAGE_SIZE}
        for row in self._iter_paginated_results("POST", self._reader_module.SEARCH_URL, params):
            if not (row.get("in_trash") or row.get("archived")):
                yield RemotePage(
                    row["id"],
                    _build_revision_from_edit_time(row["last_edited_time"]),
                    _extract_page_title(row),
                    row.get("url", ""),
                )

    def fetch_page_texts(self, pages: Sequence[RemotePage]) -> Iterator[tuple[RemotePage, str]]:
        """Yield each page with its blocks rendered as Markdown.

        The llama-index reader's `read_page` is not used. It loses headings, and it loses everything after the
        first hundred blocks, because it mistakes the pagination cursor for a block ID.
        """
        yield from ((page, "\n".join(self._fetch_blocks_as_markdown(page.id, ""))) for page in pages)

    def _fetch_blocks_as_markdown(self, parent_id: str, indent: str) -> Iterator[str]:
        url = self._reader_module.BLOCK_CHILD_URL_TMPL.format(block_id=parent_id)
        position = 0
        previous_kind = ""
        for block in self._iter_paginated_results("GET", url, {"page_size": _PAGE_SIZE}):
            position = position + 1 if block["type"] == previous_kind else 1
            position = block.get("numbered_list_item", {}).get("list_start_index") or position
            previous_kind = block["type"]
            yield from map(normalize_typography, _render_block_as_markdown(block, indent, position))
            if block["has_children"] and block["type"] not in ("child_page", "child_database"):
                yield from self._fetch_child_blocks_or_placeholder(block, indent)

    def _fetch_child_blocks_or_placeholder(self, block: Mapping[str, Any], indent: str) -> list[str]:
        """Return a block's children as Markdown lines, or a placeholder line if Notion refuses them.

        Notion refuses the children of AI blocks, and of blocks that are synced from a page that is not
        shared.
        """
        child_indent = indent + ("    " if block["type"] == "numbered_list_item" else "  ")
        try:
            lines = list(self._fetch_blocks_as_markdown(block["id"], child_indent))
        except OSError as error:  # the errors of `requests` are OSErrors
            if getattr(getattr(error, "response", None), "status_code", 0) not in _UNREADABLE_STATUSES:
                raise
            return [
                f"{indent}[not read: Notion does not give the content of a block of type {block['type']}]"
            ]
        return ["", *lines, ""] if block["type"] == "table" else lines

    def _iter_paginated_results(
        self, method: str, url: str, params: Mapping[str, Any]
    ) -> Iterator[dict[str, Any]]:
        cursor = None
        while True:
            page_params = {**params, **({"start_cursor": cursor} if cursor else {})}
            query = (
                "?" + "&".join(f"{name}={param_value}" for name, param_value in page_params.items())
                if method == "GET"
                else ""
            )
            body = page_params if method == "POST" else None
            response = self._session.request(
                method,
                url + query,
                headers=self._headers,
                json=body,
                timeout=self._timeout_seconds,
                **self._request_options,
            )
            response.raise_for_status()
            payload = response.json()
            yield from payload["results"]
            cursor = payload.get("next_cursor")
            if not cursor:
                return


def _build_revision_from_edit_time(edit_timestamp: str) -> str:
    """Return a page's revision, which is normally the time of its last edit.

    Notion rounds that time to the minute, so a second edit could get the same timestamp. Within
    `_EDIT_TIME_TOLERANCE` of the edit, the revision therefore differs on every call, so the page is read
    again.
    """
    now, edited_at = datetime.now(UTC), parse_time_or_none(edit_timestamp)
    return (
        f"{edit_timestamp} read at {now.isoformat()}"
        if edited_at and now - edited_at < _EDIT_TIME_TOLERANCE
        else edit_timestamp
    )


def _render_block_as_markdown(block: Mapping[str, Any], indent: str, position: int) -> Iterator[str]:
    """Yield a block's lines. `position` counts from 1 among adjacent blocks of its kind."""
    kind = block["type"]
    content = block.get(kind) or {}
    rich_text = content.get("rich_text", [])
    if kind == "code":
        yield from ("", *render_code_lines(list(map(_build_run, rich_text)), content.get("language", "")), "")
    elif kind.startswith("heading_"):
        yield from (
            "",
            _MARKDOWN_PREFIXES.get(kind, "### ") + render_runs(list(map(_build_run, rich_text))),
            "",
        )
    elif kind == "table_row":
        cells = [" ".join(_render_rich_text_with_links(cell).split()) for cell in content.get("cells", [])]
        yield format_table_row(cells)
        if position == 1:
            yield format_table_row(["---"] * len(cells))
    elif link_url := content.get("url") or (content.get("external") or {}).get("url"):
        yield f"{indent}{_render_rich_text_as_plain(content.get('caption', []))} {link_url}".rstrip()
    elif text := _render_rich_text_with_links(rich_text) or content.get("title", ""):
        prefix = _MARKDOWN_PREFIXES.get(kind, "")
        if kind == "numbered_list_item":
            prefix = f"{position}. "
        elif kind == "to_do":
            prefix = "* [x] " if content.get("checked") else "* [ ] "
        yield indent + prefix + text


def _build_run(part: Mapping[str, Any]) -> Run:
    return Run(
        part.get("plain_text", ""), is_withdrawn=bool(part.get("annotations", {}).get("strikethrough"))
    )


def _render_rich_text_with_links(rich_text: Sequence[Mapping[str, Any]]) -> str:
    runs = []
    for part in rich_text:
        run = _build_run(part)
        if part.get("href") and part["href"] != run.text:
            run = run._replace(text=f"[{run.text}]({part['href']})")
        runs.append(run)
    return render_runs(runs)


def _extract_page_title(row: Mapping[str, Any]) -> str:
    titles = [
        page_property["title"]
        for page_property in row.get("properties", {}).values()
        if page_property.get("type") == "title"
    ]
    return _render_rich_text_as_plain(titles[0]) if titles else ""


def _render_rich_text_as_plain(rich_text: Sequence[Mapping[str, Any]]) -> str:
    return "".join(part.get("plain_text", "") for part in rich_text)
