"""HTTP responses, and the Status objects with which a Kubernetes API server reports a failed or refused
request.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from interlock.core.formats import large_json
from interlock.replay.kinds import Kind

JSON_CONTENT_TYPE = "application/json"
REASONS_BY_CODE = {
    400: "BadRequest",
    403: "Forbidden",
    404: "NotFound",
    405: "MethodNotAllowed",
    406: "NotAcceptable",
    409: "Conflict",
    413: "RequestEntityTooLarge",
    422: "Invalid",
    500: "InternalError",
}
UNKNOWN_RESOURCE_MESSAGE = "the server could not find the requested resource"
NOT_RECORDED_REASON = "NotRecorded"


@dataclass(frozen=True)
class Response:
    """An HTTP response.

    If `stream` is set, it is sent in chunks instead of `body`, and then stays open for `hold_seconds`.
    """

    code: int
    body: bytes
    content_type: str = JSON_CONTENT_TYPE
    warnings: tuple[str, ...] = ()
    stream: Iterable[bytes] | None = None
    hold_seconds: float = 0

    def format_warning_headers(self) -> list[str]:
        """Return the value of a `Warning` header for each warning."""
        return [f'299 - "{_escape_for_quoted_header(warning)}"' for warning in self.warnings]


def _escape_for_quoted_header(text: str) -> str:
    printable = "".join(char if char.isprintable() and ord(char) < 128 else "?" for char in text)
    return printable.replace("\\", "\\\\").replace('"', '\\"')


class Failure(Exception):
    """An error that is sent to the client as a Status object.

    Any code that handles an API request may raise it.
    """

    def __init__(self, code: int, message: str, details: dict[str, Any] | None = None) -> None:
        super().__init__(message)
        self.code = code
        self.message = message
        self.details = details

    def to_response(self) -> Response:
        """Return the HTTP response that carries this error's Status object."""
        return build_json_response(build_failure_status(self.code, self.message, self.details), self.code)


def build_json_response(value: object, code: int = 200) -> Response:
    """Build a response with compact JSON in unescaped UTF-8, as the API server writes it."""
    return Response(code, large_json.encode_compact_json(value) + b"\n")


def build_failure_status(code: int, message: str, details: dict[str, Any] | None = None) -> dict[str, Any]:
    """Build a Kubernetes Status object for a failed request."""
    body: dict[str, Any] = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure"}
    body |= {"message": message, "reason": REASONS_BY_CODE[code]}
    if details is not None:
        body["details"] = details
    return body | {"code": code}


def build_bad_request_error(message: str) -> Failure:
    """Build a 400 error. `message` is the text that the real server would send."""
    return Failure(400, message)


def build_unknown_resource_error() -> Failure:
    """Build the 404 error for a resource type that the server does not serve."""
    return Failure(404, UNKNOWN_RESOURCE_MESSAGE, {})


def build_object_not_found_error(kind: Kind, name: str) -> Failure:
    """Build the 404 error for a missing object of a known resource type."""
    details = {"name": name, **({"group": kind.group} if kind.group else {}), "kind": kind.plural}
    return Failure(404, f'{kind.qualified_name} "{name}" not found', details)


def build_not_recorded_error(message: str, kind: Kind, name: str = "") -> Failure:
    """Build the 404 error for data that is not in the recording.

    The error has a machine-readable cause, so that a client does not mistake unrecorded data for empty data.
    """
    details: dict[str, Any] = {"name": name} if name else {}
    details |= {"group": kind.group} if kind.group else {}
    details |= {"kind": kind.plural, "causes": [{"reason": NOT_RECORDED_REASON, "message": message}]}
    return Failure(404, message, details)


def build_read_only_error() -> Failure:
    """Build the 405 error that every write request gets."""
    message = "the server does not allow this method on the requested resource: a replay is read-only"
    return Failure(405, message, {})
