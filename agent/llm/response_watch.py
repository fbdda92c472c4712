"""Reports what the provider libraries hide of a response: its headers, and the pings in its stream.

A hook in the library's HTTP client tells the watcher of the running call. Without a watcher it does nothing.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from contextvars import ContextVar
from operator import attrgetter
from typing import Any, Protocol

_HTTP_CLIENT_ATTRIBUTES = {
    "langchain_openai": "root_client._client",
    "langchain_anthropic": "_client._client",
    "langchain_google_genai": "client._api_client._httpx_client",
}


class ResponseWatcher(Protocol):
    """Follows the response to one model call."""

    def note_headers(self, headers: Mapping[str, str]) -> None:
        """Receive the headers. Their names are in lowercase."""

    def note_bytes(self) -> None:
        """Learn that a part of the body has arrived."""


CURRENT_WATCHER: ContextVar[ResponseWatcher | None] = ContextVar("response_watcher", default=None)


def add_response_hook(model: Any, module: str) -> None:  # noqa: ANN401 - each library has its own class
    """Hook into the HTTP client of a model. If a library keeps it elsewhere, only its chunks count as life."""
    with suppress(AttributeError):
        if module == "langchain_aws":
            model.client.meta.events.register("before-parse.*.ConverseStream", _watch_bedrock_response)
        elif module in _HTTP_CLIENT_ATTRIBUTES:
            hooks = attrgetter(_HTTP_CLIENT_ATTRIBUTES[module])(model).event_hooks["response"]
            if _watch_httpx_response not in hooks:  # Models share their clients.
                hooks.append(_watch_httpx_response)


def _watch_httpx_response(response: Any) -> None:  # noqa: ANN401 - of httpx or httpx2
    if watcher := CURRENT_WATCHER.get():
        watcher.note_headers(dict(response.headers))
        iter_raw = response.iter_raw
        response.iter_raw = lambda *args, **kwargs: _report_parts(iter_raw(*args, **kwargs), watcher)


def _watch_bedrock_response(response_dict: dict[str, Any], **_: object) -> None:
    watcher = CURRENT_WATCHER.get()
    body = response_dict["body"]
    if watcher and not isinstance(body, bytes):
        stream = body.stream
        body.stream = lambda *args, **kwargs: _report_parts(stream(*args, **kwargs), watcher)


def _report_parts(parts: Iterable[bytes], watcher: ResponseWatcher) -> Iterator[bytes]:
    for part in parts:
        watcher.note_bytes()
        yield part
