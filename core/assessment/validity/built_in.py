"""Loads the schemas of Kubernetes' own kinds.

`built_in.json` has the names and types of the fields. `tests/support/object_schemas.py` derives it from the models
of the `kubernetes` package (The Kubernetes Authors, Apache-2.0). The models list neither choices nor ranges, and
call more fields required than the server does, so those are listed here.
"""

from __future__ import annotations

import json
from functools import cache
from pathlib import Path

from interlock.core.assessment.validity.schemas import INT_OR_STRING, Schema
from interlock.core.formats.text_file import read_text_file

SCHEMA_FILE = Path(__file__).with_name("built_in.json")
_SCALAR_SCHEMAS: dict[str, Schema] = {
    "any": {},
    "str": {"type": "string"},
    "int": {"type": "integer"},
    "float": {"type": "number"},
    "bool": {"type": "boolean"},
    "quantity": {"format": "quantity"},
    "int-or-str": {INT_OR_STRING: True},
}
_PROTOCOLS = "TCP UDP SCTP"
_CHOICES = {
    "V1Container.imagePullPolicy": "Always IfNotPresent Never",
    "V1Container.terminationMessagePolicy": "File FallbackToLogsOnError",
    "V1ContainerPort.protocol": _PROTOCOLS,
    "V1CronJobSpec.concurrencyPolicy": "Allow Forbid Replace",
    "V1DaemonSetUpdateStrategy.type": "RollingUpdate OnDelete",
    "V1DeploymentStrategy.type": "RollingUpdate Recreate",
    "V1HTTPGetAction.scheme": "HTTP HTTPS",
    "V1HTTPIngressPath.pathType": "Exact Prefix ImplementationSpecific",
    "V1LabelSelectorRequirement.operator": "In NotIn Exists DoesNotExist",
    "V1NetworkPolicyPort.protocol": _PROTOCOLS,
    "V1NetworkPolicySpec.policyTypes": "Ingress Egress",
    "V1NodeSelectorRequirement.operator": "In NotIn Exists DoesNotExist Gt Lt",
    "V1PersistentVolumeClaimSpec.accessModes": "ReadWriteOnce ReadOnlyMany ReadWriteMany ReadWriteOncePod",
    "V1PersistentVolumeSpec.persistentVolumeReclaimPolicy": "Retain Delete Recycle",
    "V1PodSecurityContext.fsGroupChangePolicy": "OnRootMismatch Always",
    "V1PodSpec.dnsPolicy": "ClusterFirst ClusterFirstWithHostNet Default None",
    "V1PodSpec.restartPolicy": "Always OnFailure Never",
    "V1RoleRef.kind": "Role ClusterRole",
    "V1SeccompProfile.type": "RuntimeDefault Localhost Unconfined",
    "V1ServicePort.protocol": _PROTOCOLS,
    "V1ServiceSpec.externalTrafficPolicy": "Cluster Local",
    "V1ServiceSpec.sessionAffinity": "ClientIP None",
    "V1ServiceSpec.type": "ClusterIP NodePort LoadBalancer ExternalName",
    "V1StatefulSetSpec.podManagementPolicy": "OrderedReady Parallel",
    "V1StorageClass.volumeBindingMode": "Immediate WaitForFirstConsumer",
    "V1Toleration.effect": "NoSchedule PreferNoSchedule NoExecute",
    "V1Toleration.operator": "Equal Exists Gt Lt",
    "V1TopologySpreadConstraint.whenUnsatisfiable": "DoNotSchedule ScheduleAnyway",
    "V2MetricSpec.type": "Resource ContainerResource Pods Object External",
    "V2MetricTarget.type": "Utilization Value AverageValue",
    "RbacV1Subject.kind": "User Group ServiceAccount",
}
_PORT_RANGE = {"minimum": 1, "maximum": 65535}
_RANGES = {
    "V1ContainerPort.containerPort": _PORT_RANGE,
    "V1ServicePort.port": _PORT_RANGE,
    "V1DeploymentSpec.replicas": {"minimum": 0},
    "V1StatefulSetSpec.replicas": {"minimum": 0},
    "V2HorizontalPodAutoscalerSpec.maxReplicas": {"minimum": 1},
}
_REQUIRED_FIELDS = {
    "RbacV1Subject": "kind name",
    "V1ClusterRoleBinding": "roleRef",
    "V1ConfigMapKeySelector": "key",
    "V1Container": "name",
    "V1ContainerPort": "containerPort",
    "V1CronJobSpec": "schedule jobTemplate",
    "V1DaemonSetSpec": "selector template",
    "V1DeploymentSpec": "selector template",
    "V1EnvVar": "name",
    "V1HTTPGetAction": "port",
    "V1HTTPIngressPath": "pathType backend",
    "V1IngressServiceBackend": "name port",
    "V1JobSpec": "template",
    "V1PodAffinityTerm": "topologyKey",
    "V1PodSpec": "containers",
    "V1PolicyRule": "verbs",
    "V1RoleBinding": "roleRef",
    "V1RoleRef": "kind name",
    "V1SecretKeySelector": "key",
    "V1ServicePort": "port",
    "V1StatefulSetSpec": "selector template",
    "V1TCPSocketAction": "port",
    "V1TopologySpreadConstraint": "maxSkew topologyKey whenUnsatisfiable",
    "V1Volume": "name",
    "V1VolumeMount": "name mountPath",
    "V2HorizontalPodAutoscalerSpec": "scaleTargetRef maxReplicas",
}


def map_built_in_kinds(api_version: str) -> dict[str, str]:
    """Return the name of the type of each kind. The result is empty for a version that is not Kubernetes' own."""
    return _load_schema_file()["kinds"].get(api_version, {})


def resolve_built_in_schema(schema: object) -> Schema:
    """Expand the name of a type, such as `[V1Container]` or `{str}`. Its nested schemas are names again."""
    if isinstance(schema, str):
        return _expand_type(schema)
    return schema if isinstance(schema, dict) else {}


@cache
def _expand_type(name: str) -> Schema:
    if name in _SCALAR_SCHEMAS:
        return _SCALAR_SCHEMAS[name]
    if name.startswith("["):
        return {"type": "array", "items": name[1:-1]}
    if name.startswith("{"):
        return {"type": "object", "additionalProperties": name[1:-1]}
    fields = _load_schema_file()["types"][name]
    return {
        "title": name,
        "type": "object",
        "properties": {field: _restrict_field(f"{name}.{field}", fields[field]) for field in fields},
        "required": _REQUIRED_FIELDS.get(name, "").split(),
    }


def _restrict_field(field: str, type_name: str) -> Schema | str:
    if field in _RANGES:
        return {"type": "integer", **_RANGES[field]}
    if field not in _CHOICES:
        return type_name
    # The server gives an empty text its default.
    choice_schema = {"type": "string", "enum": ["", *_CHOICES[field].split()]}
    return {"type": "array", "items": choice_schema} if type_name.startswith("[") else choice_schema


@cache
def _load_schema_file() -> dict[str, dict[str, dict[str, str]]]:
    content: dict[str, dict[str, dict[str, str]]] = json.loads(read_text_file(SCHEMA_FILE))
    return content
