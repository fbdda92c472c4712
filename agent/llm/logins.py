"""Cloud logins and TLS for the providers' libraries: Microsoft Entra, AWS, a private authority, a client certificate."""

from __future__ import annotations

import ssl
from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import TYPE_CHECKING

from interlock.agent.llm.access import ModelAccess
from interlock.agent.settings import ModelSettings
from interlock.core.errors import BadInput

if TYPE_CHECKING:
    from azure.core.credentials import TokenCredential

_ENTRA = (
    "AZURE_TENANT_ID",
    "AZURE_CLIENT_ID",
    "AZURE_CLIENT_SECRET",
    "AZURE_FEDERATED_TOKEN_FILE",
    "AZURE_AUTHORITY_HOST",
)
_AZURE_SCOPE = "https://cognitiveservices.azure.com/.default"
_SCOPES = {
    "azure_ai": "https://ai.azure.com/.default",
    # The id of the Azure Databricks application, the same in every tenant.
    "databricks": "2ff814a6-3304-4ab8-85cb-cd0e6f879c1d/.default",
}


def tls_context(own: ModelSettings) -> ssl.SSLContext | None:
    """Return TLS with the model's authority and client certificate; None where it names neither.

    Raises:
        BadInput: when a file cannot be read or is no PEM.
    """
    if not own.ca_file and not own.client_certificate:
        return None
    try:
        context = ssl.create_default_context(cafile=own.ca_file or None)
        if own.client_certificate:
            # Without a password OpenSSL would ask the terminal for that of an encrypted key.
            context.load_cert_chain(own.client_certificate, own.client_key or None, password="")
    except OSError as error:
        files = ", ".join(filter(None, (own.ca_file, own.client_certificate, own.client_key)))
        raise BadInput(
            f"a certificate or key cannot be used ({files}): {error.strerror}",
            hint="ca_file, client_certificate and client_key are PEM files without a password",
        ) from error
    return context


def entra_token(provider: str, environment: Mapping[str, str]) -> Callable[[], str]:
    """Return a function that gives a current Entra token. Nobody is asked until it is called."""
    return _token_provider(
        _SCOPES.get(provider, _AZURE_SCOPE), *(environment.get(name, "") for name in _ENTRA)
    )


@lru_cache(maxsize=8)  # it holds its token from one question to the next
def _token_provider(scope: str, *login: str) -> Callable[[], str]:
    from azure.identity import get_bearer_token_provider

    return get_bearer_token_provider(_entra_credential(*login), scope)


def _entra_credential(
    tenant: str, client: str, secret: str, token_file: str, authority: str
) -> TokenCredential:
    from azure.identity import ClientSecretCredential, DefaultAzureCredential, WorkloadIdentityCredential

    if not secret and not token_file:
        return DefaultAzureCredential()
    if not tenant or not client:
        raise BadInput("the Entra login is incomplete", hint="set AZURE_TENANT_ID and AZURE_CLIENT_ID")
    # The operator named the authority, so Microsoft's public cloud need not confirm it.
    if secret:
        return ClientSecretCredential(
            tenant, client, secret, authority=authority or None, disable_instance_discovery=True
        )
    return WorkloadIdentityCredential(
        tenant_id=tenant,
        client_id=client,
        token_file_path=token_file,
        authority=authority or None,
        disable_instance_discovery=True,
    )


def bedrock_client(access: ModelAccess, seconds: float, environment: Mapping[str, str]) -> object:
    """Return a Bedrock client that signs with the profile, the keys of the environment, or else the machine's role.

    With a Bedrock API key it signs nothing and looks for no credentials; the key travels as a header.

    Raises:
        BadInput: when no region is known.
    """
    import boto3
    from botocore import UNSIGNED
    from botocore.config import Config

    own = access.settings
    names = ("aws_access_key_id", "aws_secret_access_key", "aws_session_token")
    keys = {} if own.profile else {name: environment.get(name.upper()) or None for name in names}
    session = boto3.Session(profile_name=own.profile or None, **keys)
    region = (
        own.region
        or (access.model.split(":")[3] if access.model.startswith("arn:") else "")
        or environment.get("AWS_REGION")
        or environment.get("AWS_DEFAULT_REGION")
        or session.region_name
    )
    if not region:
        raise BadInput("Bedrock needs a region", hint="set `region` in the model's entry, or AWS_REGION")
    certificate = (own.client_certificate, own.client_key) if own.client_key else own.client_certificate
    config = Config(
        connect_timeout=seconds,
        read_timeout=seconds,
        retries={"total_max_attempts": 1},
        client_cert=certificate or None,
        # Named, since botocore otherwise prefers AWS_BEARER_TOKEN_BEDROCK, which may be another model's key.
        signature_version=UNSIGNED if access.key else "v4",
    )
    return session.client(
        "bedrock-runtime", region, endpoint_url=access.url or None, verify=own.ca_file or None, config=config
    )
