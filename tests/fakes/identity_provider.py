"""An OpenID provider and SCIM service on loopback, with keys that can be rotated and answers that can fail.

Speaks OpenID Connect Discovery 1.0, JWKS (RFC 7517), the token endpoint of RFC 6749 with PKCE (RFC 7636), and SCIM 2.0
lists (RFC 7644).
"""

from __future__ import annotations

import base64
import hashlib
import secrets
import time
from functools import cache
from typing import Any
from urllib.parse import urlencode

from joserfc import jwt
from joserfc.jwk import RSAKey

from tests.fakes.http_service import Reply, Request, Service


@cache
def _key(name: str) -> RSAKey:
    """One key for each name and process: making one takes a quarter of a second."""
    return RSAKey.generate_key(2048, {"kid": name, "use": "sig"})


class Provider(Service):
    """Serves a discovery document, a JWKS and SCIM lists."""

    methods = ("GET", "POST")
    keep_alive = False

    def __init__(self, now: int | None = None) -> None:
        self.now = now
        self.keys = [_key("k1")]
        self.other_keys: list[Any] = []
        self.named = True
        self.asked: list[str] = []
        self.down = False
        self.codes: dict[str, dict[str, str]] = {}
        self.claims: dict[str, Any] = {}
        self.users: list[dict[str, Any]] = []
        self.groups: list[dict[str, Any]] = []

    @property
    def issuer(self) -> str:
        return self.url

    def authorize(self, query: dict[str, str]) -> str:
        """What the person's click at the provider does: a code for the browser to take back."""
        code = secrets.token_hex(8)
        self.codes[code] = query
        return code

    def published(self) -> list[dict[str, Any]]:
        """The public keys, with their names or without."""
        keys = [dict(key.as_dict(private=False)) for key in self.keys]
        return [{n: v for n, v in key.items() if n != "kid" or self.named} for key in keys]

    def rotate(self) -> None:
        number = len(self.keys) + 1
        self.keys = [_key(f"k{number}")]

    def token(self, *, header: dict[str, Any] | None = None, drop: str = "", **claims: Any) -> str:
        now = self.now or int(time.time())
        said = {
            "iss": self.issuer,
            "aud": "interlock",
            "sub": "ana",
            "iat": now,
            "exp": now + 600,
            "groups": ["sre"],
            **claims,
        }
        said.pop(drop, None)
        marks = {"alg": "RS256", "kid": self.keys[0].kid, **(header or {})}
        return jwt.encode(
            {name: value for name, value in marks.items() if value is not None},
            {name: value for name, value in said.items() if value is not None},
            self.keys[0],
            algorithms=["RS256", "PS256"],
        )

    def answer_request(self, request: Request) -> Reply:
        if request.method == "POST":
            return self._exchange_code(request)
        self.asked.append(request.path)
        if self.down:
            return Reply(503)
        if request.path.endswith("/authorize"):
            return self._sign_in(request.query)
        if "oauth-authorization-server" in request.path:
            return Reply(404)
        return Reply.of(self._build_document(request.path, request.query))

    def _sign_in(self, query: dict[str, str]) -> Reply:
        """A browser is let through at once, as whom `claims` say."""
        return build_redirect(query, code=self.authorize(query))

    def _redeem_code(self, form: dict[str, str]) -> dict[str, str] | None:
        """Return the query that the code was issued for, if the form has the verifier of its challenge."""
        begun = self.codes.pop(form.get("code", ""), None)
        proof = base64.urlsafe_b64encode(hashlib.sha256(form.get("code_verifier", "").encode()).digest())
        if begun is None or begun["code_challenge"] != proof.rstrip(b"=").decode():
            return None
        return begun

    def _exchange_code(self, request: Request) -> Reply:
        begun = self._redeem_code(request.form)
        if begun is None:
            return Reply.of({"error": "invalid_grant"}, 400)
        if "nonce" not in begun:  # plain OAuth, as an MCP client uses it
            access_token = self.token(scope=begun["scope"], **self.claims)
            return Reply.of({"access_token": access_token, "token_type": "Bearer", "expires_in": 600})
        claims = {"nonce": begun["nonce"], "aud": begun["client_id"], **self.claims}
        return Reply.of({"id_token": self.token(**claims), "token_type": "Bearer"})

    def _build_document(self, path: str, query: dict[str, str]) -> Any:
        if path.endswith("openid-configuration"):
            return {
                "issuer": self.issuer,
                "jwks_uri": f"{self.issuer}/keys",
                "authorization_endpoint": f"{self.issuer}/authorize",
                "token_endpoint": f"{self.issuer}/token",
                "response_types_supported": ["code"],
                "code_challenge_methods_supported": ["S256"],
            }
        if path == "/keys":
            return {"keys": [*self.other_keys, *self.published()]}
        items = self.users if path.endswith("/Users") else self.groups
        start = int(query["startIndex"]) - 1
        return {"totalResults": len(items), "Resources": items[start : start + min(int(query["count"]), 3)]}


def build_redirect(query: dict[str, str], **outcome: str) -> Reply:
    """Send the browser back to the client that made an authorization request."""
    parameters = urlencode({"state": query["state"], **outcome})
    return Reply(302, headers={"location": f"{query['redirect_uri']}?{parameters}"})


def running_provider(now: int | None = None) -> Provider:
    """A provider for a `with` block; `now` is the time on its tokens, by default the machine's."""
    return Provider(now)
