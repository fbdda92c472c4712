"""A token that a Secret supplies lets machines in, and a person's signs a browser in, on every replica."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from interlock.core.errors import BadInput
from interlock.core.identity.settings import IdentitySettings
from interlock.core.settings import Settings
from interlock.surfaces.auth.setup import validate_network_exposure
from interlock.surfaces.serve_settings import ServeSettings

Serve = Callable[..., Any]
ADMIN, READER, SCRAPER = (secrets.token_hex(20) for _ in range(3))
TOKENS = {
    "admin": {"token": ADMIN, "kind": "person", "scopes": ["read", "operate"]},
    "reader": {"token": READER, "kind": "person"},
    "prometheus": {"token": SCRAPER, "scopes": ["metrics"]},
}


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    key = tmp_path_factory.mktemp("keys") / "session"
    key.write_text(secrets.token_hex(32))
    key.chmod(0o600)
    return {"session_key": str(key), "public_url": "http://ops.example:8080"}


@pytest.fixture(scope="module")
def service(serve: Serve, shared: dict[str, str]) -> Iterator[Any]:
    with serve(shared, identity={"tokens": TOKENS}, mcp={"stateless": True}) as started:
        yield started


def test_a_browser_is_led_to_the_form_signs_in_and_out(serve: Serve, shared: dict[str, str]) -> None:
    with (
        serve(shared, identity={"tokens": TOKENS}) as service,
        service.client(follow_redirects=True) as client,
    ):
        assert 'name="token"' in client.get("/changes").text
        for wrong in (SCRAPER, ADMIN[:-1], ""):
            assert client.post("/login/token", data={"token": wrong}).status_code == 401
        page = client.post("/login/token", data={"token": ADMIN, "back": "/changes"})
        assert "signed in as token:admin" in page.text and "Sign out" in page.text
        old_cookies = dict(client.cookies)
        assert "You are signed out" in client.post("/sign-out").text
        client.cookies.update(old_cookies)
        assert client.get("/api/v1/whoami").status_code == 401


@pytest.mark.parametrize(
    "back", ["//elsewhere.example", "/\t/elsewhere.example", "https://elsewhere.example"]
)
def test_the_way_back_stays_on_this_service(service: Any, back: str) -> None:
    with service.client() as client:
        assert client.post("/login/token", data={"token": ADMIN, "back": back}).headers["location"] == "/"


def test_a_session_holds_on_another_replica_until_its_token_changes(
    service: Any, serve: Serve, shared: dict[str, str]
) -> None:
    changed = {**TOKENS, "reader": {"token": secrets.token_hex(20), "kind": "person"}}
    with serve(shared, identity={"tokens": changed}) as other:
        for token, status in ((ADMIN, 200), (READER, 401)):
            with service.client() as first:
                first.post("/login/token", data={"token": token})
                with other.client(cookies=first.cookies) as second:
                    assert second.get("/api/v1/whoami").status_code == status


@pytest.mark.parametrize(("token", "operates"), [(ADMIN, True), (READER, False)], ids=["admin", "reader"])
def test_the_menu_offers_the_audit_page_to_who_may_open_it(service: Any, token: str, operates: bool) -> None:
    with service.client(headers={"authorization": f"Bearer {token}"}) as client:
        assert ('href="/audit"' in client.get("/changes").text) is operates
        assert client.get("/audit").status_code == (200 if operates else 403)


def test_probes_answer_any_host_and_metrics_do_with_a_token(service: Any) -> None:
    with service.client(headers={"host": "10.1.2.3:8080"}) as client:
        statuses = [client.get(path).status_code for path in ("/healthz", "/readyz", "/metrics", "/changes")]
        assert statuses == [200, 200, 421, 421]
        for token, status in ((SCRAPER, 200), (READER, 403), ("x" * 40, 401)):
            assert client.get("/metrics", headers={"authorization": f"Bearer {token}"}).status_code == status
        assert client.get("/login", headers={"host": "ops.example:8080"}).status_code == 200


def test_stateless_mcp_answers_a_client_that_shook_hands_elsewhere(service: Any) -> None:
    headers = {
        "authorization": f"Bearer {READER}",
        "accept": "application/json, text/event-stream",
        "mcp-protocol-version": "2025-06-18",
    }
    with service.client(headers=headers) as client:
        answer = client.post("/mcp", json={"jsonrpc": "2.0", "id": 1, "method": "tools/list"})
    assert answer.status_code == 200 and '"tools"' in answer.text and "mcp-session-id" not in answer.headers


def test_tokens_without_tls_need_plain_http() -> None:
    identity = IdentitySettings.model_validate({"tokens": TOKENS})
    with pytest.raises(BadInput, match="without TLS"):
        validate_network_exposure(ServeSettings.model_validate({"host": "192.0.2.1"}), identity)
    validate_network_exposure(
        ServeSettings.model_validate({"host": "192.0.2.1", "plain_http": True}), identity
    )


def test_a_weak_token_is_refused_and_no_token_is_shown() -> None:
    with pytest.raises(BadInput, match="32 random characters"):
        Settings({"identity": {"tokens": {"a": {"token": "a" * 40}}}}).validate_all_sections()
    assert ADMIN not in str(
        Settings({"identity": {"tokens": {"a": {"token": ADMIN}}}}).dump_with_masked_secrets()
    )
