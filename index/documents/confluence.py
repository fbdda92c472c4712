"""Reads the pages of a Confluence space, with their versions and read restrictions, through API version 1
(Data Center).

Threat: a page that only a few people may read in Confluence is shown to everybody here.

Mechanism: a page is readable only by the groups that the page and all its ancestors allow. A page is omitted
if it is restricted only to named people, or if the restrictions of an ancestor cannot be read.

Guarantee: a user who is blocked from a page by a group restriction in Confluence cannot see that page here.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any
from urllib.parse import quote

from interlock.core.errors import BadInput, Unreachable
from interlock.core.services.settings import ServiceAccess
from interlock.index.documents.connection_settings import build_tls_and_proxy_arguments
from interlock.index.documents.model import Audience, RemotePage
from interlock.index.readers.html import convert_html_to_markdown

_PAGE_SIZE = 100  # the maximum for one response when restrictions are expanded
_HTTP_GONE = 410
_READ_RESTRICTIONS_FIELD = "restrictions.read.restrictions"
_EXPANDED_FIELDS = f"version,ancestors,{_READ_RESTRICTIONS_FIELD}.group,{_READ_RESTRICTIONS_FIELD}.user"
_RETRY_OPTIONS = {"backoff_and_retry": True, "max_backoff_retries": 5, "max_backoff_seconds": 60}


class ConfluencePages:
    """The pages of one Confluence space, read through API version 1."""

    def __init__(self, arguments: Mapping[str, Any], connection: ServiceAccess) -> None:
        """Create the client from `space_key` and the arguments of llama-index's ConfluenceReader."""
        from llama_index.readers.confluence import ConfluenceReader

        reader_arguments = dict(arguments)
        self._space_key = reader_arguments.pop("space_key", "")
        if not self._space_key:
            raise BadInput("a Confluence source needs settings.space_key")
        reader_arguments.pop("api", None)
        request_options = {
            "verify_ssl" if name == "verify" else name: value
            for name, value in build_tls_and_proxy_arguments(connection).items()
        }
        reader_arguments["client_args"] = {
            **_RETRY_OPTIONS,
            **request_options,
            **reader_arguments.get("client_args", {}),
        }
        self._reader = ConfluenceReader(**reader_arguments)
        self._reader.confluence.session.headers.update(connection.get_unmasked_headers())
        self._site_url: str = self._reader.base_url

    def list_pages(self) -> Iterator[RemotePage]:
        """Yield the current pages of the space.

        Each page's audience (the groups that may read it) also reflects the restrictions of its ancestors.
        """
        rows_by_id = {str(row["id"]): row for row in self._fetch_page_listing()}
        for row in rows_by_id.values():
            ancestor_audiences = [
                self._resolve_ancestor_audience(rows_by_id, str(ancestor["id"]))
                for ancestor in row.get("ancestors", [])
            ]
            yield RemotePage(
                str(row["id"]),
                str(row["version"]["number"]),
                str(row["title"]),
                self._site_url + row["_links"]["webui"],
                intersect_audiences([*ancestor_audiences, parse_read_restriction_groups(row)]),
            )

    def fetch_page_texts(self, pages: Sequence[RemotePage]) -> Iterator[tuple[RemotePage, str]]:
        """Yield each page with its exported text as Markdown. The reader's own converter loses marks."""
        for page in pages:
            path = f"rest/api/content/{quote(page.id, safe='')}"
            row = self._reader.confluence.get(path, params={"expand": "body.export_view.value"})
            yield page, convert_html_to_markdown(row["body"]["export_view"]["value"])

    def _fetch_page_listing(self) -> Iterator[dict[str, Any]]:
        start = 0
        while True:
            params = {
                "spaceKey": self._space_key,
                "type": "page",
                "status": "current",
                "expand": _EXPANDED_FIELDS,
                "start": start,
                "limit": _PAGE_SIZE,
            }
            try:
                response = self._reader.confluence.get("rest/api/content", params=params)
            except OSError as error:  # the errors of `requests` are OSErrors
                if getattr(getattr(error, "response", None), "status_code", 0) != _HTTP_GONE:
                    raise
                # The fix is in the message, because an answer's limits do not show the hint.
                raise BadInput(
                    "this Confluence no longer has version 1 of its API: add `api: v2` to its settings"
                ) from None
            if response is None:  # fail, because an empty list would mean that every page was deleted
                raise Unreachable("Confluence sent an empty answer")
            # Behind a gateway such as api.atlassian.com, only the response has the site's address.
            self._site_url = response.get("_links", {}).get("base") or self._site_url
            yield from response["results"]
            start += len(response["results"])
            if not response["results"] or "next" not in response.get("_links", {}):
                return

    def _resolve_ancestor_audience(
        self, rows_by_id: Mapping[str, dict[str, Any]], ancestor_id: str
    ) -> Audience | None:
        """Return the groups that may read an ancestor, or an empty tuple if it is unrestricted.

        Return None if its restriction names only individual people or cannot be read. Folders are not in the
        page listing, so their restrictions are fetched separately.
        """
        if ancestor_id not in rows_by_id:
            path = f"rest/api/content/{ancestor_id}/restriction/byOperation/read"
            try:
                return parse_read_restriction_groups(
                    {"restrictions": {"read": self._reader.confluence.get(path)}}
                )
            except Exception:  # on any client error, unknown restrictions must not count as unrestricted
                return None
        return parse_read_restriction_groups(rows_by_id[ancestor_id])


def parse_read_restriction_groups(row: Mapping[str, Any]) -> Audience | None:
    """Return the groups that a page or folder is restricted to.

    Return an empty tuple if it is unrestricted, and None if the restriction names only individual people.
    """
    restrictions = row["restrictions"]["read"]["restrictions"]
    groups = tuple(sorted(group["name"] for group in restrictions["group"]["results"]))
    return None if restrictions["user"]["results"] and not groups else groups


def intersect_audiences(audiences: Sequence[Audience | None]) -> Audience | None:
    """Return the groups that are in every restricted audience.

    An audience lists the groups that may read a page: empty means unrestricted, and None means nobody. Return
    an empty tuple if no audience is restricted, and None if one is None or no group remains.
    """
    allowed_groups: frozenset[str] | None = None
    for audience in audiences:
        if audience is None:
            return None
        if audience:
            allowed_groups = (
                frozenset(audience) if allowed_groups is None else allowed_groups & frozenset(audience)
            )
    if allowed_groups is None:
        return ()
    return tuple(sorted(allowed_groups)) or None
