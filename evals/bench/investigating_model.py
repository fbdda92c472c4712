"""A stand-in model that calls `investigate`. Without that call, a question reads nothing from the cluster."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module
from typing import Any


@contextmanager
def serve_model() -> Iterator[tuple[dict[str, Any], list[Any]]]:
    """Yield the `agent` settings, and the list that collects the model's requests after each investigation."""
    reply = import_module("tests.fakes.openai_server").Reply("Note: I found nothing.")
    investigating = import_module("tests.support.investigating")
    with investigating.serve_investigating_model(lambda _: reply) as server:
        model = {"url": server.url, "key_variable": "STUB_KEY", "api": "chat"}
        settings = {"model": "openai:stub", "max_seconds": 3600, "models": {"openai:stub": model}}
        yield settings, server.requests
