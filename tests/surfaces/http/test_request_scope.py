"""By no route does a caller without the scope `request` add, join or withdraw a change request."""

from __future__ import annotations

import json
import sqlite3
import threading
from contextlib import closing
from secrets import token_hex
from uuid import uuid4

import pytest

from interlock.agent.intake.model import Question
from interlock.core.identity import Principal
from interlock.surfaces.http.changes import CSRF_HEADER
from interlock.surfaces.questions.queued_question import QueuedQuestion
from tests.fakes.changing import ANA, ARGS, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.identity_provider import running_provider
from tests.fakes.openai_server import Reply, ToolCall, serving

pytestmark = pytest.mark.system
ASK = "/api/v1/ask"
CHANGES = "/api/v1/changes"
ALERT = {"labels": {"alertname": "Down", "namespace": "shop"}}
WISH = "see to the note of web"
REFUSAL = "lacks the scope request"
TOKENS = {
    "reader": {"token": token_hex(32), "kind": "person", "scopes": ["read"]},
    "requester": {"token": token_hex(32), "kind": "person", "scopes": ["read", "request"]},
}


class Model:
    """Makes one call, and does not mention its result."""

    def __init__(self):
        self.call = None
        self.should_hold = False
        self.is_held = threading.Event()
        self.may_continue = threading.Event()

    def __call__(self, request):
        if self.should_hold:
            self.should_hold = False
            self.is_held.set()
            assert self.may_continue.wait(120)
        if not request.get("tools") or self.call is None:
            return Reply("Note: done")
        call, self.call = self.call, None
        return Reply(calls=(call,))


@pytest.fixture(scope="module")
def model():
    return Model()


@pytest.fixture(scope="module")
def provider():
    with running_provider() as server:
        yield server


@pytest.fixture(scope="module")
def start_replica(serve, model, provider, tmp_path_factory):
    with changing_kube() as kube, serving(model) as model_server:
        settings = sections(kube.url, bundle(tmp_path_factory.mktemp("policy")))
        settings |= {"agent": {"model": "openai:t", "base_url": model_server.url}, "mcp": {"stateless": True}}
        settings["identity"]["oidc"] = {"issuer": provider.issuer, "audience": "interlock"}
        settings["identity"]["tokens"] = TOKENS
        settings["identity"]["people"][ANA] += ["token:reader", "token:requester"]
        yield lambda **more: serve({"questions_per_minute": 1000}, replay=None, **settings | more)


@pytest.fixture(scope="module")
def service(start_replica):
    with start_replica() as replica:
        yield replica


@pytest.fixture
def readers(service, provider):
    """Two callers without the scope: one with a token of the settings, and one with the provider's."""
    with (
        open_client(service, TOKENS["reader"]["token"]) as token_client,
        open_client(service, provider.token(scope="interlock:read")) as oauth_client,
    ):
        yield token_client, oauth_client


@pytest.fixture
def requester(service):
    with open_client(service, TOKENS["requester"]["token"]) as client:
        yield client
        for change_id in list_open_ids(client):
            client.post(f"{CHANGES}/{change_id}/revoke", json={"reason": "the test has ended"})


def open_client(service, token):
    return service.client(headers={"authorization": f"Bearer {token}"}, follow_redirects=True)


def list_open_ids(client):
    changes = client.get(CHANGES).json()["changes"]
    return {change["id"] for change in changes if change["state"] in ("REQUESTED", "PROPOSED")}


def count_requests(service):
    """Count also those that were denied, or have joined another."""
    with service.runtime.store.read() as connection:
        return connection.exec_driver_sql("SELECT count(*) FROM change").scalar()


def build_request():
    return {
        "action": "annotate",
        "args": ARGS | {"annotations": {"note": uuid4().hex[:6]}},
        "reason": "asked",
    }


def call_mcp_tool(client, name, **arguments):
    params = {"name": name, "arguments": arguments}
    call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params}
    return client.post("/mcp", json=call, headers={"accept": "application/json, text/event-stream"})


def ask_without_waiting(client, key):
    headers = {"idempotency-key": key, "prefer": "respond-async"}
    assert client.post(ASK, json={"question": WISH}, headers=headers).status_code == 202


def wait_for_answer(client, key):
    return client.post(ASK, json={"question": WISH}, headers={"idempotency-key": key})


def ask_and_fetch(client):
    key = uuid4().hex
    ask_without_waiting(client, key)
    return wait_for_answer(client, key)


def ask_by_page(client):
    conversation = uuid4().hex
    client.post("/ask", data={"question": WISH, "conversation": conversation})
    return client.get(f"/conversations/{conversation}")


ROUTES = {
    "json": lambda client: client.post(ASK, json={"question": WISH}),
    "stream": lambda client: client.post(
        ASK, json={"question": WISH}, headers={"accept": "text/event-stream"}
    ),
    "async": ask_and_fetch,
    "triage": lambda client: client.post("/api/v1/triage", json={"alert": ALERT, "text": WISH}),
    "page": ask_by_page,
    "mcp-ask": lambda client: call_mcp_tool(client, "ask", question=WISH),
    "mcp-triage": lambda client: call_mcp_tool(client, "triage", alert=ALERT, text=WISH),
}


@pytest.mark.parametrize("route", ROUTES)
def test_words_give_an_offer_and_add_no_request(service, model, readers, requester, route):
    request = build_request()
    count = count_requests(service)
    for client in (*readers, requester):
        model.call = ToolCall.of("request_change", **request)
        assert request["args"]["annotations"]["note"] in ROUTES[route](client).text
    assert count_requests(service) == count


def test_only_a_caller_with_the_scope_submits_a_request(service, readers, requester):
    request = build_request()
    count = count_requests(service)
    for reader in readers:
        assert REFUSAL in reader.post(CHANGES, json=request).text
    assert count_requests(service) == count
    requester.post(CHANGES, json=request)
    assert count_requests(service) == count + 1


@pytest.mark.parametrize("claims", [{}, {"scope": "openid"}, {"scope": "interlock:read interlock:request"}])
def test_any_other_token_of_the_provider_requests(service, provider, requester, claims):
    expected_count = count_requests(service) + 1
    with open_client(service, provider.token(**claims)) as client:
        client.post(CHANGES, json=build_request())
    assert count_requests(service) == expected_count


def request_in_conversation(service, conversation):
    request = build_request()
    client = service.runtime.approvals.change_client
    return client.request_change(
        Principal(ANA), "annotate", request["args"], reason="asked", conversation=conversation
    ).id


def test_only_a_caller_with_the_scope_withdraws_in_words(service, model, readers, requester):
    body = {"question": WISH, "conversation": uuid4().hex}
    change_id = request_in_conversation(service, body["conversation"])
    for client in (*readers, requester):
        model.call = ToolCall.of("withdraw_change", change=change_id)
        response = client.post(ASK, json=body)
        assert (change_id in list_open_ids(requester)) == (client in readers)
        assert (REFUSAL in response.text) == (client in readers)


def test_only_a_browser_with_the_scope_cancels_on_the_page(service, requester):
    change_id = requester.post(CHANGES, json=build_request()).json()["id"]
    for name, token_settings in TOKENS.items():
        with service.client(headers={"origin": service.url}) as browser:
            browser.post("/login/token", data={"token": token_settings["token"]})
            for _ in range(2):  # The first form is out of date if the worker has just added the proposal.
                csrf_token = browser.get(f"{CHANGES}/{change_id}").headers[CSRF_HEADER]
                browser.post(
                    f"/changes/{change_id}/revoke", data={"csrf": csrf_token, "reason": "not needed"}
                )
        assert (change_id in list_open_ids(requester)) == (name == "reader")


@pytest.mark.parametrize("name", TOKENS)
def test_another_replica_keeps_the_askers_scope(service, model, start_replica, tmp_path, name):
    token = TOKENS[name]["token"]
    model.is_held.clear()
    model.may_continue.clear()
    model.should_hold = True
    model.call = ToolCall.of("withdraw_change", change="chg-000000000000")
    with open_client(service, token) as client:
        try:
            ask_without_waiting(client, name)
            assert model.is_held.wait(60)
            store = copy_database(service, tmp_path / "copy.db")
            with start_replica(store=store) as survivor, open_client(survivor, token) as survivor_client:
                response = wait_for_answer(survivor_client, name)
                assert (REFUSAL in response.text) == (name == "reader")
        finally:
            model.may_continue.set()
            wait_for_answer(client, name)


def copy_database(service, path):
    source_path = service.runtime.store.engine.url.database
    with closing(sqlite3.connect(source_path)) as source, closing(sqlite3.connect(path)) as copy:
        source.backup(copy)
        copy.executescript("UPDATE inbox SET leased_until = '2001'")
    return {"url": f"sqlite:///{path}"}


def test_a_question_that_was_queued_without_the_field_opens(service):
    question = Question(WISH, service.runtime.principal)
    queued = QueuedQuestion.from_question(question, "", service.runtime)
    fields = json.loads(queued.to_json())
    del fields["has_request_scope"]
    assert QueuedQuestion.from_json(json.dumps(fields)) == queued
