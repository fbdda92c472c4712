"""Reads databases and message brokers into snapshots, and turns the snapshots into a tool result.

A snapshot holds no value of a statement, so it can be recorded. Servers are read in parallel. One that fails
is named in the result, beside the digests of the others.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from typing import Any, ClassVar, cast

from pydantic import BaseModel, Field

from interlock.core.authorization import EVERY_NAMESPACE
from interlock.core.cancellation import map_in_threads
from interlock.core.errors import InterlockError, NotServed
from interlock.core.evidence.gaps import report_error_gap, report_gap
from interlock.core.evidence.model import QueryLocator
from interlock.core.extensions.plugins import KindTable
from interlock.core.source_outages import OutageTracker
from interlock.core.text.wording import format_count
from interlock.tools.sources.shared.clients import ClientDirectory, PodAddresses
from interlock.tools.sources.shared.digest import Digest, Observation, ServerReport, render_digests
from interlock.tools.sources.shared.entries import MAX_ENTRIES_PER_CALL, Entry, EntrySet, LoginCheck
from interlock.tools.tool import Args, Context
from interlock.tools.typed_tool import TypedResult, TypedTool


class Snapshot(BaseModel, ABC):
    """The state of a server at one moment. `not_read` says which parts are missing, and why."""

    product: str
    not_read: list[str] = []

    @abstractmethod
    def describe_state(self, clients: ClientDirectory, now: datetime) -> Iterable[Observation]:
        """Describe the state in sentences, the most important first."""

    def count_backlogs(self) -> dict[str, int]:
        """Return the waiting messages of each queue or consumer group for which they are known."""
        return {}

    def complete_upstream(self, upstream: Snapshot) -> Snapshot:
        """Return the snapshot of the server behind this one, with what only this one knows."""
        return upstream

    def withhold_hidden_work(self, clients: ClientDirectory) -> Snapshot:
        """Return the snapshot without the statements of the clients that the user may not see."""
        return self


@dataclass(frozen=True)
class ServerKind[SettingsT, LoginT]:
    """How one vendor's servers are read. The functions get an entry's settings, and what it logs in with."""

    snapshot_type: type[Snapshot]
    read_snapshot: Callable[[SettingsT, LoginT], Snapshot]
    check_login: Callable[[SettingsT, LoginT], LoginCheck]


@dataclass(frozen=True, kw_only=True)
class Server(Entry):
    """A database or broker. `services` lead to it, and `upstream` names the entry behind a pooler."""

    kind: str
    services: tuple[str, ...] = ()
    upstream: str = ""
    read_snapshot: Callable[[], Snapshot]
    inspect_login: Callable[[], LoginCheck] = lambda: LoginCheck("is recorded")
    outages: OutageTracker = field(default_factory=lambda: OutageTracker("the server", retry_seconds=0))

    def check_login(self) -> LoginCheck:
        """Connect and check what the login may do."""
        return self.inspect_login()

    def read_sample(self, now: datetime) -> None:
        self.read_snapshot()


class ServerSet(EntrySet[Server]):
    """The databases or the brokers."""

    kinds: ClassVar[KindTable]

    @classmethod
    def load_kind(cls, kind: str) -> ServerKind[Any, Any]:
        """Import a vendor's code. Raises BadInput for an unknown kind."""
        return cast("ServerKind[Any, Any]", cls.kinds.load_implementation(kind))

    def _can_read_source(self, name: str) -> bool:
        """Also require the namespace of one of the server's Services."""
        namespaces = [service.partition("/")[0] for service in self.configured[name].services]
        return super()._can_read_source(name) and any(
            self.can_read_namespace(name, namespace) for namespace in namespaces or [""]
        )


class ServerArgs(Args):
    """Arguments that select the servers."""

    source: str = Field("", description="names from the settings, separated by commas; empty: all")
    services: str = Field(
        "", description="NAMESPACE/NAME of Services, separated by commas: their servers come first"
    )
    cluster: str = Field("", description="the cluster whose pods are the clients; empty: the default")


class ServerStatusTool(TypedTool[ServerArgs, ServerReport]):
    """A tool that describes the servers of one set."""

    set_type: type[ServerSet]
    cost = "moderate"
    runs_fixed_checks = True
    args = ServerArgs
    data = ServerReport

    def read_data(self, args: ServerArgs, context: Context) -> TypedResult[ServerReport]:
        """Return a digest of each selected server."""
        if (server_set := context.get_backend(self.set_type)) is None:
            hint = f"name one under {self.set_type.section}.sources"
            raise NotServed(f"no {self.set_type.noun} is configured", hint=hint)
        return build_server_result(server_set, args, context)

    def render_data(self, report: ServerReport) -> str:
        """Render each digest with its anomalies first."""
        return render_digests(report)


def build_server_result(
    server_set: ServerSet, args: ServerArgs, context: Context
) -> TypedResult[ServerReport]:
    """Read the selected servers and those behind them, and return one digest for each."""
    cluster = context.resolve_cluster_name(args.cluster)
    services, selected = set(args.services.split(",")), dict[str, Server]()
    for server in sorted(
        server_set.select_entries(args.source, cluster),
        key=lambda server: services.isdisjoint(server.services),
    ):
        selected.setdefault(server.name, server)
        if server.upstream in server_set.names:
            selected.setdefault(server.upstream, server_set.configured[server.upstream])
    servers, limits = list(selected.values())[:MAX_ENTRIES_PER_CALL], []
    if omitted_names := list(selected)[MAX_ENTRIES_PER_CALL:]:
        limits.append(f"not read: {', '.join(omitted_names)}; name them as source")
    server_set.report_reads(servers)
    snapshots = read_snapshots(servers)
    pods = PodAddresses(lambda: context.get_cluster_reader(cluster))
    digests = []
    for server in servers:
        clients = ClientDirectory(pods if cluster and server.cluster in ("", cluster) else None)
        if not server_set.can_read_namespace(server.name, EVERY_NAMESPACE):
            clients.can_read_namespace = partial(server_set.can_read_namespace, server.name)
        snapshot = _complete_from_poolers(server, servers, snapshots)
        digests.append(_build_digest(server, snapshot, clients, context.clock.now()))
        if clients.can_read_namespace:
            server_set.report_namespaces(server.name, clients.shown_namespaces)
    if pods.error:
        limits.append(f"client addresses were not resolved to workloads: {pods.error}")
    for digest in digests:
        digest.workloads.sort(key=context.redaction.redactor.copy_for_origin("typed").clean_text)
        digest.services = [
            service
            for server in servers
            if digest.source in (server.name, server.upstream)
            for service in server.services
        ]
    limits += [f"not read: {digest.source}, {gap}" for digest in digests for gap in digest.not_read]
    anomaly_count = sum(len(digest.anomalies) for digest in digests)
    return TypedResult(
        kind="report",
        subject="",
        data=ServerReport(digests=digests, omitted=omitted_names),
        locators=tuple(
            QueryLocator(system=server_set.prefix + server.name, query="status") for server in servers
        ),
        limits=tuple(limits),
        summary=f"{format_count(len(digests), 'server')}, {format_count(anomaly_count, 'finding')}",
        says_none_found=not anomaly_count,
        echoes=(),
    )


def read_snapshots(servers: Sequence[Server]) -> dict[str, Snapshot | str]:
    """Return by name the snapshot of each server, or the reason why it could not be read."""

    def read_or_explain(server: Server) -> tuple[str, Snapshot | str]:
        try:
            # A snapshot takes several requests, and some measure a rate.
            return server.name, server.outages.read_within_deadline(server.read_snapshot, deadline_factor=2)
        except InterlockError as error:
            report_error_gap("server", error, server.name)
            return server.name, error.format_with_hint()
        except (ValueError, LookupError, TypeError, AttributeError) as error:
            report_gap("server", "unknown_shape", server.name)
            # The error's text is left out, because it can quote the reply.
            return server.name, f"a reply of the server has an unexpected form ({type(error).__name__})"

    return dict(map_in_threads(read_or_explain, servers, MAX_ENTRIES_PER_CALL))


def _complete_from_poolers(
    server: Server, servers: Sequence[Server], snapshots: Mapping[str, Snapshot | str]
) -> Snapshot | str:
    snapshot = snapshots[server.name]
    for pooler_snapshot in _iter_pooler_snapshots(server, servers, snapshots):
        if isinstance(snapshot, Snapshot):
            snapshot = pooler_snapshot.complete_upstream(snapshot)
    return snapshot


def _iter_pooler_snapshots(
    server: Server, servers: Sequence[Server], snapshots: Mapping[str, Snapshot | str]
) -> Iterator[Snapshot]:
    for pooler in servers:
        if pooler.upstream == server.name and isinstance(snapshot := snapshots[pooler.name], Snapshot):
            yield snapshot


def _build_digest(
    server: Server, snapshot: Snapshot | str, clients: ClientDirectory, now: datetime
) -> Digest:
    location = f", behind Service {' and '.join(server.services)}" if server.services else ""
    if isinstance(snapshot, str):
        return Digest(
            source=server.name, heading=f"{server.name} ({server.kind}{location})", not_read=[snapshot]
        )
    if clients.can_read_namespace:
        snapshot = snapshot.withhold_hidden_work(clients)
    digest = Digest(
        source=server.name,
        heading=f"{server.name} ({snapshot.product}{location})",
        not_read=snapshot.not_read,
        backlogs=snapshot.count_backlogs(),
    )
    for part in snapshot.not_read:
        report_gap("server", "failed", f"{server.name}, {part}")
    digest.add_observations(snapshot.describe_state(clients, now))
    if clients.has_hidden_clients:
        digest.not_read.append("the names and statements of clients outside the namespaces that you may read")
    digest.workloads = sorted(clients.seen_workloads)
    return digest
