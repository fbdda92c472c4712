"""The chat service and the approvals service on one database, with an identity provider."""

from __future__ import annotations

import secrets
import time
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from typing import Any

from starlette.testclient import TestClient

from interlock.approvals.bootstrap import Approvals, open_approval_services
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.approvals_app import create_approvals_app
from interlock.tools.analysis.relations import ClusterRelations
from tests.fakes.changing import ARGS, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.identity_provider import Provider, running_provider

CHANGES = "/api/v1/changes"
ASKED = {"action": "annotate", "args": ARGS, "reason": "the page is wrong"}


@dataclass
class Split:
    """Both sides on one database. The chat's settings are the wider ones."""

    chat: Any
    desk: Any
    approvals: Approvals
    provider: Provider
    kube: Any

    def bearer(self, name: str, *groups: str, **claims: Any) -> dict[str, str]:
        claims.setdefault("email", f"{name}@corp.example")
        token = self.provider.token(sub=name, groups=list(groups), auth_time=int(time.time()), **claims)
        return {"authorization": f"Bearer {token}"}

    def request(self, headers: dict[str, str]) -> dict[str, Any]:
        """The change as the approvals side made or refused it."""
        earlier_changes = self.approvals.change_store.list_changes_in_states(())
        self.kube.add(
            "shop", "web", note=f"before {len(earlier_changes)}"
        )  # It joins no other test's request.
        with self.chat.client(headers=headers) as client:
            name = client.post(CHANGES, json=ASKED).json()["id"]
            assert self.approvals.workflow is not None
            with suppress(TransitionNotAllowed):  # The service's worker can be first.
                self.approvals.workflow.create_proposal(name)
            return dict(client.get(f"{CHANGES}/{name}").json())

    def approve(self, change: dict[str, Any], headers: dict[str, str]) -> Any:
        said = {"digest": change["digest"], "verdict": "approve", "reason": "read it"}
        return self.desk.post(f"{CHANGES}/{change['id']}/decisions", json=said, headers=headers)


@contextmanager
def open_split(serve, folder, chat_access, approvals_access, changes=None):
    clock = SystemClock()
    (folder / "session").write_text(secrets.token_hex(32))
    (folder / "session").chmod(0o600)
    served = {"public_url": "http://localhost", "session_key": str(folder / "session")}
    with running_provider() as provider, changing_kube() as kube:
        oidc = {"issuer": provider.issuer, "audience": "interlock", "client_id": "interlock"}
        both = {**sections(kube.url, folder), "identity": {"oidc": oidc}}
        asking = {**both, "approvals": {"enabled": True, "split": True}, "policy": {"access": chat_access}}
        with serve(served, replay=None, **asking) as chat:
            settings, store = (
                Settings({**both, "policy": {"access": approvals_access, "changes": changes or {}}}),
                chat.runtime.store,
            )
            audit = AuditLog(store, clock)
            approvals = open_approval_services(
                settings, store=store, audit=audit, clock=clock, redactor=Redactor(), relations_factory=ClusterRelations,
                environment={}, state_dir=folder, can_decide=True, searches_code=False,
            )  # fmt: skip
            app = create_approvals_app(
                approvals,
                settings,
                ServeSettings.model_validate(served),
                store=store,
                audit=audit,
                state_dir=folder,
            )
            with closing(approvals), closing(TestClient(app, base_url="http://localhost")) as desk:
                yield Split(chat, desk, approvals, provider, kube)
