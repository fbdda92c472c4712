"""A StatefulSet with a stuck pod, and its controller."""

from __future__ import annotations

from interlock.approvals.sequences.pod_replacement import add_pod_replacements
from tests.approvals.tasks.gate import build_step

STATEFUL_SET = ("statefulsets.apps", "shop", "db")
POD = ("pods", "shop", "db-0")
ROLLBACK = build_step("rollout-undo", kind="StatefulSet", name="db", revision=1)
REPLACEMENT = build_step("restart-statefulset-pod", name="db", ordinal=0)
LABELS = {"app": "db"}


def build_template(image):
    return {"metadata": {"labels": LABELS}, "spec": {"containers": [{"name": "db", "image": image}]}}


class StatefulSetController:
    """Recreates a missing pod, and replaces an outdated one only while it is Ready."""

    def __init__(self, board, *, is_ready=False):
        self.board = board
        spec = {"replicas": 1, "selector": {"matchLabels": LABELS}, "template": build_template("db:2")}
        uid = board.put(*STATEFUL_SET, kind="StatefulSet", spec=spec)["metadata"]["uid"]
        owner = {"kind": "StatefulSet", "name": "db", "uid": uid, "controller": True}
        self.metadata = {"labels": LABELS, "ownerReferences": [owner]}
        for number in (1, 2):
            data = {"spec": {"template": build_template(f"db:{number}")}}
            key = ("controllerrevisions.apps", "shop", f"db-r{number}")
            board.put(*key, kind="ControllerRevision", metadata=self.metadata, revision=number, data=data)
        self.create_pod("db-r2", is_ready=is_ready)
        self.update_status("db-r2")
        board.landed = lambda _: self.reconcile()

    def create_pod(self, revision, *, is_ready):
        metadata = self.metadata | {"labels": LABELS | {"controller-revision-hash": revision}}
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(is_ready)}]}
        self.board.put(*POD, kind="Pod", metadata=metadata, spec={}, status=status)

    def is_pod_ready(self):
        return self.board.objects[POD]["status"]["conditions"][0]["status"] == "True"

    def reconcile(self):
        if POD not in self.board.objects or self.is_pod_ready():
            self.create_pod("db-r1", is_ready=True)
        self.update_status("db-r1")

    def update_status(self, revision):
        workload = self.board.objects[STATEFUL_SET]
        pod_revision = self.board.objects[POD]["metadata"]["labels"]["controller-revision-hash"]
        workload["status"] = {
            "observedGeneration": workload["metadata"]["generation"],
            "readyReplicas": int(self.is_pod_ready()),
            "currentRevision": pod_revision,
            "updateRevision": revision,
        }


def complete_rollback(gate):
    context = gate.open_connection("prod").context
    action, args = add_pod_replacements("rollout-undo", {"cluster": "prod", **ROLLBACK["args"]}, context)
    return [step["action"] for step in args["steps"]] if action == "steps" else [action]
