"""The arguments of the object edits. None may hold a secret or a redaction marker, because requests are stored.

An e-mail address passes here, because only the preview knows whether the namespace is open.
"""

from __future__ import annotations

import json
from functools import lru_cache
from typing import Annotated, Literal, Self

from pydantic import AfterValidator, Field, JsonValue, model_validator

from interlock.approvals.contract.model import BINDING_ARG, ActionArgs, Namespace, Target
from interlock.approvals.edit_settings import NAMESPACES
from interlock.core.clusters.object_diff import diff_objects
from interlock.core.strict_model import StrictModel

MAX_EDIT_CHARACTERS = 30_000
"""Size limit of an edit and of its difference, which an approver has to read."""
_ALIASES_BY_RESOURCE = {
    "configmaps": "ConfigMap cm",
    "cronjobs.batch": "CronJob cj",
    "daemonsets.apps": "DaemonSet ds",
    "deployments.apps": "Deployment deploy",
    "horizontalpodautoscalers.autoscaling": "HorizontalPodAutoscaler hpa",
    "ingresses.networking.k8s.io": "Ingress ing",
    "jobs.batch": "Job",
    "limitranges": "LimitRange",
    "namespaces": "Namespace ns",
    "networkpolicies.networking.k8s.io": "NetworkPolicy netpol",
    "nodes": "Node",
    "persistentvolumeclaims": "PersistentVolumeClaim pvc",
    "poddisruptionbudgets.policy": "PodDisruptionBudget pdb",
    "pods": "Pod",
    "replicasets.apps": "ReplicaSet rs",
    "resourcequotas": "ResourceQuota quota",
    "rolebindings.rbac.authorization.k8s.io": "RoleBinding",
    "roles.rbac.authorization.k8s.io": "Role",
    "secrets": "Secret",
    "serviceaccounts": "ServiceAccount sa",
    "services": "Service svc",
    "statefulsets.apps": "StatefulSet sts",
}
_RESOURCE_BY_ALIAS = {
    alias: resource
    for resource, aliases in _ALIASES_BY_RESOURCE.items()
    for alias in (*aliases.lower().split(), resource.partition(".")[0])
}


def get_kind_name(kind: str) -> str:
    """Return `NetworkPolicy` for any of its spellings. Of a kind without aliases, return the name as given."""
    resource = _RESOURCE_BY_ALIAS.get(kind.lower(), kind.lower())
    return _ALIASES_BY_RESOURCE.get(resource, kind).partition(" ")[0]


def _require_reviewable_value(value: JsonValue) -> JsonValue:
    _require_reviewable_json(json.dumps(value, ensure_ascii=False, allow_nan=False))
    return value


@lru_cache(maxsize=512)
def _require_reviewable_json(text: str) -> None:
    """The steps of an apply are parsed many times. A refused text raises, so the cache never holds a secret."""
    from interlock.core.history.versions import has_placeholder
    from interlock.core.redaction import Redactor

    if len(text.encode()) > MAX_EDIT_CHARACTERS:
        raise ValueError(
            f"more than {MAX_EDIT_CHARACTERS} bytes; name only what changes, or use replace_text"
        )
    if has_placeholder(text):
        raise ValueError(
            "a redaction marker is never written; leave that field out, or use replace_text on the text beside it; "
            "to write an e-mail address, a person runs `interlock request apply --file FILE`"
        )
    value = json.loads(text)
    masked_value, counts = Redactor(pii=["iban"]).clean_value(value)
    if counts:
        raise ValueError(
            "this holds a secret, personal data or invisible characters, which a card would mask "
            f"({', '.join(sorted(counts))}{_locate_masked_field(value, masked_value)}); a person has to set it"
        )


def _locate_masked_field(value: JsonValue, masked_value: JsonValue) -> str:
    """The path is that of the masked form, because a key or an entry's name may itself be masked."""
    if not isinstance(value, dict) or not isinstance(masked_value, dict):
        return ""
    changes = diff_objects(value, masked_value).changes
    return next((f" at {change.dotted_path}" for change in changes if change.after is not None), "")


EditFields = Annotated[dict[str, JsonValue], AfterValidator(_require_reviewable_value)]
EditText = Annotated[str, AfterValidator(_require_reviewable_value)]


class TextReplacement(StrictModel):
    """Replaces one piece of text inside a long value."""

    field: str = Field(min_length=1, max_length=500, description="the value's path, such as data.nginx.conf")
    old: EditText = Field(min_length=1, description="text that occurs exactly once in it")
    new: EditText = Field(description="what takes its place")


class EditArgs(ActionArgs):
    """Arguments that name one object of any kind."""

    namespace: Namespace | Literal[""] = Field("", description="its namespace; only a Namespace has none")
    # The name of a Role or a binding need not be a DNS name.
    name: str = Field(pattern=r"^[A-Za-z0-9][A-Za-z0-9._:-]{0,252}$", description="its name")
    kind: str = Field(
        pattern=r"^[A-Za-z][A-Za-z0-9.-]{0,252}$",
        description="such as Deployment; for a custom resource PLURAL.GROUP, such as scaledobjects.keda.sh",
    )

    @model_validator(mode="after")
    def _require_namespace_of_kind(self) -> Self:
        if self.resource == NAMESPACES and self.namespace:
            raise ValueError("a Namespace has only a name; leave `namespace` out")
        if self.resource != NAMESPACES and not self.namespace:
            raise ValueError(
                "give the object's namespace; no cluster-wide object but a Namespace can be edited"
            )
        return self

    @property
    def resource(self) -> str:
        """The plural name with its API group."""
        return _RESOURCE_BY_ALIAS.get(self.kind.lower(), self.kind.lower())

    @property
    def target(self) -> Target:
        """The object that the edit changes."""
        return Target(self.cluster, self.resource, self.namespace, self.name)

    def dump_identity(self) -> dict[str, JsonValue]:
        """Return the arguments by which another edit names the same object."""
        return self.model_dump(include=set(EditArgs.model_fields) - {BINDING_ARG, "until"})


class PatchObjectArgs(EditArgs):
    """An object and what changes in it."""

    fields: EditFields = Field(
        default_factory=dict,
        description="only what changes, nested as in a strategic merge patch: containers, variables and ports are matched by name, "
        'null removes a field, and `{"name": "X", "$patch": "delete"}` removes an entry',
    )
    replace_text: list[TextReplacement] = Field(
        default_factory=list,
        max_length=20,
        description='pieces of long values: `[{"field": "data.app.conf", "old": "pool=2", "new": "pool=20"}]`; `old` must occur once',
    )

    @model_validator(mode="after")
    def _require_nested_change(self) -> Self:
        if not self.fields and not self.replace_text:
            raise ValueError("give fields, replace_text or both")
        if "status" in self.fields:
            raise ValueError("only a controller writes the status; leave it out")
        if any("." in key or "/" in key for key in self.fields):
            raise ValueError('nest the fields, as in {"spec": {"replicas": 2}}')
        return self


class CreateObjectArgs(EditArgs):
    """A new object."""

    fields: EditFields = Field(
        default_factory=dict, description="its content, such as `spec` or `data`, and labels in `metadata`"
    )
    version: str = Field(
        "",
        pattern=r"^([0-9a-f]{16})?$",
        description="instead of fields: a version of the deleted object, as object_history shows it",
    )
