"""Manages the cluster connections of one runtime.

The clusters come from a replay, a URL, the settings or a kubeconfig. Each cluster is connected on first use.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from functools import partial
from typing import TYPE_CHECKING

from interlock.agent.access.clusters.history import ClusterHistories
from interlock.core.clusters.connect import (
    build_cluster_reader,
    build_cluster_reader_from_url,
    get_configured_clusters,
)
from interlock.core.clusters.directory import ClusterDirectory, build_unknown_cluster_error
from interlock.core.clusters.namespace_fallback import PermittedTransport
from interlock.core.clusters.policy_transport import TransportWrapper, build_policy_wrapper
from interlock.core.clusters.reader import ClusterReader, ClusterReads
from interlock.core.clusters.settings import ClusterSettings, ClustersSettings
from interlock.core.clusters.snapshot import SnapshotReader
from interlock.core.clusters.time_limits import TimeLimitedTransport
from interlock.core.errors import BadInput, Forbidden, NotFound, NotServed
from interlock.core.identity import Principal, local_principal
from interlock.core.policy import LocalReadPolicy, Policy
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay

if TYPE_CHECKING:
    from interlock.core.clusters.known_pod_secrets import KnownPodSecrets

REPLAY_CLUSTER, URL_CLUSTER = "replay", "url"
ReaderFactory = Callable[[Principal], ClusterReader]
WrapperFactory = Callable[[str, Principal], TransportWrapper]
AccessIdentity = tuple[str, tuple[str, ...]]


class Clusters:
    """The cluster connections of one runtime, opened on first use and cached by the principal's id and
    groups.

    Threat: one person gets an answer through another person's connection. Mechanism: a reader can be looked
    up only with the principal that it was created for, and it reads `histories` with that principal's rights.

    `problems` lists the parts of a recording that could not be read. `aliases` has an entry for each cluster
    that the settings name.
    """

    def __init__(
        self,
        reader_factories: Mapping[str, ReaderFactory],
        default: str,
        problems: list[str] | None = None,
        *,
        aliases: Mapping[str, Sequence[str]] | None = None,
        histories: ClusterHistories | None = None,
        settings: ClustersSettings | None = None,
    ) -> None:
        if default and default not in reader_factories:
            raise build_unknown_cluster_error(default, reader_factories.keys())
        self._reader_factories = reader_factories
        self._lock = threading.Lock()
        self._reader_slots: dict[tuple[str, AccessIdentity], _ReaderSlot] = {}
        self._known_pod_secrets: dict[AccessIdentity, KnownPodSecrets] = {}
        self._aliases = aliases or {}
        self.default = default
        self.histories = histories
        self.directory = ClusterDirectory(self.names, settings or ClustersSettings())
        self.problems = problems if problems is not None else []

    @property
    def names(self) -> tuple[str, ...]:
        """The names of all clusters."""
        return tuple(self._reader_factories)

    @property
    def has_configured_names(self) -> bool:
        """Whether the cluster names come from the settings.

        For a replay, a URL or the current context, Interlock chooses the name.
        """
        return bool(self._aliases)

    def resolve_alias(self, label: str) -> str:
        """Return the name of the cluster with this name or alias, or '' if none or several match.

        An alias may be a glob pattern. An exact alias takes precedence over a pattern.
        """
        if label in self._reader_factories:
            return label
        exact_matches = [name for name, aliases in self._aliases.items() if label in aliases]
        matches = exact_matches or [
            name
            for name, aliases in self._aliases.items()
            if any(fnmatchcase(label, alias) for alias in aliases)
        ]
        return matches[0] if len(matches) == 1 else ""

    def get_reader(self, name: str, principal: Principal) -> ClusterReader:
        """Return the principal's reader for a cluster, connecting on first use.

        Raises UnknownName if the cluster is not configured. Raises BadInput, Refused or Unreachable if its
        settings, kubeconfig or credentials cannot be used.
        """
        if name not in self._reader_factories:
            raise build_unknown_cluster_error(name, self._reader_factories.keys())
        with self._lock:
            slot = self._reader_slots.setdefault((name, principal.sees_as), _ReaderSlot())
        # Connecting may start a credential plugin. The lock is per slot, so callers that need another cluster
        # are not blocked.
        with slot.lock:
            slot.reader = slot.reader or self._reader_factories[name](principal)
            return slot.reader

    def create_snapshots(self, principal: Principal) -> LazySnapshots:
        """Return a snapshot view of every cluster for one question.

        Each cluster is connected when it is first accessed.
        """
        return LazySnapshots(self, principal)

    def get_known_pod_secrets(self, principal: Principal) -> KnownPodSecrets:
        """Return the secrets that were found with the principal's rights."""
        return self._known_pod_secrets.setdefault(principal.sees_as, {})

    def require_reachable(self, principal: Principal, name: str = "") -> None:
        """Check that a cluster responds. Without `name`, check the default cluster, if there is one.

        A Forbidden, NotFound or NotServed error counts as a response. Raises Unreachable if the cluster does
        not respond.
        """
        with suppress(Forbidden, NotFound, NotServed):
            if name or self.default:
                self.get_reader(name or self.default, principal).version()

    def close(self) -> None:
        """Close all open cluster connections."""
        if self.histories:
            self.histories.close()
        for slot in self._reader_slots.values():
            if slot.reader:
                slot.reader.close()


@dataclass
class _ReaderSlot:
    """Holds one principal's reader for one cluster, and the lock that guards its creation."""

    reader: ClusterReader | None = None
    lock: threading.Lock = field(default_factory=threading.Lock)


class LazySnapshots(Mapping[str, ClusterReads]):
    """The cluster snapshots of one question.

    Each is created on first access, so an unreachable cluster does not affect the others.
    """

    def __init__(self, clusters: Clusters, principal: Principal) -> None:
        self._clusters = clusters
        self._principal = principal
        self._snapshots: dict[str, SnapshotReader] = {}

    def __getitem__(self, name: str) -> ClusterReads:
        if snapshot := self._snapshots.get(name):
            return snapshot
        reader = self._clusters.get_reader(name, self._principal)
        histories = self._clusters.histories
        if histories is None:
            return self._snapshots.setdefault(name, SnapshotReader(reader))
        reader = histories.attach_history(reader, self._principal)
        snapshot = SnapshotReader(reader, has_cache=partial(histories.has_current_cache, name))
        return self._snapshots.setdefault(name, snapshot)

    def release_snapshot(self, name: str) -> None:
        """Forget what was read of a cluster, so that a question about many clusters does not hold them all."""
        if snapshot := self._snapshots.pop(name, None):
            snapshot.forget_objects()

    def __contains__(self, name: object) -> bool:
        return name in self._clusters.names

    def __iter__(self) -> Iterator[str]:
        return iter(self._clusters.names)

    def __len__(self) -> int:
        return len(self._clusters.names)


@contextmanager
def open_clusters(
    settings: Settings,
    replay: Replay | None,
    url: str | None,
    environment: Mapping[str, str],
    policy: Policy,
    histories: ClusterHistories,
) -> Iterator[Clusters]:
    """Open the clusters of a replay, a URL, the settings or the kubeconfig, in that order of precedence.

    The policy applies to every read.
    """

    def build_wrapper(name: str, principal: Principal) -> TransportWrapper:
        apply_policy = build_policy_wrapper(policy, name, principal)
        return lambda transport: apply_policy(histories.attach_cache(transport, name, principal))

    if replay is None:
        clusters_settings = settings.get_section(ClustersSettings)
        aliases = {} if url else {name: cluster.aliases for name, cluster in clusters_settings.named.items()}
        with closing(
            Clusters(
                *_build_reader_factories(settings, url, environment, build_wrapper),
                aliases=aliases,
                settings=clusters_settings,
                histories=histories,
            )
        ) as clusters:
            yield clusters
    elif replay.cluster is None:
        yield Clusters({}, "")
    else:
        with closing(_open_replay_cluster(replay, policy, histories)) as clusters:
            yield clusters


def _open_replay_cluster(replay: Replay, policy: Policy, histories: ClusterHistories) -> Clusters:
    from interlock.replay.kube_api.api import ReplayState
    from interlock.replay.transport import ReplayTransport

    state = ReplayState.from_replay(replay)

    def build_reader(principal: Principal) -> ClusterReader:
        transport = build_policy_wrapper(policy, REPLAY_CLUSTER, principal)(ReplayTransport(state))
        return ClusterReader(
            REPLAY_CLUSTER, TimeLimitedTransport(PermittedTransport(transport), REPLAY_CLUSTER)
        )

    return Clusters({REPLAY_CLUSTER: build_reader}, REPLAY_CLUSTER, state.dump.problems, histories=histories)


def open_cluster(
    settings: Settings,
    *,
    name: str = "",
    url: str | None = None,
    principal: Principal | None = None,
    environment: Mapping[str, str],
) -> ClusterReader:
    """Open a reader for one cluster: the one at `url`, the one named in the settings, or the kubeconfig's
    current context.

    Raises BadInput if no cluster is configured; the hint says how to configure one. Raises UnknownName if the
    settings do not contain `name`.
    """
    reader_factories, default = _build_reader_factories(
        settings,
        url,
        environment,
        partial(build_policy_wrapper, LocalReadPolicy()),
    )
    if not reader_factories:
        raise BadInput(
            "no cluster is configured", hint="name one in interlock.yaml, or use --cluster-url URL"
        )
    cluster_name = name or default
    if cluster_name not in reader_factories:
        raise build_unknown_cluster_error(cluster_name, reader_factories.keys())
    return reader_factories[cluster_name](principal or local_principal())


def _build_reader_factories(
    settings: Settings,
    url: str | None,
    environment: Mapping[str, str],
    build_wrapper: WrapperFactory,
) -> tuple[dict[str, ReaderFactory], str]:
    """Return a function that connects to each cluster, by cluster name, and the name of the default cluster."""
    clusters_settings = settings.get_section(ClustersSettings)
    if url:
        return {
            URL_CLUSTER: partial(
                _connect_cluster_by_url, URL_CLUSTER, url, clusters_settings.timeout_seconds, build_wrapper
            )
        }, URL_CLUSTER
    reader_factories = {
        name: partial(
            _connect_configured_cluster, name, cluster_settings, settings, environment, build_wrapper
        )
        for name, cluster_settings in get_configured_clusters(clusters_settings, environment).items()
    }
    return dict(reader_factories), clusters_settings.default or next(iter(reader_factories), "")


def _connect_configured_cluster(
    name: str,
    cluster_settings: ClusterSettings,
    settings: Settings,
    environment: Mapping[str, str],
    build_wrapper: WrapperFactory,
    principal: Principal,
) -> ClusterReader:
    withheld_keys = [key for key in settings.withheld.list_keys("clusters") if key[2:] in ((), (name,))]
    # Without `exec_plugins`, only a login that needs a plugin is refused.
    settings.withheld.refuse_keys([key for key in withheld_keys if key != ("clusters", "exec_plugins")])
    return build_cluster_reader(
        name,
        cluster_settings,
        settings.get_section(ClustersSettings),
        principal=principal,
        environment=environment,
        wrap_transport=build_wrapper(name, principal),
    )


def _connect_cluster_by_url(
    name: str, url: str, timeout_seconds: float, build_wrapper: WrapperFactory, principal: Principal
) -> ClusterReader:
    return build_cluster_reader_from_url(
        name,
        url,
        timeout_seconds=timeout_seconds,
        wrap_transport=build_wrapper(name, principal),
    )
