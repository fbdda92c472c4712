"""Embeddings from Vertex AI's `:predict`.

The token is `key` if it is set, and otherwise comes from google-auth's default credentials.
"""

from __future__ import annotations

from collections.abc import Sequence
from importlib import import_module
from typing import Any
from urllib.parse import quote

from interlock.core.errors import BadInput, Unreachable
from interlock.core.extensions.extras import format_install_command
from interlock.index.embedding.hosted import (
    EmbeddingApi,
    HostedModel,
    JsonHttpClient,
    parse_embedding_vectors,
    require_provider_setting,
)
from interlock.index.embedding.request_limits import EmbeddingRequestLimits

_OAUTH_SCOPE = "https://www.googleapis.com/auth/cloud-platform"


class VertexWire:
    """The client for `POST .../models/MODEL:predict`.

    A token expires after an hour, so each request gets a current one.
    """

    def __init__(self, model_config: HostedModel, url: str, client_options: dict[str, Any]) -> None:
        self._model_config, self._url, self._client_options = model_config, url, client_options

    def request_embeddings(self, texts: Sequence[str]) -> list[list[float]]:
        """Return one vector per text."""
        body: dict[str, object] = {
            "instances": [{"content": text, "task_type": "RETRIEVAL_DOCUMENT"} for text in texts],
            "parameters": {"autoTruncate": True},
        }
        if self._model_config.dimensions:
            body["parameters"] = {"autoTruncate": True, "outputDimensionality": self._model_config.dimensions}
        token = self._model_config.key or _fetch_default_google_token()
        response = JsonHttpClient({"authorization": f"Bearer {token}"}, **self._client_options).post_json(
            self._url, body
        )
        try:
            return parse_embedding_vectors([row["embeddings"]["values"] for row in response["predictions"]])
        except KeyError, TypeError:
            raise Unreachable("the embedding model's answer has no `predictions` with vectors") from None


def allowance(model_config: HostedModel) -> EmbeddingRequestLimits:
    """Return the request limits of a Vertex AI model.

    A Gemini embedding model takes one text per request. The service truncates each text itself
    (`autoTruncate`).
    """
    return EmbeddingRequestLimits(
        max_texts=1 if model_config.model.startswith("gemini-") else 250, max_request_tokens=20_000
    )


def open_wire(model_config: HostedModel, **client_options: Any) -> EmbeddingApi:  # noqa: ANN401 - the client's own options
    """Create the Vertex AI client. The `url` setting replaces the region's default endpoint."""
    region, project = (
        require_provider_setting(model_config.region, "`region`"),
        require_provider_setting(model_config.project, "`project`"),
    )
    base_url = (model_config.url or f"https://{region}-aiplatform.googleapis.com").rstrip("/")
    model = quote(model_config.model, safe="")
    path = f"v1/projects/{quote(project)}/locations/{quote(region)}/publishers/google/models/{model}:predict"
    return VertexWire(model_config, f"{base_url}/{path}", dict(client_options))


def _fetch_default_google_token() -> str:
    try:
        load_default_credentials = import_module("google.auth").default
        request_class = import_module("google.auth.transport.requests").Request
    except ImportError:
        raise BadInput(
            "Vertex AI needs a token: google-auth is not installed",
            hint=f"{format_install_command('google.auth')}, or name a token's variable as key_variable",
        ) from None
    credentials, _ = load_default_credentials(scopes=[_OAUTH_SCOPE])
    credentials.refresh(request_class())
    return str(credentials.token)
