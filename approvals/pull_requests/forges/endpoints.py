"""Builds the API URL of a forge, the service that reads it, and the endpoint that uses its write token."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from interlock.approvals.pull_requests.forges.write_endpoint import ForgeEndpoint
from interlock.approvals.settings import ForgeSettings
from interlock.core.connections.endpoint import ClusterCredentials, Endpoint, StaticCredentialSource
from interlock.core.errors import BadInput, Forbidden, Unreachable
from interlock.core.http import azure_devops
from interlock.core.http.github_app import (
    API_VERSION_HEADER,
    READ_PERMISSIONS,
    WRITE_PERMISSIONS,
    get_installation_token,
)
from interlock.core.http.outbound import require_secure_url
from interlock.core.http.service_auth import RenewedToken
from interlock.core.http.service_reader import Service

_API_PATHS = {"gitea": "/api/v1", "gitlab": "/api/v4", "github": "/api/v3", "azuredevops": ""}


def build_forge_api_url(settings: ForgeSettings) -> str:
    """Return the root URL of a forge's API. github.com and GHE.com use a separate API host; every other
    server uses a path.
    """
    address, suffix = settings.base_url, _API_PATHS[settings.kind]
    has_api_host = settings.kind == "github" and address.startswith("https://api.")
    return address if has_api_host else address.removesuffix(suffix) + suffix


def build_forge_read_service(forge: str, settings: ForgeSettings, environment: Mapping[str, str]) -> Service:
    """Return the connection settings with which previews read a forge."""
    service = _build_service_without_login(f"the forge {forge}", settings)
    if not settings.app_id:
        headers = azure_devops.NO_SIGN_IN_PAGE_HEADER if settings.kind == "azuredevops" else {}
        return replace(
            service,
            headers=lambda: {
                **service.headers(),
                **headers,
                "authorization": _build_authorization(settings, settings.load_read_token(environment)),
            },
        )
    token = _get_app_token(service, settings, environment, READ_PERMISSIONS)
    return replace(
        service,
        headers=lambda: {**service.headers(), "authorization": f"Bearer {token.get_valid_token()}"},
        invalidate_token=token.invalidate_token,
    )


def build_forge_write_endpoint(settings: ForgeSettings, environment: Mapping[str, str]) -> ForgeEndpoint:
    """Return the endpoint that the executor uses to write to a forge.

    Raises BadInput if the token cannot be read or obtained, or would be sent unencrypted.
    """
    url = build_forge_api_url(settings)
    require_secure_url(url, allow_plain_http=settings.plain_http)
    token = (
        _fetch_app_write_token(settings, environment)
        if settings.app_id
        else settings.load_write_token(environment)
    )
    endpoint = Endpoint(url, settings.ca_file or None, token=token, proxy=settings.proxy)
    if settings.kind == "azuredevops":
        credentials = ClusterCredentials(azure_devops.build_authorization(token))
        endpoint = replace(endpoint, logins=StaticCredentialSource(credentials))
    return ForgeEndpoint(settings.kind, tuple(settings.repositories), settings.branch_prefix, endpoint)


def _build_authorization(settings: ForgeSettings, token: str) -> str:
    return azure_devops.build_authorization(token) if settings.kind == "azuredevops" else f"Bearer {token}"


def _fetch_app_write_token(settings: ForgeSettings, environment: Mapping[str, str]) -> str:
    service = _build_service_without_login("the forge", settings)
    try:
        return _get_app_token(service, settings, environment, WRITE_PERMISSIONS).get_valid_token()
    except (Forbidden, Unreachable) as error:
        # The mutator reports BadInput as a write that was certainly not sent.
        raise BadInput(error.message, hint=error.hint) from None


def _get_app_token(
    service: Service, settings: ForgeSettings, environment: Mapping[str, str], permissions: Mapping[str, str]
) -> RenewedToken:
    return get_installation_token(
        service,
        settings.app_id,
        lambda: settings.load_write_token(environment),
        settings.repositories,
        permissions,
    )


def _build_service_without_login(name: str, settings: ForgeSettings) -> Service:
    return Service(
        name,
        build_forge_api_url(settings),
        headers=lambda: API_VERSION_HEADER if settings.kind == "github" else {},
        ca_file=settings.ca_file,
        plain_http=settings.plain_http,
        proxy=settings.proxy,
    )
