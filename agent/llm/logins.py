"""Sets up cloud logins and TLS for the provider libraries: Microsoft Entra, AWS, a private certificate
authority, and a client certificate.
"""

from __future__ import annotations

import os
import ssl
from collections.abc import Callable, Mapping
from functools import lru_cache

from interlock.agent.llm.access import ModelAccess
from interlock.agent.settings import ModelSettings
from interlock.core.connections.tls import create_tls_context
from interlock.core.errors import BadInput
from interlock.core.http.ca_trust import get_bundle_tls_context
from interlock.core.http.entra import EntraIdentity, fetch_entra_token
from interlock.core.http.service_auth import RenewedToken

_AZURE_SCOPE = "https://cognitiveservices.azure.com/.default"
_SCOPE_BY_PROVIDER = {
    "azure_ai": "https://ai.azure.com/.default",
    # The id of the Azure Databricks application, the same in every tenant.
    "databricks": "2ff814a6-3304-4ab8-85cb-cd0e6f879c1d/.default",
}


def build_tls_context(model_settings: ModelSettings) -> ssl.SSLContext | None:
    """Build a TLS context with the model's CA file and client certificate.

    Without them, trust `SSL_CERT_FILE`, which holds `INTERLOCK_CA_FILE`. Return None if that is not set either.

    Raises BadInput if a file cannot be read or is not in PEM format.
    """
    if not model_settings.ca_file and not model_settings.client_certificate:
        ca_bundle = os.environ.get("SSL_CERT_FILE")
        return get_bundle_tls_context(ca_bundle) if ca_bundle else None
    try:
        context = create_tls_context(model_settings.ca_file)
        if model_settings.client_certificate:
            # Without the password argument, OpenSSL would prompt on the terminal for the password of an
            # encrypted key.
            context.load_cert_chain(
                model_settings.client_certificate, model_settings.client_key or None, password=""
            )
    except OSError as error:
        files = ", ".join(
            filter(
                None, (model_settings.ca_file, model_settings.client_certificate, model_settings.client_key)
            )
        )
        raise BadInput(
            f"a certificate or key cannot be used ({files}): {error.strerror}",
            hint="ca_file, client_certificate and client_key are PEM files without a password",
        ) from error
    return context


@lru_cache(maxsize=8)
def get_http_client(
    client_class: Callable[..., object], context: ssl.SSLContext, proxy: str | None = None
) -> object:
    """Return a library's HTTP client. Questions with the same context share its connections."""
    return client_class(verify=context, proxy=proxy)


def hide_ipv6_ranges_from_libraries() -> None:
    """Remove IPv6 ranges from `no_proxy`, because httpx and Anthropic's client fail on them with "Invalid port".

    Python prefers the lowercase variable. Clusters and Go programs prefer `NO_PROXY`, which keeps the ranges.
    """
    no_proxy = os.environ.get("no_proxy", os.environ.get("NO_PROXY", ""))
    entries = no_proxy.split(",")
    usable_entries = [entry for entry in entries if not (entry.count(":") > 1 and entry.count("/") == 1)]
    if usable_entries != entries:
        os.environ["NO_PROXY"] = os.environ.get("NO_PROXY") or no_proxy
        os.environ["no_proxy"] = ",".join(usable_entries)


def build_entra_token_provider(provider: str, environment: Mapping[str, str]) -> Callable[[], str]:
    """Return a function that returns a current Microsoft Entra token.

    No request is sent until that function is called.
    """
    identity = EntraIdentity().complete_from_environment(environment)
    identity.require_complete()
    scope = _SCOPE_BY_PROVIDER.get(provider, _AZURE_SCOPE)
    return _get_cached_token(identity, scope).get_valid_token


@lru_cache(maxsize=8)  # cached so that the token is reused across questions
def _get_cached_token(identity: EntraIdentity, scope: str) -> RenewedToken:
    return RenewedToken(lambda: fetch_entra_token(identity, scope))


def build_bedrock_client(
    access: ModelAccess, timeout_seconds: float, environment: Mapping[str, str]
) -> object:
    """Build a Bedrock client.

    It signs requests with the configured profile, else the keys in the environment, else the machine's role.

    With a Bedrock API key, the client signs nothing and looks for no credentials, because the key is sent as
    a header.

    Raises BadInput if no region is configured.
    """
    import boto3
    from botocore import UNSIGNED
    from botocore.config import Config

    model_settings = access.settings
    credential_names = ("aws_access_key_id", "aws_secret_access_key", "aws_session_token")
    credentials = (
        {}
        if model_settings.profile
        else {name: environment.get(name.upper()) or None for name in credential_names}
    )
    session = boto3.Session(profile_name=model_settings.profile or None, **credentials)
    region = (
        model_settings.region
        or (access.model.split(":")[3] if access.model.startswith("arn:") else "")
        or environment.get("AWS_REGION")
        or environment.get("AWS_DEFAULT_REGION")
        or session.region_name
    )
    if not region:
        raise BadInput("Bedrock needs a region", hint="set `region` in the model's entry, or AWS_REGION")
    certificate = (
        (model_settings.client_certificate, model_settings.client_key)
        if model_settings.client_key
        else model_settings.client_certificate
    )
    config = Config(
        connect_timeout=timeout_seconds,
        read_timeout=timeout_seconds,
        retries={"total_max_attempts": 1},
        client_cert=certificate or None,
        # Set explicitly, because botocore otherwise prefers AWS_BEARER_TOKEN_BEDROCK, which may be another
        # model's key.
        signature_version=UNSIGNED if access.key else "v4",
    )
    return session.client(
        "bedrock-runtime",
        region,
        endpoint_url=access.url or None,
        verify=model_settings.ca_file or None,
        config=config,
    )
