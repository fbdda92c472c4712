"""Logs in as a GitHub App: exchanges the App's private key for installation tokens, which last an hour.

Threat: a token that was meant for reading can write, or reaches other repositories of the installation.
Mechanism: each token is requested for the configured repositories and the listed permissions only.
"""

from __future__ import annotations

import hashlib
import json
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from dataclasses import replace

from interlock.core.errors import BadInput, Forbidden
from interlock.core.formats.json_view import JsonView
from interlock.core.http.service_auth import RenewedToken
from interlock.core.http.service_reader import Service, ServiceReader, ServiceRefused

API_VERSION_HEADER = {"x-github-api-version": "2022-11-28"}
"""Version 2026-03-10 drops `merge_commit_sha`, by which a merge is followed. This one ends on 10 March 2028."""
READ_PERMISSIONS = {"actions": "read", "contents": "read", "pull_requests": "read"}
CI_PERMISSIONS = {"checks": "read", "statuses": "read"}
WRITE_PERMISSIONS = {"contents": "write", "pull_requests": "write"}
_TOKEN_LIFETIME_SECONDS = 3600.0
# GitHub refuses a JWT that lasts more than ten minutes, and advises dating it back against clock drift.
_JWT_LIFETIME_SECONDS, _CLOCK_DRIFT_SECONDS = 480, 60
_TOKEN_CACHE: dict[tuple[str, ...], RenewedToken] = {}


def get_installation_token(
    api: Service,
    app_id: str,
    read_private_key: Callable[[], str],
    repositories: Sequence[str],
    permissions: Mapping[str, str],
) -> RenewedToken:
    """Return the self-renewing token of the App's installation on `repositories`, which have one owner.

    A read permission that the installation lacks is left out, so the other reads still work. Fetching the
    token raises BadInput if the key cannot be used, and Forbidden with GitHub's reason if it gives no token.
    """
    key_digest = hashlib.sha256(read_private_key().encode()).hexdigest()
    cache_key = (api.url, app_id, key_digest, *repositories, repr(dict(permissions)))

    def fetch_token() -> tuple[str, float]:
        jwt = _sign_app_jwt(app_id, read_private_key())
        login = replace(
            api,
            name=f"the App login of {api.name}",
            headers=lambda: {**api.headers(), "authorization": f"Bearer {jwt}"},
            get_path_pattern="/repos/[^/]+/[^/]+/installation",
            post_path_pattern="/app/installations/[0-9]+/access_tokens",
        )
        with closing(ServiceReader(login)) as reader:
            try:
                return _request_token(reader, repositories, permissions), _TOKEN_LIFETIME_SECONDS
            except ServiceRefused as error:
                hint = f"install the App {app_id} on {', '.join(repositories)}, and check its permissions"
                raise Forbidden(error.message, hint=hint) from None

    return _TOKEN_CACHE.setdefault(cache_key, RenewedToken(fetch_token))


def _request_token(reader: ServiceReader, repositories: Sequence[str], permissions: Mapping[str, str]) -> str:
    installation = JsonView(reader.get_json(f"/repos/{repositories[0]}/installation"))
    requested_permissions = {
        name: level
        for name, level in permissions.items()
        if level != "read" or installation.get_text("permissions", name)
    }
    request = {
        "repositories": [repository.partition("/")[2] for repository in repositories],
        # An empty mapping would request every permission of the installation.
        "permissions": {"metadata": "read", **requested_permissions},
    }
    path = f"/app/installations/{installation.get_int('id')}/access_tokens"
    response = reader.parse_json_object(reader.fetch_body("POST", path, content=json.dumps(request).encode()))
    if token := JsonView(response).get_text("token"):
        return token
    raise Forbidden(f"{reader.name} answered without a token")


def _sign_app_jwt(app_id: str, private_key: str) -> str:
    from joserfc import jwt
    from joserfc.errors import JoseError
    from joserfc.jwk import RSAKey

    now = int(time.time())
    claims = {"iss": app_id, "iat": now - _CLOCK_DRIFT_SECONDS, "exp": now + _JWT_LIFETIME_SECONDS}
    try:
        return jwt.encode({"alg": "RS256"}, claims, RSAKey.import_key(private_key))
    except ValueError, TypeError, JoseError:
        raise BadInput(
            f"the secret of the GitHub App {app_id} is not an RSA private key",
            hint="use the .pem file that GitHub generates on the App's page",
        ) from None
