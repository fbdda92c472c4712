"""Defines the settings of a read-only service, such as a log store: its address, route, authentication and
limits.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, ClassVar, Literal, Self
from urllib.parse import urlsplit

from pydantic import (
    BeforeValidator,
    Field,
    PrivateAttr,
    SecretStr,
    StringConstraints,
    ValidationInfo,
    model_validator,
)

from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import BadInput
from interlock.core.http.aws_role import AwsRole
from interlock.core.services.service_proxy import ServiceProxy, build_proxy_path
from interlock.core.strict_model import StrictModel

if TYPE_CHECKING:
    from interlock.core.http.service_auth import RenewedToken
    from interlock.core.http.service_reader import Service

_HEADER_NAME_PATTERN = re.compile(r"[A-Za-z0-9-]{1,100}")
_CREDENTIAL_HEADER_PATTERN = re.compile(r"auth|key|token|secret|password|cookie", re.IGNORECASE)
_DIRECT_CONNECTION_KEYS = (
    *("user", "secret_variable", "secret_file", "oauth", "azure", "aws", "google"),
    *("ca_file", "client_certificate", "proxy"),
)
_TOKEN_CACHE: dict[tuple[str, ...], RenewedToken] = {}
GitHubAppId = Annotated[
    str,
    # A counted `\w` compiles slowly: Pydantic's engine copies the whole Unicode class for each repetition.
    StringConstraints(pattern=r"^[\w.]*$", max_length=60),
    BeforeValidator(lambda value: str(value) if isinstance(value, int) else value),
]
"""The ID or the client ID of a GitHub App. YAML reads the former as a number."""


def validate_github_app(kind: str, repositories: Iterable[str]) -> None:
    """Raise ValueError unless one installation of a GitHub App can cover the repositories."""
    if kind != "github":
        raise ValueError("app_id is for the kind github")
    if len({repository.partition("/")[0].casefold() for repository in repositories}) > 1:
        raise ValueError("an App is installed for one owner: add one entry for each owner of repositories")


class OAuthClient(StrictModel):
    """Settings for OAuth client credentials, as used by Databricks and Keycloak. For Entra, prefer `azure`.

    The secret configured for the service is the client secret.
    """

    token_url: str = Field(
        description="The provider's token endpoint, from which Interlock gets its access tokens."
    )
    client_id: str = Field(description="The ID under which Interlock is registered at the provider.")
    scope: str = Field(
        default="",
        description="The scopes to request, separated by spaces. If it is empty, no `scope` parameter is "
        "sent.",
    )
    audience: str = Field(
        default="",
        description="The API that the token is for, if the provider needs that. If it is empty, no "
        "`audience` parameter is sent.",
    )
    assertion_file: str = Field(
        "", description="A file with a workload identity token, which is sent instead of the client secret."
    )
    ca_file: str = Field(
        "",
        description="A PEM file with the CA certificate that verifies the provider. If it is empty, a "
        "provider on the service's own host is verified like the service.",
    )


class AzureLogin(StrictModel):
    """The login to Microsoft Entra. This needs the `azure` extra.

    Empty values come from Azure's standard variables, such as `AZURE_CLIENT_ID`. The secret configured for the
    service is the client secret. Without any credential, azure-identity tries a managed identity and `az login`.
    """

    tenant_id: str = Field(
        default="", description="The ID of the Entra tenant. If it is empty, it comes from `AZURE_TENANT_ID`."
    )
    client_id: str = Field(
        default="",
        description="The client ID of the application or managed identity. If it is empty, it comes from "
        "`AZURE_CLIENT_ID`.",
    )
    token_file: str = Field(
        "", description="A file with a workload identity token, for a login without a client secret."
    )
    method: Literal["auto", "cli", "managed_identity"] = Field(
        "auto",
        description="`cli` uses only the login of `az login`, and `managed_identity` only a managed "
        "identity. `auto` uses the credential that it finds.",
    )
    scope: str = Field(
        "", description="The scope of the token. If it is empty, the usual scope of the service is used."
    )
    authority: str = Field("", description="The login host, for a national cloud such as Azure Government.")
    ca_file: str = Field("", description="A PEM file with the CA certificate that verifies the login host.")


class AwsSigning(StrictModel):
    """Settings for signing requests with AWS Signature Version 4. This needs the `aws` extra."""

    region: str = Field(description="The AWS region for which requests are signed, such as `eu-west-1`.")
    service: str = Field(
        description="The service name in the signature: `es` for OpenSearch, `aoss` for OpenSearch "
        "Serverless, `aps` for Prometheus, `kafka-cluster` for MSK, or `ecr` for ECR."
    )
    profile: str = Field(
        "",
        description="The AWS profile whose credentials are used. If it is empty, they come from the "
        "environment or the machine's role.",
    )
    role_arn: str = Field(
        default="",
        description="A role that Interlock assumes with those credentials before it signs requests.",
    )
    external_id: str = Field(
        default="", description="The external ID that the trust policy of `role_arn` requires, if any."
    )

    @property
    def role(self) -> AwsRole | None:
        """The role to assume, or None."""
        return AwsRole(self.role_arn, self.region, self.external_id) if self.role_arn else None


class ServiceAccess(StrictModel):
    """The address of a service and the credentials for it."""

    source_kind: ClassVar[str] = "service"
    url: str = Field(
        default="",
        description="The base URL of the service. It can be empty if the service has a usual address, or is "
        "not reached by a URL.",
    )
    user: str = Field(
        default="",
        description="The user name for a login with a password. The secret is then this user's password.",
    )
    secret_variable: str = Field(
        default="",
        description="The name of the environment variable that holds the secret: a password, token or key. "
        "Set this or `secret_file`, not both.",
    )
    secret_file: str = Field(
        default="",
        description="The file that holds the secret. It is read again each time the secret is needed, so a "
        "new value needs no restart.",
    )
    ca_file: str = Field(
        "",
        description="A PEM file with the CA certificate that verifies the server. It replaces the public "
        "CAs.",
    )
    client_certificate: str = Field(
        "", description="A PEM file with the certificate that Interlock presents for mutual TLS."
    )
    client_key: str = Field(
        "",
        description="A PEM file with the key of `client_certificate`. If it is empty, the key must be in the "
        "certificate's file.",
    )
    proxy: str = Field(
        "",
        pattern=r"^(https?://\S+)?$",
        description="The URL of an HTTP proxy for this service. The variable `HTTPS_PROXY` is not read, "
        "except for CloudWatch.",
    )
    headers: dict[str, SecretStr] = Field(
        default_factory=dict,
        description="HTTP headers that are sent with each request, for example for an access gateway.",
    )
    oauth: OAuthClient | None = None
    azure: AzureLogin | None = None
    aws: AwsSigning | None = None
    google: bool = Field(
        False,
        description="Log in with Google's application default credentials. This needs the `vertex` extra.",
    )
    requests_per_minute: int = Field(
        0,
        ge=0,
        le=100_000,
        description="The most requests that one process sends to this service in a minute. With 0, only the "
        "service's rate limit headers slow it down.",
    )
    plain_http: bool = Field(
        False,
        description="Allow an unencrypted `http://` address on another machine, such as a service inside the "
        "cluster.",
    )
    seconds: float = Field(
        20.0,
        gt=0,
        le=300,
        description="The time limit of a search, in seconds. A server that does not answer is given up after "
        "three times as long.",
    )

    via_cluster: str = Field(
        "",
        description="The name of a configured cluster. Interlock then reaches the Kubernetes Service in "
        "`url` through that cluster's API server.",
    )
    _clusters: ClustersSettings | None = PrivateAttr(None)

    @model_validator(mode="after")
    def _prepare_service_proxy(self, validation: ValidationInfo) -> Self:
        if not self.via_cluster:
            return self
        build_proxy_path(self.url)
        if keys := [key for key in _DIRECT_CONNECTION_KEYS if getattr(self, key)]:
            raise ValueError(f"via_cluster uses the cluster's connection and login: remove it, or {keys[0]}")
        if any(name.lower().startswith(("authorization", "impersonate-")) for name in self.headers):
            raise ValueError("with via_cluster, headers cannot change the login")
        if validation.context:
            self._clusters = validation.context.get_section(ClustersSettings)
        return self

    @model_validator(mode="after")
    def _validate_credentials_and_headers(self) -> ServiceAccess:
        if self.secret_variable and self.secret_file:
            raise ValueError("the secret is in secret_variable or in secret_file, not in both")
        if sum(map(bool, (self.user, self.oauth, self.azure, self.aws, self.google))) > 1:
            raise ValueError("name one login: user, oauth, azure, aws or google")
        for name, value in self.get_unmasked_headers().items():
            if not _HEADER_NAME_PATTERN.fullmatch(name) or not (value.isascii() and value.isprintable()):
                raise ValueError(f"headers: {name!r} is no header, or its value is not printable ASCII")
        return self

    def default_to_entra(self) -> Self:
        """Return the settings with the Entra login of the environment, unless they name a login or a secret."""
        has_login = self.azure or self.oauth or self.user or self.secret_variable or self.secret_file
        return self if has_login else self.model_copy(update={"azure": AzureLogin.model_validate({})})

    def get_unmasked_headers(self) -> dict[str, str]:
        """Return `headers` with their real values, which are masked wherever settings are shown."""
        return {name: value.get_secret_value() for name, value in self.headers.items()}

    def build_service(
        self,
        name: str,
        environment: Mapping[str, str],
        get_auth_headers: Callable[[], Mapping[str, str]] | None = None,
        *,
        extra_headers: Mapping[str, str] | None = None,
        post_path_pattern: str = "",
        default_url: str = "",
        entra_scope: str = "",
        proxy_read_paths: str = "",
    ) -> Service:
        """Build the `Service` that a `ServiceReader` needs from these settings.

        `get_auth_headers` replaces the usual authorization header. `extra_headers` are added to each request.
        `default_url` is used if no URL is configured. `entra_scope` is needed where it differs from the origin.
        `proxy_read_paths` is a pattern for all paths that the client reads; `via_cluster` needs it.
        """
        from interlock.core.http.service_auth import build_aws_request_signer
        from interlock.core.http.service_reader import Service

        certificate, aws = self.client_certificate, self.aws
        base_service = Service(
            name,
            (self.url or default_url).rstrip("/"),
            timeout_seconds=self.seconds,
            ca_file=self.ca_file,
            plain_http=self.plain_http,
            client_cert=(certificate, self.client_key or certificate) if certificate else None,
            proxy=self.proxy,
            service_proxy=self._build_service_proxy(name, proxy_read_paths, environment),
            source_kind=self.source_kind,
        )
        token = (
            self.build_entra_token(self.azure, base_service.url, entra_scope, environment)
            if self.azure
            else self._get_renewable_token(base_service, environment)
        )

        def build_headers() -> dict[str, str]:
            auth_headers = get_auth_headers() if get_auth_headers else self.build_auth_header(environment)
            bearer_header = {"authorization": f"Bearer {token.get_valid_token()}"} if token else {}
            header_groups = (self.get_unmasked_headers(), extra_headers or {}, auth_headers, bearer_header)
            return {
                key.lower(): value for header_group in header_groups for key, value in header_group.items()
            }

        return replace(
            base_service,
            headers=build_headers,
            post_path_pattern=post_path_pattern,
            sign_request=build_aws_request_signer(aws.service, aws.region, aws.profile, environment, aws.role)
            if aws
            else None,
            invalidate_token=token.invalidate_token if token else None,
            requests_per_minute=self.requests_per_minute,
        )

    def _build_service_proxy(
        self, name: str, read_paths: str, environment: Mapping[str, str]
    ) -> ServiceProxy | None:
        if not self.via_cluster:
            return None
        if not read_paths:
            raise BadInput(
                f"{name} cannot use via_cluster",
                hint="remove it, and name an address that this machine reaches",
            )
        return ServiceProxy(
            self.via_cluster, self.url, read_paths, self._clusters or ClustersSettings(), environment
        )

    def build_entra_token(
        self, login: AzureLogin, url: str, usual_scope: str, environment: Mapping[str, str]
    ) -> RenewedToken:
        """Return a token that is fetched on first use. Without a scope, it is for the host of `url`."""
        from interlock.core.http.entra import EntraIdentity, fetch_entra_token
        from interlock.core.http.service_auth import RenewedToken

        scope = login.scope or usual_scope or f"https://{urlsplit(url).netloc}/.default"

        def fetch_token() -> tuple[str, float]:
            identity = EntraIdentity(
                secret=self.read_secret(environment), **login.model_dump(exclude={"scope"})
            )
            return fetch_entra_token(identity.complete_from_environment(environment), scope)

        return RenewedToken(fetch_token)

    def _get_renewable_token(self, service: Service, environment: Mapping[str, str]) -> RenewedToken | None:
        from interlock.core.http.service_auth import build_renewable_oauth_token, get_renewable_google_token

        if self.oauth is None:
            return get_renewable_google_token() if self.google else None
        oauth_client = self.oauth
        # `ca_file` replaces the public authorities, so use it only for a provider on the service's own host.
        is_same_host = urlsplit(oauth_client.token_url).hostname == urlsplit(service.url).hostname
        provider = replace(
            service,
            name=f"the login of {service.name}",
            url=oauth_client.token_url,
            post_path_pattern=re.escape(oauth_client.token_url),
            ca_file=oauth_client.ca_file or (self.ca_file if is_same_host else ""),
        )
        extra_fields = {
            name: value
            for name, value in (("scope", oauth_client.scope), ("audience", oauth_client.audience))
            if value
        }
        cache_key = (self.model_dump_json(), environment.get(self.secret_variable, ""))
        return _TOKEN_CACHE.setdefault(
            cache_key,
            build_renewable_oauth_token(
                provider,
                oauth_client.client_id,
                lambda: self.read_secret(environment),
                oauth_client.assertion_file,
                extra_fields,
            ),
        )

    def read_secret(self, environment: Mapping[str, str]) -> str:
        """Read the current password, token or key. Return an empty string if none is configured.

        Raises BadInput if it cannot be read.
        """
        if self.secret_variable:
            if not environment.get(self.secret_variable):
                raise BadInput(
                    f"the environment variable {self.secret_variable} is not set",
                    hint="secret_variable in the settings names it; it holds a password, token or key",
                )
            return environment[self.secret_variable]
        if self.secret_file:
            from interlock.core.formats.text_file import read_text_file

            return read_text_file(Path(self.secret_file), "the secret of a service").strip()
        return ""

    def build_auth_header(self, environment: Mapping[str, str], scheme: str = "Bearer") -> dict[str, str]:
        """Build the authorization header: Basic if a user is configured, otherwise `scheme` with the secret.

        The result is empty if there is neither a user nor a secret, and for OAuth and cloud logins.
        Raises BadInput if the secret cannot be read.
        """
        if self.oauth or self.azure or self.aws or self.google:  # `build_service` adds these logins
            return {}
        secret = self.read_secret(environment)
        if self.user:
            encoded_credentials = base64.b64encode(f"{self.user}:{secret}".encode()).decode()
            return {"authorization": f"Basic {encoded_credentials}"}
        return {"authorization": f"{scheme} {secret}"} if secret else {}


def collect_service_secrets(services: Iterable[ServiceAccess], environment: Mapping[str, str]) -> list[str]:
    """Return the services' currently readable secrets, credential header values and proxy passwords.

    The redactor needs them, because a service may echo the credentials that it received. The colon-separated
    parts of a secret are listed too. Values shorter than eight characters are left out.
    """
    secrets = []
    for service in services:
        secrets.append(environment.get("AZURE_CLIENT_SECRET", ""))
        secrets += [
            value
            for name, value in service.get_unmasked_headers().items()
            if _CREDENTIAL_HEADER_PATTERN.search(name)
        ]
        secrets.append(urlsplit(service.proxy).password or "")
        try:
            secrets.append(service.read_secret(environment))
        except BadInput:  # a request to the service will report this error
            continue
    # Datadog's secret consists of two keys joined by a colon.
    parts = {part for secret in secrets for part in (secret, *secret.split(":"))}
    return sorted(part for part in parts if len(part) > 7)
