"""Embeddings from Ollama's `/api/embed`.

Plain HTTP is allowed only on this machine; a remote server needs HTTPS.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from interlock.core.errors import Unreachable
from interlock.index.embedding.hosted import EmbeddingApi, HostedModel, JsonEndpoint, parse_embedding_vectors
from interlock.index.embedding.request_limits import EmbeddingRequestLimits

URL = "http://127.0.0.1:11434"


class OllamaWire(JsonEndpoint):
    """The client for Ollama's `POST /api/embed`."""

    def request_embeddings(self, texts: Sequence[str]) -> list[list[float]]:
        """Return one vector per text."""
        response = self.http.post_json(self.url, {**self.extra_body, "input": list(texts), "truncate": True})
        if not isinstance(response, dict):
            raise Unreachable("the embedding model's answer has no `embeddings`")
        return parse_embedding_vectors(response.get("embeddings"))


def allowance(_: HostedModel) -> EmbeddingRequestLimits:
    """Return empty request limits, because Ollama accepts any number of texts and truncates them itself."""
    return EmbeddingRequestLimits()


def open_wire(model_config: HostedModel, **client_options: Any) -> EmbeddingApi:  # noqa: ANN401 - the client's own options
    """Create the Ollama client. If a key is set, it is sent as a bearer token, for a server behind a proxy."""
    base_url = (model_config.url or URL).rstrip("/")
    return OllamaWire.from_model(model_config, f"{base_url}/api/embed", client_options)
