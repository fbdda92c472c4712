"""Reads a paginated list from a service, up to a maximum number of items.

If more items may exist, the result says so. Items are never dropped silently.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from urllib.parse import parse_qsl, urlsplit

from pydantic import JsonValue

from interlock.core.evidence.gaps import GapReason, UnknownShape, report_gap
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.http.service_reader import ServiceReader

_NEXT_LINK_PATTERN = re.compile(r'<([^<>]{1,4000})>[^<]{0,200}?\brel="?next\b')
_MAX_PAGES = 100


@dataclass(frozen=True)
class Page:
    """One page of a list: the request parameters, the response headers, the body, and the number of items."""

    params: Mapping[str, str]
    headers: Mapping[str, str]
    body: JsonView
    item_count: int


Paging = Callable[[Page], Mapping[str, str] | None]
"""A function that returns the request parameters for the next page, or None after the last page."""


@dataclass(frozen=True)
class Listing:
    """The items that were read. `is_truncated` is true if the service may have more."""

    items: tuple[JsonView, ...]
    is_truncated: bool


def paginate_by_link_header(page: Page) -> Mapping[str, str] | None:
    """Return the parameters of the next page from the `Link` header, or None if it names no next page.

    Only the query parameters are used, so the link cannot lead to another host or path.
    """
    link_match = _NEXT_LINK_PATTERN.search(page.headers.get("link", ""))
    return dict(parse_qsl(urlsplit(link_match[1]).query)) if link_match else None


def paginate_by_next_link(page: Page) -> Mapping[str, str] | None:
    """Return the query parameters of the next page, or None after the last page.

    Only the parameters of `nextLink` are used, so the link cannot send the request to another address.
    """
    return dict(parse_qsl(urlsplit(page.body.get_text("nextLink")).query)) or None


def paginate_by_token(param_name: str, *token_path: str) -> Paging:
    """Return a paging function that reads a token at `token_path` in the response and sends it as
    `param_name`.
    """
    return lambda page: (
        {**page.params, param_name: token} if (token := page.body.get_text(*token_path)) else None
    )


def paginate_by_offset(param_name: str, page_size: int) -> Paging:
    """Return a paging function that sends the item offset as `param_name`.

    A page with fewer than `page_size` items is the last.
    """

    def build_next_page_params(page: Page) -> Mapping[str, str] | None:
        offset = int(page.params.get(param_name, "0")) + page.item_count
        return {**page.params, param_name: str(offset)} if page.item_count >= page_size else None

    return build_next_page_params


def paginate_by_page_number(param_name: str, page_size: int) -> Paging:
    """Return a paging function that sends the page number, counted from 1, as `param_name`.

    A page with fewer than `page_size` items is the last.
    """

    def build_next_page_params(page: Page) -> Mapping[str, str] | None:
        return (
            {**page.params, param_name: str(int(page.params.get(param_name, "1")) + 1)}
            if page.item_count >= page_size
            else None
        )

    return build_next_page_params


def stop_paging_after(paging: Paging, is_last_page: Callable[[Page], bool]) -> Paging:
    """Return a paging function that also ends at the first page for which `is_last_page` is true."""
    return lambda page: None if is_last_page(page) else paging(page)


def fetch_paginated_list(
    reader: ServiceReader,
    path: str,
    params: Mapping[str, str],
    items_key: str,
    paging: Paging,
    max_items: int,
) -> Listing:
    """Fetch pages and return at most `max_items` items.

    The items are in the list at `items_key` of each response. An empty `items_key` means that the response
    itself is the list.

    Raises Unreachable if a response has another structure. Also raises the errors of
    `ServiceReader.fetch_body`.
    """
    items: list[JsonView] = []
    next_params: Mapping[str, str] | None = params
    for _ in range(_MAX_PAGES):
        if next_params is None or len(items) >= max_items:
            break
        response = reader.fetch_response("GET", path, next_params)
        document = reader.parse_json_body(response.body)
        body = view_json(document)
        rows: JsonValue = (
            (body.get_value(items_key) or []) if items_key and isinstance(document, dict) else document
        )
        if not isinstance(rows, list) or (items_key and not isinstance(document, dict)):
            error = UnknownShape(f"{reader.name} did not answer with a list at {path}")
            reader.report_failure(error)
            raise error
        items += [JsonView(row) for row in rows if isinstance(row, dict)]
        next_params = paging(Page(next_params, response.headers, body, len(rows)))
    is_truncated = next_params is not None or len(items) > max_items
    if is_truncated:
        reason: GapReason = "budget" if len(items) >= max_items else "cut"
        report_gap(reader.source_kind, reason, f"the rest of a list of {reader.name}")
    return Listing(tuple(items[:max_items]), is_truncated)
