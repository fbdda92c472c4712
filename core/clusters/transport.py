"""Ensures that requests to a cluster are read-only.

Threat: a read tool, a bug or a crafted name reaches a verb that changes something or opens a channel.

Mechanism: the transport has one request method and one allow-list of HTTP methods and paths. Names are
validated before they become paths. Redirects are not followed, and a proxy is used only where kubectl would
use one.

Guarantee: the only requests sent are GETs of API objects and POSTs that are reads (access reviews).
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Protocol
from urllib.parse import quote, unquote

from pydantic import JsonValue

from interlock.core.errors import (
    BadInput,
    Forbidden,
    InterlockError,
    LoginRejected,
    NotFound,
    NotServed,
    Unreachable,
)
from interlock.core.evidence.gaps import UnknownShape
from interlock.core.formats import large_json
from interlock.core.formats.json_view import parse_json_or_none

JSON_MEDIA_TYPE = "application/json"
_READ_PATH_PATTERN = re.compile(r"^/(api|apis|version|openapi|healthz|livez|readyz)(/[A-Za-z0-9._:~%-]+)*$")
_CHANNEL_SUBRESOURCES = frozenset({"exec", "attach", "portforward", "proxy"})
_REVIEW_PATH_PATTERN = re.compile(
    r"^/apis/(authorization\.k8s\.io/v\w+/(self)?subject(access|rules)reviews"
    r"|authentication\.k8s\.io/v\w+/selfsubjectreviews)$"
)
UNAUTHORIZED = 401
TOO_MANY_REQUESTS = 429
GONE = 410
_NAME_PATTERN = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._:~-]{0,251}[A-Za-z0-9])?")
_PATH_SEGMENT_PATTERN = re.compile(r"(?!\.{1,2}$)[^/%]{1,1000}")
"""Matches any name that the API server accepts as one path segment (`apimachinery/pkg/api/validation/path`).
"""


@dataclass(frozen=True)
class Reply:
    """A server's response. `received_bytes` is the size of the body on the wire, which may be compressed."""

    status: int
    body: bytes
    headers: Mapping[str, str] = field(default_factory=dict)
    received_bytes: int = 0

    def parse_json(self) -> dict[str, JsonValue]:
        """Parse the body as a JSON object.

        Raises Unreachable if it is not one, because the server is then not a Kubernetes API.
        """
        try:
            document = large_json.parse_large_json(self.body)
        except ValueError, RecursionError:
            document = None
        if not isinstance(document, dict):
            raise _build_shape_error()
        return document

    def parse_document(self, *field_names: str) -> dict[str, JsonValue]:
        """Parse the body as a JSON object with at least one of these fields. Raises UnknownShape otherwise."""
        document = self.parse_json()
        if document.keys().isdisjoint(field_names):
            raise _build_shape_error()
        return document


def _build_shape_error() -> UnknownShape:
    return UnknownShape("the server answered, but not as a Kubernetes API", hint="check the cluster's URL")


@dataclass(frozen=True)
class ParsedReply(Reply):
    """A reply that keeps its document, so that a large page is not parsed a second time.

    With `is_shared`, the items belong to a cache and must not be modified, and `body` is empty.
    """

    document: dict[str, JsonValue] = field(default_factory=dict, repr=False)
    is_shared: bool = False

    def parse_json(self) -> dict[str, JsonValue]:
        return self.document


class NotInRecording(NotServed):
    """A replay responded that its recording does not hold the data."""


class Expired(InterlockError):
    """A continue token or resourceVersion is too old (HTTP 410). The list must be read again from the start."""


class NoResponse(Unreachable):
    """The server did not accept the connection, or sent no complete response in time."""


class Transport(Protocol):
    """Reads paths of one cluster's API."""

    def get(
        self, path: str, params: Mapping[str, str] | None = None, *, accept: str = JSON_MEDIA_TYPE
    ) -> Reply:
        """Send a GET request for `path` and return the HTTP response."""

    def close(self) -> None:
        """Close the connections."""


def require_read_request(method: str, path: str) -> None:
    """Raise InterlockError unless the method and path are on the allow-list of reads."""
    if (
        method == "GET"
        and _READ_PATH_PATTERN.match(path)
        and not _is_channel_or_traversal_path(unquote(path))
    ):
        return
    if method == "POST" and _REVIEW_PATH_PATTERN.match(path):
        return
    raise InterlockError(f"{method} {path} is not a read; the read-only transport does not send it")


def _is_channel_or_traversal_path(path: str) -> bool:
    """Return whether a path opens a channel (such as exec) or contains `..`.

    A namespace or an object may have any name, so those segments are not compared with the channel names.
    """
    parts = path.strip("/").split("/")
    prefix_length = 2 if parts[0] == "api" else 3
    name_indexes = (
        {prefix_length + 1, prefix_length + 3}
        if parts[prefix_length : prefix_length + 1] == ["namespaces"]
        else {prefix_length + 1}
    )
    structural_parts = {part for index, part in enumerate(parts) if index not in name_indexes}
    return ".." in parts or bool(structural_parts & _CHANNEL_SUBRESOURCES)


def encode_path_segment(name: str, *, allow_any_segment: bool = False) -> str:
    """Validate `name` and encode it as one path segment.

    With `allow_any_segment`, any valid path segment is accepted, because RBAC objects have names like
    `alice@corp.test`. Raises BadInput if no Kubernetes object can have this name.
    """
    pattern = _PATH_SEGMENT_PATTERN if allow_any_segment else _NAME_PATTERN
    if not pattern.fullmatch(name) or not name.isprintable() or (".." in name and not allow_any_segment):
        raise BadInput(f"{name[:80]!r} cannot be the name of a Kubernetes object")
    return quote(name, safe="")


def build_name_field_selector(name: str) -> str:
    """Build the field selector for objects with this name, escaped like `fields.EscapeValue` in apimachinery."""
    return "metadata.name=" + re.sub(r"([\\,=])", r"\\\1", name)


def raise_for_status(reply: Reply, path: str) -> None:
    """Raise the InterlockError subclass for a response's HTTP status. Do nothing for a status below 300."""
    if reply.status < 300:
        return
    message = _parse_status_message(reply)
    if reply.status in (401, 403):
        error_type = LoginRejected if reply.status == UNAUTHORIZED else Forbidden
        raise error_type(message or f"not allowed to read {path}")
    if reply.status == 404:
        details = _parse_status_details(reply)
        if _has_not_recorded_cause(details):
            raise NotInRecording(message or f"the recording does not hold {path}")
        if details.get("name"):
            raise NotFound(message)
        raise NotServed(message or f"the server does not hold {path}")
    if reply.status == 400 and message:
        raise BadInput(message)
    if reply.status == GONE:
        raise Expired(message or "the list changed while it was read")
    if reply.status == TOO_MANY_REQUESTS:
        raise Unreachable("the cluster is too busy to answer (429)", hint="ask again in a minute")
    raise Unreachable(f"the cluster answered {reply.status}{': ' + message if message else ''}")


def _parse_status_object(reply: Reply) -> dict[str, JsonValue]:
    document = parse_json_or_none(reply.body)
    return document if isinstance(document, dict) and document.get("kind") == "Status" else {}


def _parse_status_message(reply: Reply) -> str:
    return str(_parse_status_object(reply).get("message") or "")[:500]


def _has_not_recorded_cause(details: Mapping[str, JsonValue]) -> bool:
    # A replay uses this cause for an object that was not recorded. That does not mean that the object did not
    # exist.
    causes = details.get("causes")
    return isinstance(causes, list) and any(
        isinstance(cause, dict) and cause.get("reason") == "NotRecorded" for cause in causes
    )


def _parse_status_details(reply: Reply) -> dict[str, JsonValue]:
    details = _parse_status_object(reply).get("details")
    return details if isinstance(details, dict) else {}
