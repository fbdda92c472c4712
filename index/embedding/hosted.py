"""The code that all hosted embedding models share. Each provider has a small module for its wire format.

Threat: a secret in a page or a question is sent to a third party.

Mechanism: every text is redacted here just before it is sent, even if it was redacted earlier.

Guarantee: the caller gets one unit vector per text, in order, or `Unreachable` is raised.

Questions and pages are embedded in the same way. The models' separate query modes are not used.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from importlib import import_module
from typing import TYPE_CHECKING, Any, Protocol, Self
from urllib.parse import urlsplit

from interlock.core.errors import BadInput, Unreachable
from interlock.core.http.outbound import HttpRefused, OutboundClient
from interlock.index.embedding.request_limits import EmbeddingRequestLimits

if TYPE_CHECKING:
    from interlock.index.embedding import Vectors

PROVIDERS = ("openai", "azure", "ollama", "bedrock", "vertex")
_TIMEOUT_SECONDS = 60.0
_EMPTY_TEXT_PLACEHOLDER = "(empty)"  # providers refuse an empty text


@dataclass(frozen=True)
class HostedModel:
    """The configuration of a hosted embedding model.

    `key` never appears in the repr. A `dimensions` of 0 means the model's default length.
    """

    provider: str
    model: str
    url: str = ""
    key: str = ""
    dimensions: int = 0
    region: str = ""
    project: str = ""
    api_version: str = ""
    batch: int = 64

    def __repr__(self) -> str:
        return f"Service({self.provider}, {self.model}, {self.url})"


class EmbeddingApi(Protocol):
    """The client for one provider's embedding API."""

    def request_embeddings(self, texts: Sequence[str]) -> list[list[float]]:
        """Return one vector per text, in order. The vectors need not be of unit length."""


class HostedEmbedder:
    """An embedder that calls a hosted provider."""

    def __init__(
        self,
        model_config: HostedModel,
        api: EmbeddingApi,
        redact: Callable[[str], str],
        limits: EmbeddingRequestLimits,
    ) -> None:
        self._model_config = model_config
        self._api = api
        self._limits = limits
        self._redact = redact

    @property
    def id(self) -> str:
        """An ID made of the provider, the host or region, the model and the vector length."""
        model_config = self._model_config
        host_or_region = urlsplit(model_config.url).netloc or model_config.region
        return f"{model_config.provider}:{host_or_region}:{model_config.model}:{model_config.dimensions or 'own'}"

    @property
    def dimensions(self) -> int:
        """The length of each vector. If it is not configured, one request to the model determines it."""
        return self._model_config.dimensions or self._detected_dimensions

    @cached_property
    def _detected_dimensions(self) -> int:
        return len(self._api.request_embeddings(["how long is a vector?"])[0])

    def embed(self, texts: Sequence[str]) -> Vectors:
        """Return one unit-length vector per text.

        Raises Unreachable if the model cannot be reached or returns invalid vectors.
        """
        import numpy as np

        prepared_texts = [
            self._limits.truncate_text(self._redact(text).strip()) or _EMPTY_TEXT_PLACEHOLDER
            for text in texts
        ]
        rows = [
            row
            for batch in self._limits.split_into_batches(prepared_texts, self._model_config.batch)
            for row in self._request_batch_vectors(batch)
        ]
        vectors = np.array(rows, np.float32).reshape(len(texts), -1) if rows else np.zeros((0, 1), np.float32)
        norms = np.linalg.norm(vectors, axis=1, keepdims=True)
        if not np.isfinite(vectors).all() or (norms == 0).any():
            raise Unreachable(f"{self.id} answered vectors without a direction")
        return np.asarray(vectors / norms, np.float32)

    def _request_batch_vectors(self, texts: Sequence[str]) -> list[list[float]]:
        rows = self._api.request_embeddings(texts)
        expected_dimensions = self._model_config.dimensions or len(rows[0] if rows else ())
        if len(rows) != len(texts) or any(len(row) != expected_dimensions for row in rows):
            raise Unreachable(
                f"{self.id} answered {len(rows)} vectors for {len(texts)} texts, or not of {expected_dimensions} numbers",
                hint="check `knowledge.embedder` model and dimensions",
            )
        return rows


def open_hosted_embedder(
    model_config: HostedModel,
    redact: Callable[[str], str],
    **client_options: Any,  # noqa: ANN401 - the client's own options
) -> HostedEmbedder:
    """Create the embedder for a configured hosted model, without sending any request.

    `redact` is applied to every text. `client_options` are passed to the HTTP client.

    Raises BadInput if the provider is unknown, or if a setting that it needs is missing.
    """
    if model_config.provider not in PROVIDERS:
        raise BadInput(
            f"unknown embedding provider {model_config.provider!r}", hint=f"one of {', '.join(PROVIDERS)}"
        )
    if not model_config.model:
        raise BadInput(f"knowledge.embedder: {model_config.provider} needs a model")
    provider_module = import_module(f"interlock.index.embedding.hosted_{model_config.provider}")
    return HostedEmbedder(
        model_config,
        provider_module.open_wire(model_config, **client_options),
        redact,
        provider_module.allowance(model_config),
    )


class JsonHttpClient:
    """Sends JSON in POST requests, with the retries and limits of `OutboundClient`."""

    def __init__(self, headers: Mapping[str, str], **client_options: Any) -> None:  # noqa: ANN401 - the client's own options
        self._keys = [value.rpartition(" ")[2] for value in headers.values()]
        self._client = OutboundClient(
            headers=headers, **{"timeout_seconds": _TIMEOUT_SECONDS, **client_options}
        )

    def post_json(self, url: str, body: Mapping[str, object]) -> Any:  # noqa: ANN401 - JSON, checked by the provider's file
        """Post a JSON body and return the parsed response.

        Raises Unreachable if there is no response or it is not JSON.
        """
        try:
            response_body = self._client.post(url, json.dumps(body).encode())
        except HttpRefused as refusal:
            raise HttpRefused(self._describe_refusal(refusal), refusal.status, refusal.body) from None
        try:
            return json.loads(response_body)
        except ValueError, RecursionError:
            raise Unreachable(f"{urlsplit(url).netloc} did not answer JSON") from None

    def _describe_refusal(self, refusal: HttpRefused) -> str:
        """Add the provider's redacted reason. That of a refused login can quote a part of the key."""
        from interlock.core.redaction import Redactor

        if refusal.status == 401 or not refusal.body:
            return refusal.message
        reason = Redactor(own_secrets=self._keys).clean_text(refusal.body.decode(errors="replace"))
        return f"{refusal.message} ({' '.join(reason[:300].split())})"


@dataclass(frozen=True)
class JsonEndpoint:
    """An endpoint that takes the model's name in the body, and the key, if one is set, as a bearer token."""

    url: str
    http: JsonHttpClient
    extra_body: dict[str, object]

    @classmethod
    def from_model(cls, model_config: HostedModel, url: str, client_options: Mapping[str, Any]) -> Self:
        headers = {"authorization": f"Bearer {model_config.key}"} if model_config.key else {}
        extra_body: dict[str, object] = {"model": model_config.model}
        if model_config.dimensions:
            extra_body["dimensions"] = model_config.dimensions
        return cls(url, JsonHttpClient(headers, **client_options), extra_body)


def parse_embedding_vectors(rows: object) -> list[list[float]]:
    """Validate a provider's vectors and return them as lists of floats.

    Raises Unreachable if `rows` is not a list of vectors.
    """
    if isinstance(rows, list) and all(isinstance(row, list) and row for row in rows):
        try:
            return [[float(component) for component in row] for row in rows]
        except TypeError, ValueError:
            pass
    raise Unreachable("the embedding model answered something that is no list of vectors")


def require_provider_setting(value: str, setting_description: str) -> str:
    """Return the value of a required setting. Raises BadInput if it is empty."""
    if not value:
        raise BadInput(
            f"the embedding provider needs {setting_description}",
            hint="see `knowledge.embedder` in the settings",
        )
    return value
