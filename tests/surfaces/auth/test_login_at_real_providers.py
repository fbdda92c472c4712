"""A browser signs in at providers that refuse what Google, Entra ID, Keycloak and GitLab refuse."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any
from urllib.parse import urlsplit

import httpx
import pytest

from tests.fakes.identity_vendors import (
    BARE,
    CLIENT,
    ENTRA,
    GITLAB,
    GOOGLE,
    KEYCLOAK,
    SECRET,
    Vendor,
    VendorServer,
)

Serve = Callable[..., Any]
WHO = "/api/v1/whoami"


@pytest.fixture
def signed_in(serve: Serve) -> Callable[..., tuple[httpx.Response, str, VendorServer]]:
    """Signs in as a browser does, following every redirect; the last answer, who we are then, and the provider."""

    def walk(vendor: Vendor, claims: dict[str, Any] | None = None, **more: Any) -> Any:
        with VendorServer(vendor) as provider:
            provider.claims |= claims or {}
            oidc = {
                "issuer": provider.issuer,
                "audience": CLIENT,
                "client_id": CLIENT,
                "client_secret": SECRET,
            }
            settings = {"public_url": "http://localhost"}
            with serve(settings, identity={"oidc": {**oidc, **more}}) as service, service.client() as browser:
                answer = browser.get("/login", params={"back": "/done"})
                while answer.is_redirect and answer.headers["location"] != "/done":
                    place = answer.headers["location"]
                    ours = place.startswith("http://localhost/")
                    path = f"{urlsplit(place).path}?{urlsplit(place).query}"
                    answer = browser.get(path) if ours else httpx.get(place, trust_env=False)
                return answer, browser.get(WHO).json().get("principal", ""), provider

    return walk


@pytest.mark.parametrize(
    ("vendor", "refused"),
    [
        pytest.param(GOOGLE, [], id="google"),
        pytest.param(ENTRA, [], id="entra"),
        pytest.param(KEYCLOAK, [], id="keycloak"),
        # A client there that has `openid` alone may not ask for what is listed: the login begins again with less.
        pytest.param(GITLAB, ["openid profile email"], id="gitlab"),
        pytest.param(BARE, [], id="bare"),
    ],
)
def test_a_browser_signs_in_with_the_settings_that_every_provider_needs(
    signed_in: Any, vendor: Vendor, refused: list[str]
) -> None:
    answer, who, provider = signed_in(vendor)
    assert (answer.status_code, who) == (303, "oidc:ana"), answer.text
    assert provider.refused == refused


def test_scopes_of_the_settings_are_asked_for_as_they_stand(signed_in: Any) -> None:
    answer, who, provider = signed_in(GITLAB, scopes=["openid", "read_user"])
    assert (answer.status_code, who, provider.refused) == (401, "", ["openid read_user"])
    assert "identity.oidc.scopes" in answer.text


def test_a_wrong_secret_is_said_to_be_one(signed_in: Any) -> None:
    answer, _, provider = signed_in(KEYCLOAK, client_secret="old")
    assert answer.status_code == 401
    assert "client_secret" in answer.text
    assert provider.refused == ["secret by ['client_secret_post']", "secret by ['client_secret_basic']"]


@pytest.mark.system
def test_at_google_an_account_of_another_domain_is_refused(signed_in: Any) -> None:
    wanted = {"hd": "corp.example"}
    assert signed_in(GOOGLE, required_claims=wanted)[1] == "oidc:ana"
    for theirs in ({"hd": "else.example"}, {"hd": None}):
        answer, who, _ = signed_in(GOOGLE, theirs, required_claims=wanted)
        assert (answer.status_code, who) == (401, "")
        assert "s hd is not" in answer.text


@pytest.mark.system
def test_at_entra_somebody_whose_groups_were_left_out_is_told_so_and_not_taken_for_somebody_without(
    signed_in: Any,
) -> None:
    overage = {
        "groups": None,
        "_claim_names": {"groups": "src1"},
        "_claim_sources": {"src1": {"endpoint": "x"}},
    }
    answer, who, _ = signed_in(ENTRA, overage)
    assert (answer.status_code, who) == (401, "")
    assert "more groups" in answer.text
    assert signed_in(ENTRA, {**overage, "roles": ["Reader"]}, groups_claim="roles")[1] == "oidc:ana"
