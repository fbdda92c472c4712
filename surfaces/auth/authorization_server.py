"""The client for an identity provider's authorization server. It follows the provider's discovery document.

Providers differ in the scopes that they support and in how a client authenticates at the token endpoint, and
some refuse anything else. Where the document says nothing, the defaults of OpenID Connect Discovery 1.0
apply.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping, Sequence
from urllib.parse import quote_plus, urlencode

from pydantic import JsonValue

from interlock.core.errors import Unauthenticated, Unreachable
from interlock.core.http.outbound import HttpRefused, OutboundClient
from interlock.core.identity.keys import fetch_discovery_document
from interlock.core.identity.settings import OidcSettings

MINIMAL_SCOPE = "openid"
"""The scope that every provider supports."""
_DEFAULT_SCOPES = (MINIMAL_SCOPE, "profile", "email", "groups")
_POST_AUTH_METHOD, _BASIC_AUTH_METHOD = "client_secret_post", "client_secret_basic"
_DEFAULT_AUTH_METHODS = (_BASIC_AUTH_METHOD,)
# Keycloak returns the second for a wrong secret.
_CLIENT_AUTH_ERRORS = (
    "invalid_client",
    "unauthorized_client",
)
_FORM_CONTENT_TYPE = "application/x-www-form-urlencoded"


class AuthorizationServer:
    """Builds the sign-in URL and exchanges an authorization code for an ID token."""

    def __init__(self, settings: OidcSettings, outbound: OutboundClient) -> None:
        self._settings = settings
        self._outbound = outbound

    def build_authorization_url(self, parameters: Mapping[str, str], scope: str = "") -> tuple[str, str]:
        """Return the URL at which the browser signs in, and the scope that this URL requests.

        Raises Unreachable if the discovery document cannot be read or names another issuer.
        """
        document = self._fetch_discovery_document()
        scope = scope or " ".join(self._select_scopes(document.get("scopes_supported")))
        query = {"response_type": "code", "client_id": self._settings.client_id, "scope": scope, **parameters}
        endpoint = str(document["authorization_endpoint"])
        return f"{endpoint}{'&' if '?' in endpoint else '?'}{urlencode(query)}", scope

    def exchange_code_for_id_token(self, code: str, verifier: str, redirect_uri: str) -> str:
        """Exchange an authorization code for an ID token.

        Raises Unauthenticated if the provider does not issue one.
        """
        form = {
            "grant_type": "authorization_code",
            "code": code,
            "redirect_uri": redirect_uri,
            "code_verifier": verifier,
        }
        try:
            document = self._fetch_discovery_document()
            body = self._post_trying_auth_methods(
                str(document["token_endpoint"]), form, self._list_client_auth_methods(document)
            )
            return str(json.loads(body)["id_token"])
        except Unreachable, ValueError, KeyError, TypeError:
            raise Unauthenticated(
                "the identity provider did not take the login", hint="open /login"
            ) from None

    def _post_trying_auth_methods(
        self, endpoint: str, form: Mapping[str, str], auth_methods: Sequence[str]
    ) -> bytes:
        """Post the token request with each client authentication method until the provider accepts one.

        Return the response body. A refused method does not use up the authorization code. Raises
        Unauthenticated if every method is refused.
        """
        for method in auth_methods:
            try:
                return self._post_token_request(endpoint, form, method)
            except HttpRefused as refusal:
                if not _is_client_auth_error(refusal):
                    raise
        raise Unauthenticated(
            "the identity provider does not take this service for its client",
            hint="check identity.oidc.client_id and client_secret",
        )

    def _post_token_request(self, endpoint: str, form: Mapping[str, str], auth_method: str) -> bytes:
        client_id, secret = self._settings.client_id, self._settings.client_secret
        secret_text = secret.get_secret_value() if secret else ""
        headers: dict[str, str] = {}
        if auth_method == _BASIC_AUTH_METHOD:
            # RFC 6749, section 2.3.1: both are form-encoded before they are joined.
            credentials = f"{quote_plus(client_id)}:{quote_plus(secret_text)}"
            headers["authorization"] = f"Basic {base64.b64encode(credentials.encode()).decode()}"
        else:
            form = {**form, "client_id": client_id, **({"client_secret": secret_text} if secret else {})}
        return self._outbound.post(
            endpoint, urlencode(form).encode(), content_type=_FORM_CONTENT_TYPE, headers=headers
        )

    def _list_client_auth_methods(self, discovery_document: Mapping[str, JsonValue]) -> Sequence[str]:
        """List the client authentication methods to try, starting with those that the provider advertises.

        Without a client secret, only the client id is sent.
        """
        if self._settings.client_secret is None:
            return [_POST_AUTH_METHOD]
        advertised_methods = discovery_document.get("token_endpoint_auth_methods_supported")
        supported_methods = (
            advertised_methods if isinstance(advertised_methods, list) else _DEFAULT_AUTH_METHODS
        )
        return sorted(
            (_POST_AUTH_METHOD, _BASIC_AUTH_METHOD), key=lambda method: method not in supported_methods
        )

    def _select_scopes(self, supported_scopes: JsonValue) -> Sequence[str]:
        if self._settings.scopes:
            return self._settings.scopes
        if not isinstance(supported_scopes, list):
            return _DEFAULT_SCOPES
        return [scope for scope in _DEFAULT_SCOPES if scope == MINIMAL_SCOPE or scope in supported_scopes]

    def _fetch_discovery_document(self) -> Mapping[str, JsonValue]:
        document = fetch_discovery_document(self._settings, self._outbound)
        if document.get("issuer") != self._settings.issuer:
            raise Unreachable("the identity provider's discovery document names another issuer")
        return document


def _is_client_auth_error(refusal: HttpRefused) -> bool:
    """Return whether the provider refused the client's credentials, as opposed to the authorization code."""
    try:
        error = json.loads(refusal.body)["error"]
    except ValueError, KeyError, TypeError:
        error = ""
    return refusal.status == 401 or error in _CLIENT_AUTH_ERRORS
