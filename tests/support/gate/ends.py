"""A gate whose changes can end, before a cluster in memory in which Argo CD deploys `mail`."""

from __future__ import annotations

from contextlib import closing, suppress
from copy import deepcopy

from sqlalchemy import select, update

from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.registry import find_action
from interlock.core.audit import AuditLog
from interlock.core.errors import InterlockError
from interlock.core.store.tables import change as change_table
from interlock.core.store.tables import outbox
from tests.approvals.tasks.gate import build_step
from tests.support.gate.machine_stores import on_sqlite
from tests.support.gate.properties.shop import AUTOSCALERS, DEPLOYMENTS, Shop
from tests.support.gate.world import PEOPLE

APPLICATIONS = "applications.argoproj.io"
SYNC_POLICY = {"automated": {"prune": True, "selfHeal": True}, "retry": {"limit": 0}}
PAUSE = build_step("gitops-pause", namespace="argocd", kind="Application", name="mail")


def build_scale(name, replicas):
    return build_step("scale", kind="Deployment", name=name, replicas=replicas)


def build_steps(*steps):
    return {"action": "steps", "args": {"steps": list(steps)}}


def make_lasting(gate, request):
    change = gate.run_change(gate.request_action(request))
    assert change.state == "SUCCEEDED", change.note
    return change


def build_limits(**limits):
    return build_step("hpa-limits", name="api", **limits)


def read_limits(gate):
    spec = gate.board.objects[AUTOSCALERS, "shop", "api"]["spec"]
    return spec["minReplicas"], spec["maxReplicas"]


class EndGate(Shop):
    def __init__(self, store, folder):
        super().__init__(store, folder)
        edits = self.settings.edits.model_copy(update={"gitops_pause": True})
        self.settings = self.settings.model_copy(update={"edits": edits})
        self.board.workload("ranker", replicas=2).update(apiVersion="apps/v1")
        self.add_application("mail")
        annotations = self.get_workload("mail")["metadata"]["annotations"]
        annotations["argocd.argoproj.io/tracking-id"] = "mail:apps/Deployment:shop/mail"

    def use_store(self, store):
        """Go on with another database, and the same cluster, key and policy."""
        self.store = store
        self.audit = AuditLog(store, self.clock)
        self.change_store = ChangeStore(store, self.audit, self.clock)
        self.restart(PEOPLE)

    def add_application(self, name, **metadata):
        spec = {"destination": {"name": "in-cluster"}, "syncPolicy": deepcopy(SYNC_POLICY)}
        return self.board.put(
            APPLICATIONS,
            "argocd",
            name,
            apiVersion="argoproj.io/v1alpha1",
            kind="Application",
            spec=spec,
            metadata=metadata,
        )

    def get_workload(self, name):
        return self.board.objects[DEPLOYMENTS, "shop", name]

    def count_replicas(self, name="ranker"):
        return self.get_workload(name)["spec"]["replicas"]

    def get_sync_policy(self):
        return self.board.objects[APPLICATIONS, "argocd", "mail"]["spec"]["syncPolicy"]

    def set_replicas_by_hand(self, name, replicas):
        self.board.edit(DEPLOYMENTS, "shop", name, {"spec": {"replicas": replicas}})

    def request_until(self, request, until="2h"):
        return self.request_action({**request, "args": {**request["args"], "until": until}})

    def make_until(self, request, until="2h"):
        return self.run_change(self.request_until(request, until))

    def request_other_end(self, action, change, by="ana", **args):
        args = {"change": change.id, **args}
        return self.change_client.request_change(self.who(by), action, args, reason="plans changed")

    def reload(self, change):
        return self.change_client.get_redacted_change(change.id)

    def run_pass(self, executor=None):
        """Do what the worker does, in this thread."""
        executor = executor or self.executor
        self.workflow.close_invalid_changes()
        self.workflow.end_schedule.advance_due_ends()
        for change_id in self.workflow.list_pending_request_ids():
            with suppress(InterlockError):
                self.workflow.create_proposal(change_id)
        for row in reversed(self.change_store.list_changes_in_states({"APPROVED"})):
            with suppress(TransitionNotAllowed, RetryLater):
                executor.execute_change(row.id)
        executor.recover_abandoned_changes()

    def wait(self, **time):
        self.clock.pass_by(**time)
        for _ in range(4):
            self.run_pass()

    def list_notices(self, change):
        return [event.note for event in self.change_store.read_history(change.id) if event.event == "end"]

    def load_proposal(self, change):
        return self.change_store.get(change.id)[0].load_proposal()

    def edit_row(self, change, **values):
        with self.store.write() as connection:
            connection.execute(update(change_table).where(change_table.c.id == change.id).values(**values))

    def read_due_time(self, change):
        """Return the time of day at which the schedule looks at the change again, or None."""
        with self.store.read() as connection:
            due_at = connection.scalar(
                select(change_table.c.ending_due_at).where(change_table.c.id == change.id)
            )
        return due_at and due_at[11:19]

    def list_outbox_events(self):
        with self.store.read() as connection:
            return connection.scalars(select(outbox.c.event).order_by(outbox.c.id)).all()

    def parse_request(self, request, **args):
        action = find_action(request["action"])
        return action, action.parse_args({"cluster": "prod", **request["args"], **args})

    def preview_request(self, request, **args):
        action, parsed_args = self.parse_request(request, **args)
        connection = self.open_connection("prod")
        return action.preview_with_dry_run(parsed_args, connection.context, connection.previewer)


def open_end_gate(tmp_path):
    store, folder, _ = on_sqlite(tmp_path / "runs")()
    with closing(store):
        yield EndGate(store, folder)
