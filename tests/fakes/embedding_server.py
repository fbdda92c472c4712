"""Embedding services on loopback as their APIs speak: OpenAI, Azure OpenAI, Ollama, Vertex AI, Bedrock.

Strict about paths, keys and bodies, and about how much one request may hold; `refuse` makes the next requests fail with a status and headers.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

from tests.fakes.http_service import Reply, Request, served

from .embedders import Words

Json = dict[str, Any]
KEY = "key-of-the-test"
_VERTEX = re.compile(
    r"/v1/projects/p1/locations/eu1/publishers/google/models/(m1|gemini-embedding-001):predict"
)
_BEDROCK = re.compile(r"/model/(m1|cohere\.m1)/invoke")
_TOKEN = re.compile(r"[a-zA-Z]{1,4}|\d{1,3}|\S")


def tokens(*texts: str) -> int:
    """About as many as the vendors' tokenizers make: a few letters, or one character of another script."""
    return sum(len(_TOKEN.findall(text)) for text in texts)


def _is_too_much(path: str, body: Json) -> bool:
    """Whether the vendor refuses a request of this size."""
    if path == "/v1/embeddings":  # as text-embeddings-inference with its defaults
        return len(body["input"]) > 32
    if path.startswith("/openai/"):
        return len(body["input"]) > 2048 or tokens(*body["input"]) > 8192
    if path.endswith(":predict"):
        texts = [row["content"] for row in body["instances"]]
        return len(texts) > (1 if "/gemini-" in path else 250) or tokens(*texts) > 20_000
    if "inputText" in body:
        return tokens(body["inputText"]) > 8192 or len(body["inputText"]) > 50_000
    return "texts" in body and (len(body["texts"]) > 96 or any(len(text) > 2048 for text in body["texts"]))


@dataclass
class FakeEmbeddings:
    """The running server: where it is, what it was asked, what it shall refuse."""

    url: str
    texts: list[str] = field(default_factory=list)
    batches: list[int] = field(default_factory=list)
    refuse: list[tuple[int, dict[str, str]]] = field(default_factory=list)
    answer: Json | None = None
    dimensions: int = 8
    api_version: str = "2024-10-21"

    def vectors(self, texts: list[str]) -> list[list[float]]:
        """Not of unit length: scaling is the client's work."""
        self.texts += texts
        self.batches.append(len(texts))
        rows = Words(dimensions=self.dimensions).embed(texts)
        return [[float(value) * 3 for value in row] for row in rows]

    def answered(self, path: str, headers: dict[str, str], body: Json) -> tuple[int, Json]:
        """Status and document."""
        if _is_too_much(path, body):
            return _bad()
        bearer = headers.get("authorization") == f"Bearer {KEY}"
        if path == "/v1/embeddings":
            return self._openai(body, ok=bearer and body.get("model") == "m1")
        if path == f"/openai/deployments/m1/embeddings?api-version={self.api_version}":
            return self._openai(body, ok=headers.get("api-key") == KEY and "model" not in body)
        if path == "/api/embed":
            ok = body.get("model") == "m1" and isinstance(body.get("input"), list)
            return (200, {"model": "m1", "embeddings": self.vectors(body["input"])}) if ok else _bad()
        if _VERTEX.fullmatch(path):
            texts = [row["content"] for row in body["instances"]]
            rows = [{"embeddings": {"values": v, "statistics": {}}} for v in self.vectors(texts)]
            return (200, {"predictions": rows}) if bearer else _bad(401)
        if found := _BEDROCK.fullmatch(path):
            if not bearer:
                return _bad(403)
            if found[1] == "m1":
                return 200, {"embedding": self.vectors([body["inputText"]])[0], "inputTextTokenCount": 1}
            assert body["input_type"] == "search_document"
            return 200, {"embeddings": self.vectors(body["texts"]), "response_type": "embeddings_floats"}
        return _bad(404)

    def _openai(self, body: Json, *, ok: bool) -> tuple[int, Json]:
        if not ok or body.get("encoding_format") != "float" or any(not text for text in body["input"]):
            return _bad()
        self.dimensions = body.get("dimensions", self.dimensions)
        rows = [
            {"object": "embedding", "index": n, "embedding": v}
            for n, v in enumerate(self.vectors(body["input"]))
        ]
        # The API promises an index, not an order.
        return 200, {"object": "list", "data": rows[::-1], "model": "m1", "usage": {"prompt_tokens": 1}}


@contextmanager
def serving_embeddings() -> Iterator[FakeEmbeddings]:
    """Serve until the block ends."""
    fake = FakeEmbeddings("")

    def answer_request(request: Request) -> Reply:
        if fake.refuse:
            status, headers = fake.refuse.pop(0)
            return Reply.of({"error": {"message": "the test says so"}}, status, **headers)
        if fake.answer is not None:
            return Reply.of(fake.answer)
        return Reply.from_document(*fake.answered(request.target, dict(request.headers), request.json))

    with served(answer_request, methods=("POST",)) as fake.url:
        yield fake


def _bad(status: int = 400) -> tuple[int, Json]:
    return status, {"error": {"message": "not as the API wants it"}}
