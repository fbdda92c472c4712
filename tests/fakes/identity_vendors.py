"""Identity providers that refuse what the real ones refuse: Google, Microsoft Entra ID, Keycloak, GitLab, and a bare one.

What each lists and refuses stands in: Google's OpenID Connect reference and discovery document; Microsoft's ID token
claims reference and error AADSTS650053; Keycloak's AuthorizationEndpointChecker; GitLab's page "GitLab as OpenID Connect
identity provider" and the discovery controller of doorkeeper-openid_connect. A provider that names no way to send the
secret takes `client_secret_basic` (OpenID Connect Discovery 1.0, section 3).
"""

from __future__ import annotations

import base64
from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import unquote_plus

from joserfc.jwk import RSAKey

from tests.fakes.http_service import Reply, Request

from .identity_provider import Provider, build_redirect

CLIENT, SECRET = "interlock", "s3cret~with:signs+and space"
POST, BASIC = "client_secret_post", "client_secret_basic"


@dataclass(frozen=True)
class Vendor:
    """How one provider behaves. `methods` None: its discovery document does not say."""

    name: str
    scopes: tuple[str, ...]
    methods: tuple[str, ...] | None
    takes: frozenset[str]
    claims: dict[str, Any]
    path: str = ""
    allowed: tuple[str, ...] = ()
    """What this client may ask for, where that is less than what is listed."""
    unknown_scope: str = "invalid_scope"
    wrong_secret: str = "invalid_client"
    other_keys: tuple[dict[str, Any], ...] = field(default=())
    names_its_key: bool = True


_ENCRYPTION = RSAKey.generate_key(2048, {"kid": "enc", "use": "enc", "alg": "RSA-OAEP"}).as_dict(
    private=False
)
_STRANGE = {"kty": "EC", "crv": "brainpoolP256r1", "kid": "bp", "use": "sig", "x": "AA", "y": "AA"}
BOTH = frozenset({POST, BASIC})
GOOGLE = Vendor(
    "google", ("openid", "email", "profile"), (POST, BASIC), BOTH, {"hd": "corp.example", "azp": CLIENT}
)
ENTRA = Vendor(
    "entra",
    ("openid", "profile", "email", "offline_access"),
    (POST, "private_key_jwt", BASIC, "self_signed_tls_client_auth"),
    BOTH,
    {"groups": ["0760b6cf-170e-4a14-91b3-4b78e0739963"], "tid": "833ced3d", "ver": "2.0"},
    path="/833ced3d/v2.0",
    unknown_scope="invalid_client",
)
KEYCLOAK = Vendor(
    "keycloak",
    (
        "openid",
        "acr",
        "address",
        "basic",
        "email",
        "microprofile-jwt",
        "offline_access",
        "phone",
        "profile",
        "roles",
    ),
    ("private_key_jwt", BASIC, POST, "tls_client_auth", "client_secret_jwt"),
    BOTH,
    {"typ": "ID", "azp": CLIENT, "groups": ["/sre"]},
    path="/realms/corp",
    wrong_secret="unauthorized_client",
    other_keys=(_ENCRYPTION,),
)
GITLAB = Vendor(
    "gitlab",
    ("api", "read_api", "read_user", "openid", "profile", "email"),
    (BASIC, POST),
    BOTH,
    {"groups_direct": ["corp/sre"]},
    allowed=("openid",),
)
BARE = Vendor(
    "bare",
    ("openid", "profile"),
    None,
    frozenset({BASIC}),
    {},
    other_keys=(_STRANGE,),
    names_its_key=False,
)


class VendorServer(Provider):
    """One of them, on loopback."""

    def __init__(self, vendor: Vendor) -> None:
        super().__init__()
        self.vendor = vendor
        self.named = vendor.names_its_key
        self.claims = dict(vendor.claims)
        self.refused: list[str] = []

    @property
    def issuer(self) -> str:
        return f"{super().issuer}{self.vendor.path}"

    def _sign_in(self, query: dict[str, str]) -> Reply:
        unknown = set(query["scope"].split()) - set(self.vendor.allowed or self.vendor.scopes)
        if not unknown:
            return super()._sign_in(query)
        self.refused.append(query["scope"])
        return build_redirect(query, error=self.vendor.unknown_scope, error_description=f"{unknown}")

    def _exchange_code(self, request: Request) -> Reply:
        vendor, proofs = self.vendor, self._collect_proofs(request)
        if len(proofs) != 1 or proofs.keys() - vendor.takes or {*proofs.values()} != {(CLIENT, SECRET)}:
            self.refused.append(f"secret by {sorted(proofs)}")
            return Reply.of({"error": vendor.wrong_secret}, 401)
        begun = self._redeem_code(request.form)
        if begun is None or begun["redirect_uri"] != request.form["redirect_uri"]:
            return Reply.of({"error": "invalid_grant"}, 400)
        header = {} if vendor.names_its_key else {"kid": None}
        claims = {"nonce": begun["nonce"], "aud": CLIENT, "groups": None, **self._select_claims(begun)}
        return Reply.of({"id_token": self.token(header=header, **claims), "token_type": "Bearer"})

    def _select_claims(self, query: dict[str, str]) -> dict[str, Any]:
        return self.claims

    def _collect_proofs(self, request: Request) -> dict[str, tuple[str, str]]:
        """Each way by which the client named its secret; RFC 6749 allows one."""
        form = request.form
        found = {POST: (form.get("client_id", ""), form["client_secret"])} if "client_secret" in form else {}
        scheme, _, pair = request.headers.get("authorization", "").partition(" ")
        if scheme == "Basic":
            client, _, secret = base64.b64decode(pair).decode().partition(":")
            found[BASIC] = unquote_plus(client), unquote_plus(secret)
        return found

    def _build_document(self, path: str, query: dict[str, str]) -> Any:
        vendor, issuer = self.vendor, self.issuer
        if path == f"{vendor.path}/.well-known/openid-configuration":
            said: dict[str, Any] = {
                "issuer": issuer,
                "jwks_uri": f"{issuer}/keys",
                "authorization_endpoint": f"{issuer}/authorize",
                "token_endpoint": f"{issuer}/token",
                "scopes_supported": vendor.scopes,
            }
            return said | (
                {"token_endpoint_auth_methods_supported": vendor.methods} if vendor.methods else {}
            )
        assert path == f"{vendor.path}/keys", path
        return {"keys": [*vendor.other_keys, *self.published()]}


class EntraServer(VendorServer):
    """Entra ID, which sends only the claims that the application has registered or that a scope asks for.

    `claims` is what it knows of the person. The rules are those of Microsoft's "Optional claims reference".
    """

    def __init__(self, *, optional_claims: Collection[str] = (), sends_groups: bool = False) -> None:
        super().__init__(ENTRA)
        self.optional_claims = optional_claims
        self.sends_groups = sends_groups

    def _select_claims(self, query: dict[str, str]) -> dict[str, Any]:
        scopes = query["scope"].split()
        names = {"tid", "ver", "roles", *self.optional_claims}
        if "profile" in scopes:
            names |= {"name", "oid", "preferred_username"}
        if "email" in scopes:
            names.add("email")
        if self.sends_groups:
            names.add("groups")
        claims = {name: value for name, value in self.claims.items() if name in names}
        if not claims.get("email"):
            claims.pop("xms_edov", None)
        pairwise_subject = f"{self.claims['oid']}-at-{query['client_id']}"
        return {**claims, "sub": pairwise_subject}
