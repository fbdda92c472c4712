"""Reads a recorded cluster inside this process, with the responses that `server.py` sends over HTTP."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from interlock.core.cancellation import raise_if_stopped
from interlock.core.clusters.transport import (
    JSON_MEDIA_TYPE,
    NoResponse,
    Reply,
    raise_for_status,
    require_read_request,
)
from interlock.core.errors import InterlockError, Unreachable
from interlock.replay.kube_api.api import ReplayState, handle_api_request
from interlock.replay.kube_api.statuses import Response

MAX_RESPONSE_BYTES = 64_000_000
"""The same limit as for a live cluster."""


class ReplayTransport:
    """A cluster transport that needs no port, connection or thread."""

    def __init__(self, state: ReplayState) -> None:
        self._state = state

    def get(
        self, path: str, params: Mapping[str, str] | None = None, *, accept: str = JSON_MEDIA_TYPE
    ) -> Reply:
        """Return the response to a GET request. Raises what the HTTP transport raises for its status."""
        require_read_request("GET", path)
        try:
            response = handle_api_request(self._state, "GET", path, params or {}, accept)
            body = b"".join(_iter_body_chunks(response, path))
        except InterlockError:
            raise
        except Exception as error:  # a recording is outside input, and its objects may have any shape
            raise_if_stopped()
            raise NoResponse(f"the recording cannot answer {path}: {type(error).__name__}") from None
        headers = {"content-type": response.content_type}
        if response.warnings:
            headers["warning"] = ", ".join(response.format_warning_headers())
        reply = Reply(response.code, body, headers, len(body))
        raise_for_status(reply, path)
        return reply

    def close(self) -> None:
        """Do nothing, because no connection is open."""


def _iter_body_chunks(response: Response, path: str) -> Iterator[bytes]:
    byte_count = 0
    for chunk in [response.body] if response.stream is None else response.stream:
        raise_if_stopped()
        byte_count += len(chunk)
        if byte_count > MAX_RESPONSE_BYTES:
            raise Unreachable(f"the cluster's answer to {path} is larger than {MAX_RESPONSE_BYTES} bytes")
        yield chunk
