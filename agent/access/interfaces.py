"""The parts of a runtime that a package can ask for.

A package combines those that it uses into a protocol of its own, and never imports `composition`.
`setup/composition/services.py` implements and describes them.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Protocol

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Mapping
    from pathlib import Path

    from interlock.agent.access.clusters.connections import Clusters
    from interlock.agent.answers.turns import Conversations
    from interlock.agent.settings import AgentSettings
    from interlock.approvals.bootstrap import Approvals
    from interlock.core.audit import AuditLog
    from interlock.core.clock import Clock
    from interlock.core.evidence.model import Evidence
    from interlock.core.identity import Principal
    from interlock.core.identity.people import IdentityMap
    from interlock.core.messaging.channel_members import ChannelMembers
    from interlock.core.policy import Policy
    from interlock.core.policy.budgets import Budgets
    from interlock.core.policy.egress import Origins
    from interlock.core.redaction import Redactor
    from interlock.core.settings import Settings
    from interlock.core.store import Store
    from interlock.core.store.evidence import EvidenceStore
    from interlock.replay.manifest import Replay
    from interlock.tools.knowledge.library import KnowledgeBase
    from interlock.tools.registry import ToolRunner
    from interlock.tools.sources.platforms.sources import Platforms
    from interlock.tools.tool import Tool


class HasSettings(Protocol):
    """The settings, and what the process was started with."""

    @property
    def settings(self) -> Settings: ...
    @property
    def limits(self) -> AgentSettings: ...
    @property
    def environment(self) -> Mapping[str, str]: ...
    @property
    def replay(self) -> Replay | None: ...
    @property
    def recording(self) -> Replay | None: ...
    @property
    def principal(self) -> Principal: ...
    @property
    def state_dir(self) -> Path: ...
    @property
    def cache_dir(self) -> Path: ...


class HasStore(Protocol):
    """The database and the audit log."""

    @property
    def store(self) -> Store: ...
    @property
    def store_problem(self) -> str: ...
    @property
    def audit(self) -> AuditLog: ...


class HasConversations(Protocol):
    """The stored turns and their evidence."""

    @property
    def conversations(self) -> Conversations: ...
    @property
    def evidence(self) -> EvidenceStore: ...


class HasPolicy(Protocol):
    """The rules for who may see and spend what."""

    @property
    def policy(self) -> Policy: ...
    @property
    def budgets(self) -> Budgets: ...
    @property
    def people(self) -> IdentityMap: ...
    @property
    def channel_members(self) -> ChannelMembers: ...
    @property
    def redactor(self) -> Redactor: ...


class HasClusters(Protocol):
    """The clusters and their time, which in a replay is the recording's."""

    @property
    def clusters(self) -> Clusters: ...
    @property
    def clock(self) -> Clock: ...


class HasRepositories(Protocol):
    """The runbooks and code, and the forges and other platforms."""

    @property
    def knowledge(self) -> KnowledgeBase: ...
    @property
    def platforms(self) -> Platforms | None: ...


class HasApprovals(Protocol):
    """The way to request changes."""

    @property
    def approvals(self) -> Approvals | None: ...


class CallsTools(Protocol):
    """The way to read with a principal's rights."""

    def calls(
        self,
        principal: Principal,
        conversation: str,
        watch: Callable[[Evidence], None] = ...,
        *,
        cluster: str = ...,
        origins: Callable[[], Origins] = ...,
        more: Mapping[str, Tool[Any]] | None = ...,
        sources: Collection[str] = ...,
    ) -> ToolRunner: ...
