"""Reads credentials from a kubeconfig user or from the ServiceAccount of the pod that we run in.

A user's credential is selected as in client-go (`tools/clientcmd/client_config.go`,
`transport/round_trippers.go`): first a token file, then a token, then a username and password, then an OIDC
token. A client certificate is sent in addition. A credential plugin runs only if there is none of these. A
user without credentials is anonymous, whereas kubectl would prompt for a name.

The `kubernetes` package loads token files and certificates. It receives only the fields of `_LOADER_FIELDS`, because it
would start any `exec` program, and would send and rewrite the tokens of an `auth-provider`.

Files are reloaded every minute, and the kubeconfig is reloaded after the server rejects a credential.
"""

from __future__ import annotations

import base64
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from datetime import timedelta
from pathlib import Path

from interlock.core.clock import Clock
from interlock.core.clusters.auth.credential_cache import CredentialCache
from interlock.core.clusters.auth.kubeconfig import KubeContext
from interlock.core.connections.endpoint import ClusterCredentials, Endpoint
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView

SERVICE_ACCOUNT_DIR = Path("/var/run/secrets/kubernetes.io/serviceaccount")
CREDENTIAL_FILE_TTL = timedelta(seconds=50)
"""Time after which credential files are reloaded. client-go uses one minute minus ten seconds
(`transport/token_source.go`).
"""
_LOADER_FIELDS = (
    "client-certificate",
    "client-certificate-data",
    "client-key",
    "client-key-data",
    "tokenFile",
)


class KubeconfigCredentialReader:
    """Reads the credentials of a context's user.

    `reload_context` reads the context again, and `run_plugin` runs an `exec` entry.
    """

    def __init__(
        self,
        context: KubeContext,
        reload_context: Callable[[], KubeContext],
        run_plugin: Callable[[JsonView], ClusterCredentials],
        clock: Clock,
    ) -> None:
        self._context = context
        self._reload_context = reload_context
        self._run_plugin = run_plugin
        self._clock = clock
        self._last_credentials: ClusterCredentials | None = None

    def read_credentials(self, *, force_reload: bool) -> ClusterCredentials:
        """Read the kubeconfig user's credentials, or run the user's credential plugin if there are none.

        `force_reload` reads the kubeconfig again first. If the credentials cannot be read, return the
        previous ones; raise BadInput if there are none or `force_reload` is set.
        """
        if force_reload:
            self._context = self._reload_context()
        user = self._context.user
        try:
            credentials = ClusterCredentials(
                _build_authorization_header(user), _read_client_certificate(user)
            )
        except (OSError, ValueError) as error:
            # The file may be in the middle of a write, and the last credentials may still be valid.
            if self._last_credentials and not force_reload:
                return replace(self._last_credentials, expires_at=self._clock.now() + CREDENTIAL_FILE_TTL)
            raise BadInput(f"cannot log in as {self._context.file} says: {error}") from None
        if credentials == ClusterCredentials() and user.get_child("exec"):
            return self._run_plugin(user.get_child("exec"))
        if user.get_text("tokenFile") or user.get_text("client-certificate"):
            credentials = replace(credentials, expires_at=self._clock.now() + CREDENTIAL_FILE_TTL)
        self._last_credentials = credentials
        return credentials


@dataclass(frozen=True)
class ServiceAccountCredentialReader:
    """Reads the token of the pod's ServiceAccount."""

    token: Path
    clock: Clock

    def read_credentials(self, *, force_reload: bool) -> ClusterCredentials:
        """Read the ServiceAccount token. See `CredentialReader`."""
        return ClusterCredentials(
            f"Bearer {_read_token_file(self.token)}", expires_at=self.clock.now() + CREDENTIAL_FILE_TTL
        )


def build_in_cluster_endpoint(
    environment: Mapping[str, str], clock: Clock, folder: Path = SERVICE_ACCOUNT_DIR
) -> Endpoint | None:
    """Return the endpoint of the cluster that we run in, using the pod's ServiceAccount.

    Return None outside a cluster.
    """
    host, port = environment.get("KUBERNETES_SERVICE_HOST"), environment.get("KUBERNETES_SERVICE_PORT")
    token_file, ca_file = folder / "token", folder / "ca.crt"
    if not host or not port or not token_file.is_file():
        return None
    address = f"[{host}]" if ":" in host else host
    return Endpoint(
        f"https://{address}:{port}",
        ca_file=str(ca_file) if ca_file.is_file() else None,
        logins=CredentialCache(ServiceAccountCredentialReader(token_file, clock), clock),
    )


def read_own_pod_namespace(environment: Mapping[str, str], folder: Path = SERVICE_ACCOUNT_DIR) -> str:
    """Return the namespace of the pod that we run in, or '' if it is unknown."""
    file = folder / "namespace"
    return environment.get("POD_NAMESPACE") or (file.read_text("utf-8").strip() if file.is_file() else "")


def _build_authorization_header(user: JsonView) -> str:
    token, username, password = _read_bearer_token(user), user.get_text("username"), user.get_text("password")
    if token and username:
        raise ValueError("the user has a token and a password, and only one of them can be sent")
    if username:
        return f"Basic {base64.b64encode(f'{username}:{password}'.encode()).decode()}"
    provider = user.get_text("auth-provider", "name")
    if not token and provider == "oidc":
        token = user.get_text("auth-provider", "config", "id-token")
    elif not token and provider:
        raise ValueError(f"Kubernetes removed the auth-provider {provider!r} in 1.26")
    return f"Bearer {token}" if token else ""


def _read_bearer_token(user: JsonView) -> str:
    token, file = user.get_text("token"), user.get_text("tokenFile")
    try:
        return _read_token_file(Path(file)) if file else token
    except OSError, ValueError:
        if token:
            return token
        raise


def _read_token_file(file: Path) -> str:
    token = _load_login_field(JsonView({"tokenFile": str(file)}), "tokenFile").strip()
    if not token:
        raise ValueError(f"the token file {file} is empty")
    return token


def _read_client_certificate(user: JsonView) -> tuple[str, str] | None:
    certificate = _load_login_field(user, "client-certificate")
    key = _load_login_field(user, "client-key")
    return (certificate, key) if certificate and key else None


def _load_login_field(user: JsonView, field: str) -> str:
    """Return the text of the file in `field`, or of `FIELD-data`, or ''. Raises OSError or ValueError."""
    from kubernetes.config.kube_config import FileOrData

    allowed_fields = {name: user.get_text(name) for name in _LOADER_FIELDS if user.get_text(name)}
    # `as_file`, which the package's own loader calls, would leave a private key in a temporary file.
    encoded_text = FileOrData(allowed_fields, field).as_data()  # type: ignore[no-untyped-call]
    return base64.b64decode(encoded_text or "").decode("utf-8")
