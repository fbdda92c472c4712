"""Builds the knowledge sources, the embedder and the vector store from the settings.

Nothing is opened before it is used.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.layout import RefreshIntervals
from interlock.tools.knowledge.library import KnowledgeOptions
from interlock.tools.knowledge.settings import KnowledgeSettings, SourceSettings

if TYPE_CHECKING:
    from sqlalchemy import Engine

    from interlock.index.chunks import RedactText
    from interlock.index.embedding import Embedder
    from interlock.index.store.remote import VectorStore
    from interlock.index.store.shared_location import SharedIndexes


_OFFLINE_PROVIDERS = ("local", "none")
"""Embedding providers that send no data off this machine."""
_SOURCE_LABEL_KEYS = (
    "base_url",
    "space_key",
    "bucket",
    "prefix",
    "owner",
    "repo",
    "drive_id",
    "folder_id",
    "sharepoint_site_name",
)
"""Reader settings that identify a source in messages and policies."""


def build_knowledge_sources(settings: KnowledgeSettings) -> list[KnowledgeSource]:
    """Return the sources that the settings configure for searching."""
    folder_sources = [KnowledgeSource(Path(folder).expanduser()) for folder in settings.folders]
    return [
        replace(source, shared=True)
        for source in dict.fromkeys([*folder_sources, *map(_build_source_from_settings, settings.sources)])
    ]


def build_knowledge_options(
    settings: KnowledgeSettings,
    clean: RedactText,
    rules: str,
    cache_dir: Path,
    environment: Mapping[str, str],
    may_embed: Callable[[str, str], bool] = lambda _provider, _source: True,
    database: Engine | None = None,
) -> KnowledgeOptions:
    """Build the options for reading, caching and embedding sources.

    `may_embed` decides whether a provider may receive a source's text. Replicas share their index if
    Interlock's `database` is PostgreSQL and the vectors are on a Chroma server.
    """
    configured_provider = settings.embedder.provider
    hosted_provider = "" if configured_provider in _OFFLINE_PROVIDERS else configured_provider
    return KnowledgeOptions(
        clean,
        rules,
        cache_dir,
        lambda: _open_embedding_model(settings, clean, cache_dir, environment),
        lambda source, model: _open_remote_vector_store(settings, source, model, environment),
        hosted_provider,
        lambda source: may_embed(hosted_provider, source),
        _build_shared_indexes(settings, database),
        use_embedded_chroma=settings.vectors != "exact",
        refresh=RefreshIntervals(settings.git_refresh_seconds, settings.reader_refresh_seconds),
    )


def _build_shared_indexes(settings: KnowledgeSettings, database: Engine | None) -> SharedIndexes | None:
    if settings.vectors != "chroma" or not settings.chroma.url:
        return None
    if database is None or database.dialect.name != "postgresql":
        return None
    from interlock.index.store.shared_location import SharedIndexes

    return SharedIndexes(database)


def _build_source_from_settings(source: SourceSettings) -> KnowledgeSource:
    from interlock.index.git import Remote as GitRemote

    if source.reader:
        return _build_remote_reader_source(source)
    git_remote = GitRemote(source.git, source.ref, source.token_variable) if source.git else None
    path = Path(source.git) if git_remote else Path(source.path).expanduser() / source.folder
    return KnowledgeSource(
        path,
        source.kind,
        tuple(source.include),
        tuple(source.exclude),
        tuple(source.readers),
        git_remote,
        source.folder if git_remote else "",
    )


def _build_remote_reader_source(source: SourceSettings) -> KnowledgeSource:
    from interlock.index.documents.model import RemoteSourceConfig

    label_parts = [str(source.settings[key]) for key in _SOURCE_LABEL_KEYS if source.settings.get(key)]
    label = " ".join([source.reader, *label_parts])
    remote = RemoteSourceConfig(source.reader, source.settings, source.secrets, label)
    return KnowledgeSource(
        Path(label),
        source.kind,
        tuple(source.include),
        tuple(source.exclude),
        tuple(source.readers),
        remote=remote,
    )


def _open_embedding_model(
    settings: KnowledgeSettings, clean: RedactText, cache_dir: Path, environment: Mapping[str, str]
) -> tuple[Embedder | None, str]:
    """Return the embedding model and '', or None and the reason why the model is missing.

    If embedding is turned off, the result is None and ''.
    """
    embedder_settings = settings.embedder
    if embedder_settings.provider == "none":
        return None, ""
    if embedder_settings.provider == "local":
        from interlock.index.embedding.local import MissingLocalModel, open_local_embedder

        embedder = open_local_embedder(settings.model_dir or cache_dir)
        return (
            (None, f"{embedder.reason}: {embedder.hint}")
            if isinstance(embedder, MissingLocalModel)
            else (embedder, "")
        )
    from interlock.index.embedding.hosted import HostedModel, open_hosted_embedder

    hosted_model = HostedModel(
        provider=embedder_settings.provider,
        model=embedder_settings.model,
        url=embedder_settings.url,
        key=environment.get(embedder_settings.key_variable, "") if embedder_settings.key_variable else "",
        dimensions=embedder_settings.dimensions,
        region=embedder_settings.region,
        project=embedder_settings.project,
        api_version=embedder_settings.api_version,
        batch=embedder_settings.batch,
    )
    return open_hosted_embedder(hosted_model, clean), ""


def _open_remote_vector_store(
    settings: KnowledgeSettings, source: str, model: str, environment: Mapping[str, str]
) -> VectorStore | None:
    if settings.vectors != "chroma":
        return None
    from interlock.index.store.chroma import create_chroma_mirror

    chroma = settings.chroma
    token = environment.get(chroma.token_variable, "") if chroma.token_variable else ""
    return create_chroma_mirror(source, model, url=chroma.url, path=chroma.path, token=token)
