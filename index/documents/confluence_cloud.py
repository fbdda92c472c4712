"""Reads Confluence Cloud through API version 2, which replaced version 1 for listing and reading pages.

Only version 1 provides restrictions. One search returns those of most pages. The restrictions of the other
pages and of folders are fetched one by one.

The guarantee of `confluence.py` applies: a page is omitted if the restrictions of an ancestor cannot be read.
"""

from __future__ import annotations

import base64
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import replace
from typing import Any
from urllib.parse import parse_qsl, quote, urlsplit

from interlock.core.errors import BadInput, Forbidden
from interlock.core.formats.json_view import JsonView
from interlock.core.http.service_reader import ServiceReader, ServiceRefused
from interlock.core.services.settings import ServiceAccess
from interlock.index.documents.confluence import intersect_audiences, parse_read_restriction_groups
from interlock.index.documents.model import Audience, RemotePage
from interlock.index.readers import html

_CLOUD_HOST_SUFFIXES = (".atlassian.net", "api.atlassian.com")
_SUPPORTED_ARGUMENTS = frozenset(
    {"base_url", "space_key", "cloud", "api_token", "user_name", "password", "oauth2", "api"}
)
_RESTRICTION_FIELDS = "restrictions.read.restrictions.group,restrictions.read.restrictions.user"
_MAX_ANCESTOR_DEPTH = 100


def should_use_cloud_api(arguments: Mapping[str, Any]) -> bool:
    """Return whether to use version 2 of the Confluence API.

    The `api` argument decides if it is set. Otherwise the host must be Atlassian's, credentials must be
    present, and no argument may need llama-index's reader.
    """
    if "api" in arguments:
        return bool(arguments["api"] == "v2")
    has_login = not {"api_token", "password", "oauth2"}.isdisjoint(arguments)
    return (
        (urlsplit(arguments.get("base_url", "")).hostname or "").endswith(_CLOUD_HOST_SUFFIXES)
        and has_login
        and set(arguments) <= _SUPPORTED_ARGUMENTS
    )


class ConfluenceCloudPages:
    """The pages of one Confluence Cloud space, read through API version 2."""

    def __init__(self, arguments: Mapping[str, Any], connection: ServiceAccess) -> None:
        self._space_key, url = arguments.get("space_key", ""), arguments.get("base_url", "")
        if not self._space_key or not url:
            raise BadInput("a Confluence source needs settings.base_url and settings.space_key")
        token = arguments.get("api_token") or arguments.get("oauth2", {}).get("token", {}).get("access_token")
        basic_credentials = base64.b64encode(
            f"{arguments.get('user_name')}:{arguments.get('password')}".encode()
        ).decode()
        auth_headers = {"authorization": f"Bearer {token}" if token else f"Basic {basic_credentials}"}
        self._service = replace(
            connection.build_service("Confluence", {}, lambda: auth_headers, default_url=url),
            timeout_seconds=60,
        )

    def list_pages(self) -> Iterator[RemotePage]:
        """Return the current pages of the space.

        Each page's audience (the groups that may read it) also reflects the restrictions of its ancestors.
        Raises BadInput if the account cannot see the space.
        """
        with closing(ServiceReader(self._service)) as client:
            spaces = JsonView(client.get_json("/api/v2/spaces", {"keys": self._space_key}))
            if not spaces.get_children("results"):
                raise BadInput(
                    f"Confluence shows this account no space {self._space_key}",
                    hint="check settings.space_key",
                )
            # Behind api.atlassian.com, only the response has the site's address.
            site_url = spaces.get_text("_links", "base") or self._service.url
            space_id = quote(spaces.get_children("results")[0].get_text("id"), safe="")
            rows_by_id = {
                row.get_text("id"): row
                for row in _iter_paginated_results(
                    client, f"/api/v2/spaces/{space_id}/pages", status="current", limit="250"
                )
            }
            restriction_tree = _RestrictionTree(client, rows_by_id, self._space_key)
            pages = [
                RemotePage(
                    page_id,
                    row.get_text("version", "number"),
                    row.get_text("title"),
                    site_url + row.get_text("_links", "webui"),
                    restriction_tree.resolve_page_audience(page_id),
                )
                for page_id, row in rows_by_id.items()
            ]
        return iter(pages)

    def fetch_page_texts(self, pages: Sequence[RemotePage]) -> Iterator[tuple[RemotePage, str]]:
        """Yield each page with its exported text as Markdown, with macros expanded."""
        with closing(ServiceReader(self._service)) as client:
            for page in pages:
                row = JsonView(
                    client.get_json(
                        f"/api/v2/pages/{quote(page.id, safe='')}", {"body-format": "export_view"}
                    )
                )
                yield page, html.convert_html_to_markdown(row.get_text("body", "export_view", "value"))


class _RestrictionTree:
    """The read restrictions of pages and their ancestors."""

    def __init__(self, client: ServiceReader, rows_by_id: Mapping[str, JsonView], space_key: str) -> None:
        self._client, self._rows_by_id = client, dict(rows_by_id)
        self._groups_by_id: dict[str, Audience | None] = {}
        escaped_key = space_key.replace("\\", "\\\\").replace('"', '\\"')
        with suppress(Forbidden, ServiceRefused):  # a token may lack the scope for searches
            for row in _iter_paginated_results(
                client,
                "/rest/api/content/search",
                cql=f'type=page and space="{escaped_key}"',
                expand=_RESTRICTION_FIELDS,
                limit="100",
            ):
                with suppress(KeyError, TypeError):
                    self._groups_by_id[row.get_text("id")] = parse_read_restriction_groups(
                        {"restrictions": row.get_value("restrictions")}
                    )

    def resolve_page_audience(self, content_id: str) -> Audience | None:
        """Return the groups that may read a page, considering its ancestors.

        Return an empty tuple if it is unrestricted. Return None if no group may read it, or if that is
        unknown.
        """
        audiences, kind = [], "page"
        for _ in range(_MAX_ANCESTOR_DEPTH):
            try:
                audiences.append(self._fetch_restriction_groups(content_id))
                if content_id not in self._rows_by_id:
                    self._rows_by_id[content_id] = JsonView(
                        self._client.get_json(f"/api/v2/{quote(kind, safe='')}s/{quote(content_id, safe='')}")
                    )
            except Forbidden, ServiceRefused, KeyError, TypeError:
                return None
            content_id, kind = (
                self._rows_by_id[content_id].get_text("parentId"),
                self._rows_by_id[content_id].get_text("parentType"),
            )
            if not content_id:
                return intersect_audiences(audiences)
        return None

    def _fetch_restriction_groups(self, content_id: str) -> Audience | None:
        if content_id not in self._groups_by_id:
            path = f"/rest/api/content/{quote(content_id, safe='')}/restriction/byOperation/read"
            read_restriction = self._client.get_json(path, {"expand": "restrictions.user,restrictions.group"})
            self._groups_by_id[content_id] = parse_read_restriction_groups(
                {"restrictions": {"read": read_restriction}}
            )
        return self._groups_by_id[content_id]


def _iter_paginated_results(client: ServiceReader, path: str, **params: str) -> Iterator[JsonView]:
    """Yield every row of a paginated list. Only the query parameters of each `next` link are used.

    Raises BadInput if a `next` link repeats.
    """
    visited_links = set()
    while True:
        response = JsonView(client.get_json(path, params))
        yield from response.get_children("results")
        next_link = response.get_text("_links", "next")
        if not next_link:
            return
        if next_link in visited_links:
            raise BadInput("Confluence gives the same page of a list again")
        visited_links.add(next_link)
        params = dict(parse_qsl(urlsplit(next_link).query))
