"""Logs in to EKS and AKS clusters with the identity of the pod, without a kubeconfig or a credential program.

EKS takes a presigned `sts:GetCallerIdentity` URL as its token (kubernetes-sigs/aws-iam-authenticator, "API
Authorization from Outside a Cluster"). AKS takes a Microsoft Entra token for its server application.
"""

from __future__ import annotations

from base64 import urlsafe_b64encode
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.core.clock import Clock
from interlock.core.clusters.auth.credential_cache import CredentialCache, CredentialReader
from interlock.core.clusters.settings import AksLogin, ClusterSettings, EksLogin
from interlock.core.connections.endpoint import ClusterCredentials, Endpoint
from interlock.core.errors import BadInput, Forbidden
from interlock.core.extensions.extras import require_extra_for_import
from interlock.core.formats.text_file import read_text_file
from interlock.core.http.entra import EntraIdentity, fetch_entra_token
from interlock.core.http.service_auth import get_aws_credentials

if TYPE_CHECKING:
    from botocore.credentials import ReadOnlyCredentials

_AKS_SCOPE = "6dae42f8-4368-4678-94ff-3960e28e3630/.default"
"""The id of the AKS server application, which is the same in every tenant."""
_EKS_TOKEN_LIFETIME = timedelta(minutes=14)
"""EKS accepts a token for 15 minutes after it was signed."""
_EXPIRY_MARGIN = timedelta(minutes=2)
_LOGIN_TIMEOUT_SECONDS = 10


def build_cloud_endpoint(settings: ClusterSettings, environment: Mapping[str, str], clock: Clock) -> Endpoint:
    """Return the endpoint of a cluster that has `eks` or `aks`. The first request fetches the token."""
    reader: CredentialReader
    if settings.eks:
        reader = _EksTokenReader(settings.eks, environment, clock)
    else:
        reader = _AksTokenReader(settings.aks or AksLogin(), environment)
    return Endpoint(settings.url, ca_data=settings.ca_pem, logins=_LazyCredentialCache(reader, clock))


class _LazyCredentialCache:
    """A credential cache that logs in on first use, so that naming a cluster contacts no cloud."""

    def __init__(self, reader: CredentialReader, clock: Clock) -> None:
        self._reader, self._clock = reader, clock

    @cached_property
    def _cache(self) -> CredentialCache:
        return CredentialCache(self._reader, self._clock)

    def get_credentials(self) -> ClusterCredentials:
        return self._cache.get_credentials()

    reload_credentials = get_credentials

    def renew_credentials(self, rejected: ClusterCredentials) -> ClusterCredentials | None:
        return self._cache.renew_credentials(rejected)


class _EksTokenReader:
    def __init__(self, login: EksLogin, environment: Mapping[str, str], clock: Clock) -> None:
        self._login, self._environment, self._clock = login, environment, clock
        suffix = ".cn" if login.region.startswith("cn-") else ""
        self._sts_url = login.sts_url.rstrip("/") or f"https://sts.{login.region}.amazonaws.com{suffix}"

    def read_credentials(self, *, force_reload: bool) -> ClusterCredentials:
        """Sign a new token. Raises Forbidden if AWS refuses the identity, and BadInput if there is none."""
        with require_extra_for_import("boto3"):
            from botocore.auth import SigV4QueryAuth
            from botocore.awsrequest import AWSRequest

        credentials = (
            self._assume_role() if self._login.role_arn else get_aws_credentials("", self._environment)
        )
        url = f"{self._sts_url}/?Action=GetCallerIdentity&Version=2011-06-15"
        request = AWSRequest("GET", url, {"x-k8s-aws-id": self._login.name})
        SigV4QueryAuth(credentials, "sts", self._login.region, expires=60).add_auth(request)
        token = urlsafe_b64encode(str(request.url).encode()).decode().rstrip("=")
        return ClusterCredentials(
            f"Bearer k8s-aws-v1.{token}", expires_at=self._clock.now() + _EKS_TOKEN_LIFETIME
        )

    def _assume_role(self) -> ReadOnlyCredentials:
        import boto3
        from botocore import UNSIGNED
        from botocore.config import Config
        from botocore.credentials import ReadOnlyCredentials
        from botocore.exceptions import BotoCoreError, ClientError

        token_file = self._login.token_file or self._environment.get("AWS_WEB_IDENTITY_TOKEN_FILE", "")
        web_identity_token = _read_token_file(token_file)
        config = Config(
            signature_version=UNSIGNED,
            connect_timeout=_LOGIN_TIMEOUT_SECONDS,
            read_timeout=_LOGIN_TIMEOUT_SECONDS,
            retries={"total_max_attempts": 1},
        )
        try:
            sts = boto3.Session().client("sts", self._login.region, endpoint_url=self._sts_url, config=config)
            session = sts.assume_role_with_web_identity(
                RoleArn=self._login.role_arn, RoleSessionName="interlock", WebIdentityToken=web_identity_token
            )["Credentials"]
        except (BotoCoreError, ClientError) as error:
            code = error.response.get("Error", {}).get("Code") if isinstance(error, ClientError) else None
            raise Forbidden(
                f"AWS does not grant the role {self._login.role_arn} ({code or type(error).__name__})",
                hint="let the role's trust policy accept the OIDC issuer and the ServiceAccount of this pod",
            ) from None
        return ReadOnlyCredentials(
            session["AccessKeyId"], session["SecretAccessKey"], session["SessionToken"]
        )


class _AksTokenReader:
    def __init__(self, login: AksLogin, environment: Mapping[str, str]) -> None:
        token_file = login.token_file or environment.get("AZURE_FEDERATED_TOKEN_FILE", "")
        identity = EntraIdentity(
            login.tenant_id, login.client_id, token_file=token_file, authority=login.authority
        )
        self._identity = identity.complete_from_environment(environment)

    def read_credentials(self, *, force_reload: bool) -> ClusterCredentials:
        """Fetch a token. Raises Forbidden if Entra refuses the identity, and BadInput if there is none."""
        _read_token_file(self._identity.token_file)  # a cluster takes no other kind of login
        token, lifetime_seconds = fetch_entra_token(self._identity, _AKS_SCOPE)
        expires_at = datetime.now(UTC) + timedelta(seconds=lifetime_seconds) - _EXPIRY_MARGIN
        return ClusterCredentials(f"Bearer {token}", expires_at=expires_at)


def _read_token_file(path: str) -> str:
    """Read a projected ServiceAccount token. The kubelet rotates the file, so it is read for every login."""
    if not path:
        raise BadInput(
            "no workload identity token is set", hint="set token_file to a projected ServiceAccount token"
        )
    return read_text_file(Path(path), "the workload identity token").strip()
