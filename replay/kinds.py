"""Describes the names, scope and verbs of a resource, and lists the built-in kinds of Kubernetes.

The built-in table is used for recordings that have no discovery documents, such as those from `kubectl
cluster-info dump`.
"""

from __future__ import annotations

from dataclasses import dataclass, field

READ_WRITE_VERBS = ("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch")


@dataclass(frozen=True)
class PrinterColumn:
    """One column that a custom resource definition asks the server to print."""

    name: str
    type: str
    json_path: str
    format: str = ""
    description: str = ""
    priority: int = 0


@dataclass(frozen=True)
class Kind:
    """One served resource in one version."""

    group: str
    version: str
    kind: str
    plural: str
    singular: str = ""
    namespaced: bool = True
    short_names: tuple[str, ...] = ()
    categories: tuple[str, ...] = ()
    verbs: tuple[str, ...] = READ_WRITE_VERBS
    columns: tuple[PrinterColumn, ...] | None = field(default=None, compare=False)
    is_extra_version: bool = False
    """Whether this version was recorded in addition to the preferred one, because it has more information."""

    @property
    def group_version(self) -> str:
        """The API version: `v1` for the core group, otherwise `group/version`."""
        return f"{self.group}/{self.version}" if self.group else self.version

    @property
    def qualified_name(self) -> str:
        """The name that error messages use, such as `pods` or `deployments.apps`."""
        return f"{self.plural}.{self.group}" if self.group else self.plural

    @property
    def key(self) -> tuple[str, str]:
        """The group and the plural, which identify a resource in any version."""
        return (self.group, self.plural)

    @property
    def storage_key(self) -> tuple[str, str]:
        """The key of this kind's objects in a recording.

        It equals `key`, with the version appended for an extra version.
        """
        return (self.group, f"{self.plural}@{self.version}") if self.is_extra_version else self.key


# group/version, kind, plural, scope (n: namespaced, c: cluster), short names, categories
_BUILT_IN_KINDS_TABLE = """
v1 ConfigMap configmaps n cm -
v1 Endpoints endpoints n ep -
v1 Event events n ev -
v1 LimitRange limitranges n limits -
v1 Namespace namespaces c ns -
v1 Node nodes c no -
v1 PersistentVolumeClaim persistentvolumeclaims n pvc -
v1 PersistentVolume persistentvolumes c pv -
v1 Pod pods n po all
v1 PodTemplate podtemplates n - -
v1 ReplicationController replicationcontrollers n rc all
v1 ResourceQuota resourcequotas n quota -
v1 Secret secrets n - -
v1 ServiceAccount serviceaccounts n sa -
v1 Service services n svc all
admissionregistration.k8s.io/v1 MutatingWebhookConfiguration mutatingwebhookconfigurations c - api-extensions
admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration validatingwebhookconfigurations c - api-extensions
apiextensions.k8s.io/v1 CustomResourceDefinition customresourcedefinitions c crd,crds api-extensions
apiregistration.k8s.io/v1 APIService apiservices c - api-extensions
apps/v1 ControllerRevision controllerrevisions n - -
apps/v1 DaemonSet daemonsets n ds all
apps/v1 Deployment deployments n deploy all
apps/v1 ReplicaSet replicasets n rs all
apps/v1 StatefulSet statefulsets n sts all
autoscaling/v2 HorizontalPodAutoscaler horizontalpodautoscalers n hpa all
batch/v1 CronJob cronjobs n cj all
batch/v1 Job jobs n - all
certificates.k8s.io/v1 CertificateSigningRequest certificatesigningrequests c csr -
coordination.k8s.io/v1 Lease leases n - -
discovery.k8s.io/v1 EndpointSlice endpointslices n - -
events.k8s.io/v1 Event events n ev -
metrics.k8s.io/v1beta1 NodeMetrics nodes c - -
metrics.k8s.io/v1beta1 PodMetrics pods n - -
networking.k8s.io/v1 IngressClass ingressclasses c - -
networking.k8s.io/v1 Ingress ingresses n ing -
networking.k8s.io/v1 NetworkPolicy networkpolicies n netpol -
node.k8s.io/v1 RuntimeClass runtimeclasses c - -
policy/v1 PodDisruptionBudget poddisruptionbudgets n pdb -
rbac.authorization.k8s.io/v1 ClusterRoleBinding clusterrolebindings c - -
rbac.authorization.k8s.io/v1 ClusterRole clusterroles c - -
rbac.authorization.k8s.io/v1 RoleBinding rolebindings n - -
rbac.authorization.k8s.io/v1 Role roles n - -
scheduling.k8s.io/v1 PriorityClass priorityclasses c pc -
storage.k8s.io/v1 CSIDriver csidrivers c - -
storage.k8s.io/v1 CSINode csinodes c - -
storage.k8s.io/v1 StorageClass storageclasses c sc -
storage.k8s.io/v1 VolumeAttachment volumeattachments c - -
"""


def _parse_comma_separated_names(text: str) -> tuple[str, ...]:
    return () if text == "-" else tuple(text.split(","))


def _parse_kind_table_row(line: str) -> Kind:
    group_version, kind, plural, scope, short_names, categories = line.split()
    group, _, version = group_version.rpartition("/")
    return Kind(
        group,
        version,
        kind,
        plural,
        "",
        scope == "n",
        _parse_comma_separated_names(short_names),
        _parse_comma_separated_names(categories),
    )


BUILT_IN_KINDS: dict[tuple[str, str], Kind] = {
    kind.key: kind for kind in map(_parse_kind_table_row, _BUILT_IN_KINDS_TABLE.strip().splitlines())
}
