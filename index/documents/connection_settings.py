"""Extracts the connection settings from a wiki's settings.

Every service uses the same keys (docs/connect/connection-options.md).
"""

from __future__ import annotations

from typing import Any

from interlock.core.services.settings import ServiceAccess

_CONNECTION_KEYS = (
    "ca_file",
    "client_certificate",
    "client_key",
    "proxy",
    "headers",
    "plain_http",
    "requests_per_minute",
)


def pop_connection_settings(arguments: dict[str, Any]) -> ServiceAccess:
    """Remove the connection keys from a reader's arguments, and return them as a `ServiceAccess`."""
    return ServiceAccess.model_validate(
        {key: arguments.pop(key) for key in _CONNECTION_KEYS if key in arguments}
    )


def build_tls_and_proxy_arguments(connection: ServiceAccess) -> dict[str, Any]:
    """Convert connection settings to the `verify`, `cert` and `proxies` arguments of the `requests` library."""
    certificate = connection.client_certificate
    options = {
        "verify": connection.ca_file,
        "cert": (certificate, connection.client_key or certificate) if certificate else None,
        "proxies": {"https": connection.proxy, "http": connection.proxy} if connection.proxy else None,
    }
    return {name: value for name, value in options.items() if value}
