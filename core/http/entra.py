"""Logs in to Microsoft Entra through azure-identity. Models, AKS clusters and Azure's services all use it.

Guarantee: Entra's error code and text reach the user, without the secret or the assertion that was sent.
"""

from __future__ import annotations

import re
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

from interlock.core.errors import BadInput, Forbidden, Unreachable
from interlock.core.extensions.extras import require_extra_for_import
from interlock.core.formats.text_file import read_text_file
from interlock.core.text.wording import truncate_words_with_ellipsis

if TYPE_CHECKING:
    from azure.core.credentials import TokenCredential

EntraMethod = Literal["auto", "cli", "managed_identity"]
_TIMEOUT_SECONDS, _MAX_ERROR_CHARS = 10, 400
_ERROR_CODE_PATTERN = re.compile(r"AADSTS(\d{4,8})")
_FEDERATION_HINT = (
    "give the identity a federated credential for the OIDC issuer and the ServiceAccount of this pod"
)
_HINT_BY_ERROR_CODE = {
    **dict.fromkeys(("70021", "70025", "700211", "700212", "700213"), _FEDERATION_HINT),
    "700016": "check the client id and the tenant id",
    "7000215": "use the value of the client secret, not its id",
    "7000222": "the client secret has expired; make a new one",
    "90002": "check the tenant id",
}
"""From Microsoft's list of AADSTS error codes."""


class CredentialRefused(Forbidden):
    """Entra refused the login, or azure-identity found none."""


@dataclass(frozen=True)
class EntraIdentity:
    """Who logs in, and how. With `auto` and neither a secret nor a token file, azure-identity searches."""

    tenant_id: str = ""
    client_id: str = ""
    secret: str = field(default="", repr=False)
    token_file: str = ""
    authority: str = ""
    ca_file: str = ""
    method: EntraMethod = "auto"

    def complete_from_environment(self, environment: Mapping[str, str]) -> EntraIdentity:
        """Return the identity with its empty values taken from Azure's standard variables."""
        has_credential = self.secret or self.token_file or self.method != "auto"
        return EntraIdentity(
            self.tenant_id or environment.get("AZURE_TENANT_ID", ""),
            self.client_id or environment.get("AZURE_CLIENT_ID", ""),
            self.secret if has_credential else environment.get("AZURE_CLIENT_SECRET", ""),
            self.token_file if has_credential else environment.get("AZURE_FEDERATED_TOKEN_FILE", ""),
            self.authority or environment.get("AZURE_AUTHORITY_HOST", ""),
            self.ca_file,
            self.method,
        )

    def require_complete(self) -> None:
        """Raise BadInput if a secret or a token file is given without the tenant and the client."""
        if (self.secret or self.token_file) and not (self.tenant_id and self.client_id):
            raise BadInput(
                "the Entra login is incomplete",
                hint="set AZURE_TENANT_ID and AZURE_CLIENT_ID, or tenant_id and client_id in the settings",
            )


def fetch_entra_token(identity: EntraIdentity, scope: str) -> tuple[str, float]:
    """Return a token and the seconds for which it is valid.

    Raises BadInput if the login is incomplete, Forbidden if Entra refuses it, and Unreachable without an answer.
    """
    with require_extra_for_import("azure.identity"):
        from azure.core.exceptions import AzureError, ServiceRequestError, ServiceResponseError

    identity.require_complete()
    sent_credential = identity.secret or (identity.token_file and _read_assertion(identity.token_file))
    try:
        token = _get_cached_credential(identity).get_token(scope)
    except (AzureError, ValueError) as error:
        text = " ".join((str(error).replace(sent_credential, "") if sent_credential else str(error)).split())
        # The code comes after a long preamble when several kinds of login were tried.
        text = text[max(text.find("AADSTS"), 0) :].partition(" Trace ID:")[0].partition(" Content: ")[0]
        client = f" for the client {identity.client_id}" if identity.client_id else ""
        message = f"Entra gives no token{client}: {truncate_words_with_ellipsis(text, _MAX_ERROR_CHARS)}"
        if any(
            isinstance(cause, ServiceRequestError | ServiceResponseError)
            for cause in (error, error.__cause__)
        ):
            raise Unreachable(message) from error
        default_hint = "run `az login`, or give the pod a workload identity"
        raise CredentialRefused(
            message, hint=find_entra_hint(text) or (None if sent_credential else default_hint)
        ) from None
    return token.token, token.expires_on - time.time()


def find_entra_hint(error_text: str) -> str | None:
    """Return the next step for the AADSTS code in an error, or None if it has no known code."""
    code_match = _ERROR_CODE_PATTERN.search(error_text)
    return _HINT_BY_ERROR_CODE.get(code_match[1]) if code_match else None


def _read_assertion(path: str) -> str:
    """Read a projected ServiceAccount token. The kubelet rotates the file, so it is read for every login."""
    return read_text_file(Path(path), "the workload identity token").strip()


@lru_cache(maxsize=16)  # a credential caches its tokens
def _get_cached_credential(identity: EntraIdentity) -> TokenCredential:
    with require_extra_for_import("azure.identity"):
        from azure import identity as credentials

        from interlock.core.http.requests_session import create_requests_session

    if identity.method == "cli":
        return credentials.AzureCliCredential(tenant_id=identity.tenant_id)
    if identity.method == "managed_identity":
        return credentials.ManagedIdentityCredential(client_id=identity.client_id or None)
    if not identity.secret and not identity.token_file:
        return credentials.DefaultAzureCredential(session=create_requests_session())
    options: dict[str, Any] = {
        "authority": identity.authority or None,
        # The operator configured the authority, so Microsoft's public cloud does not need to confirm it.
        "disable_instance_discovery": True,
        "connection_timeout": _TIMEOUT_SECONDS,
        "read_timeout": _TIMEOUT_SECONDS,
        "retry_total": 1,
        "session": create_requests_session(),
        "connection_verify": identity.ca_file or True,
    }
    if identity.secret:
        return credentials.ClientSecretCredential(
            identity.tenant_id, identity.client_id, identity.secret, **options
        )
    return credentials.ClientAssertionCredential(
        identity.tenant_id, identity.client_id, lambda: _read_assertion(identity.token_file), **options
    )
