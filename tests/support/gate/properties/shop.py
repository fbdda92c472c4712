"""The cluster of the gate's properties, and the routes by which one amount in it can be changed."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import contextmanager
from copy import deepcopy
from dataclasses import dataclass
from types import SimpleNamespace

from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.clusters.edits.manifests import build_starting_section
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clusters.object_diff import normalize_object
from interlock.core.policy.change_rules import STARTING_SWITCHES
from tests.approvals.tasks.gate import SETTINGS, build_step, resolve_resource_type
from tests.support.gate.action_cases import WEB, FurnishedGate
from tests.support.gate.night import activate_signed_bundle

DEPLOYMENTS = "deployments.apps"
AUTOSCALERS = "horizontalpodautoscalers.autoscaling"
POLICIES = "networkpolicies.networking.k8s.io"


@dataclass(frozen=True)
class CaseResult:
    """`is_compared` is false if the gate refused so much that no two runs could be compared."""

    is_compared: bool
    violation: str = ""


class Shop(FurnishedGate):
    """Grants the edits that `init` offers. Every version id names `recorded_content`."""

    def __init__(self, store, folder, *, is_open=False):
        super().__init__(store, folder)
        edits = EditSettings.model_validate(
            {**build_starting_section(), "open": ["prod/shop"] if is_open else []}
        )
        self.settings = ApprovalsSettings.model_validate(SETTINGS).model_copy(update={"edits": edits})
        _add_objects(self.board)
        self.recorded_content = deepcopy(self.board.objects["cronjobs.batch", "shop", "nightly"])
        self.recorded_content["spec"]["schedule"] = "0 3 * * *"
        self.change_client = ChangeClient(
            self.change_store,
            self.rules,
            self.redactor,
            preview=self.workflow.create_proposal,
            open_history=lambda principal: self._find_version,
        )

    def _find_version(self, target, version_id):
        return SimpleNamespace(content=self.recorded_content, is_redacted=False)

    def read_contents(self):
        """Return the objects without the fields that differ from run to run."""
        return {key: normalize_object(document) for key, document in self.board.objects.items()}


@contextmanager
def open_shop(open_store, policy=STARTING_SWITCHES, *, is_open=False):
    store, folder, close_store = open_store()
    try:
        shop = Shop(store, folder, is_open=is_open)
        activate_signed_bundle(shop, dict(policy))
        yield shop
    finally:
        close_store()


def _add_objects(board):
    web = board.objects[DEPLOYMENTS, "shop", "web"]
    web["spec"]["replicas"] = 24
    web["status"].update(replicas=24, readyReplicas=24)
    limits = {"memory": "8192Mi", "cpu": "2000m", "nvidia.com/gpu": "4"}
    web["spec"]["template"]["spec"]["containers"][0]["resources"] = {"limits": limits}
    board.workload("api", replicas=4)
    board.workload("mail")
    board.workload("web", namespace="office")
    board.objects[AUTOSCALERS, "shop", "api"]["spec"].update(minReplicas=2, maxReplicas=64)
    board.put("persistentvolumeclaims", "shop", "web", spec={"resources": {"requests": {"storage": "100Gi"}}})
    board.put("resourcequotas", "shop", "web", spec={"hard": {"requests.nvidia.com/gpu": "100"}})
    for name in ("first", "second"):
        board.put(POLICIES, "shop", name, spec={"podSelector": {}, "policyTypes": ["Ingress"]})
    for (resource, _, _), document in board.objects.items():
        resource_type = resolve_resource_type(resource)
        document.setdefault("kind", resource_type.kind)
        document["apiVersion"] = f"{resource_type.group}/v1".lstrip("/")


def build_edit(resource, name, **spec):
    return build_step("patch-object", kind=resource, name=name, fields={"spec": spec})


def build_sequence(*requests):
    return {"action": "steps", "args": {"steps": list(requests)}}


def wrap_in_steps(request, mark="1"):
    """Put a harmless step before the request, because a sequence needs two."""
    harmless_step = build_step("annotate", kind="Deployment", name="mail", annotations={"note": mark})
    return build_sequence(harmless_step, request)


def _build_replica_requests(count):
    return [build_step("scale", **WEB, replicas=count), build_edit(DEPLOYMENTS, "web", replicas=count)]


def _build_minimum_requests(count):
    named_request = build_step("hpa-limits", name="api", min_replicas=count)
    return [named_request, build_edit(AUTOSCALERS, "api", minReplicas=count)]


def _build_maximum_requests(count):
    named_request = build_step("hpa-limits", name="api", max_replicas=count)
    return [named_request, build_edit(AUTOSCALERS, "api", maxReplicas=count)]


def _build_limit_edit(limits):
    container = {"name": "app", "resources": {"limits": limits}}
    return build_edit(DEPLOYMENTS, "web", template={"spec": {"containers": [container]}})


def _build_limit_requests(**limits):
    return [build_step("set-resources", **WEB, container="app", limits=limits), _build_limit_edit(limits)]


def _build_claim_requests(size):
    return [build_edit("persistentvolumeclaims", "web", resources={"requests": {"storage": f"{size}Gi"}})]


def _build_quota_requests(count):
    return [build_edit("resourcequotas", "web", hard={"requests.nvidia.com/gpu": str(count)})]


@dataclass(frozen=True)
class Amount:
    """A number in the shop. `build_requests` returns one request for each action that can set it."""

    name: str
    start: int
    bounds: tuple[int, int]
    build_requests: Callable[[int], list[dict]]

    def draw_value(self, random):
        """Draw another value. Small and large factors are equally likely."""
        bound = random.choice([bound for bound in self.bounds if bound != self.start])
        value = round(self.start * (bound / self.start) ** random.random())
        return bound if value == self.start else value


AMOUNTS = (
    Amount("replicas", 24, (1, 50), _build_replica_requests),
    Amount("autoscaler minimum", 2, (1, 64), _build_minimum_requests),
    Amount("autoscaler maximum", 64, (2, 1000), _build_maximum_requests),
    Amount("memory", 8192, (64, 819_200), lambda size: _build_limit_requests(memory=f"{size}Mi")),
    Amount("CPU", 2000, (20, 200_000), lambda size: _build_limit_requests(cpu=f"{size}m")),
    Amount("GPUs", 4, (1, 128), lambda count: [_build_limit_edit({"nvidia.com/gpu": str(count)})]),
    Amount("claim", 100, (100, 6400), _build_claim_requests),
    Amount("quota", 100, (2, 6400), _build_quota_requests),
)
