"""Defines the `agent` section of the settings: which model answers, and how much one question may spend."""

from __future__ import annotations

import re
from typing import Literal

from pydantic import ConfigDict, Field, SecretStr, model_validator

from interlock.core.strict_model import LazyModel

BUILT_IN_MODEL = "built-in"
DEFAULT_READ_SECONDS = 120.0
CACHED_TOKEN_WEIGHT = 0.1
"""Most providers bill a token from their cache at a tenth of its price."""


class Price(LazyModel):
    """The price of a million tokens in US dollars, for a chat or embedding model identified by
    `provider:name`.

    The cost of a model without a price is reported as 'unknown', never as zero.
    """

    model_config = ConfigDict(extra="forbid", frozen=True)

    input: float = Field(ge=0, description="The price of a million tokens that are sent to the model.")
    output: float = Field(ge=0, description="The price of a million tokens that the model writes.")
    cached_input: float | None = Field(
        default=None,
        ge=0,
        description="The price of a million tokens that are read from the provider's cache. If it is not "
        "set, it is a tenth of `input` for Claude, GPT since 5 and Gemini since 2.5, and otherwise `input`.",
    )
    cache_write: float | None = Field(
        default=None,
        ge=0,
        description="The price of a million tokens that are written to the provider's cache. If it is not "
        "set, it is 1.25 times `input` for those models, and otherwise `input`.",
    )

    def fill_cache_prices(self, model_id: str) -> Price:
        """Add the provider's usual cache prices. A provider that charges nothing for writes reports none."""
        if not re.search(r"claude|gpt-[5-9]|gemini-(?:2\.5|[3-9])", model_id, re.IGNORECASE):
            return self
        usual_prices = {"cached_input": self.input * CACHED_TOKEN_WEIGHT, "cache_write": self.input * 1.25}
        return Price(**usual_prices | self.model_dump(exclude_none=True))


class ModelSettings(LazyModel):
    """The connection settings of one model. The name of the entry has the form `provider:name`."""

    model_config = ConfigDict(extra="forbid", frozen=True, hide_input_in_errors=True)

    name: str = Field(
        default="",
        description="The provider's name for the model. Set it if that differs from the name of this entry.",
    )
    url: str = Field(
        default="",
        pattern=r"^(https?://\S+)?$",
        description="The address of the model's API, such as a gateway or your own server. The key in the "
        "provider's usual variable is never sent there, so name a key in this entry.",
    )
    key_variable: str = Field(
        default="", description="The name of the environment variable that holds the API key."
    )
    key_file: str = Field(
        default="", description="The file that holds the API key. It is read again for each question."
    )
    login: Literal["key", "entra"] = Field(
        default="key",
        description="`key` sends an API key. `entra` sends a Microsoft Entra token instead, for Azure, Azure "
        "Databricks or a gateway at `url`.",
    )
    ca_file: str = Field(
        default="", description="A PEM file with the CA certificate that verifies the server."
    )
    client_certificate: str = Field(
        default="", description="A PEM file with the certificate that Interlock presents for mutual TLS."
    )
    client_key: str = Field(
        default="",
        description="A PEM file with the key of `client_certificate`. If it is empty, the key must be in the "
        "certificate's file.",
    )
    headers: dict[str, SecretStr] = Field(
        default_factory=dict,
        description="HTTP headers that are sent with each call, for example for a gateway.",
    )
    header_variables: dict[str, str] = Field(
        default_factory=dict,
        description="Maps the name of an HTTP header to the environment variable that holds its value.",
    )
    api: Literal["auto", "chat", "responses"] = Field(
        default="auto",
        description="The OpenAI API to call: Chat Completions (`chat`) or Responses (`responses`). With "
        "`auto`, Interlock chooses for the model.",
    )
    api_version: str = Field(
        default="", description="The version of the Azure OpenAI API. If it is empty, the v1 API is used."
    )
    region: str = Field(default="", description="The region in which Bedrock or Vertex AI is called.")
    profile: str = Field(default="", description="The AWS profile whose credentials call Bedrock.")
    project: str = Field(default="", description="The Google Cloud project in which Vertex AI is called.")
    base_model: str = Field(
        default="",
        description="The ID of the model behind a deployment, an ARN or an alias, from which Interlock "
        "learns what the model supports.",
    )
    effort: str = Field(
        default="",
        description="How much the model reasons, in the provider's terms, such as `low` or `high`.",
    )
    max_output_tokens: int | None = Field(
        default=None,
        ge=1,
        description="The most tokens that the model may write in one call. If it is not set, the limit "
        "depends on the provider and the model.",
    )
    max_tools: int | None = Field(
        default=None,
        ge=2,
        description="The most tools that the model is sent in full. It calls the others by name, through one "
        "of them. If it is not set, it is 12 for Ollama. Other models get the most used tools in full, in a "
        "list of about 12 kB.",
    )
    stream: bool = Field(
        default=True,
        description="Receive the model's reply piece by piece while it is written. Turn this off for a "
        "server that cannot stream.",
    )
    cache: bool = Field(
        default=True,
        description="Mark the prompt so that the provider can cache it, which makes later calls cheaper.",
    )

    @model_validator(mode="after")
    def _validate_credential_options(self) -> ModelSettings:
        if sum(map(bool, (self.key_variable, self.key_file, self.login == "entra"))) > 1:
            raise ValueError("set only one of key_variable, key_file and login: entra")
        if self.client_key and not self.client_certificate:
            raise ValueError("client_key needs client_certificate")
        return self


class AgentSettings(LazyModel):
    """The models that answer questions, and the limits of one question.

    `models` holds the address and login of each model. When a `max_` limit is reached, the question ends with
    the best partial answer.
    """

    model_config = ConfigDict(extra="forbid", frozen=True)

    model: str = Field(
        default="",
        description="The language model that answers, as `provider:name`. If it is empty, a question gets "
        "the fixed report.",
    )
    base_url: str = Field(
        default="",
        description="The API address of `model`, and of other models from the same provider that have no "
        "entry in `models`. A `url` in `models` overrides it.",
    )
    fallbacks: list[str] = Field(
        default_factory=list,
        description="The models, as `provider:name`, that are tried in this order when `model` fails.",
    )
    check_model: str = Field(
        default="",
        description="A cheaper model that checks the answers, as `provider:name`. If it is empty, the model "
        "that answers also checks.",
    )
    repair: bool = Field(
        default=True, description="Give the model one round to correct the sentences that fail the check."
    )
    advice: bool = Field(
        default=False,
        description="Ask the language model what each proposal will break, and show its concerns beside the "
        "card. Each proposal costs about as much as a question.",
    )
    read_pictures: bool = Field(
        default=False, description="Send screenshots to the model. Secrets in a picture cannot be masked."
    )
    models: dict[str, ModelSettings] = Field(default_factory=dict)
    retries: int = Field(
        default=2,
        ge=0,
        le=10,
        description="How often a call is repeated when the provider is busy. If you do not set it, a rate "
        "limit or an overload of the last available model is retried for a minute; a service waits "
        "longer for a rate limit.",
    )
    max_model_calls: int = Field(
        default=20, ge=1, le=100, description="The most calls to language models for one question."
    )
    max_tool_calls: int = Field(
        default=60,
        ge=1,
        le=200,
        description="The most tool calls, such as reads of objects or logs, for one question.",
    )
    max_tokens: int = Field(
        default=200_000,
        ge=1_000,
        description="The most input and output tokens of all calls for one question. If you do not set it, a "
        "token from the provider's cache counts as a tenth.",
    )
    max_cost_usd: float | None = Field(
        default=None,
        gt=0,
        description="The most US dollars that one question may cost; if it is not set, there is no such "
        "limit. Each model then needs an entry in `prices`.",
    )
    max_seconds: float = Field(
        default=600,
        gt=0,
        le=3600,
        description="The time limit of one whole question, in seconds. If you do not set it, a service that lacks CPU "
        "gets up to twice as long.",
    )
    call_seconds: float = Field(
        default=120,
        gt=0,
        le=600,
        description="The time limit of one model call, in seconds. If you do not set it, a call ends only "
        "when the model is silent for 120 seconds, or for half of a `max_seconds` that you set.",
    )
    context_seconds: float = Field(
        default=30,
        gt=0,
        le=1800,
        description="The time limit, in seconds, of the first runbook search and of each investigation. If you set "
        "`max_seconds` and not this, it is half of `max_seconds`, which is also its upper limit.",
    )
    source_seconds: float = Field(
        default=5,
        gt=0,
        le=900,
        description="The number of seconds for which an investigation waits for each reply from "
        "a log store, metric store or other source.",
    )
    questions_waiting: int = Field(
        default=60,
        ge=0,
        le=1_000,
        description="How many questions may wait for a model, in addition to the `questions_at_once` of "
        "`serve` or `slack`.",
    )
    context_tokens: int = Field(
        default=32_768,
        ge=2_048,
        description="The context size, in tokens, that is requested from Ollama (`num_ctx`); other providers "
        "ignore it. A larger size needs more memory.",
    )
    prices: dict[str, Price] = Field(default_factory=dict)
    daily_budget_usd: float | None = Field(
        default=None,
        gt=0,
        le=10_000,
        description="The most US dollars that all calls of language models may cost in a day (UTC). Each model "
        "then needs an entry in `prices`.",
    )
    alert_reserve_share: float = Field(
        default=0.2,
        ge=0,
        le=1,
        description="The last part of `daily_budget_usd`, which only the triage of alerts may use.",
    )

    @property
    def cached_token_weight(self) -> float:
        """How much a cached token counts toward `max_tokens`. In a limit that the user has set, it counts fully."""
        return 1.0 if "max_tokens" in self.model_fields_set else CACHED_TOKEN_WEIGHT

    @property
    def call_timeout(self) -> float:
        """The seconds for which a model may send nothing. The default leaves time for a fallback."""
        if "max_seconds" in self.model_fields_set and "call_seconds" not in self.model_fields_set:
            return self.max_seconds / 2
        return self.call_seconds

    @property
    def max_call_seconds(self) -> float:
        """The seconds after which a model call ends even if it is still producing."""
        return self.call_seconds if "call_seconds" in self.model_fields_set else self.max_seconds

    @property
    def read_seconds(self) -> float:
        """The time limit of work that waits for no model. The default of `max_seconds` is too long for that."""
        return self.max_seconds if "max_seconds" in self.model_fields_set else DEFAULT_READ_SECONDS

    @property
    def initial_read_seconds(self) -> float:
        """The time limit of the reads that code chooses for a model."""
        if "max_seconds" in self.model_fields_set and "context_seconds" not in self.model_fields_set:
            return self.max_seconds / 2
        return min(self.context_seconds, self.max_seconds / 2)

    def get_model_settings(self, name: str) -> ModelSettings:
        """Return the settings of a model, or the defaults if it has no entry."""
        return self.models.get(name) or ModelSettings()
