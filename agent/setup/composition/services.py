"""Holds the components of an open Interlock instance: settings, store, clusters, backends, redactor and
policy.

Code that `Runtime` calls takes `Services`, so it never needs to import the runtime. Expensive components are
opened on first use.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache, cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from interlock.agent.access.backends.wiring import open_terraform_workspaces
from interlock.agent.access.clusters.connections import REPLAY_CLUSTER, Clusters
from interlock.agent.access.source_contract.interface import QuestionScope, SourceInterface
from interlock.agent.access.source_contract.registry import SourceModule
from interlock.agent.answers.turns import Conversations
from interlock.agent.investigation.sharing.cache import SharedCalls
from interlock.agent.settings import AgentSettings
from interlock.core.audit import AuditLog
from interlock.core.clock import Clock, SystemClock
from interlock.core.evidence.model import Evidence
from interlock.core.identity import Principal
from interlock.core.identity.people import IdentityMap
from interlock.core.identity.settings import IdentitySettings
from interlock.core.messaging.channel_members import ChannelMembers
from interlock.core.policy import Policy
from interlock.core.policy.budgets import Budgets
from interlock.core.policy.egress import Origins
from interlock.core.policy.settings import PolicySettings
from interlock.core.policy.unredacted_search import RedactionSettings
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.core.store import Store
from interlock.core.store.evidence import EvidenceStore
from interlock.core.store.typed_values import TypedValueStore
from interlock.replay.manifest import Replay
from interlock.tools.analysis.fleet.survey import Fleet
from interlock.tools.analysis.sql.inputs import OwnRecords
from interlock.tools.hidden_values import HiddenValues
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.registry import ToolDependencies, ToolRunner
from interlock.tools.tool import Tool

if TYPE_CHECKING:
    from collections.abc import Callable

    from langchain.agents.middleware import AgentMiddleware
    from langchain_core.language_models import BaseChatModel

    from interlock.approvals.bootstrap import Approvals
    from interlock.approvals.tasks.requests.bound_request import SeenTarget
    from interlock.core.clusters.reader import ClusterReads
    from interlock.core.policy.source_access import SourceAccess, SourcesByRepository
    from interlock.index.code.snapshots import CodeSnapshot
    from interlock.replay.demo.cluster import DemoCluster
    from interlock.tools.analysis.sql.tables.table import Table
    from interlock.tools.sources.platforms.sources import Platforms
    from interlock.tools.tool import Context

_BACKEND_LOCK = threading.RLock()
"""Keeps parallel tool calls from opening the same backends twice."""


@dataclass(frozen=True, eq=False, repr=False)
class Services:
    """The open backends and stores.

    `principal` is the user for questions that name none. `audit` uses the machine's clock even on a replay,
    because it records when a user asked. `store_problem` says why the store cannot be used, and is '' if the
    store works. `demo` is set in the demo, whose settings name it as their only cluster.
    """

    settings: Settings
    principal: Principal
    environment: Mapping[str, str]
    replay: Replay | None
    store: Store
    store_problem: str
    audit: AuditLog
    state_dir: Path
    clusters: Clusters
    redactor: Redactor
    policy: Policy
    budgets: Budgets
    clock: Clock
    knowledge: KnowledgeBase
    cache_dir: Path
    model: Callable[[], BaseChatModel] | None = None
    source_types: tuple[Callable[[Services], SourceInterface], ...] = ()
    middleware: Sequence[AgentMiddleware] = ()
    demo: DemoCluster | None = None

    @property
    def recording(self) -> Replay | None:
        """The replay, or the demo's incident. It may have an alert and a suggested question."""
        return self.demo.recording.incident if self.demo else self.replay

    @property
    def limits(self) -> AgentSettings:
        """The `agent` section of the settings."""
        return self.settings.get_section(AgentSettings)

    @cached_property
    def approvals(self) -> Approvals | None:
        """The approval components of this process, or None if changes are disabled.

        Raises BadInput if the approvals key or settings cannot be used.
        """
        return _open_approval_components(self)

    def close(self) -> None:
        """Close the approval components and the sources, if they were opened."""
        approvals = self.__dict__.get("approvals")
        if approvals is not None:
            approvals.close()
        for source in list(self._sources_by_type.values()):
            source.close()
        self.knowledge.release_cache()

    @cached_property
    def sources(self) -> tuple[SourceInterface, ...]:
        """All data sources, including those for which nothing is configured."""
        return tuple(map(self._open_source, self.source_types))

    @cached_property
    def _immediate_sources(self) -> tuple[SourceInterface, ...]:
        """The sources that every tool call opens. It imports the others only if it needs their backends."""
        return tuple(
            self._open_source(source_type)
            for source_type in self.source_types
            if not isinstance(source_type, SourceModule)
            or (source_type.is_configured(self.settings) and not source_type.is_deferred)
        )

    def _open_deferred_backends(self, backend_type: type) -> list[object]:
        backends: list[object] = []
        for module in self.source_types:
            if not isinstance(module, SourceModule) or not module.defers_backend(backend_type):
                continue
            if self.replay or module.is_configured(self.settings):
                source = self._open_source(module)
                with _BACKEND_LOCK:
                    backends += source.backends
        return backends

    @cached_property
    def _sources_by_type(self) -> dict[Callable[[Services], SourceInterface], SourceInterface]:
        return {}

    def _open_source(self, source_type: Callable[[Services], SourceInterface]) -> SourceInterface:
        return self._sources_by_type.setdefault(source_type, source_type(self))

    @cached_property
    def people(self) -> IdentityMap:
        """The mapping from users, tokens and certificates to the ids that the settings give them."""
        return IdentityMap(self.settings.get_section(IdentitySettings).people)

    @cached_property
    def channel_members(self) -> ChannelMembers:
        return ChannelMembers()

    @cached_property
    def evidence(self) -> EvidenceStore:
        """The store of evidence, from which authorized users can read it again."""
        return EvidenceStore(self.store)

    @cached_property
    def shared_calls(self) -> SharedCalls:
        """The recent calls that people with equal rights may share."""
        return SharedCalls()

    @cached_property
    def conversations(self) -> Conversations:
        """The store of conversation turns."""
        return Conversations(self.store, SystemClock())

    def calls(
        self,
        principal: Principal,
        conversation: str,
        watch: Callable[[Evidence], None] = lambda _: None,
        *,
        cluster: str = "",
        origins: Callable[[], Origins] = Origins,
        more: Mapping[str, Tool[Any]] | None = None,
        tell: Callable[[str], None] | None = None,
        sources: Collection[str] = (),
    ) -> ToolRunner:
        """Create the tool runner for one question.

        `watch` is called with each piece of evidence, including that of nested calls. `cluster` is the target
        of calls that name none; if it is empty, the configured default is used. `origins` returns the origins
        of the data that a search query may contain. `more` holds extra tools for this question. `tell`
        receives progress messages from long calls. `sources` are the patterns from `Question.sources`.
        """
        from interlock.agent.setup.composition.withheld_calls import check_withheld_settings

        question_scope = QuestionScope(origins, tell, sources)
        snapshots = self.clusters.create_snapshots(principal)
        source_backends = (
            backend
            for source in self._immediate_sources
            for backend in source.bind_backends_to_question(question_scope)
        )
        typed_values = TypedValueStore(self.store, SystemClock(), principal.id)
        wiring = ToolDependencies(
            policy=self.policy,
            redactor=self.redactor,
            clock=self.clock,
            clusters=snapshots,
            known_pod_secrets=self.clusters.get_known_pod_secrets(principal),
            default_cluster=cluster or self.clusters.default,
            backends=(
                *source_backends,
                self.clusters.directory,
                Fleet(self.clusters.directory, snapshots.release_snapshot),
                OwnRecords(
                    partial(self._open_record_table, principal, feeds_model=origins is not Origins),
                    self._list_versioned_resources,
                ),
            ),
            open_deferred_backends=self._open_deferred_backends,
            evidence=self.evidence,
            audit=self.audit,
            on_evidence=watch,
            extra_tools={**self.remote, **(more or {})},
            hidden_values=HiddenValues(
                self.redactor, typed_values.find_value, reads_recording=bool(self.replay)
            ),
            can_search_words=self.settings.get_section(RedactionSettings).can_search_words(principal),
            can_search_unredacted=partial(
                self.settings.get_section(RedactionSettings).can_search_unredacted, self.policy, principal
            ),
        )
        if not self.replay:
            check_settings = partial(
                check_withheld_settings, self.settings, self.knowledge, wiring.default_cluster
            )
            wiring = replace(wiring, check_settings=check_settings)
        return ToolRunner(wiring, principal, conversation)

    def _open_record_table(
        self, principal: Principal, name: str, context: Context, *, feeds_model: bool
    ) -> Table:
        from interlock.agent.turn.record_tables import RecordTable

        return RecordTable(self, principal, name, context).open_table(feeds_model=feeds_model)

    def _list_versioned_resources(self) -> Sequence[str]:
        from interlock.core.history.settings import HistorySettings, list_versioned_resources

        return list_versioned_resources(self.settings.get_section(HistorySettings))

    @cached_property
    def remote(self) -> Mapping[str, Tool[Any]]:
        """The tools that the settings define: those of other MCP servers and those of connectors."""
        return {name: tool for source in self._immediate_sources for name, tool in source.tools.items()}

    @cached_property
    def platforms(self) -> Platforms | None:
        """The connected platforms or the platforms of the replay. None if there are none."""
        from interlock.tools.sources.platforms.sources import Platforms

        platforms = next(filter(None, (source.find_backend(Platforms) for source in self.sources)), None)
        return platforms.open_for_operator() if platforms else None


def _open_approval_components(services: Services) -> Approvals | None:
    """Open the approval components of this process, or return None if changes are disabled.

    If the approvals setting `split` is on, open only the change client, which cannot decide on changes.
    """
    from interlock.approvals.settings import ApprovalsSettings

    approvals_settings = services.settings.get_section(ApprovalsSettings)
    if not approvals_settings.enabled:
        return None
    from interlock.agent.access.backends.recorded_versions import find_recorded_version
    from interlock.agent.access.visibility.changes import can_read_pod_logs
    from interlock.agent.access.visibility.restricted_text import can_all_read_text
    from interlock.approvals.bootstrap import open_approval_services
    from interlock.tools.analysis.relations import ClusterRelations
    from interlock.tools.analysis.relations.code_owners import build_code_owner_lookup
    from interlock.tools.iac.drafts.source_editor import PreviewingEditor

    def get_code_index() -> CodeSnapshot:
        return services.knowledge.code.read_current_snapshot()

    def find_sources(clone_url: str) -> tuple[SourceAccess, ...]:
        from interlock.agent.access.backends.repository_sources import find_repository_sources

        return find_repository_sources(services.knowledge, approvals_settings, clone_url)

    def map_repositories() -> SourcesByRepository:
        from interlock.agent.access.backends.repository_sources import map_restricted_repositories

        access = services.settings.get_section(PolicySettings).access
        return map_restricted_repositories(
            services.knowledge, approvals_settings, has_namespace_groups=bool(access.namespaces)
        )

    def read_target(
        principal: Principal, task_name: str, parameters: Mapping[str, object]
    ) -> tuple[SeenTarget, SourceAccess] | None:
        from interlock.agent.access.backends.request_reads import read_request_target

        return read_request_target(services, principal, task_name, parameters)

    def find_rule(stored_rule: SourceAccess) -> SourceAccess:
        from interlock.agent.access.backends.request_reads import find_current_rule

        return find_current_rule(services.settings, stored_rule)

    def build_relations(get_reader: Callable[[str], ClusterReads]) -> ClusterRelations:
        # All objects of one change share one scan of the code.
        owner_lookup = build_code_owner_lookup(
            cache(get_code_index), services.knowledge.list_unsearched_sources
        )
        return ClusterRelations(get_reader, owner_lookup)

    has_replay_cluster = services.replay is not None and services.replay.cluster is not None
    return open_approval_services(
        services.settings,
        store=services.store,
        audit=services.audit,
        clock=SystemClock(),
        redactor=services.redactor,
        relations_factory=build_relations,
        environment=services.environment,
        state_dir=services.state_dir,
        recordings={REPLAY_CLUSTER: lambda: services.clusters.get_reader(REPLAY_CLUSTER, services.principal)}
        if has_replay_cluster
        else {},
        open_history=lambda principal: partial(
            find_recorded_version, services.clusters.create_snapshots(principal)
        ),
        find_sources=find_sources,
        map_restricted_repositories=map_repositories,
        read_target=read_target,
        find_current_rule=find_rule,
        can_all_read=partial(can_all_read_text, services),
        can_read_logs=partial(can_read_pod_logs, services),
        can_decide=not approvals_settings.split,
        is_demo=services.demo is not None,
        editor=PreviewingEditor(
            open_terraform_workspaces(services.settings, services.environment, services.store),
            setups=services.knowledge.means.setups,
        ),
    )
