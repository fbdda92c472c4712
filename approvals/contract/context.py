"""The read-only context in which an action is previewed, applied and verified.

It provides one cluster, its Alertmanager, the repositories, the relations between objects and the clock.
Nothing in this module makes changes.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Protocol

from pydantic import JsonValue

from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.pull_requests.repositories import Forges
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.catalogue import TaskCatalogue
from interlock.core.clock import Clock
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.relations import ObjectRelations
from interlock.core.errors import BadInput
from interlock.core.policy.change_rules import ChangeSwitches

Fields = Mapping[str, JsonValue]


class SilenceReads(Protocol):
    """Read access to an Alertmanager."""

    def list_silences(self) -> Sequence[Fields]:
        """Return every silence that Alertmanager stores."""

    def list_alerts(self) -> Sequence[Fields]:
        """Return Alertmanager's current alerts."""


class OwnWrites(Protocol):
    """What Interlock itself did earlier."""

    def has_paused(self, cluster: str, resource: str, deployer: KubeObject) -> bool:
        """Return whether a pause of Argo CD or Flux is Interlock's."""

    def is_known_stamp(self, cluster: str, stamp: str) -> bool:
        """Return whether the database has the change that left this stamp on an object."""

    def list_lasting_paths(self, stamp: str, *, after_record: int) -> Sequence[str]:
        """Return the fields that the write with this stamp changed for good, if it came after that audit record."""

    def count_reruns(self, cluster: str, jobs: Sequence[KubeObject]) -> int:
        """Count how often these Jobs were rerun, also if the new Jobs are deleted."""


@dataclass(frozen=True)
class ActionContext:
    """Everything that an action may read about one cluster."""

    clock: Clock
    relations: ObjectRelations
    cluster_reader: ClusterReads | None = None
    alertmanager_reader: SilenceReads | None = None
    code: bool = True
    """Whether `relations` also looks in the configured code."""
    repositories: Forges | None = None
    gitops_site: GitOpsSite | None = None
    """The cluster with its GitOps hub. Without it, only the cluster is searched for Applications."""
    tasks: TaskCatalogue = field(default_factory=TaskCatalogue)
    allows_steps: bool = False
    edits: EditSettings = field(default_factory=EditSettings)
    rates_by_effect: bool = False
    """The policy's switch `rate_by_effect`."""
    accepts_variables: bool = False
    """Whether a variable's value is rated like a ConfigMap's, under the policy's switch `urgent_fixes`."""
    is_return: bool = False
    """Whether the steps are the signed return of an earlier change."""
    paused_deployers: tuple[tuple[str, str, str], ...] = ()
    """The resource, namespace and name of each object that this change pauses, or whose pause it ends within."""
    has_end: bool = False
    """Whether the steps go back by themselves. A lone action has its end in its arguments."""
    defers_findings: bool = False
    """Whether the objects of all steps are assessed together, so that a step leaves that out."""
    own_writes: OwnWrites | None = None
    """None on the chat side, which only predicts a change."""
    objects_with_ends: frozenset[tuple[str, str, str]] = frozenset()
    """The resource, namespace and name of each object whose temporary value the change may merely make last."""

    def allow_return(self) -> ActionContext:
        """Return the context of a return, which runs as steps even where nobody may request steps."""
        return replace(self, is_return=True, allows_steps=True)

    def apply_switches(self, switches: ChangeSwitches) -> ActionContext:
        """Return the context that rates changes as the policy's switches say."""
        return replace(self, rates_by_effect=switches.rate_by_effect, accepts_variables=switches.urgent_fixes)

    def with_grants(self, settings: ApprovalsSettings) -> ActionContext:
        """Return the context with the edits, tasks and steps that the settings enable."""
        edits = settings.edits.select_cluster(self.cluster_reader.name if self.cluster_reader else "")
        return replace(self, edits=edits, tasks=settings.task_catalogue, allows_steps=settings.steps)

    @property
    def forges(self) -> Forges:
        """The repositories in which pull requests may be opened.

        Raises BadInput if none is configured.
        """
        if self.repositories is None or not self.repositories.repositories:
            raise BadInput(
                "no forge is configured for pull requests",
                hint="set approvals.forges (`interlock manual guides/pull-requests`); a replay has none",
            )
        return self.repositories

    @property
    def cluster(self) -> ClusterReads:
        """The reader for the cluster.

        Raises BadInput if no cluster is configured.
        """
        if self.cluster_reader is None:
            raise BadInput("no cluster is configured for changes")
        return self.cluster_reader

    @property
    def alertmanager(self) -> SilenceReads:
        """The reader for Alertmanager.

        Raises BadInput if no Alertmanager is configured.
        """
        if self.alertmanager_reader is None:
            raise BadInput("no Alertmanager is configured for changes")
        return self.alertmanager_reader


@dataclass(frozen=True)
class ObservedState:
    """The state that an action read: the target object, related objects, and exactly those fields that the
    change depends on.
    """

    object: KubeObject
    fields: JsonValue = field(repr=False)
    related_objects: tuple[KubeObject, ...] = field(default=(), repr=False)
    path: str = field(default="", kw_only=True)
    """Where `fields` are in the object, if they are one field of it."""
    effect_fields: dict[str, JsonValue] = field(default_factory=dict, repr=False, kw_only=True)
    """The further fields that decide what the write does. The base class of actions adds the usual ones."""
    own_fields: dict[str, JsonValue] | None = field(default=None, repr=False, kw_only=True)
    """The part of `fields` that binds the change, by path, if the rest may move. An undo is bound to all of them."""
    autoscaled_path: tuple[str, ...] = ()
    """The path of the replica count, if an autoscaler owns it and the change leaves it alone."""
    changes_no_value: bool = field(default=False, kw_only=True)
    """As in `Preconditions`. It is known only once the preview has its difference."""

    @property
    def resource_version(self) -> str:
        """The object's resourceVersion, which is the optimistic lock for the write."""
        return self.object.get_text("metadata", "resourceVersion")


EMPTY_OBJECT = KubeObject({})
"""The placeholder object for an action that creates something new."""
