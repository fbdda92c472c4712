"""An accepted question gets one answer, whichever way it is asked for and whichever replica gives it."""

from __future__ import annotations

import json
import random
import sqlite3
import threading
from base64 import b64encode
from contextlib import closing, contextmanager
from datetime import UTC, datetime, timedelta

import pytest
from sqlalchemy import text

from interlock.agent.llm.shared_quota import SharedQuota
from interlock.core.clock import FixedClock, SystemClock
from interlock.core.identity.tokens import Tokens
from interlock.core.store.retention import Retention
from tests.fakes.changing import ANA, ARGS, BO, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.openai_server import Reply, ToolCall, serving

pytestmark = pytest.mark.system
ASK = "/api/v1/ask"
ASYNC = {"prefer": "respond-async"}
PASSWORD = "Zq8vN2kLr5Tw9xYb"
ADDRESS = "eve@example.com"
LOOKUP = {"question": "show web"}


class Model:
    """Reads, or requests a change in new words each time. Before its answer, it can be held once."""

    def __init__(self):
        self.request_count = 0
        self.should_hold = False
        self.is_held = threading.Event()
        self.may_answer = threading.Event()

    def __call__(self, request):
        if not request.get("tools"):
            return Reply("1 holds")
        last_message = request["messages"][-1]
        if last_message["role"] == "tool":
            if self.should_hold:
                self.should_hold = False
                self.is_held.set()
                assert self.may_answer.wait(120)
            return Reply("Note: done")
        if "set the note" not in json.dumps(request["messages"]):
            return Reply(
                calls=(ToolCall.of("kubernetes_get", kind="Deployment", namespace="shop", name="web"),)
            )
        self.request_count += 1
        args = ARGS | {"annotations": {"note": f"wording {self.request_count}"}}
        return Reply(calls=(ToolCall.of("request_change", action="annotate", args=args, reason="asked"),))

    @contextmanager
    def hold_answer(self):
        self.is_held.clear()
        self.may_answer.clear()
        self.should_hold = True
        try:
            yield
        finally:
            self.may_answer.set()


@pytest.fixture(scope="module")
def model():
    return Model()


@pytest.fixture(scope="module")
def start_replica(serve, model, tmp_path_factory):
    with changing_kube() as kube, serving(model) as provider:
        settings = sections(kube.url, bundle(tmp_path_factory.mktemp("policy")))
        settings |= {"agent": {"model": "openai:t", "base_url": provider.url}, "mcp": {"stateless": True}}
        yield lambda **more: serve({"questions_per_minute": 1000}, replay=None, **settings | more)


@pytest.fixture(scope="module")
def service(start_replica):
    with start_replica() as replica:
        yield replica


def sign_in(service, person=ANA, scopes=("read", "request")):
    tokens = Tokens(service.runtime.store, SystemClock())
    token, _ = tokens.create(person, scopes=scopes, lifetime=timedelta(hours=1), kind="person")
    return {"authorization": f"Bearer {token}"}


@pytest.fixture
def client(service):
    with service.client(headers=sign_in(service)) as signed_in_client:
        yield signed_in_client


def copy_database(service, path, *statements):
    """Return the settings of a store that holds what a kill at this moment leaves, half a minute later."""
    source_path = service.runtime.store.engine.url.database
    with closing(sqlite3.connect(source_path)) as source, closing(sqlite3.connect(path)) as copy:
        source.backup(copy)
        copy.executescript(";".join(["UPDATE inbox SET leased_until = '2001'", *statements]))
    return {"url": f"sqlite:///{path}"}


def count_rows(service, table, conversation):
    query = text(f"SELECT count(*) FROM {table} WHERE conversation = :name")
    with service.runtime.store.read() as connection:
        return connection.execute(query, {"name": conversation}).scalar()


def read_last_event(response):
    return json.loads(response.text.rpartition("data: ")[2].splitlines()[0])


def ask_by_json(client, body, key):
    return client.post(ASK, json=body, headers={"idempotency-key": key}).json()


def ask_by_stream(client, body, key):
    headers = {"idempotency-key": key, "accept": "text/event-stream"}
    return read_last_event(client.post(ASK, json=body, headers=headers))["answer"]


def ask_and_fetch(client, body, key):
    response = client.post(ASK, json=body, headers=ASYNC | {"idempotency-key": key})
    assert response.status_code == 202
    ask_by_json(client, body, key)  # waits for the end
    return client.get(response.headers["location"]).json()["answer"]


def ask_by_mcp(client, body, key):
    params = {"name": "ask", "arguments": body | {"idempotency_key": key}}
    call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params}
    response = client.post("/mcp", json=call, headers={"accept": "application/json, text/event-stream"})
    return read_last_event(response)["result"]["structuredContent"]


ROUTES = [ask_by_json, ask_by_stream, ask_and_fetch, ask_by_mcp]


@pytest.mark.parametrize("seed", range(2))
def test_no_route_repeat_or_death_changes_the_result(service, client, model, start_replica, tmp_path, seed):
    chance = random.Random(seed)
    offer_count = seed % 2
    question = f"{'set the note of' if offer_count else 'show'} web, case {chance.randrange(1000)}"
    expected_answer = client.post(ASK, json={"question": question}).json()

    def check_routes(replica, routes, body):
        conversation = body["conversation"]
        with replica.client(headers=client.headers) as caller:
            answers = {ask: ask(caller, body, conversation) for ask in routes}
        assert (count_rows(replica, "turn", conversation), count_rows(replica, "change", conversation)) == (
            1,
            0,
        )
        assert {answer["answer"] for answer in answers.values()} == {expected_answer["answer"]}
        assert answers[ask_by_json] == answers[ask_by_stream] == answers[ask_and_fetch]
        assert len(answers[ask_by_json].get("offers", [])) == offer_count

    def draw_body():
        return {"question": question, "conversation": f"cv_{chance.randbytes(8).hex()}"}

    for first_route in ROUTES:
        other_routes = [route for route in chance.sample(ROUTES, len(ROUTES)) if route is not first_route]
        check_routes(service, [first_route, *other_routes], draw_body())
    body = draw_body()
    with model.hold_answer():
        headers = {"idempotency-key": body["conversation"], "accept": "text/event-stream"}
        with client.stream("POST", ASK, json=body, headers=headers):
            assert model.is_held.wait(60)
        with start_replica(store=copy_database(service, tmp_path / "copy.db")) as survivor:
            check_routes(survivor, chance.sample(ROUTES, len(ROUTES)), body)
    check_routes(service, ROUTES, body)  # The disconnect has not stopped it.


def test_a_question_and_its_key_belong_to_one_caller(service, client):
    headers = ASYNC | {"idempotency-key": "mine"}
    location = client.post(ASK, json=LOOKUP, headers=headers).headers["location"]
    colleague = sign_in(service, BO)
    assert client.get(location, headers=colleague).status_code == 404
    assert client.delete(location, headers=colleague).status_code == 404
    assert client.get(location, headers=sign_in(service, scopes=["metrics"])).status_code == 403
    other_body = {"question": "show api"}
    assert client.post(ASK, json=other_body, headers=headers).status_code == 409
    assert (
        client.post(ASK, json=other_body, headers=colleague | {"idempotency-key": "mine"}).status_code == 200
    )
    assert "done" in ask_by_json(client, LOOKUP, "mine")["answer"]


def test_a_follow_up_waits_for_its_question(service, client, model):
    with model.hold_answer():
        conversation = client.post(ASK, json=LOOKUP, headers=ASYNC).json()["conversation"]
        assert model.is_held.wait(60)
        body = LOOKUP | {"conversation": conversation}
        response = client.post(ASK, json=body, headers=ASYNC | {"idempotency-key": "follow-up"})
        assert "done" in ask_by_json(client, LOOKUP, "unrelated")["answer"]
        assert client.get(response.headers["location"]).json()["state"] == "waiting"
    ask_by_json(client, body, "follow-up")
    assert count_rows(service, "turn", conversation) == 2


def test_an_answer_shows_that_the_quota_is_not_spent(service, client):
    def record_refusal(minute):
        clock = FixedClock(datetime(2026, 1, 1, 0, minute, tzinfo=UTC))
        return SharedQuota(service.runtime.store, clock, "openai:t").record_refusal()

    assert [record_refusal(minute) for minute in (0, 2, 4)] == [False, False, True]
    assert "done" in ask_by_json(client, LOOKUP, "quota")["answer"]
    assert not record_refusal(5)


def test_a_stop_ends_a_running_question_and_one_that_has_not_arrived(service, client, model):
    with model.hold_answer():
        response = client.post(ASK, json=LOOKUP, headers=ASYNC | {"idempotency-key": "running"})
        assert model.is_held.wait(60)
        assert client.delete(response.headers["location"]).json()["state"] == "stopped"
    assert (
        client.delete("/api/v1/questions", headers={"idempotency-key": "late"}).json()["state"] == "stopped"
    )
    for key in ("running", "late"):
        assert client.post(ASK, json=LOOKUP, headers={"idempotency-key": key}).status_code == 410
    assert count_rows(service, "turn", response.json()["conversation"]) == 0


def test_the_queue_holds_no_secret_and_no_replica_answers_for_a_revoked_token(
    service, client, model, start_replica, tmp_path
):
    secret_text = f"postgres://app:{PASSWORD}@db/shop fails for {ADDRESS}"
    alert = {"labels": {"alertname": "Down"}, "annotations": {"summary": secret_text}}
    request = {"url": "/api/v1/triage", "json": {"alert": alert, "text": secret_text}}
    headers = {"idempotency-key": "revoked"}
    with model.hold_answer():
        client.post(**request, headers=ASYNC | headers)
        assert model.is_held.wait(60)
        with service.runtime.store.read() as connection:
            rows = str([tuple(row) for row in connection.execute(text("SELECT * FROM inbox, receipt"))])
        store = copy_database(service, tmp_path / "copy.db", "UPDATE token SET revoked_at = '2001'")
    assert "fails for" in rows
    for secret in (PASSWORD, ADDRESS, client.headers["authorization"][-43:]):
        assert secret not in rows
    with start_replica(store=store) as survivor, survivor.client(headers=sign_in(survivor)) as caller:
        response = caller.post(**request, headers=headers)
    assert response.status_code == 401 and "no longer valid" in response.text


def test_another_replica_names_the_picture_that_it_lacks(service, client, model, start_replica, tmp_path):
    body = LOOKUP | {"pictures": [b64encode(b"\x89PNG\r\n\x1a\n").decode()]}
    with model.hold_answer():
        client.post(ASK, json=body, headers=ASYNC | {"idempotency-key": "picture"})
        assert model.is_held.wait(60)
        store = copy_database(service, tmp_path / "copy.db")
    assert "pictures are not stored" not in str(ask_by_json(client, body, "picture"))
    with model.hold_answer(), start_replica(store=store) as survivor:
        assert model.is_held.wait(60)
        model.may_answer.set()
        with survivor.client(headers=client.headers) as caller:
            assert "pictures are not stored" in str(ask_by_json(caller, body, "picture"))


def test_a_stored_answer_needs_the_rights_of_today(service, client, start_replica, tmp_path):
    assert "done" in ask_by_json(client, LOOKUP, "rights")["answer"]
    store = copy_database(service, tmp_path / "copy.db")
    policy = bundle(tmp_path / "policy", extra='@id("nobody") forbid(principal, action, resource);')
    with (
        start_replica(store=store, policy={"bundle": str(policy)}) as replica,
        replica.client(headers=client.headers) as caller,
    ):
        assert "no longer see" in ask_by_json(caller, LOOKUP, "rights")["error"]


@pytest.mark.parametrize("removal", ["erasure", "retention"])
def test_a_removed_question_frees_its_key(service, client, removal):
    ask_by_json(client, LOOKUP, removal)
    retention = Retention(service.runtime.store, FixedClock(datetime.now(UTC) + timedelta(days=2)))
    if removal == "erasure":
        retention.erase_person_data(ANA)
    else:
        retention.delete_expired_rows(1)
    headers = sign_in(service) | {"idempotency-key": removal}
    assert client.post(ASK, json={"question": "show api"}, headers=headers).status_code == 200
