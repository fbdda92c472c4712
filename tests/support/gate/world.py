"""The gate with real parts (store, record, policy bundle, key) and a board for a cluster: several people, several executors."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import yaml

from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.clusters.access_review import Access
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.gate.connector import ClusterConnection
from interlock.approvals.gate.decisions import Approver, DecisionVerdict, Signer
from interlock.approvals.gate.execution.executor import Credentials, Executor
from interlock.approvals.gate.own_writes import StoredOwnWrites
from interlock.approvals.gate.review.workflow import ApprovalWorkflow
from interlock.approvals.gate.rules.effective_policy import PolicyReloader
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.record.changes import Change
from interlock.approvals.worker import Worker
from interlock.core.audit import AuditLog
from interlock.core.audit.keys import load_or_create_signing_key
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.relations import Dependant, ManagedBy
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import PolicyDenied, UnknownName
from interlock.core.identity import Principal
from interlock.core.identity.people import IdentityMap
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.core.store import Store
from tests.support.gate.board import Board, DryRuns, Writes

START = datetime(2026, 11, 23, 12, 0, tzinfo=UTC)
PEOPLE = {
    "oidc:ana": ("slack:T1/ANA", "local:ana"),
    "oidc:ben": ("slack:T1/BEN", "local:ben"),
    "oidc:cho": (),
    "oidc:dan": (),
    "oidc:eve": (),
}
HEADER: dict[str, Any] = {
    "version": 1,
    "name": "test",
    "second_signature": "off",
    "environments": {"live": {"clusters": ["prod"]}},
    "groups": {"sre": ["oidc:ana", "oidc:ben", "oidc:cho", "oidc:dan"], "owners": ["oidc:cho"]},
    "changes": {},
}
RULES = """
@id("sre-read") permit (principal in Interlock::Group::"sre", action == Interlock::Action::"read", resource);
@id("sre-request") permit (principal in Interlock::Group::"sre", action == Interlock::Action::"request", resource);
@id("sre-decide") permit (principal in Interlock::Group::"sre", action == Interlock::Action::"decide", resource);
@id("sre-glass") permit (principal in Interlock::Group::"sre", action == Interlock::Action::"breakGlass", resource);
@id("bot-request") permit (principal == Interlock::Service::"service:bot", action == Interlock::Action::"request", resource);
"""


@dataclass
class MovableClock:
    """A clock that a test moves."""

    at: datetime = START

    def now(self) -> datetime:
        return self.at

    def pass_by(self, **time: float) -> None:
        self.at += timedelta(**time)


@dataclass
class FixedSurroundings:
    """Surroundings that a test says."""

    owned: dict[str, ManagedBy] = field(default_factory=dict)

    def find_manager(self, cluster: str, subject: KubeObject) -> ManagedBy | None:
        return self.owned.get(subject.name)

    def list_dependants(self, cluster: str, subject: KubeObject) -> Sequence[Dependant]:
        return ()


@dataclass
class FakeAccessReviewer:
    """The cluster's own reviews: who may not."""

    refused: set[str] = field(default_factory=set)
    asked: list[tuple[str, tuple[Access, ...]]] = field(default_factory=list)

    def require_access(self, requester: str, groups: Sequence[str], permissions: Sequence[Access]) -> None:
        self.asked.append((requester, tuple(permissions)))
        if requester in self.refused:
            raise PolicyDenied(f"the cluster does not let {requester}", rule="cluster-rights")


class World:
    """One gate. `executors` share its store; `board` is the cluster `prod`."""

    def __init__(
        self,
        store: Store,
        folder: Path,
        *,
        solo: bool = False,
        header: dict[str, Any] | None = None,
        clock: MovableClock | None = None,
    ) -> None:
        self.store = store
        self.folder = folder
        self.clock = clock or MovableClock()
        self.board = Board()
        self.around = FixedSurroundings()
        self.rights = FakeAccessReviewer()
        self.recorded: set[str] = set()
        self.waits = False
        self.audit = AuditLog(store, self.clock)
        self.signer = Signer(load_or_create_signing_key(folder / "approvals.key"))
        self.redactor = Redactor()
        self.solo = solo
        self.bundle(header or HEADER)
        self.change_store = ChangeStore(store, self.audit, self.clock)
        self.restart(PEOPLE)

    def restart(self, people: Mapping[str, Sequence[str]]) -> None:
        """Go on as a process whose settings say who is whom."""
        self.people = IdentityMap(people)
        settings = Settings({"policy": {"bundle": str(self.folder / "policy")}})
        self.rules = PolicyReloader(settings, self.store, self.audit, self.clock, self.people, solo=self.solo)
        self.change_client = ChangeClient(
            self.change_store, self.rules, self.redactor, preview=self._proposed
        )
        self.workflow = ApprovalWorkflow(
            self.change_store, self.change_client, self.rules, self, self.signer, self.redactor
        )
        self.executor = self.another()

    def _proposed(self, id: str) -> Change:
        return self.change_client.get_redacted_change(id) if self.waits else self.workflow.create_proposal(id)

    def bundle(self, header: dict[str, Any], rules: str = RULES) -> None:
        """Write the policy, in place of what there is."""
        folder = self.folder / "policy"
        folder.mkdir(exist_ok=True)
        (folder / "policy.yaml").write_text(yaml.dump(header, Dumper=yaml.CSafeDumper))
        (folder / "rules.cedar").write_text(rules)

    def changes(self, **changes: Any) -> None:
        """Write the policy with these rules of changes."""
        self.bundle({**HEADER, "changes": changes})

    def open_connection(self, cluster: str) -> ClusterConnection:
        """The doors of the gate."""
        if cluster not in {self.board.name, *self.recorded}:
            raise UnknownName("cluster", cluster, [self.board.name])
        context = ActionContext(
            self.clock, self.around, self.board, own_writes=StoredOwnWrites(self.change_store)
        )
        previewer = None if cluster in self.recorded else DryRuns(self.board)
        return ClusterConnection(context, self.rights, previewer)

    def another(self, **more: Any) -> Executor:
        """One more executor on the same store."""
        return Executor(
            self.change_store,
            more.pop("rules", self.rules),
            more.pop("connector", self),
            self.signer,
            more.pop("credentials", lambda _: Credentials(Endpoint("http://127.0.0.1:1"))),
            self.redactor,
            verify_within=more.pop("verify_within", timedelta(seconds=0)),
            open_mutator=more.pop("mutator", lambda _: Writes(self.board)),
            **more,
        )

    def worker(self) -> Worker:
        """A worker, not started."""
        import threading

        return Worker(
            self.change_store,
            self.workflow,
            self.executor,
            poll_seconds=60,
            stop_event=threading.Event(),
            wake_event=threading.Event(),
        )

    def who(self, name: str, surface: str = "web") -> Principal:
        """A person, by the name before the alias."""
        return Principal(f"oidc:{name}", surface=surface)

    def decider(self, name: str, *, age: float = 0, channel: str = "web", alias: str = "") -> Approver:
        """Somebody freshly signed in."""
        presented = Principal(alias or f"oidc:{name}", surface=channel)
        at = self.clock.now() - timedelta(seconds=age)
        return Approver(self.people.resolve_principal(presented), at, "", channel)  # type: ignore[arg-type]

    def scale(self, by: str = "ana", replicas: int = 2, **more: Any) -> Change:
        """Ask for the Deployment `web` to be scaled."""
        args = {
            "cluster": "prod",
            "namespace": "shop",
            "kind": "Deployment",
            "name": "web",
            "replicas": replicas,
        }
        return self.change_client.request_change(self.who(by), "scale", args, reason="load is low", **more)

    def say(self, name: str, change: Change, verdict: DecisionVerdict = "approve", **more: Any) -> Change:
        """Somebody decides what they are shown."""
        shown = self.change_client.get_redacted_change(change.id)
        return self.workflow.submit_decision(
            self.decider(name, **more), change.id, shown.digest, verdict, "looks right"
        )

    def approved(self, by: str = "ana", *others: str, **more: Any) -> Change:
        """A change that is approved and not executed."""
        change = self.scale(by, **more)
        for other in others or ("ben",):
            change = self.say(other, change)
        return change

    def state(self, change: Change) -> str:
        return self.change_client.get_redacted_change(change.id).state


def renamed(change: Change, **values: Any) -> Change:
    """The same with other values."""
    return replace(change, **values)
