"""The `az` commands that `init` prints register all that Slack and approvals need from Entra ID."""

import json
import shlex
from itertools import combinations
from urllib.parse import urlsplit

import httpx
import pytest

from interlock.core.clock import SystemClock
from interlock.core.identity.last_signins import LastSignIns
from interlock.surfaces.cli.discovery.entra_steps import render_registration
from tests.fakes.identity_vendors import CLIENT, ENTRA, SECRET, EntraServer

PERSON = {"oid": "7f3a", "email": "ana@example.com", "preferred_username": "ana@example.com"}


def register_application(provider):
    commands = render_registration("ops.example.com", id_variable="ID", secret_variable="SECRET")
    words = shlex.split(commands.partition("\n")[2].replace(")", " )"))
    optional_claims = json.loads(words[words.index("--optional-claims") + 1])
    provider.optional_claims = [claim["name"] for claim in optional_claims["idToken"]]
    assert "permission grant" in commands
    provider.sends_groups = "groupMembershipClaims=SecurityGroup" in words


def sign_in(service):
    with service.client() as browser:
        provider_url = browser.get("/login").headers["location"]
        callback = urlsplit(httpx.get(provider_url, trust_env=False).headers["location"])
        assert browser.get(f"{callback.path}?{callback.query}").status_code == 303


@pytest.mark.system
def test_only_a_registered_and_verified_address_is_known_in_slack(serve):
    with EntraServer() as provider:
        oidc = {"issuer": provider.issuer, "audience": CLIENT, "client_id": CLIENT, "client_secret": SECRET}
        identity = {"oidc": {**oidc, "subject_claim": "oid"}}
        with serve({"public_url": "http://localhost"}, identity=identity) as service:
            signins = LastSignIns(service.runtime.store, SystemClock())
            register_application(provider)
            registered_claims = provider.optional_claims
            assert "auth_time" in registered_claims
            for count in range(len(registered_claims) + 1):
                for provider.optional_claims in combinations(registered_claims, count):
                    for flag, is_verified in ((False, False), ("0", False), ("1", True), (True, True)):
                        provider.claims |= {**PERSON, "xms_edov": flag}
                        sign_in(service)
                        is_known = is_verified and "xms_edov" in provider.optional_claims
                        assert bool(signins.find_by_emails([PERSON["email"]])) == is_known
            assert signins.find_by_emails([PERSON["email"]])[PERSON["email"].lower()].groups == tuple(
                ENTRA.claims["groups"]
            )
