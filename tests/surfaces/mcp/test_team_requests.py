"""A group member who signs in only from a coding agent requests a change, and gets its link or the reason."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from interlock.core.clock import SystemClock
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.links import IdentityLinks
from interlock.core.identity.oidc import Claims
from interlock.core.identity.people import IdentityMap

pytestmark = pytest.mark.system
ARGS = {"kind": "Deployment", "namespace": "checkout", "name": "checkout-api"}
REQUEST = {"action": "rollout-restart", "args": ARGS, "reason": "it hangs"}


@pytest.fixture
def service(serve: Any, provider: Any) -> Iterator[Any]:
    with serve(
        identity={"oidc": {"issuer": provider.issuer, "audience": "interlock"}},
        mcp={"scopes": {"read": "api://interlock/read", "request": "api://interlock/request"}},
        approvals={"enabled": True},
        policy={"access": {"ask": ["sre"], "approve": ["sre"]}},
    ) as running_service:
        yield running_service


def test_the_challenge_names_the_scope_for_requests(service: Any, provider: Any, wire: Any) -> None:
    message = wire.modern("tools/call", {"name": "request_change", "arguments": REQUEST})
    with service.client() as client:
        responses = [client.post("/mcp", **message)]
        client.headers["authorization"] = f"Bearer {provider.token(scp='read')}"
        responses.append(client.post("/mcp", **message))
        assert not wire.call(client, "kubernetes_list", {"kind": "pods"})["isError"]
    assert [response.status_code for response in responses] == [401, 403]
    for response in responses:
        assert 'scope="api://interlock/read api://interlock/request"' in response.headers["www-authenticate"]


def test_a_request_returns_its_link_or_the_reason(service: Any, provider: Any, wire: Any) -> None:
    token = provider.token(scp="read request", upn="oncall@example.com")
    with service.client(headers={"authorization": f"Bearer {token}"}) as client:
        change = wire.call(client, "request_change", REQUEST)["structuredContent"]
        assert change["state"] == "PROPOSED"
        assert change["url"] == f"{service.url}/changes/{change['id']}"
        refusal = wire.call(client, "request_change", {**REQUEST, "args": {**ARGS, "name": "absent"}})
        assert refusal["structuredContent"]["state"] == "DENIED"
        assert "absent" in refusal["structuredContent"]["status"].splitlines()[1]
        error = wire.call(client, "request_change", {**REQUEST, "action": "scale", "args": {}})
        assert '"replicas":{' in error["content"][0]["text"]
        client.headers["authorization"] = f"Bearer {provider.token(scp='read request', drop='groups')}"
        assert "access.request" in wire.call(client, "request_change", REQUEST)["content"][0]["text"]


def test_the_denial_of_a_token_without_an_address_names_the_claims(service, provider, wire):
    token = provider.token(scp="read request")
    with service.client(headers={"authorization": f"Bearer {token}"}) as client:
        change = wire.call(client, "request_change", REQUEST)["structuredContent"]
    assert change["state"] == "DENIED"
    assert "email, preferred_username or upn" in change["status"]


def test_an_access_token_links_ids_and_keeps_what_a_login_proved(
    service: Any, provider: Any, wire: Any
) -> None:
    tokens = [
        provider.token(email="ana@example.com", email_verified=True),
        provider.token(scp="read", upn="other@example.com"),
        provider.token(scp="read", drop="groups"),
        provider.token(scp="read", sub="pairwise", upn="Ana@example.com"),
    ]
    with service.client() as client:
        for token in tokens:
            client.post("/mcp", **wire.modern("tools/list", authorization=f"Bearer {token}"))
    signins = LastSignIns(service.runtime.store, SystemClock())
    assert signins.list_verified_addresses() == {"oidc:ana": "ana@example.com"}
    assert signins.get_last_known_groups(frozenset({"oidc:ana"})) == {"sre"}
    links = IdentityLinks(service.runtime.store, SystemClock(), IdentityMap({}))
    assert "oidc:ana" in links.find_linked_ids("oidc:pairwise")


def test_an_access_token_without_an_address_gives_no_groups(either_store):
    signins = LastSignIns(either_store, SystemClock())
    address = {"upn": "oncall@example.com"}
    for claims, groups in (({}, set()), (address, {"sre"}), (address, {"sre"}), ({}, set())):
        signins.record_access_token(Claims("pairwise", ("sre",), 0, None, "", {"scp": "read", **claims}))
        assert signins.get_last_known_groups(frozenset({"oidc:pairwise"})) == groups
