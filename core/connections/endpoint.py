"""A cluster's address and the credentials for it. Secrets never appear in a repr."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from typing import Protocol

Headers = tuple[tuple[str, str], ...]


@dataclass(frozen=True)
class ClusterCredentials:
    """Credentials for a cluster: an Authorization header value and a client certificate with its key as PEM.

    Both are optional.

    The credentials must be reloaded at `expires_at`. If `from_plugin` is True, each reload starts a program.
    """

    authorization: str = field(default="", repr=False)
    client_cert: tuple[str, str] | None = field(default=None, repr=False)
    expires_at: datetime | None = None
    from_plugin: bool = False

    def has_same_secrets_as(self, other: ClusterCredentials) -> bool:
        """Return whether both credentials look identical to a server."""
        return (self.authorization, self.client_cert) == (other.authorization, other.client_cert)


class CredentialSource(Protocol):
    """Provides the current credentials. It is called from several threads."""

    def get_credentials(self) -> ClusterCredentials:
        """Return the credentials to send."""

    def reload_credentials(self) -> ClusterCredentials:
        """Read the credentials from their files again and return them.

        Use this for a request that is sent only once.
        """

    def renew_credentials(self, rejected: ClusterCredentials) -> ClusterCredentials | None:
        """Return new credentials to replace those that a server rejected with 401, or None if there are none."""


@dataclass(frozen=True)
class Endpoint:
    """The address of a cluster's API server and the settings for connecting to it.

    `logins` provides credentials that change over time. Without it, `token` and `client_cert` (two paths) are
    the fixed credentials. `ca_data` is the cluster's CA certificate as PEM, an alternative to `ca_file`.
    `server_name` is the name in the server's certificate, if it differs from the host in the URL.
    `impersonate` holds the user and groups that the cluster authorizes instead of the credential's own, and
    `impersonate_more` holds further impersonation headers.
    """

    url: str
    ca_file: str | None = None
    client_cert: tuple[str, str] | None = field(default=None, repr=False)
    token: str | None = field(default=None, repr=False)
    verify: bool = True
    impersonate: tuple[str, tuple[str, ...]] | None = None
    impersonate_more: Headers = ()
    ca_data: str = ""
    server_name: str = ""
    proxy: str = field(default="", repr=False)
    logins: CredentialSource | None = field(default=None, repr=False, compare=False)


class StaticCredentialSource:
    """Provides credentials that never change."""

    def __init__(self, credentials: ClusterCredentials) -> None:
        self._credentials = credentials

    def get_credentials(self) -> ClusterCredentials:
        return self._credentials

    reload_credentials = get_credentials

    def renew_credentials(self, rejected: ClusterCredentials) -> ClusterCredentials | None:
        """Return None, because there are no other credentials."""
        return None


def get_credential_source(endpoint: Endpoint) -> CredentialSource:
    """Return the source of an endpoint's credentials.

    Raises OSError if the endpoint's certificate or key cannot be read.
    """
    if endpoint.logins:
        return endpoint.logins
    cert_paths = endpoint.client_cert
    certificate = (
        (Path(cert_paths[0]).read_text("utf-8"), Path(cert_paths[1]).read_text("utf-8"))
        if cert_paths
        else None
    )
    return StaticCredentialSource(
        ClusterCredentials(f"Bearer {endpoint.token}" if endpoint.token else "", certificate)
    )


def build_auth_headers(endpoint: Endpoint, credentials: ClusterCredentials) -> list[tuple[bytes, bytes]]:
    """Build the authorization and impersonation headers, encoded as UTF-8 as in client-go."""
    headers = [("authorization", credentials.authorization)] if credentials.authorization else []
    if endpoint.impersonate:
        user, groups = endpoint.impersonate
        headers.append(("impersonate-user", user))
        headers += [("impersonate-group", group) for group in groups]
        headers += endpoint.impersonate_more
    return [(name.encode(), value.encode()) for name, value in headers]


def is_https_url(url: str) -> bool:
    """Accept the scheme in any letter case, as HTTP clients do."""
    return url.lower().startswith("https://")
