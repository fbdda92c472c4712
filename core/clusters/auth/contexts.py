"""Builds the endpoint for a kubeconfig context, with the same server and user that kubectl would use.

As in client-go (`rest.IsConfigTransportTLS`), no credential is sent to a server without TLS.
"""

from __future__ import annotations

import base64
from collections.abc import Collection, Mapping
from pathlib import Path
from urllib.parse import quote

from pydantic import JsonValue

from interlock.core.clock import Clock
from interlock.core.clusters.auth.credential_cache import CredentialCache
from interlock.core.clusters.auth.credentials import KubeconfigCredentialReader
from interlock.core.clusters.auth.kubeconfig import Kubeconfig, KubeContext
from interlock.core.clusters.auth.plugins import run_credential_plugin
from interlock.core.clusters.proxies import select_proxy_url
from interlock.core.connections.endpoint import ClusterCredentials, Endpoint, Headers, is_https_url
from interlock.core.errors import BadInput, Unreachable
from interlock.core.formats.json_view import JsonView

_EXEC_EXTENSION = "client.authentication.k8s.io/exec"
_HEADER_SAFE_CHARS = "!#$&'*+^`|"
"""Characters that a header name may contain besides letters, digits and `-._~`.

All other characters of a key are escaped.
"""


def build_context_endpoint(
    context: KubeContext,
    config: Kubeconfig,
    allowed_plugins: Collection[str],
    environment: Mapping[str, str],
    clock: Clock,
) -> Endpoint:
    """Build the endpoint for a kubeconfig context. The credentials are later reloaded from `config`.

    Raises BadInput if the context has no server or has an unusable setting. Raises PolicyDenied if it needs a
    credential plugin that is not in `allowed_plugins`.
    """
    url = _resolve_server_url(context, environment)
    user, groups = context.user.get_text("as"), tuple(context.user.get_string_list("as-groups"))
    ca_pem, verify = _load_certificate_authority(context, url)
    return Endpoint(
        url,
        ca_data=ca_pem,
        verify=verify,
        server_name=context.cluster.get_text("tls-server-name"),
        proxy=select_proxy_url(url, context.cluster.get_text("proxy-url"), environment),
        impersonate=(user, groups) if user else None,
        impersonate_more=_build_extra_impersonation_headers(context.user),
        logins=_build_credential_cache(context, config, allowed_plugins, environment, clock, ca_pem)
        if is_https_url(url)
        else None,
    )


def _build_credential_cache(
    context: KubeContext,
    config: Kubeconfig,
    allowed_plugins: Collection[str],
    environment: Mapping[str, str],
    clock: Clock,
    ca_pem: str,
) -> CredentialCache:
    def reload_context() -> KubeContext:
        latest_context = config.load_context(context.name)
        if latest_context.cluster.get_text("server") != context.cluster.get_text("server"):
            raise Unreachable(f"context {context.name!r} names another server now", hint="start again")
        return latest_context

    def run_exec_plugin(exec_config: JsonView) -> ClusterCredentials:
        return run_credential_plugin(
            exec_config, _build_exec_cluster_info(context.cluster, ca_pem), allowed_plugins, environment
        )

    return CredentialCache(KubeconfigCredentialReader(context, reload_context, run_exec_plugin, clock), clock)


def _resolve_server_url(context: KubeContext, environment: Mapping[str, str]) -> str:
    server = context.cluster.get_text("server") or environment.get("KUBERNETES_MASTER", "")
    if not server:
        problem = (
            f"context {context.name!r} names no cluster with a server"
            if context.name
            else "no current context"
        )
        raise BadInput(
            f"the kubeconfig {context.file} cannot be used: {problem}",
            hint="name a context under clusters.named",
        )
    return server if "://" in server else f"http://{server}"


def _load_certificate_authority(context: KubeContext, url: str) -> tuple[str, bool]:
    """Return the cluster's CA certificate as PEM, and whether TLS verification is enabled.

    The certificate is '' if none is set or the URL is not HTTPS. Raises BadInput if it cannot be read, or if
    it is combined with `insecure-skip-tls-verify`.
    """
    if not is_https_url(url):
        return "", True
    from kubernetes.client import Configuration
    from kubernetes.config import ConfigException
    from kubernetes.config.kube_config import KubeConfigLoader

    # Given both a value and an empty alternative, the loader picks the empty one, so drop empty values. This
    # document is already merged and has no user. The loader reads the authority only for a lowercase `https`.
    cluster = {key: value for key, value in context.cluster.raw.items() if value not in ("", None)}
    document = {
        "clusters": [{"name": "", "cluster": {**cluster, "server": url.lower()}}],
        "contexts": [{"name": "", "context": {"cluster": ""}}],
    }
    configuration = Configuration()
    try:
        KubeConfigLoader(document, active_context="").load_and_set(configuration)  # type: ignore[no-untyped-call]
        file = configuration.ssl_ca_cert
        ca_pem = Path(file).read_text(encoding="utf-8") if file else ""
    except (ConfigException, OSError, ValueError, TypeError) as error:
        raise BadInput(f"the authority of context {context.name!r} cannot be used: {error}") from None
    if ca_pem and not configuration.verify_ssl:
        raise BadInput(
            f"context {context.name!r} has an authority and insecure-skip-tls-verify",
            hint="take one of them out of the kubeconfig; kubectl refuses it, too",
        )
    return ca_pem, bool(configuration.verify_ssl)


def _build_extra_impersonation_headers(user: JsonView) -> Headers:
    uid = user.get_text("as-uid")
    extra = user.get_child("as-user-extra")
    return (
        *([("impersonate-uid", uid)] if uid else []),
        *(
            (f"impersonate-extra-{quote(key, safe=_HEADER_SAFE_CHARS)}", value)
            for key in extra.raw
            for value in extra.get_string_list(key)
        ),
    )


def _build_exec_cluster_info(cluster: JsonView, ca_pem: str) -> dict[str, JsonValue]:
    """Build the cluster information that a credential plugin receives (`rest.ConfigToExecCluster`)."""
    extensions = {
        extension.get_text("name"): extension.get_value("extension")
        for extension in cluster.get_children("extensions")
    }
    info: dict[str, JsonValue] = {
        "server": cluster.get_text("server"),
        "tls-server-name": cluster.get_text("tls-server-name"),
        "insecure-skip-tls-verify": cluster.get_bool("insecure-skip-tls-verify"),
        "certificate-authority-data": base64.b64encode(ca_pem.encode()).decode(),
        "proxy-url": cluster.get_text("proxy-url"),
        "disable-compression": cluster.get_bool("disable-compression"),
    }
    return {key: value for key, value in info.items() if value} | {"config": extensions.get(_EXEC_EXTENSION)}
