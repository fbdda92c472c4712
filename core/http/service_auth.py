"""Authenticates to read-only services that use expiring tokens or AWS signatures instead of a fixed secret.

A token is fetched on the first read and is shared by all readers with the same settings. It is fetched again
shortly before it expires, and once after a service has rejected it.
"""

from __future__ import annotations

import hashlib
import json
import threading
import time
from collections.abc import Callable, Mapping
from functools import lru_cache, partial
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import quote_plus, urlencode

from interlock.core.errors import BadInput, Forbidden, InterlockError, Unreachable
from interlock.core.extensions.extras import require_extra_for_import
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.text_file import read_text_file
from interlock.core.http.entra import find_entra_hint
from interlock.core.http.error_text import extract_error_explanation
from interlock.core.http.service_reader import RequestSigner, Service, ServiceReader, ServiceResponse

if TYPE_CHECKING:
    from boto3 import Session
    from botocore.credentials import ReadOnlyCredentials

    from interlock.core.http.aws_role import AwsRole

_RENEWAL_MARGIN_SECONDS, _DEFAULT_LIFETIME_SECONDS = 60.0, 300.0
_JWT_BEARER_ASSERTION_TYPE = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"


class RenewedToken:
    """Caches a token while it is valid. `fetch_token` returns a new token and its lifetime in seconds."""

    def __init__(
        self, fetch_token: Callable[[], tuple[str, float]], now: Callable[[], float] = time.monotonic
    ) -> None:
        self._fetch_token, self._now = fetch_token, now
        self._lock = threading.Lock()
        self._token, self._renew_at = "", 0.0

    def get_valid_token(self) -> str:
        """Return the cached token. Fetch a new one first if it is missing or about to expire."""
        with self._lock:
            if not self._token or self._now() >= self._renew_at:
                self._token, lifetime_seconds = self._fetch_token()
                self._renew_at = (
                    self._now() + lifetime_seconds - min(_RENEWAL_MARGIN_SECONDS, lifetime_seconds / 2)
                )
            return self._token

    def invalidate_token(self) -> None:
        """Discard the cached token after a service has rejected it."""
        with self._lock:
            self._token = ""


def build_renewable_oauth_token(
    provider: Service,
    client_id: str,
    read_secret: Callable[[], str],
    assertion_file: str,
    extra_fields: Mapping[str, str],
) -> RenewedToken:
    """Return a self-renewing token that uses the OAuth client credentials grant (RFC 6749, 4.4).

    If `assertion_file` is set, the client authenticates as in RFC 7523. `provider.url` is the token endpoint.
    `extra_fields` may hold `scope`, `audience` or `resource`.
    """

    def fetch_token() -> tuple[str, float]:
        form = {"grant_type": "client_credentials", "client_id": client_id, **extra_fields}
        if assertion_file:
            assertion = read_text_file(Path(assertion_file), "the token of the workload identity").strip()
            form |= {"client_assertion_type": _JWT_BEARER_ASSERTION_TYPE, "client_assertion": assertion}
        else:
            form["client_secret"] = read_secret()
        reader = ServiceReader(provider)
        try:
            response = reader.fetch_unchecked_response(
                "POST",
                provider.url,
                content=urlencode(form).encode(),
                content_type="application/x-www-form-urlencoded",
            )
            if response.status >= 300:
                raise _build_login_error(
                    provider, response, form.get("client_secret") or form.get("client_assertion", "")
                )
            token_response = JsonView(reader.parse_json_object(response.body))
        finally:
            reader.close()
        if not token_response.get_text("access_token"):
            raise Forbidden(f"{provider.name} answered without a token", hint="check oauth.token_url")
        lifetime = token_response.get_text("expires_in")
        return token_response.get_text("access_token"), float(
            lifetime
        ) if lifetime.isdigit() else _DEFAULT_LIFETIME_SECONDS

    return RenewedToken(fetch_token)


def _build_login_error(provider: Service, response: ServiceResponse, sent_credential: str) -> InterlockError:
    """Report the provider's error code and text. They may repeat the secret, so that is removed before any cut."""
    body = response.body
    for spelling in filter(
        None, (sent_credential, quote_plus(sent_credential), json.dumps(sent_credential)[1:-1])
    ):
        body = body.replace(spelling.encode(), b"<credential>")
    explanation = extract_error_explanation(response.headers, body).partition(" Trace ID:")[0]
    message = (
        f"{provider.name} gives no token (HTTP {response.status}){f': {explanation}' if explanation else ''}"
    )
    if response.status in provider.retry_statuses:
        return Unreachable(message, hint="ask again in a minute")
    return Forbidden(
        message, hint=find_entra_hint(explanation) or "check oauth.client_id, oauth.scope and the secret"
    )


@lru_cache(maxsize=1)
def get_renewable_google_token() -> RenewedToken:
    """Return the self-renewing token for Google's application default credentials."""

    def fetch_token() -> tuple[str, float]:
        with require_extra_for_import("google.auth"):
            import google.auth
            from google.auth.exceptions import GoogleAuthError
            from google.auth.transport.requests import Request

        try:
            credentials, _ = google.auth.default(scopes=["https://www.googleapis.com/auth/cloud-platform"])
            credentials.refresh(Request())
        except GoogleAuthError as error:
            hint = "set GOOGLE_APPLICATION_CREDENTIALS, or give the pod a workload identity"
            raise Forbidden(f"Google gives no token: {type(error).__name__}", hint=hint) from None
        return str(credentials.token), _DEFAULT_LIFETIME_SECONDS

    return RenewedToken(fetch_token)


def get_aws_session(profile: str, environment: Mapping[str, str], role: AwsRole | None = None) -> Session:
    """Return an AWS session for `profile`.

    Without a profile, use the keys in the environment, or else the machine's role. `role` is assumed with
    those credentials.
    """
    variable_names = ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN")
    session = _get_cached_aws_session(
        profile, *("" if profile else environment.get(name, "") for name in variable_names)
    )
    return _get_session_of_role(session, role) if role and session.get_credentials() else session


@lru_cache(maxsize=32)
def _get_session_of_role(source: Session, role: AwsRole) -> Session:
    import boto3
    from botocore.credentials import AssumeRoleCredentialFetcher, DeferredRefreshableCredentials
    from botocore.session import get_session

    arguments = {
        "RoleSessionName": "interlock",
        **({"ExternalId": role.external_id} if role.external_id else {}),
    }
    fetcher = AssumeRoleCredentialFetcher(
        partial(source.client, region_name=role.region), source.get_credentials(), role.arn, arguments
    )
    role_session = get_session()
    role_session._credentials = DeferredRefreshableCredentials(fetcher.fetch_credentials, "assume-role")
    return boto3.Session(botocore_session=role_session)


@lru_cache(maxsize=8)  # a session caches and renews the credentials of a role
def _get_cached_aws_session(
    profile: str, access_key_id: str, secret_access_key: str, session_token: str
) -> Session:
    with require_extra_for_import("boto3"):
        import boto3

    return boto3.Session(
        access_key_id or None, secret_access_key or None, session_token or None, profile_name=profile or None
    )


def get_aws_credentials(
    profile: str, environment: Mapping[str, str], role: AwsRole | None = None
) -> ReadOnlyCredentials:
    """Return the currently valid AWS credentials. The credentials of a role are renewed before they expire.

    Raises BadInput if none are found, and Forbidden if AWS fails to provide them.
    """
    with require_extra_for_import("boto3"):
        from botocore.exceptions import BotoCoreError, ClientError

    try:
        credentials = get_aws_session(profile, environment, role).get_credentials()
        frozen_credentials = credentials.get_frozen_credentials() if credentials else None
    except (BotoCoreError, ClientError) as error:
        reason = (
            error.response["Error"].get("Code") if isinstance(error, ClientError) else type(error).__name__
        )
        raise Forbidden(f"AWS gives no credentials{f' for {role.arn}' if role else ''}: {reason}") from None
    if frozen_credentials is None:
        raise BadInput(
            "no AWS credentials were found",
            hint="set aws.profile or AWS_ACCESS_KEY_ID, or give the pod a role",
        )
    return frozen_credentials


def build_aws_request_signer(
    service: str,
    region: str,
    profile: str,
    environment: Mapping[str, str],
    role: AwsRole | None = None,
) -> RequestSigner:
    """Return a function that signs a request with AWS Signature Version 4."""

    def sign_request(method: str, url: str, headers: Mapping[str, str], content: bytes) -> dict[str, str]:
        with require_extra_for_import("boto3"):
            from botocore.auth import S3SigV4Auth, SigV4Auth
            from botocore.awsrequest import AWSRequest

        credentials = get_aws_credentials(profile, environment, role)
        # OpenSearch Serverless refuses a request without the hash of its body.
        headers_with_hash = {**headers, "x-amz-content-sha256": hashlib.sha256(content).hexdigest()}
        request = AWSRequest(method, url, headers_with_hash, content)
        # Only S3 signs the path exactly as it is sent. Other services encode it once more.
        (S3SigV4Auth if service == "s3" else SigV4Auth)(credentials, service, region).add_auth(request)
        return dict(request.headers.items())

    return sign_request
