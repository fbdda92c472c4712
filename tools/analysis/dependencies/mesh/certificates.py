"""Finds when certificates expire, from cert-manager's status and from the public roots of a mesh."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from datetime import datetime, timedelta

from interlock.core.clock import format_time
from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.pod_template import get_pod_spec, list_config_references
from interlock.tools.analysis.dependencies.graph import DependencyGraph
from interlock.tools.analysis.dependencies.inventory import Inventory
from interlock.tools.analysis.dependencies.mesh.model import MeshPod
from interlock.tools.typed_tool import ToolData, WholeSecondTime

_CERTIFICATES = "certificates.cert-manager.io"
_ISSUER_SECRETS = ("cacerts", "istiod-tls", "linkerd-identity-issuer")
_WARNING_PERIOD = timedelta(days=30)
_MAX_CERTIFICATES = 20
_MAX_NAMESPACES = 8


class CertificateExpiry(ToolData):
    """A certificate's end. It is due after its renewal time, or else in its last 30 days."""

    name: str
    used_by: str
    expires_at: WholeSecondTime
    is_expired: bool
    is_due: bool

    def render_line(self) -> str:
        verb = "expired" if self.is_expired else "expires"
        line = f"{self.name}, used by {self.used_by}, {verb} at {format_time(self.expires_at)}"
        return f"{line}; its renewal is due" if self.is_due else line


def list_certificate_expiries(
    graph: DependencyGraph, nodes: Collection[ObjectRef], meshed_pods: Collection[MeshPod], now: datetime
) -> list[CertificateExpiry]:
    """Return the certificates of these workloads and Ingresses and of the pods' meshes, those due first."""
    inventory = graph.inventory
    expiries = [expiry for pod in meshed_pods for expiry in _iter_root_expiries(inventory, pod, now)]
    if meshed_pods:
        inventory.limits.append("not read: the proxies' certificates, and an issuer that only a Secret holds")
    if inventory.is_served(_CERTIFICATES):
        users_by_secret = {
            (pod.find_control_plane_namespace(), secret_name): str(pod.mesh)
            for pod in meshed_pods
            for secret_name in _ISSUER_SECRETS
        }
        for node in nodes:
            for secret_name in _list_secret_names(graph, node):
                users_by_secret.setdefault((node.namespace, secret_name), str(node))
        expiries += _iter_managed_expiries(inventory, users_by_secret, now)
    expiries.sort(key=lambda expiry: (not expiry.is_due, expiry.expires_at))
    if omitted_count := len(expiries[_MAX_CERTIFICATES:]):
        inventory.limits.append(f"{omitted_count} less urgent certificates are left out")
    return expiries[:_MAX_CERTIFICATES]


def _list_secret_names(graph: DependencyGraph, node: ObjectRef) -> list[str]:
    if workload := graph.workloads.get(node):
        references = list_config_references(get_pod_spec(workload) or workload.get_child("spec"))
        return [reference.name for reference in references if reference.kind == "Secret"]
    if node.kind == "Ingress" and (
        ingress := graph.inventory.find_object("ingresses", node.namespace, node.name)
    ):
        return [tls.get_text("secretName") for tls in ingress.get_children("spec", "tls")]
    return []


def _iter_managed_expiries(
    inventory: Inventory, users_by_secret: dict[tuple[str, str], str], now: datetime
) -> Iterator[CertificateExpiry]:
    namespaces = list(dict.fromkeys(namespace for namespace, _ in users_by_secret))
    if len(namespaces) > _MAX_NAMESPACES:
        inventory.limits.append(
            f"Certificates were read in {_MAX_NAMESPACES} of {len(namespaces)} namespaces"
        )
    for namespace in namespaces[:_MAX_NAMESPACES]:
        for certificate in inventory.list_objects(_CERTIFICATES, namespace):
            user = users_by_secret.get((namespace, certificate.get_text("spec", "secretName")))
            if not user:
                continue
            expires_at = certificate.get_time("status", "notAfter")
            if expires_at is None:
                inventory.limits.append(f"{certificate} states no expiry: it may not be issued yet")
                continue
            renewal_at = certificate.get_time("status", "renewalTime")
            yield CertificateExpiry(
                name=str(certificate),
                used_by=user,
                expires_at=expires_at,
                is_expired=expires_at <= now,
                is_due=renewal_at <= now if renewal_at else expires_at <= now + _WARNING_PERIOD,
            )


def _iter_root_expiries(inventory: Inventory, pod: MeshPod, now: datetime) -> Iterator[CertificateExpiry]:
    from cryptography import x509

    if pod.mesh == "Linkerd":
        place = f"the proxy of pod {pod.namespace}/{pod.name}"
        bundle = pod.get_proxy_variable("LINKERD2_PROXY_IDENTITY_TRUST_ANCHORS")
    else:
        place = f"ConfigMap {pod.namespace}/istio-ca-root-cert"
        config_map = inventory.find_object("configmaps", pod.namespace, "istio-ca-root-cert")
        bundle = config_map.get_text("data", "root-cert.pem") if config_map else ""
    try:
        roots = x509.load_pem_x509_certificates(bundle.encode())
    except ValueError, x509.InvalidVersion:
        inventory.limits.append(f"no root certificate could be read from {place}")
        return
    for number, root in enumerate(roots, start=1):
        expires_at = root.not_valid_after_utc
        yield CertificateExpiry(
            name=f"root certificate {number} of {len(roots)} in {place}",
            used_by=str(pod.mesh),
            expires_at=expires_at,
            is_expired=expires_at <= now,
            is_due=expires_at <= now + _WARNING_PERIOD,
        )
