"""The night rule as its manual describes it: alerts, pages, the API and the terminal. Ana is on call."""

from __future__ import annotations

import json
import re
import secrets
import time
from contextlib import ExitStack, closing
from dataclasses import dataclass
from datetime import timedelta
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import jsonschema
import pytest
import yaml
from fastapi.testclient import TestClient
from sqlalchemy import insert, select, update

from interlock.approvals.bootstrap import open_approval_services
from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock, format_stored_time
from interlock.core.identity.tokens import Tokens
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.core.store import Store, tables
from interlock.surfaces.http.pages.filters import PAGE_SIZE
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.approvals_app import create_approvals_app
from interlock.tools.analysis.relations import ClusterRelations
from tests.fakes.changing import ANA, ARGS, BO, sections
from tests.fakes.changing_kube import ChangingKube, changing_kube
from tests.fakes.identity_provider import Provider, running_provider
from tests.support.command_line import interlock  # noqa: F401 - a fixture
from tests.support.night_rule import ALERT_NAME, write_night_bundle
from tests.support.processes import wait_for

pytestmark = pytest.mark.system

CHANGES = "/api/v1/changes"
NIGHT_NOTICE = "You may approve this alone"
UNREVIEWED_TITLE = "Approved alone, and not reviewed yet"
AGREEMENT = {"verdict": "agree", "reason": "the right fix"}


@dataclass
class Installation:
    """`approvals_client` reaches the service that decides, which is the chat service unless they are split."""

    chat: Any
    approvals_client: Any
    provider: Provider
    kube: ChangingKube
    settings: dict[str, Any]

    def build_headers(self, name: str) -> dict[str, str]:
        return {"authorization": f"Bearer {self.provider.token(sub=name, auth_time=int(time.time()))}"}

    def create_token(self, principal_id: str, kind: str) -> dict[str, str]:
        tokens = Tokens(self.chat.runtime.store, SystemClock())
        token, _ = tokens.create(principal_id, scopes=["alerts"], lifetime=timedelta(days=1), kind=kind)
        return {"authorization": f"Bearer {token}"}

    def post_alert(self, namespace: str, headers: dict[str, str] | None = None) -> None:
        labels = {"alertname": ALERT_NAME, "namespace": namespace}
        webhook = {"version": "4", "status": "firing", "alerts": [{"status": "firing", "labels": labels}]}
        headers = headers or self.create_token("svc:alertmanager", "service")
        with self.chat.client() as client:
            response = client.post("/api/v1/alerts", json=webhook, headers=headers)
        assert response.status_code == 202, response.text

    def request_change(self, namespace: str) -> dict[str, Any]:
        self.kube.add(namespace, "web", note="before")
        body = {"action": "annotate", "args": {**ARGS, "namespace": namespace}, "reason": "the shop is down"}
        with self.chat.client() as client:
            response = client.post(CHANGES, json=body, headers=self.build_headers("ana"))
        return self.wait_for_state(response.json()["id"], "PROPOSED")

    def wait_for_state(self, change_id: str, state: str) -> dict[str, Any]:
        headers = self.build_headers("dee")
        versions = []

        def has_reached_state() -> bool:
            versions.append(self.approvals_client.get(f"{CHANGES}/{change_id}", headers=headers).json())
            return versions[-1]["state"] == state

        wait_for(has_reached_state)
        return versions[-1]

    def post_as(self, name: str, change: dict[str, Any], route: str, body: dict[str, str]) -> Any:
        path = f"{CHANGES}/{change['id']}/{route}"
        return self.approvals_client.post(path, json=body, headers=self.build_headers(name))

    def approve_alone(self, change: dict[str, Any]) -> Any:
        decision = {"digest": change["digest"], "verdict": "approve", "reason": "it is down"}
        return self.post_as("ana", change, "decisions", decision)

    def sign_in(self, name: str, **claims: Any) -> None:
        self.approvals_client.cookies.clear()
        self.provider.claims = {"sub": name, "auth_time": int(time.time()), **claims}
        redirect = self.approvals_client.get("/login")
        query = dict(parse_qsl(urlsplit(redirect.headers["location"]).query))
        answer = {"state": query["state"], "code": self.provider.authorize(query)}
        assert self.approvals_client.get("/login/callback", params=answer).status_code == 303

    def read_page(self, change: dict[str, Any]) -> str:
        return self.approvals_client.get(f"/changes/{change['id']}").text

    def submit_form(self, change: dict[str, Any], route: str, **fields: str) -> Any:
        action = f"/changes/{change['id']}/{route}"
        page = self.read_page(change)
        assert f'action="{action}"' in page
        csrf_token = re.search(r'name="csrf" value="([^"]+)"', page)[1]
        return self.approvals_client.post(action, data={"csrf": csrf_token, **fields})


@pytest.fixture(scope="module", params=["combined", "split"])
def services(request, serve, tmp_path_factory):
    folder = tmp_path_factory.mktemp("night")
    (folder / "session").write_text(secrets.token_hex(32))
    (folder / "session").chmod(0o600)
    serve_section = {"public_url": "http://localhost", "session_key": str(folder / "session")}
    with ExitStack() as stack:
        provider = stack.enter_context(running_provider())
        kube = stack.enter_context(changing_kube())
        settings = sections(kube.url, None, poll_seconds=0.2)
        settings["policy"] = write_night_bundle(folder / "policy")
        oidc = {"issuer": provider.issuer, "audience": "interlock", "client_id": "interlock"}
        settings["identity"]["oidc"] = oidc
        if request.param == "combined":
            chat = stack.enter_context(serve(serve_section, replay=None, **settings))
            client = stack.enter_context(chat.client())
            yield Installation(chat, client, provider, kube, settings)
            return
        chat_settings = settings | {"approvals": {"enabled": True, "split": True, "url": "http://localhost"}}
        chat = stack.enter_context(serve(serve_section, replay=None, **chat_settings))
        store = chat.runtime.store
        audit_log = AuditLog(store, SystemClock())
        approvals = open_approval_services(
            Settings(settings), store=store, audit=audit_log, clock=SystemClock(), redactor=Redactor(),
            relations_factory=ClusterRelations, environment={}, state_dir=folder, can_decide=True, searches_code=False,
        )  # fmt: skip
        stack.enter_context(closing(approvals))
        serve_settings = ServeSettings.model_validate(serve_section)
        app = create_approvals_app(
            approvals, Settings(settings), serve_settings, store=store, audit=audit_log, state_dir=folder
        )
        client = stack.enter_context(TestClient(app, base_url="http://localhost", follow_redirects=False))
        yield Installation(chat, client, provider, kube, settings)


@pytest.fixture
def installation(services):
    services.approvals_client.cookies.clear()
    return services


def add_later_changes(store: Store, change_id: str, count: int) -> None:
    """Backdate a change, and add newer copies that push it out of the recent ones. None starts a follow-up."""
    now = SystemClock().now()
    is_change = tables.change.c.id == change_id
    with store.write() as connection:
        old_time = format_stored_time(now - timedelta(hours=2))
        connection.execute(update(tables.change).where(is_change).values(requested_at=old_time))
        row = connection.execute(select(tables.change).where(is_change)).one()
        values = {
            **row._mapping,
            "state": "EXPIRED",
            "digest": None,
            "requested_at": format_stored_time(now - timedelta(hours=1)),
        }
        connection.execute(
            insert(tables.change), [{**values, "id": f"chg-{number:012x}"} for number in range(count)]
        )


def test_only_the_alert_of_a_service_token_lets_the_requester_approve(installation, repo_root):
    installation.post_alert("api", installation.build_headers("ana"))
    installation.post_alert("api", installation.create_token(ANA, "person"))
    change = installation.request_change("api")
    refusal = installation.approve_alone(change)
    assert refusal.status_code == 403
    assert "no alert from an authenticated sender fires for api in toy" in refusal.text

    installation.post_alert("api")
    assert installation.approve_alone(change).status_code == 200
    unreviewed_change = installation.wait_for_state(change["id"], "SUCCEEDED")
    assert installation.post_as("ana", change, "review", AGREEMENT).status_code == 403
    assert installation.post_as("dee", change, "review", AGREEMENT).status_code == 403
    assert installation.post_as("bo", change, "review", {**AGREEMENT, "verdict": "ok"}).is_client_error
    reviewed_change = installation.post_as("bo", change, "review", AGREEMENT).json()
    assert reviewed_change["night_approval"]["review"]["principal"] == BO

    reference = (repo_root / "docs/reference/json.md").read_text()
    schema = json.loads(re.search(r"```json schema=change\n(.*?)```", reference, re.DOTALL)[1])
    for document in (installation.request_change("api"), unreviewed_change, reviewed_change):
        jsonschema.validate(document, schema)


def test_the_page_offers_the_approval_only_under_the_rule_and_then_the_review(installation):
    change = installation.request_change("page")
    installation.sign_in("ana", auth_time=None)
    assert NIGHT_NOTICE not in installation.read_page(change)
    installation.sign_in("ana")
    page = installation.read_page(change)
    assert "no alert from an authenticated sender" in page
    assert 'value="approve"' not in page

    installation.post_alert("page")
    installation.sign_in("ana", auth_time=int(time.time()) - 400)
    assert "a sign-in within the last 5m" in installation.read_page(change)
    installation.sign_in("ana")
    assert NIGHT_NOTICE in installation.read_page(change)
    decision = {"digest": change["digest"], "verdict": "approve", "reason": "it is down"}
    assert installation.submit_form(change, "decisions", **decision).status_code == 303
    installation.wait_for_state(change["id"], "SUCCEEDED")
    assert "Another approver reviews this" in installation.read_page(change)
    assert change["id"] in installation.approvals_client.get("/changes").text.partition(UNREVIEWED_TITLE)[2]
    add_later_changes(installation.chat.runtime.store, change["id"], PAGE_SIZE + 1)
    assert change["id"] in installation.approvals_client.get("/changes").text.partition(UNREVIEWED_TITLE)[2]

    installation.sign_in("bo")
    assert installation.submit_form(change, "review", verdict="object", reason="too hasty").status_code == 303
    page = installation.read_page(change)
    assert "The reviewer objected" in page
    assert "too hasty" in page
    assert UNREVIEWED_TITLE not in installation.approvals_client.get("/changes").text


@pytest.mark.parametrize("services", ["combined"], indirect=True)
@pytest.mark.parametrize("is_remote", [False, True])
def test_the_terminal_approves_lists_and_reviews(installation, interlock, tmp_path, monkeypatch, is_remote):  # noqa: F811
    monkeypatch.setenv("LOGNAME", "bo")
    runtime = installation.chat.runtime
    monkeypatch.setenv("INTERLOCK_STATE_DIR", str(runtime.store.engine.url.database).rpartition("/")[0])
    settings = dict(installation.settings)
    if is_remote:
        settings["approvals"] = {"enabled": True, "split": True, "url": installation.chat.url}
    (tmp_path / "interlock.yaml").write_text(yaml.safe_dump(settings))
    for name in ("ana", "bo"):
        (tmp_path / name).write_text(installation.provider.token(sub=name, auth_time=int(time.time())))
    namespace = "remote" if is_remote else "local"
    change = installation.request_change(namespace)
    approval = (
        "approve",
        change["id"],
        "--token-file",
        "ana",
        "--digest",
        change["digest"],
        "--reason",
        "down",
    )
    assert "no alert from an authenticated sender" in interlock(*approval).err

    installation.post_alert(namespace)
    result = interlock(*approval)
    assert "approved this alone" in result.out, result.err
    installation.wait_for_state(change["id"], "SUCCEEDED")
    assert change["id"] in interlock("proposals", "--unreviewed").out

    review = ("proposals", "review", change["id"], "--token-file", "bo", "--reason", "the right fix")
    assert "Give --agree or --object" in interlock(*review).err
    result = interlock(*review, "--agree")
    assert result.code == 0, result.err
    assert "The reviewer agreed" in result.out
    assert interlock("proposals", "--unreviewed").out == "no change awaits a review\n"
