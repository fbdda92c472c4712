"""What the tests of actions stand on: objects to act on, a kubelet by hand, and one way to carry an action through."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any

from interlock.approvals.contract.context import ActionContext, SilenceReads
from interlock.approvals.contract.model import ApplyResult, EffectStatus, Preconditions, Preview, WriteIntent
from interlock.approvals.contract.steps import ActionStep
from interlock.approvals.contract.verification import verify_change_effect
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.execution.sender import Mutator
from interlock.approvals.gate.permits import PERMITS
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.approvals.registry import find_action
from interlock.core.clock import SystemClock
from interlock.core.clusters.http import HttpTransport
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReader
from interlock.core.clusters.relations import Dependant, ManagedBy
from interlock.core.connections.endpoint import Endpoint
from interlock.core.formats.canonical_json import Digest
from interlock.core.redaction import Redactor
from tests.support.acting.senders import apply_action, build_sender
from tests.support.cluster.harness import MERGE, KubeCluster, Object

NAME = "test"
VERBS = {"patch": "patch", "create": "create", "delete": "delete", "evict": "create"}
DIGESTS = iter(f"{number:064x}" for number in range(1, 10**6))


NONE = Preconditions("", None, Digest(""))


@dataclass
class FixedSurroundings:
    """Surroundings that a test says."""

    owned: dict[str, ManagedBy] = field(default_factory=dict)
    felt: dict[str, Sequence[Dependant]] = field(default_factory=dict)

    def find_manager(self, cluster: str, subject: KubeObject) -> ManagedBy | None:
        return self.owned.get(str(subject))

    def list_dependants(self, cluster: str, subject: KubeObject) -> Sequence[Dependant]:
        return self.felt.get(str(subject), ())


@dataclass
class MemoryJournal:
    """A journal in memory."""

    planned: Sequence[ActionStep] | None = None
    intent: WriteIntent | None = None
    states: dict[str, str] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)

    def load_plan(self) -> Sequence[ActionStep] | None:
        return self.planned

    def store_plan(self, intent: WriteIntent, steps: Sequence[ActionStep]) -> None:
        assert self.planned is None
        self.intent, self.planned = intent, steps

    def load_step_state(self, key: str) -> Any:
        return self.states.get(key)

    def record_step_state(self, key: str, state: str, note: str) -> None:
        self.states[key] = state
        self.notes += [note] if note else []


@dataclass
class Stage:
    """One namespace of the real server."""

    cluster: KubeCluster
    namespace: str
    endpoint: Endpoint
    reads: ClusterReader
    mutator: HttpMutator
    previewer: ClusterPreviewer
    around: FixedSurroundings = field(default_factory=FixedSurroundings)
    silences: SilenceReads | None = None
    intents: list[WriteIntent] = field(default_factory=list)
    edits: EditSettings = field(default_factory=EditSettings)
    first: Preconditions = NONE
    """What the last change was applied under."""

    @property
    def context(self) -> ActionContext:
        return ActionContext(SystemClock(), self.around, self.reads, self.silences, edits=self.edits)

    def named(self, **more: Any) -> dict[str, Any]:
        """Arguments about an object of the namespace."""
        return {"cluster": NAME, "namespace": self.namespace, **more}

    def object(self, resource: str, name: str) -> dict[str, Any]:
        """An object as the server holds it."""
        return dict(self.reads.get(resource, name, self.namespace).raw)

    def preview(self, name: str, given: Mapping[str, Any], **more: Any) -> Preview:
        action = find_action(name)
        args = action.resolve_time_args(action.parse_args(given), SystemClock().now())
        return action.preview_with_dry_run(args, self.context, self.previewer, **more)

    def apply(
        self,
        name: str,
        given: Mapping[str, Any],
        preview: Preview | None = None,
        mutator: Mutator | None = None,
    ) -> ApplyResult:
        """Apply it as previewed (or as it is now), under a digest of its own."""
        action = find_action(name)
        args = action.resolve_time_args(action.parse_args(given), SystemClock().now())
        held = (
            preview.preconditions
            if preview
            else action.build_preconditions(action._observe_target(args, self.context))
        )
        self.first = held
        digest = Digest(next(DIGESTS))
        mutator = mutator or self.mutator
        if preview is None:
            return apply_action(action, mutator, args, self.context, held, digest, self.intents.append)
        sender = build_sender(mutator, self.context, digest, preview.writes)
        return action.apply(sender, args, self.context, held, digest, self.intents.append)

    def verdict(
        self, name: str, given: Mapping[str, Any], applied: ApplyResult, *, seconds: float = 25
    ) -> EffectStatus:
        """What reading back finds, with a kubelet that works while it is waited for."""
        action = find_action(name)
        args = action.resolve_time_args(action.parse_args(given), SystemClock().now())
        within = timedelta(seconds=seconds)
        return verify_change_effect(
            action, args, self.context, applied.intent, timeout=within, wait=self.tick
        )

    def said(self, verdict: EffectStatus) -> str:
        return str(Redactor().clean(verdict.evidence).text)

    def tick(self, seconds: float) -> bool:
        """One round of a kubelet: what is to end ends, what runs is Ready. Its time passes in the reads it makes."""
        for pod in self.cluster.list("v1", "Pod", self.namespace):
            self._kubelet(pod)
        return False

    def settle(self, what: str, probe: Any) -> Any:
        """Wait for a controller, with the kubelet at work."""
        return self.cluster.wait_for(lambda: self.tick(0) or probe(), what)

    def clear(self) -> None:
        """Take away what runs: the cluster's one node holds 110 pods, and every test shares it."""
        for group, kinds in (
            ("apps/v1", "deployments replicasets statefulsets daemonsets"),
            ("batch/v1", "jobs"),
        ):
            for kind in kinds.split():
                path = f"/apis/{group}/namespaces/{self.namespace}/{kind}"
                self.cluster.request("DELETE", path, {"propagationPolicy": "Background"})
        pods = f"/api/v1/namespaces/{self.namespace}/pods"

        def gone() -> bool:
            self.cluster.request("DELETE", pods, {"gracePeriodSeconds": 0})
            return not self.cluster.list("v1", "Pod", self.namespace)

        self.cluster.wait_for(gone, "the stage cleared")

    def _kubelet(self, pod: Object) -> None:
        path = f"/api/v1/namespaces/{self.namespace}/pods/{pod['metadata']['name']}"
        if pod["metadata"].get("deletionTimestamp"):
            options = {"gracePeriodSeconds": 0, "preconditions": {"uid": pod["metadata"]["uid"]}}
            self.cluster.request("DELETE", path, options)
        elif pod["spec"].get("nodeName") and pod["status"].get("phase") == "Pending":
            broken = any("broken" in c["image"] for c in pod["spec"]["containers"])
            self.cluster.request(
                "PATCH", path + "/status", {"status": running(pod, ready=not broken)}, content_type=MERGE
            )


def running(pod: Object, *, ready: bool) -> Object:
    """The status of a pod that runs."""
    condition = {"type": "Ready", "status": str(ready)}
    containers = [
        {"name": c["name"], "ready": ready, "restartCount": 0, "image": c["image"], "imageID": ""}
        for c in pod["spec"]["containers"]
    ]
    return {
        "phase": "Running",
        "startTime": "2026-01-01T00:00:00Z",
        "conditions": [condition],
        "containerStatuses": containers,
    }


def reader(cluster: KubeCluster) -> ClusterReader:
    """The product's reader, as administrator."""
    pki = cluster.root / "pki"
    login = (str(pki / "admin.crt"), str(pki / "admin.key"))
    return ClusterReader(
        NAME, HttpTransport(Endpoint(cluster.url, ca_file=str(cluster.ca_file), client_cert=login))
    )


def rules() -> list[Object]:
    """The permits as RBAC: what a credential for changes needs, and nothing else."""
    made = []
    for each in PERMITS:
        plural, _, group = each.kind.partition(".")
        resource = f"{plural}/eviction" if each.verb == "evict" else plural
        made.append({"apiGroups": [group], "resources": [resource], "verbs": [VERBS[each.verb]]})
    # A Job with an owner that it names as controller needs this where OwnerReferencesPermissionEnforcement is on.
    return made


def credential(cluster: KubeCluster, namespace: str) -> Endpoint:
    """A ServiceAccount that may do what the permits say, as an endpoint."""
    role, account = f"interlock-{namespace}", {"namespace": namespace, "name": "interlock"}
    rbac = "rbac.authorization.k8s.io/v1"
    subject = {"kind": "ServiceAccount", **account}
    cluster.apply(
        [
            {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": account},
            {"apiVersion": rbac, "kind": "ClusterRole", "metadata": {"name": role}, "rules": rules()},
            {
                "apiVersion": rbac,
                "kind": "ClusterRoleBinding",
                "metadata": {"name": role},
                "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role},
                "subjects": [subject],
            },
        ]
    )
    wanted = {
        "apiVersion": "authentication.k8s.io/v1",
        "kind": "TokenRequest",
        "spec": {"expirationSeconds": 3600, "audiences": [cluster.url]},
    }
    made = cluster.must("POST", f"/api/v1/namespaces/{namespace}/serviceaccounts/interlock/token", wanted)
    return Endpoint(cluster.url, ca_file=str(cluster.ca_file), token=made["status"]["token"])


def node_of(stage: Stage) -> str:
    """A Ready node that tolerates the pods of this namespace only."""
    name = f"node-{stage.namespace}"
    taint = {"key": "test", "value": stage.namespace, "effect": "NoSchedule"}
    labels = {"kubernetes.io/hostname": name}
    stage.cluster.apply(
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": name, "labels": labels},
            "spec": {"taints": [taint]},
        }
    )
    # Admission taints every new node as not ready; the controller that takes it off again is not there.
    stage.cluster.must("PATCH", f"/api/v1/nodes/{name}", {"spec": {"taints": [taint]}}, content_type=MERGE)
    size = {"cpu": "8", "memory": "32Gi", "pods": "110"}
    ready = {"type": "Ready", "status": "True", "reason": "KubeletReady", "message": "ready"}
    status = {"capacity": size, "allocatable": size, "conditions": [ready]}
    stage.cluster.patch_status("v1", "Node", None, name, status)
    return name


def template(image: str = "app:1", *, node: str = "", labels: Mapping[str, str] | None = None) -> Object:
    """A pod template."""
    spec: Object = {"containers": [{"name": "app", "image": image}, {"name": "side", "image": "side:1"}]}
    if node:
        spec |= {
            "nodeSelector": {"kubernetes.io/hostname": node},
            "tolerations": [{"key": "test", "operator": "Exists"}],
        }
    return {"metadata": {"labels": {"app": "web", **(labels or {})}}, "spec": spec}


def workload(
    stage: Stage, kind: str = "Deployment", *, replicas: int = 2, node: str = "", **spec: Any
) -> str:
    """A workload named web whose pods are all Ready."""
    body: Object = {"selector": {"matchLabels": {"app": "web"}}, "template": template(node=node), **spec}
    if kind != "DaemonSet":
        body["replicas"] = replicas
    if kind == "StatefulSet":
        body["serviceName"] = "web"
    metadata = {"namespace": stage.namespace, "name": "web"}
    stage.cluster.apply({"apiVersion": "apps/v1", "kind": kind, "metadata": metadata, "spec": body})
    stage.settle(f"{kind} web ready", lambda: _through(stage, kind))
    return "web"


def _through(stage: Stage, kind: str) -> bool:
    from interlock.approvals.clusters.rollouts import check_rollout_status
    from interlock.approvals.clusters.workloads import WORKLOAD_RESOURCES

    found = stage.reads.get(WORKLOAD_RESOURCES[kind], "web", stage.namespace)
    counted = found.get_int("status", "numberAvailable" if kind == "DaemonSet" else "readyReplicas")
    return check_rollout_status(found).state == "verified" and bool(
        counted or found.get_int("spec", "replicas") == 0
    )


def roll(stage: Stage, image: str, kind: str = "Deployment") -> None:
    """Roll out another image of app, as a team's pipeline would."""
    from interlock.approvals.clusters.workloads import WORKLOAD_RESOURCES

    plural = WORKLOAD_RESOURCES[kind].partition(".")[0]
    path = f"/apis/apps/v1/namespaces/{stage.namespace}/{plural}/web"
    body = {"spec": {"template": {"spec": {"containers": [{"name": "app", "image": image}]}}}}
    stage.cluster.must("PATCH", path, body, content_type="application/strategic-merge-patch+json")
    if "broken" not in image:
        stage.settle(f"{image} rolled out", lambda: _through(stage, kind))
