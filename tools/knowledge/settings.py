"""Settings for the knowledge sources, their permitted readers, and the embedding model."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path
from typing import Literal

from pydantic import ConfigDict, Field, JsonValue, model_validator

from interlock.core.strict_model import LazyModel

_SECRET_KEY_PATTERN = re.compile(r"(?:password|secret|token|api_key)$", re.IGNORECASE)
Provider = Literal["local", "none", "openai", "azure", "ollama", "bedrock", "vertex"]


class SourceSettings(LazyModel):
    """One knowledge source: a folder, a Git repository, or remote pages that a llama-index `reader` loads.

    `readers` lists the groups that may see the source; if it is empty, everyone may. A source with a `reader`
    must set either `readers` or `everyone: true`. `settings` holds the reader's arguments. `secrets` maps
    each secret argument to the environment variable that holds its value.
    """

    model_config = ConfigDict(extra="forbid")

    path: str = ""
    git: str = ""
    ref: str = ""
    token_variable: str = ""
    folder: str = ""
    kind: Literal["runbook", "iac"] | None = None
    include: list[str] = Field(default_factory=list)
    exclude: list[str] = Field(default_factory=list)
    readers: list[str] = Field(default_factory=list)
    reader: str = ""
    settings: dict[str, JsonValue] = Field(default_factory=dict)
    secrets: dict[str, str] = Field(default_factory=dict)
    everyone: bool = False

    @model_validator(mode="after")
    def _validate_source_fields(self) -> SourceSettings:
        if [bool(self.path), bool(self.git), bool(self.reader)].count(True) != 1:
            raise ValueError("a source has either a path, git or a reader, and only one of them")
        if self.reader and bool(self.readers) == self.everyone:
            raise ValueError("a source with a reader says who may see it: `readers`, or `everyone: true`")
        if exposed_secret_key := next(
            (key for key, value in self.settings.items() if _is_secret_setting(key, value)), ""
        ):
            raise ValueError(
                f"`settings` are shown; put {exposed_secret_key} into a variable: `secrets: {{{exposed_secret_key}: VARIABLE}}`"
            )
        if not self.reader and (self.settings or self.secrets):
            raise ValueError("`settings` and `secrets` are those of a reader")
        return self


def _is_secret_setting(key: str, value: JsonValue) -> bool:
    """Return whether a reader argument holds a non-empty string and its name marks it as a secret.

    The name must end in `password`, `secret`, `token` or `api_key`, so a name like `token_path` does not
    count.
    """
    return isinstance(value, str) and bool(value and _SECRET_KEY_PATTERN.search(key))


class EmbedderSettings(LazyModel):
    """Settings of the embedding model.

    A hosted model receives redacted text. `key_variable` is the environment variable that holds its API key.
    """

    model_config = ConfigDict(extra="forbid")

    provider: Provider = "local"
    model: str = ""
    url: str = ""
    key_variable: str = ""
    dimensions: int = Field(0, ge=0, le=8192)
    region: str = ""
    project: str = ""
    api_version: str = Field("2024-10-21", description="the Azure OpenAI API version")
    batch: int = Field(64, ge=1, le=256, description="maximum number of texts in one request")
    price_per_million_tokens: float = Field(
        0.0, ge=0, description="US dollars; when it is not set, the model's `input` in agent.prices"
    )


class ChromaSettings(LazyModel):
    """The location of Chroma: either a server at `url`, which is queried, or a folder at `path`, which is a
    copy for others to use.

    With a server, and PostgreSQL in `store.url`, replicas share one index.
    """

    model_config = ConfigDict(extra="forbid")

    url: str = ""
    path: str = ""
    token_variable: str = ""


class KnowledgeSettings(LazyModel):
    """Settings of the knowledge base.

    `folders` and `sources` hold runbooks and infrastructure code. The shipped runbooks are searched after
    them.
    """

    model_config = ConfigDict(extra="forbid")

    folders: list[str] = Field(default_factory=list)
    sources: list[SourceSettings] = Field(default_factory=list)
    use_shipped_runbooks: bool = True
    git_refresh_seconds: float = Field(
        60, ge=0, description="how often a running process fetches each `git` source; 0: never"
    )
    reader_refresh_seconds: float = Field(
        3600, ge=0, description="how often a running process fetches each source with a `reader`; 0: never"
    )
    embedder: EmbedderSettings = Field(default_factory=lambda: EmbedderSettings.model_validate({}))
    model_dir: Path | None = Field(
        None, description="the --cache-dir that the local embedding model was built into; only read"
    )
    vectors: Literal["auto", "exact", "chroma"] = Field(
        "auto",
        description="`auto`: embedded Chroma in the service, exact search in commands; `exact`: no Chroma; `chroma`: see `chroma`",
    )
    chroma: ChromaSettings = Field(default_factory=ChromaSettings)

    @model_validator(mode="after")
    def _require_chroma_url_or_path(self) -> KnowledgeSettings:
        if self.vectors == "chroma" and bool(self.chroma.url) == bool(self.chroma.path):
            raise ValueError("vectors: chroma needs chroma.url or chroma.path")
        return self


def list_source_secret_values(settings: KnowledgeSettings, environment: Mapping[str, str]) -> list[str]:
    """Return the secret values of the sources that have at least eight characters, for the redactor.

    A server may print a secret that it received.
    """
    variable_names = {
        name for source in settings.sources for name in (*source.secrets.values(), source.token_variable)
    }
    values = (environment.get(name, "") for name in sorted(variable_names))
    return [value for value in values if len(value) > 7]
