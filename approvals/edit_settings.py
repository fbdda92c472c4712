"""The `approvals.edits` section: which namespaces a team has opened, and what Interlock may edit in the others.

It is empty by default.
"""

from __future__ import annotations

from typing import Annotated, Literal, Self, override

from pydantic import Field, PrivateAttr, StringConstraints, model_validator

from interlock.core.strict_model import StrictModel

EditVerb = Literal["patch", "create", "delete"]
ResourceName = Annotated[str, StringConstraints(pattern=r"^[a-z][a-z0-9]*(\.[a-z0-9-]+)*$")]
FieldPrefix = Annotated[str, StringConstraints(pattern=r"^[A-Za-z]+(\.[A-Za-z0-9_-]+)*$")]
NamespaceName = Annotated[str, StringConstraints(pattern=r"^[a-z0-9-]+$")]
QualifiedName = Annotated[str, StringConstraints(pattern=r"^[a-z0-9-]+/([a-z0-9.-]+|\*)$")]
OpenPlace = Annotated[str, StringConstraints(pattern=r"^.+/([a-z0-9-]+|\*)$")]
ApiGroup = Annotated[str, StringConstraints(pattern=r"^[a-z0-9-]+(\.[a-z0-9-]+)+$")]
ArgumentList = Annotated[list[str], Field(min_length=1)]
ImageName = Annotated[str, StringConstraints(pattern=r"^\S+$")]

EVERY_NAMESPACE = "*"
NAMESPACES = "namespaces"
CLOSED_KINDS = (
    "secrets",
    # A GitOps controller applies whatever these point to, with its own rights.
    *("applications.argoproj.io", "applicationsets.argoproj.io", "appprojects.argoproj.io"),
)
CLOSED_GROUPS = ("fluxcd.io", "interlock.io")
"""These kinds and groups stay closed in an open namespace too."""
FORBIDDEN_KINDS = (
    *CLOSED_KINDS,
    *("serviceaccounts", "controllerrevisions.apps", "nodes", NAMESPACES, "persistentvolumes"),
)
FORBIDDEN_GROUPS = (
    *CLOSED_GROUPS,
    *("authorization.k8s.io", "authorization.openshift.io", "admissionregistration.k8s.io"),
    *("apiextensions.k8s.io", "apiregistration.k8s.io", "certificates.k8s.io"),
)
"""The setting `kinds` can list none of these kinds and groups."""
LIMITED_VERBS: dict[str, tuple[EditVerb, ...]] = {
    "pods": ("delete",),
    "replicasets.apps": ("delete",),
    "replicationcontrollers": ("delete",),
    "jobs.batch": ("patch", "delete"),
}
"""Other verbs on these kinds would run a command, or bypass the checks on the workload that owns the object."""


class KindGrant(StrictModel):
    """What may be done to the objects of one kind. `NAME` is the kind's plural name and API group, such as
    `deployments.apps`.
    """

    verbs: list[EditVerb] = Field(
        default=["patch"],
        min_length=1,
        description="Whether objects of this kind may be changed (`patch`), created or deleted. Each such "
        "edit still needs an approval.",
    )
    fields: list[FieldPrefix] = Field(
        default_factory=list,
        description="The fields that a patch may change, with everything below them, such as "
        "`spec.template`. If it is empty, a patch may change the content, labels and annotations.",
    )

    def covers_field(self, path: tuple[str, ...]) -> bool:
        """Return whether a patch may change the field at this path."""
        if path[0] in ("apiVersion", "kind", "status"):
            return False
        if path[:2] == ("metadata", "finalizers"):
            return "metadata.finalizers" in self.fields
        if path[0] == "metadata" and path[1:2] not in (("labels",), ("annotations",)):
            return False
        dotted_path = ".".join(path) + "."
        return not self.fields or any(dotted_path.startswith(f"{prefix}.") for prefix in self.fields)


class OpenGrant(KindGrant):
    """What may be done in an open namespace: everything but renaming an object, or writing what the server keeps."""

    @override
    def covers_field(self, path: tuple[str, ...]) -> bool:
        if path[0] == "metadata" and path[1:2] in (("finalizers",), ("ownerReferences",), ("generateName",)):
            return True
        return super().covers_field(path)


OPEN_GRANT = OpenGrant.model_construct(verbs=["patch", "create", "delete"], fields=[])


class EditSettings(StrictModel):
    """What the actions `patch-object`, `create-object` and `delete-object` may change.

    Outside the namespaces that `open` names, they can change only the kinds that `kinds` lists.
    """

    _cluster: str = PrivateAttr("")

    open: list[OpenPlace] = Field(
        default_factory=list,
        description="The namespaces in which any change can be requested, as `CLUSTER/NAMESPACE`. `CLUSTER/*` "
        "opens all that are not protected, and allows creating, labelling and deleting namespaces.",
    )
    api_groups: list[ApiGroup] = Field(
        default_factory=list,
        description="The groups of custom resources that the generated role covers in open namespaces. "
        "`interlock init --open` adds those that it finds.",
    )
    low_risk_commands: list[ArgumentList] = Field(
        default_factory=list,
        description="The exact argument lists, such as `[df, -h]`, that `exec` rates as low risk. Any other "
        "command is high risk.",
    )
    debug_images: list[ImageName] = Field(
        default_factory=list,
        description="The exact images from which `exec` may add an ephemeral container to a pod.",
    )
    ownership_by_field: bool = Field(
        default=False,
        description="Allow a change to an object that Argo CD or Flux manages, if their next sync would not "
        "undo it.",
    )
    kinds: dict[ResourceName, KindGrant] = Field(
        default_factory=dict, description="by plural name and group, such as `deployments.apps`"
    )
    service_accounts: list[QualifiedName] = Field(
        default_factory=list,
        description="The ServiceAccounts that an edit may newly give to an object, as `NAMESPACE/NAME` or "
        "`NAMESPACE/*`.",
    )
    secrets: list[QualifiedName] = Field(
        default_factory=list,
        description="The Secrets that an edit may newly give to an object, as `NAMESPACE/NAME` or "
        "`NAMESPACE/*`.",
    )
    host_access: list[QualifiedName] = Field(
        default_factory=list,
        description="The objects that an edit may give access to their node, as `NAMESPACE/NAME` or "
        "`NAMESPACE/*`.",
    )
    image_prefixes: list[Annotated[str, StringConstraints(pattern=r"^\S+[/:@]$")]] = Field(
        default_factory=list,
        description="A workload may get an image that it never ran if the image starts with one of these "
        "prefixes. Each prefix ends in `/`, `:` or `@`.",
    )
    protected_namespaces: list[NamespaceName] = Field(
        default=["interlock", "kube-system", "argocd", "flux-system"],
        description="The namespaces in which no object is edited and no Helm release is rolled back. Include "
        "Interlock's own namespace.",
    )
    guard_rollbacks: bool = Field(
        default=False,
        description="The generated admission policy also checks the pod templates that named actions such as "
        "`rollout-undo` write. Otherwise it checks them only for object edits.",
    )

    rerun_jobs: bool = Field(
        default=False,
        description="Enable `rerun-job`, which runs a finished Job again outside the protected namespaces.",
    )
    gitops_pause: bool = Field(
        default=False,
        description="Enable `gitops-pause`, which keeps an Argo CD Application or a Flux object from syncing "
        "until an end, and its undo `gitops-resume`.",
    )

    @model_validator(mode="after")
    def _reject_forbidden_grants(self) -> Self:
        for kind, grant in self.kinds.items():
            for verb in grant.verbs:
                if not can_grant_verb(verb, kind):
                    raise ValueError(f"{verb} of {kind} can never be granted: remove it from `kinds`")
        return self

    @model_validator(mode="after")
    def _reject_open_protected_namespace(self) -> Self:
        for place in self.open:
            if place.rpartition("/")[2] in self.protected_namespaces:
                raise ValueError(f"`protected_namespaces` keeps {place} closed: remove it from `open`")
        return self

    @model_validator(mode="after")
    def _reject_forbidden_api_groups(self) -> Self:
        for group in self.api_groups:
            if is_forbidden_group(group):
                raise ValueError(f"{group} can never be granted: remove it from `api_groups`")
        return self

    def select_cluster(self, cluster: str) -> Self:
        """Return the settings as they apply to one cluster. Until one is selected, nothing is open."""
        settings = self.model_copy()
        settings._cluster = cluster
        return settings

    def close_namespaces(self) -> Self:
        """Return the settings as they apply where nothing is open."""
        return self.select_cluster("")

    @property
    def open_namespaces(self) -> list[str]:
        """The selected cluster's entries of `open`, each a namespace or `*`."""
        places = (place.rpartition("/") for place in self.open)
        return [namespace for cluster, _, namespace in places if cluster == self._cluster]

    @property
    def is_cluster_open(self) -> bool:
        return EVERY_NAMESPACE in self.open_namespaces

    def is_open(self, namespace: str) -> bool:
        """Return whether the team has opened this namespace of the selected cluster."""
        if not namespace or namespace in self.protected_namespaces:
            return False
        return self.is_cluster_open or namespace in self.open_namespaces

    def opens_write(self, verb: str, kind: str, *, namespace: str, name: str) -> bool:
        """Return whether `open` covers a write. `namespace` is empty for a cluster-wide object."""
        if kind == NAMESPACES:
            return self.is_cluster_open and self.is_open(name)
        return self.is_open(namespace) and not is_closed_kind(kind)

    def can_rerun_jobs(self, namespace: str) -> bool:
        return self.rerun_jobs or self.is_open(namespace)

    def find_write_grant(self, verb: str, kind: str, *, namespace: str, name: str) -> KindGrant | None:
        """Return the grant for one write: that of its open namespace, or else that of its kind."""
        if self.opens_write(verb, kind, namespace=namespace, name=name):
            return OPEN_GRANT
        return self.find_grant(verb, kind)

    def find_grant(self, verb: str, kind: str) -> KindGrant | None:
        """Return the kind's grant if it includes the verb."""
        grant = self.kinds.get(kind)
        return grant if grant and verb in grant.verbs else None


def is_closed_kind(kind: str) -> bool:
    """Return whether no object of this kind is edited, even in an open namespace."""
    return kind in CLOSED_KINDS or any(kind.endswith(f".{group}") for group in CLOSED_GROUPS)


def is_forbidden_group(group: str) -> bool:
    """Return whether no setting can name this API group."""
    return any(f".{group}".endswith(f".{forbidden_group}") for forbidden_group in FORBIDDEN_GROUPS)


def can_grant_verb(verb: str, kind: str) -> bool:
    """Return whether any settings could allow this verb on this kind."""
    if kind in FORBIDDEN_KINDS or any(kind.endswith(f".{group}") for group in FORBIDDEN_GROUPS):
        return False
    return kind not in LIMITED_VERBS or verb in LIMITED_VERBS[kind]


NO_EDITS = EditSettings.model_construct()
STARTING_KINDS: dict[str, KindGrant] = {
    "configmaps": KindGrant(verbs=["patch", "create", "delete"]),
    "cronjobs.batch": KindGrant(),
    "daemonsets.apps": KindGrant(),
    "deployments.apps": KindGrant(),
    "horizontalpodautoscalers.autoscaling": KindGrant(),
    "ingresses.networking.k8s.io": KindGrant(fields=["spec"]),
    "jobs.batch": KindGrant(verbs=["delete"]),
    "networkpolicies.networking.k8s.io": KindGrant(verbs=["patch", "create", "delete"]),
    "persistentvolumeclaims": KindGrant(fields=["spec.resources"]),
    "poddisruptionbudgets.policy": KindGrant(),
    "resourcequotas": KindGrant(fields=["spec.hard"]),
    "services": KindGrant(verbs=["patch", "create", "delete"]),
    "statefulsets.apps": KindGrant(),
}
"""The kinds that `interlock init --edits` and the chart offer."""
STARTING_COMMANDS = (("df", "-h"), ("df", "-i"), ("free", "-m"), ("uptime",), ("nvidia-smi",))
"""The low-risk commands that `interlock init` offers. None prints a file, a variable or a process's arguments."""
