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
    """One source of runbooks or code. Set exactly one of `path`, `git` and `reader`."""

    model_config = ConfigDict(extra="forbid")

    path: str = Field(default="", description="A folder on this machine whose files are searched.")
    git: str = Field(
        default="", description="The URL of a Git repository, which Interlock fetches and searches."
    )
    ref: str = Field(
        default="",
        description="The branch, tag or commit of `git` that is read. If it is empty, the default branch is "
        "read.",
    )
    token_variable: str = Field(
        default="",
        description="The name of the environment variable that holds the access token for an https URL in "
        "`git`.",
    )
    folder: str = Field(
        default="",
        description="A subfolder of `path` or `git`. If it is set, only that subfolder is searched.",
    )
    kind: Literal["runbook", "iac"] | None = Field(
        default=None,
        description="Says that all files are runbooks (`runbook`) or infrastructure code (`iac`). If it is "
        "not set, the name of each file decides.",
    )
    include: list[str] = Field(
        default_factory=list,
        description="Patterns for the files to read, in which `*` matches within a name and `**` spans "
        "folders. If it is empty, the whole source is read.",
    )
    exclude: list[str] = Field(
        default_factory=list,
        description="Patterns for the files and folders to skip. They match at any depth and in any letter "
        "case.",
    )
    readers: list[str] = Field(
        default_factory=list,
        description="The groups whose members may see this source. If it is empty, everybody may, but a "
        "source with a `reader` then needs `everyone: true`.",
    )
    reader: str = Field(
        default="",
        description="Loads pages from another system: `confluence`, `notion`, `sharepoint`, or the full "
        "name of a llama-index reader class.",
    )
    settings: dict[str, JsonValue] = Field(
        default_factory=dict,
        description="The arguments of the `reader`, such as `base_url`. They are not masked, so put "
        "passwords and tokens in `secrets`.",
    )
    secrets: dict[str, str] = Field(
        default_factory=dict,
        description="Maps each secret argument of the `reader` to the environment variable that holds its "
        "value.",
    )
    everyone: bool = Field(
        default=False,
        description="Confirms that a source with a `reader` needs no `readers` list. It has no effect on "
        "other sources.",
    )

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
    """The embedding model, which lets a search find text by its meaning. A hosted model receives text with
    secrets masked.
    """

    model_config = ConfigDict(extra="forbid")

    provider: Provider = Field(
        default="local",
        description="`local` runs a model on this machine, and `none` searches by words only. The others "
        "call a hosted model.",
    )
    model: str = Field(
        default="",
        description="The name of the hosted model, which every hosted provider needs. `local` ignores it.",
    )
    url: str = Field(
        default="",
        description="The address of the provider's API, which `azure` needs. For the others, an empty value "
        "means their usual address.",
    )
    key_variable: str = Field(
        default="", description="The name of the environment variable that holds the provider's API key."
    )
    dimensions: int = Field(
        0,
        ge=0,
        le=8192,
        description="The length of the vectors of a hosted model. With 0, the model's own length is used.",
    )
    region: str = Field(
        default="",
        description="The cloud region in which the model is called. `bedrock` and `vertex` need it.",
    )
    project: str = Field(
        default="", description="The Google Cloud project in which the model is called. `vertex` needs it."
    )
    api_version: str = Field(
        "2024-10-21", description="The version of the Azure OpenAI API. Only `azure` uses it."
    )
    batch: int = Field(
        64, ge=1, le=256, description="The most texts that are sent to a hosted model in one request."
    )
    price_per_million_tokens: float = Field(
        0.0,
        ge=0,
        description="The model's price in US dollars. If you do not set it, the model's `input` price in "
        "`agent.prices` applies.",
    )


class ChromaSettings(LazyModel):
    """Where vectors are stored with `knowledge.vectors: chroma`. Set either `url` or `path`."""

    model_config = ConfigDict(extra="forbid")

    url: str = Field(
        default="",
        description="The address of a Chroma server that is queried. With PostgreSQL in `store.url`, all "
        "replicas then share one index.",
    )
    path: str = Field(
        default="",
        description="A folder to which the vectors are copied as a Chroma database, for other programs to "
        "use.",
    )
    token_variable: str = Field(
        default="",
        description="The name of the environment variable that holds the token for the server at `url`.",
    )


class KnowledgeSettings(LazyModel):
    """The runbooks and infrastructure code that Interlock searches."""

    model_config = ConfigDict(extra="forbid")

    folders: list[str] = Field(
        default_factory=list,
        description="Folders on this machine that are searched, and that everybody who may ask can see. To "
        "limit the files or the readers, use `sources`.",
    )
    sources: list[SourceSettings] = Field(default_factory=list)
    use_shipped_runbooks: bool = Field(
        default=True, description="Also search the general runbooks that come with Interlock, after your own."
    )
    git_refresh_seconds: float = Field(
        60,
        ge=0,
        description="The number of seconds between two fetches of each `git` source by a running process. "
        "With 0, it never fetches them again.",
    )
    reader_refresh_seconds: float = Field(
        3600,
        ge=0,
        description="The number of seconds between two fetches of each source with a `reader` by a running "
        "process. With 0, it never fetches them again.",
    )
    embedder: EmbedderSettings = Field(default_factory=lambda: EmbedderSettings.model_validate({}))
    model_dir: Path | None = Field(
        None,
        description="The folder (`--cache-dir`) into which the local embedding model was built; Interlock "
        "only reads it. If it is not set, the cache folder is used.",
    )
    vectors: Literal["auto", "exact", "chroma"] = Field(
        "auto",
        description="`auto` searches vectors with an embedded Chroma in the service, and compares all of "
        "them in commands. `exact` never uses Chroma, and `chroma` uses the location in `knowledge.chroma`.",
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
