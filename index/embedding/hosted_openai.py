"""Embeddings from OpenAI's API and from compatible servers (vLLM, LiteLLM, LocalAI, TEI)."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any
from urllib.parse import urlsplit

from interlock.core.errors import Unreachable
from interlock.index.embedding.hosted import EmbeddingApi, HostedModel, JsonEndpoint, parse_embedding_vectors
from interlock.index.embedding.request_limits import EmbeddingRequestLimits

URL = "https://api.openai.com/v1"


class OpenAiWire(JsonEndpoint):
    """The client for OpenAI's `POST /embeddings`."""

    def request_embeddings(self, texts: Sequence[str]) -> list[list[float]]:
        """Return one vector per text, sorted by the `index` field of the response."""
        response = self.http.post_json(
            self.url, {**self.extra_body, "input": list(texts), "encoding_format": "float"}
        )
        try:
            sorted_rows = sorted(response["data"], key=lambda row: int(row["index"]))
            return parse_embedding_vectors([row["embedding"] for row in sorted_rows])
        except KeyError, TypeError, ValueError:
            raise Unreachable("the embedding model's answer has no `data` with vectors") from None


def allowance(model_config: HostedModel) -> EmbeddingRequestLimits:
    """Return OpenAI's request limits, or conservative limits for another server.

    Another server's operator sets its limits. TEI's 32 texts per request is the strictest of them.
    """
    if not model_config.url or urlsplit(model_config.url).hostname == urlsplit(URL).hostname:
        return EmbeddingRequestLimits(max_texts=2048, max_request_tokens=300_000, max_text_tokens=8192)
    return EmbeddingRequestLimits(max_texts=32, max_text_tokens=8192)


def open_wire(model_config: HostedModel, **client_options: Any) -> EmbeddingApi:  # noqa: ANN401 - the client's own options
    """Create the OpenAI client. If a key is set, it is sent as a bearer token."""
    base_url = (model_config.url or URL).rstrip("/")
    return OpenAiWire.from_model(model_config, f"{base_url}/embeddings", client_options)
