"""Embeddings from Amazon Bedrock, for Titan (one text per request) and Cohere models.

Requests use a Bedrock API key over HTTPS if one is set. Otherwise boto3 signs them.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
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

Invoke = Callable[[Mapping[str, object]], Any]


class BedrockWire:
    """The Bedrock embedding client. `invoke` sends one request body to the model."""

    def __init__(self, model_config: HostedModel, invoke: Invoke) -> None:
        self._model_config, self._invoke = model_config, invoke

    def request_embeddings(self, texts: Sequence[str]) -> list[list[float]]:
        """Return one vector per text."""
        try:
            if self._model_config.model.rpartition("cohere.")[1]:
                body = {"texts": list(texts), "input_type": "search_document", "truncate": "END"}
                return parse_embedding_vectors(self._invoke(body)["embeddings"])
            return parse_embedding_vectors(
                [self._invoke(self._build_titan_request_body(text))["embedding"] for text in texts]
            )
        except KeyError, TypeError:
            raise Unreachable("the embedding model's answer has no vectors") from None

    def _build_titan_request_body(self, text: str) -> dict[str, object]:
        dimension_fields = (
            {"dimensions": self._model_config.dimensions} if self._model_config.dimensions else {}
        )
        return {"inputText": text, **dimension_fields}


def allowance(model_config: HostedModel) -> EmbeddingRequestLimits:
    """Return the request limits of a Bedrock model.

    Cohere models before v4 reject a text that is too long before they apply `truncate`. Titan takes one text
    per request.
    """
    if not model_config.model.rpartition("cohere.")[1]:
        return EmbeddingRequestLimits(max_text_tokens=8192, max_text_characters=50_000)
    return EmbeddingRequestLimits(
        max_texts=96, max_text_characters=None if "embed-v4" in model_config.model else 2048
    )


def open_wire(model_config: HostedModel, **client_options: Any) -> EmbeddingApi:  # noqa: ANN401 - the client's own options
    """Create the Bedrock client. It uses HTTPS with the API key if there is one, and boto3 otherwise."""
    region = require_provider_setting(model_config.region, "`region`")
    if not model_config.key:
        return BedrockWire(model_config, _create_boto3_invoker(model_config.model, region))
    base_url = (model_config.url or f"https://bedrock-runtime.{region}.amazonaws.com").rstrip("/")
    http = JsonHttpClient(
        {"authorization": f"Bearer {model_config.key}", "accept": "application/json"}, **client_options
    )
    url = f"{base_url}/model/{quote(model_config.model, safe='')}/invoke"
    return BedrockWire(model_config, lambda body: http.post_json(url, body))


def _create_boto3_invoker(model: str, region: str) -> Invoke:
    def invoke_model(body: Mapping[str, object]) -> Any:  # noqa: ANN401 - JSON, checked by the caller
        try:
            session_class = import_module("boto3").Session  # threads cannot share the default session
            errors = import_module("botocore.exceptions")
        except ImportError:
            raise BadInput(
                "Bedrock without an API key needs boto3, which is not installed",
                hint=f"{format_install_command('boto3')}, or name a key's variable as key_variable",
            ) from None
        try:
            client = session_class().client("bedrock-runtime", region_name=region)
            response = client.invoke_model(modelId=model, body=json.dumps(body))
            return json.loads(response["body"].read())
        except (errors.BotoCoreError, errors.ClientError, ValueError) as error:
            raise Unreachable(f"Bedrock did not answer: {error}") from None

    return invoke_model
