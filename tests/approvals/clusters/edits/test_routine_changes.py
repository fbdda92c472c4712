"""Bounded growth and a return to recent values need one approver, if the policy says so, and nothing else does."""

import json
from contextlib import closing
from copy import deepcopy
from dataclasses import replace
from datetime import timedelta

import pytest

from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.clusters.field_ownership import LAST_APPLIED_ANNOTATION
from interlock.approvals.gate.connector import ClusterConnection
from interlock.approvals.record.change_text import render_change_text
from interlock.core.clusters.discovery import ResourceType
from interlock.core.clusters.revisions import RESTARTED_AT_ANNOTATION
from interlock.core.errors import Forbidden
from interlock.core.history.versions import ObjectVersion
from interlock.core.store import open_store
from tests.approvals.clusters.edits.shop import FixedDiscovery, Shop, build_app_fields, build_args
from tests.support.database.migrated import migrated
from tests.support.gate.board import Board, DryRuns
from tests.support.gate.world import START, World

CLAIM = ResourceType("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim", True)
QUOTA = ResourceType("", "v1", "resourcequotas", "ResourceQuota", True)
OLD_PORTS = {"spec": {"ports": [{"port": 80, "targetPort": 8000}]}}
OLD_POOL = build_app_fields(env=[{"name": "POOL", "value": "9"}])


class WiderDiscovery(FixedDiscovery):
    def resolve_resource_type(self, name):
        added_types = (resource_type for resource_type in (CLAIM, QUOTA) if resource_type.matches_name(name))
        return next(added_types, None) or super().resolve_resource_type(name)


class BoardWithoutDeployments(Board):
    def list_objects(self, resource, *args, **options):
        if resource.startswith("deployment"):
            raise Forbidden("deployments are forbidden")
        return super().list_objects(resource, *args, **options)


class ShopGate(World):
    def open_connection(self, cluster):
        context = replace(self.shop.context, clock=self.clock)
        return ClusterConnection(context, self.rights, DryRuns(self.board))

    def request_action(self, action, args, **options):
        return self.change_client.request_change(self.who("ana"), action, args, reason="a fault", **options)

    def request_patch(self, kind, fields, **options):
        return self.request_action("patch-object", build_args(kind, fields=fields), **options)

    def request_steps(self, *steps):
        requests = [{"action": action, "args": args} for action, args in steps]
        return self.request_action("steps", {"cluster": "prod", "steps": requests})


@pytest.fixture
def gate(tmp_path):
    with closing(open_store(f"sqlite:///{migrated(tmp_path)}/interlock.db")) as store:
        gate = ShopGate(store, tmp_path)
        gate.shop = Shop()
        gate.board = gate.shop.cluster
        gate.board.discovery = WiderDiscovery()
        for resource_type, spec in (
            (CLAIM, build_size_fields("10Gi")["spec"]),
            (QUOTA, {"hard": {"pods": "10", "requests.cpu": "8", "services.loadbalancers": "0"}}),
        ):
            gate.board.put(
                resource_type.full_name, "shop", "web", apiVersion="v1", kind=resource_type.kind, spec=spec
            )
        gate.changes(one_approver_for_routine=True)
        yield gate


def build_size_fields(size):
    return {"spec": {"resources": {"requests": {"storage": size}}}}


def build_growth_step(size):
    return "patch-object", build_args("PersistentVolumeClaim", fields=build_size_fields(size))


def format_time_ago(**age):
    return f"{START - timedelta(**age):%Y-%m-%dT%H:%M:%SZ}"


def record_apply(
    gate, kind, applied_fields, *, manager="kubectl-patch", days=0, owned_fields=None, apply_days=30
):
    """Say that the fields were applied, and that the manager overwrote them later."""
    metadata = gate.shop.get_object(kind)["metadata"]
    metadata["annotations"][LAST_APPLIED_ANNOTATION] = json.dumps(applied_fields)
    owned_fields = owned_fields or {"f:spec": {f"f:{name}": {} for name in applied_fields["spec"]}}
    record_field = {"f:metadata": {"f:annotations": {f"f:{LAST_APPLIED_ANNOTATION}": {}}}}
    metadata["managedFields"] = [
        {
            "manager": "kubectl-client-side-apply",
            "time": format_time_ago(days=apply_days),
            "fieldsV1": record_field,
        },
        {"manager": manager, "time": format_time_ago(days=days), "fieldsV1": owned_fields},
    ]


def record_old_pool(gate, *, days=1, image="app:2"):
    old_revision = gate.board.objects["replicasets.apps", "shop", "web-1"]
    container = old_revision["spec"]["template"]["spec"]["containers"][0]
    container["env"][0]["value"] = "9"
    container["image"] = image
    new_revision = gate.board.objects["replicasets.apps", "shop", "web-2"]
    new_revision["metadata"]["creationTimestamp"] = format_time_ago(days=days)


def get_quorum(change):
    assert change.state == "PROPOSED", change.note
    return change.card.need["quorum"]


def test_a_volume_grows_with_one_approver_and_offers_no_undo(gate):
    change = gate.request_action(*build_growth_step("40Gi"))
    assert change.card.risk == "high"
    assert change.card.quorum.endswith("; one approver is enough, because it raises bounds, at most 4 times")
    assert change.card.undone_by.startswith("nothing: this cannot be undone")
    assert gate.say("ben", change).state == "APPROVED"
    gate.executor.execute_change(change.id)
    change = gate.change_client.get_redacted_change(change.id)
    assert change.state == "SUCCEEDED"
    assert change.outcome.inverse["action"] is None
    assert not replace(change, state="FAILED").should_offer_undo


def test_without_the_switch_a_proposal_is_as_before(gate):
    gate.changes()
    change = gate.request_action(*build_growth_step("20Gi"))
    assert get_quorum(change) == 2
    assert "enough" not in change.card.quorum
    assert b"routine" not in gate.change_store.get(change.id)[0].proposal


@pytest.mark.parametrize(
    ("kind", "fields", "quorum"),
    [
        ("ResourceQuota", {"spec": {"hard": {"pods": "20", "requests.cpu": "16"}}}, 1),
        ("PersistentVolumeClaim", build_size_fields("41Gi"), 2),
        ("ResourceQuota", {"spec": {"hard": {"pods": "20", "requests.cpu": "7"}}}, 2),
        ("ResourceQuota", {"spec": {"hard": {"pods": None}}}, 2),
        ("ResourceQuota", {"spec": {"hard": {"services.loadbalancers": "1"}}}, 2),
        ("Deployment", build_app_fields(env=[{"name": "POOL", "value": "4"}]), 2),
    ],
)
def test_growth_counts_only_if_every_field_is_a_bound_within_the_factor(gate, kind, fields, quorum):
    assert get_quorum(gate.request_patch(kind, fields)) == quorum


def test_stricter_rules_automation_and_emergencies_keep_their_quorum(gate):
    step = build_growth_step("20Gi")
    assert get_quorum(gate.request_action(*step, automated=True)) == 2
    assert get_quorum(gate.request_action(*step, break_glass=True)) == 2
    gate.changes(one_approver_for_routine=True, rules=[{"name": "high", "risks": ["high"], "quorum": 2}])
    change = gate.request_action(*step)
    assert get_quorum(change) == 2
    assert "enough" not in change.card.quorum


def test_steps_need_what_their_strictest_step_needs(gate):
    growth = build_growth_step("40Gi")
    restart = ("rollout-restart", build_args("Deployment"))
    new_variable = ("patch-object", build_args("Deployment", fields=OLD_POOL))
    mixed_change = gate.request_steps(growth, restart)
    assert get_quorum(mixed_change) == 1
    assert "because in its high-risk steps it raises bounds" in mixed_change.card.quorum
    assert get_quorum(gate.request_steps(growth, new_variable)) == 2
    assert get_quorum(gate.request_steps(growth, ("delete-pod", build_args("")))) == 2
    assert get_quorum(gate.request_steps(growth, build_growth_step("160Gi"))) == 2


@pytest.mark.parametrize(("overwrite", "quorum"), [({}, 1), ({"days": 8}, 2), ({"manager": "interlock"}, 2)])
def test_an_applied_port_counts_if_somebody_else_overwrote_it_recently(gate, overwrite, quorum):
    record_apply(gate, "Service", OLD_PORTS, **overwrite)
    assert get_quorum(gate.request_patch("Service", OLD_PORTS)) == quorum
    assert (
        get_quorum(gate.request_patch("Service", {"spec": {"ports": [{"port": 80, "targetPort": 9}]}})) == 2
    )


def test_an_applied_port_counts_while_the_apply_still_owns_its_number(gate):
    port_key = 'k:{"port":80}'
    record_apply(
        gate, "Service", OLD_PORTS, owned_fields={"f:spec": {"f:ports": {port_key: {"f:targetPort": {}}}}}
    )
    apply_entry = gate.shop.get_object("Service")["metadata"]["managedFields"][0]
    apply_entry["fieldsV1"]["f:spec"] = {"f:ports": {".": {}, port_key: {".": {}, "f:port": {}}}}
    assert get_quorum(gate.request_patch("Service", OLD_PORTS)) == 1


def test_a_return_does_not_count_while_its_neighbours_cannot_be_read(gate):
    record_apply(gate, "Service", OLD_PORTS)
    gate.board = gate.shop.cluster = BoardWithoutDeployments(
        objects=gate.board.objects, discovery=WiderDiscovery()
    )
    assert get_quorum(gate.request_patch("Service", OLD_PORTS)) == 2


@pytest.mark.parametrize(
    ("kind", "fields"),
    [
        ("Service", {"spec": {"type": "LoadBalancer"}}),
        ("Deployment", build_app_fields(securityContext={"capabilities": {"add": ["NET_BIND_SERVICE"]}})),
        ("pools.example.com", {"spec": {"size": 2}}),
    ],
)
def test_a_return_that_may_expose_or_grant_something_needs_two(gate, kind, fields):
    gate.shop.settings = gate.shop.settings.model_copy(update={"host_access": ["shop/*"]})
    record_apply(gate, kind, fields)
    assert get_quorum(gate.request_patch(kind, fields)) == 2


def test_a_port_that_is_open_outside_the_cluster_is_no_routine_return(gate):
    gate.shop.get_object("Service")["spec"]["type"] = "NodePort"
    fields = {"spec": {"ports": [{"port": 80, "targetPort": 8080}, {"port": 22, "targetPort": 22}]}}
    record_apply(gate, "Service", fields)
    assert get_quorum(gate.request_patch("Service", fields)) == 2


def test_a_requester_cannot_write_the_record_of_an_apply(gate):
    annotations = {LAST_APPLIED_ANNOTATION: json.dumps(OLD_PORTS)}
    assert gate.request_patch("Service", {"metadata": {"annotations": annotations}}).state == "DENIED"


@pytest.mark.parametrize(
    ("status", "is_owned", "quorum"),
    [
        ({"completionTime": format_time_ago(hours=3)}, True, 1),
        ({"completionTime": format_time_ago(days=8)}, True, 2),
        ({"completionTime": format_time_ago(hours=3)}, False, 2),
        ({"failed": 1}, True, 2),
    ],
)
def test_a_cron_jobs_variable_counts_if_its_own_job_completed_with_it(gate, status, is_owned, quorum):
    cron_job = gate.shop.get_object("CronJob")
    job_spec = deepcopy(cron_job["spec"]["jobTemplate"]["spec"])
    job_spec["template"]["spec"]["containers"][0]["env"][0]["value"] = "9"
    job_spec |= {"backoffLimit": 6, "completions": 1, "suspend": False}
    job_spec["template"]["metadata"]["labels"]["job-name"] = "web"
    owners = [{"kind": "CronJob", "name": "web", "uid": cron_job["metadata"]["uid"] if is_owned else "other"}]
    gate.shop.add_object("Job", metadata={"ownerReferences": owners}, spec=job_spec, status=status)
    assert get_quorum(gate.request_patch("CronJob", {"spec": {"jobTemplate": OLD_POOL}})) == quorum


@pytest.mark.parametrize(("days", "quorum"), [(1, 1), (8, 2)])
def test_a_workloads_variable_counts_if_a_recently_replaced_revision_has_it(gate, days, quorum):
    record_old_pool(gate, days=days)
    template = gate.shop.get_object("Deployment")["spec"]["template"]
    template["metadata"]["annotations"] = {RESTARTED_AT_ANNOTATION: format_time_ago(hours=1)}
    assert get_quorum(gate.request_patch("Deployment", OLD_POOL)) == quorum


def test_a_return_to_a_part_of_a_revision_needs_two(gate):
    record_old_pool(gate, image="app:1")
    assert get_quorum(gate.request_patch("Deployment", OLD_POOL)) == 2


def test_a_revision_does_not_count_against_a_value_that_interlock_wrote(gate):
    record_old_pool(gate)
    entry = {"manager": "interlock", "fieldsV1": {"f:spec": {"f:template": {}}}}
    gate.shop.get_object("Deployment")["metadata"]["managedFields"] = [entry]
    assert get_quorum(gate.request_patch("Deployment", OLD_POOL)) == 2


@pytest.mark.parametrize(
    ("applied_data", "patched_keys", "written_data", "apply_days", "quorum"),
    [
        ({"A": "new", "B": "new"}, "C", {"C": None}, 30, 1),
        ({"A": "new"}, "BC", {"C": None}, 1, 2),
        ({"A": "new"}, "BC", {"B": None, "C": None}, 1, 2),
        ({"A": "new", "B": "new", "D": "old"}, "C", {"C": None}, 1, 2),
        ({"A": "new", "B": "new", "D": "old"}, "C", {"C": None, "D": "old"}, 30, 2),
        ({"A": "new", "B": "old", "C": "old", "D": "old"}, "BC", {"B": "old", "C": "old", "D": "old"}, 1, 1),
    ],
    ids=[
        "one key",
        "a key remains",
        "two keys, one time",
        "a key is missing",
        "an old removal",
        "a recent apply",
    ],
)
def test_an_applied_manifest_counts_only_if_it_is_restored_whole_and_its_time_is_sure(
    gate, applied_data, patched_keys, written_data, apply_days, quorum
):
    gate.shop.get_object("ConfigMap")["data"] = dict.fromkeys("ABC", "new")
    owned_fields = {"f:data": {f"f:{key}": {} for key in patched_keys}}
    record_apply(gate, "ConfigMap", {"data": applied_data}, owned_fields=owned_fields, apply_days=apply_days)
    assert get_quorum(gate.request_patch("ConfigMap", {"data": written_data})) == quorum


def test_a_version_of_the_recorded_history_is_no_evidence(gate):
    content = deepcopy(gate.shop.get_object("Service"))
    content["spec"] |= OLD_PORTS["spec"]

    def find_version(target, version_id):
        return ObjectVersion(
            id=version_id,
            kind="Service",
            namespace="shop",
            name="web",
            at=START,
            change="updated",
            content=content,
        )

    gate.change_client = ChangeClient(
        gate.change_store,
        gate.rules,
        gate.redactor,
        preview=gate.workflow.create_proposal,
        open_history=lambda _: find_version,
    )
    args = build_args("Service", version="a" * 16)
    assert get_quorum(gate.request_action("restore-version", args)) == 2
    record_apply(gate, "Service", OLD_PORTS)
    assert get_quorum(gate.request_action("restore-version", args)) == 1


def test_a_change_names_who_can_still_approve_and_says_when_too_few_can(gate):
    step = build_growth_step("100Gi")
    change = gate.request_action(*step, co_requester_ids=("slack:T1/BEN",))
    assert change.approvers.known_ids == ("oidc:cho", "oidc:dan")
    assert not change.approvers.shortage
    gate.say("cho", change)
    assert gate.change_client.get(gate.who("ana"), change.id).approvers.known_ids == ("oidc:dan",)
    gate.changes(defaults={"medium": {"quorum": 5}, "high": {"quorum": 5}})
    change = gate.request_action(*build_growth_step("200Gi"))
    assert (
        "it needs 5 more approvals, and Interlock knows only 3 who can approve" in change.approvers.shortage
    )
    models_view = gate.change_client.get(gate.who("ana", "mcp"), change.id)
    assert "Too few approvers have signed in yet" in render_change_text(models_view, "")
    assert "oidc:dan" not in json.dumps(models_view.to_json())


def test_a_required_group_without_an_approver_is_a_shortage(gate):
    gate.changes(rules=[{"name": "owned", "groups": ["storage"]}])
    change = gate.request_action(*build_growth_step("20Gi"))
    assert "knows nobody of storage who can approve" in change.approvers.shortage


def test_the_card_of_an_edit_names_a_rollback_only_for_a_workload(gate):
    assert gate.request_patch("Service", OLD_PORTS).card.undone_by == "patch-object with the earlier values"
    assert gate.request_patch("Deployment", OLD_POOL).card.undone_by.endswith("or rollout-undo")


def test_the_card_of_a_routine_change_names_the_quorum_of_medium_risk(gate):
    gate.changes(one_approver_for_routine=True, defaults={"medium": {"quorum": 2}, "high": {"quorum": 3}})
    change = gate.request_action(*build_growth_step("20Gi"))
    assert "; 2 approvers are enough, because" in change.card.quorum


@pytest.mark.parametrize(("image", "is_written"), [("app:2", True), ("app:3", False)])
def test_a_return_with_one_approver_runs_only_while_it_leads_to_the_earlier_version(gate, image, is_written):
    record_old_pool(gate)
    change = gate.say("ben", gate.request_patch("Deployment", OLD_POOL))
    deployment = gate.shop.get_object("Deployment")
    deployment["spec"]["template"]["spec"]["containers"][0]["image"] = image
    deployment["metadata"]["generation"] += 1
    gate.executor.execute_change(change.id)
    assert bool(gate.board.written) is is_written
