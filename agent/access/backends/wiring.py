"""Opens the store, the knowledge base, and the backends that are also used without a runtime."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NoReturn

from interlock.core.audit.log import AuditLog
from interlock.core.errors import StoreFailed
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.core.store import Store, open_configured_store
from interlock.replay.manifest import Replay
from interlock.tools.iac.repositories.evaluation_setups import EvaluationSetups
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.iac.terraform.workspaces import Workspaces
from interlock.tools.knowledge import factory
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.settings import KnowledgeSettings


class UnavailableStore(Store):
    """A placeholder for a store that could not be opened.

    Every use raises the original error, so reads of data sources can continue and report that nothing was
    stored.
    """

    def __init__(self, open_error: StoreFailed) -> None:
        self._open_error = open_error

    def write(self) -> NoReturn:
        """Raise StoreFailed with the error that occurred when the store was opened."""
        raise StoreFailed(self._open_error.message, hint=self._open_error.hint)

    def read(self, *, streams_rows: bool = False) -> NoReturn:
        self.write()

    def close(self) -> None:
        """Do nothing, because no database is open."""


def open_store_or_placeholder(settings: Settings, state_dir: Path) -> tuple[Store, str]:
    """Open the store and return it with ''. If opening fails, return an `UnavailableStore` and the error
    message.
    """
    try:
        return open_configured_store(settings, state_dir), ""
    except StoreFailed as error:
        return UnavailableStore(error), error.message


def open_terraform_workspaces(settings: Settings, environment: Mapping[str, str], store: Store) -> Workspaces:
    """Return the configured Terraform workspaces. Nothing is read yet."""
    terraform_settings = settings.get_section(TerraformSettings)
    workspaces = Workspaces(terraform_settings, environment, store=store)
    if not terraform_settings.module_sources:
        return workspaces
    from interlock.tools.sources.upstream.settings import UpstreamSettings

    return replace(workspaces, upstream=settings.get_section(UpstreamSettings))


def open_knowledge_base(
    settings: Settings,
    replay: Replay | None,
    extra_folders: Sequence[Path],
    redactor: Redactor,
    cache_dir: Path,
    environment: Mapping[str, str] | None = None,
    may_embed: Callable[[str, str], bool] = lambda _provider, _source: True,
    store: Store | None = None,
    audit: AuditLog | None = None,
) -> KnowledgeBase:
    """Open the knowledge base over `extra_folders`, the configured folders, a replay's code and the shipped
    runbooks, in that order.

    With a replay, only the configured folders that hold runbooks are used, because the replay's own code
    describes the recorded cluster.
    """
    knowledge_settings = settings.get_section(KnowledgeSettings)
    database = None if store is None or isinstance(store, UnavailableStore) else store.engine
    configured_sources = [
        folder.inherit_exclusions(settings.withheld.exclusions)
        for folder in factory.build_knowledge_sources(knowledge_settings)
        if not replay or folder.holds_runbooks
    ]
    extra_sources = [
        _build_extra_source(path, configured_sources).inherit_exclusions(settings.withheld.exclusions)
        for path in dict.fromkeys(extra_folders)
    ]
    replay_code_sources = [KnowledgeSource(replay.iac, "iac")] if replay and replay.iac else []
    options = factory.build_knowledge_options(
        knowledge_settings,
        redactor.copy_for_origin("file").clean_text,
        redactor.cache_key,
        cache_dir,
        environment or {},
        may_embed,
        database,
    )
    # Without the database the marker key is random, so no other process could use what this one stores.
    options = replace(options, read_only=isinstance(store, UnavailableStore))
    setups = EvaluationSetups(
        settings, environment or {}, cache_dir, audit, redactor, can_fetch=replay is None
    )
    options = replace(options, setups=setups)
    return KnowledgeBase(
        [
            *extra_sources,
            *(folder for folder in configured_sources if folder not in extra_sources),
            *replay_code_sources,
        ],
        means=options,
        use_shipped_runbooks=knowledge_settings.use_shipped_runbooks,
    )


def _build_extra_source(folder: Path, configured_sources: Sequence[KnowledgeSource]) -> KnowledgeSource:
    """Build the source of a workspace or a named folder. It hides what the configured sources in it exclude."""
    local_sources = (source for source in configured_sources if not source.git and not source.remote)
    return KnowledgeSource(folder).inherit_exclusions(
        (source.path, source.exclude)
        for source in local_sources
        if source.path.resolve().is_relative_to(folder.resolve())
    )
