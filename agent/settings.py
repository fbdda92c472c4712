"""Defines the `agent` section of the settings: which model answers, and how much one question may spend."""

from __future__ import annotations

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

    input: float = Field(ge=0)
    output: float = Field(ge=0)
    cached_input: float | None = Field(
        default=None, ge=0, description="price of tokens read from the cache; unset: the input price"
    )
    cache_write: float | None = Field(
        default=None, ge=0, description="price of tokens written to the cache; unset: the input price"
    )


class ModelSettings(LazyModel):
    """The connection settings of one model, identified by `provider:name`.

    A model with a `url` receives only the key that is named here.
    """

    model_config = ConfigDict(extra="forbid", frozen=True, hide_input_in_errors=True)

    name: str = Field(
        default="",
        description="the provider's name for the model, if it differs from the `name` part of the key",
    )
    url: str = Field(default="", pattern=r"^(https?://\S+)?$")
    key_variable: str = Field(default="", description="the environment variable that contains the API key")
    key_file: str = Field(
        default="", description="the file that contains the API key; read for each question"
    )
    login: Literal["key", "entra"] = "key"
    ca_file: str = Field(default="", description="the CA certificate that verifies the server")
    client_certificate: str = Field(default="", description="a PEM file")
    client_key: str = Field(default="", description="a PEM file, where the certificate's file lacks the key")
    headers: dict[str, SecretStr] = Field(default_factory=dict)
    header_variables: dict[str, str] = Field(
        default_factory=dict, description="headers whose values are in these environment variables"
    )
    api: Literal["auto", "chat", "responses"] = Field(default="auto", description="which OpenAI API to use")
    api_version: str = Field(default="", description="the Azure OpenAI API version; unset: its v1 API")
    region: str = Field(default="", description="the Bedrock or Vertex AI region")
    profile: str = Field(default="", description="the AWS profile")
    project: str = Field(default="", description="the Google Cloud project")
    base_model: str = Field(default="", description="the model behind a Bedrock ARN")
    effort: str = Field(
        default="", description="the reasoning effort, in the provider's terms, such as low or high"
    )
    max_output_tokens: int | None = Field(default=None, ge=1)
    stream: bool = True
    cache: bool = Field(default=True, description="mark the prompt for the provider's cache")

    @model_validator(mode="after")
    def _validate_credential_options(self) -> ModelSettings:
        if sum(map(bool, (self.key_variable, self.key_file, self.login == "entra"))) > 1:
            raise ValueError("set only one of key_variable, key_file and login: entra")
        if self.client_key and not self.client_certificate:
            raise ValueError("client_key needs client_certificate")
        return self


class AgentSettings(LazyModel):
    """The models that answer questions, and the limits of one question.

    `model` and `fallbacks` have the form `provider:name`. An empty `model` selects the built-in model.
    `models` holds the address and login of each model. `base_url` is the address of `model`, and of fallbacks
    from the same provider that have no entry in `models`.

    When a `max_` limit is reached, the question ends with the best partial answer. `context_tokens` is the
    context size requested from Ollama (`num_ctx`); a larger size needs more memory.
    """

    model_config = ConfigDict(extra="forbid", frozen=True)

    model: str = ""
    base_url: str = ""
    fallbacks: list[str] = Field(default_factory=list)
    check_model: str = Field(
        default="", description="a cheaper model for checking answers; unset: the model that answers"
    )
    repair: bool = Field(
        default=True, description="give the model one round to correct sentences that fail the check"
    )
    read_pictures: bool = Field(
        default=False, description="send screenshots to the model; they cannot be redacted"
    )
    models: dict[str, ModelSettings] = Field(default_factory=dict)
    retries: int = Field(
        default=2,
        ge=0,
        le=10,
        description="retries of a call that a busy provider rejected; unset: the last model's rate limit is "
        "retried for a minute",
    )
    max_model_calls: int = Field(default=20, ge=1, le=100)
    max_tool_calls: int = Field(default=60, ge=1, le=200)
    max_tokens: int = Field(
        default=200_000,
        ge=1_000,
        description="input and output tokens of all calls; unset: a token from the provider's cache counts a tenth",
    )
    max_cost_usd: float | None = Field(default=None, gt=0)
    max_seconds: float = Field(default=600, gt=0, le=3600)
    call_seconds: float = Field(
        default=120,
        gt=0,
        le=600,
        description="time limit of one model call; unset: only silence ends a call, after 120 seconds "
        "or half of a max_seconds that you set",
    )
    context_seconds: float = Field(
        default=30,
        gt=0,
        le=1800,
        description="time limit of the reads before the first model request; unset: half of a max_seconds that you set",
    )
    source_seconds: float = Field(
        default=5,
        gt=0,
        le=900,
        description="how long the first reads of a question wait for each reply of a log, metric or other source",
    )
    questions_waiting: int = Field(
        default=60,
        ge=0,
        le=1_000,
        description="questions that may wait for a model, in addition to a surface's questions_at_once",
    )
    context_tokens: int = Field(default=32_768, ge=2_048)
    prices: dict[str, Price] = Field(default_factory=dict)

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
        """The time limit of the reads before the first model request."""
        if "max_seconds" in self.model_fields_set and "context_seconds" not in self.model_fields_set:
            return self.max_seconds / 2
        return min(self.context_seconds, self.max_seconds / 2)

    def get_model_settings(self, name: str) -> ModelSettings:
        """Return the settings of a model, or the defaults if it has no entry."""
        return self.models.get(name) or ModelSettings()
