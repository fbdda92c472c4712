"""The doctor names a group that Entra ID never sends."""

from types import SimpleNamespace

import pytest

from interlock.agent.setup.doctor.sign_in import check_identity_provider
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from tests.fakes.identity_provider import Provider

OBJECT_ID = "0760b6cf-170e-4a14-91b3-4b78e0739963"
DIRECTORY = {"directory": {"scim_url": "https://scim.example.com", "token": "t" * 32}}


@pytest.mark.parametrize(
    ("group", "oidc", "identity", "is_warned"),
    [
        ("sre", {}, {}, True),
        (OBJECT_ID.upper(), {}, {}, True),
        (OBJECT_ID, {}, {}, False),
        ("user:oidc:7f3a", {}, {}, False),
        ("sre", {"groups_claim": "roles"}, {}, False),
        ("sre", {}, DIRECTORY, False),
        ("sre", {"issuer": "https://id.example.com"}, {}, False),
    ],
)
def test_a_name_is_warned_of_only_where_entra_sends_ids(group, oidc, identity, is_warned):
    with Provider() as provider:
        entra = {
            "issuer": "https://login.microsoftonline.com/tenant/v2.0",
            "audience": "interlock",
            "jwks_url": f"{provider.url}/keys",
        }
        sections = {
            "identity": {"oidc": entra | oidc, **identity},
            "policy": {"access": {"approve": [group]}},
        }
        runtime = SimpleNamespace(settings=Settings(sections), redactor=Redactor())
        states = [finding.state for finding in check_identity_provider(runtime)]
    assert states == (["warn", "ok"] if is_warned else ["ok"])
