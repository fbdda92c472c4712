"""The action `apply`, through the real gate and before a cluster in memory."""

from dataclasses import replace
from datetime import timedelta
from threading import Event

import pytest

from interlock.approvals.contract.errors import ApiStatusError
from interlock.core.errors import BadInput
from tests.approvals.tasks.gate import MutatingDryRuns, build_apply, build_edit_step, build_object, build_step
from tests.support.gate.apply_steps import CONFIG, TOKEN, build_creation, open_places
from tests.support.gate.night import activate_signed_bundle

pytestmark = pytest.mark.system


@pytest.fixture(autouse=True)
def _turn_steps_off(gate):
    gate.settings = gate.settings.model_copy(update={"steps": False})


def build_scaling(name, replicas=5):
    return build_step("patch-object", kind="Deployment", name=name, fields={"spec": {"replicas": replicas}})


def request_apply(gate, *steps):
    return gate.request_action(build_apply(*steps))


def list_headings(change):
    return [object_diff.heading for object_diff in change.card.objects]


def test_objects_are_created_or_merged_with_pods_last_and_unchanged_ones_are_counted(gate):
    gate.board.edit(*CONFIG, {"data": {"other": "stays"}})
    gate.board.workload("api")
    change = request_apply(
        gate, build_scaling("web"), build_scaling("api", 3), build_creation("new"), build_edit_step("new")
    )
    assert list_headings(change) == [
        "create ConfigMap shop/new",
        "change ConfigMap shop/settings",
        "change Deployment shop/web",
    ]
    assert "    -   mode: old\n    +   mode: new\n" in change.card.render_text()
    assert "1 object already as asked, and not written: Deployment shop/api" in change.card.render_text()
    assert change.card.target == change.target
    assert gate.run_change(change).state == "SUCCEEDED"
    assert gate.board.verbs == ["create", "patch", "patch"]
    assert gate.board.objects[CONFIG]["data"] == {"mode": "new", "other": "stays"}


def test_an_object_that_the_server_would_store_as_it_is_counts_as_unchanged(gate):
    gate.board.injected_fields = {"data": {"mode": "old"}}
    change = request_apply(gate, build_edit_step("OLD"))
    assert (change.state, change.note) == ("DENIED", "ConfigMap shop/settings is already as asked")


def test_an_unchanged_object_is_written_if_that_makes_a_temporary_value_last(gate):
    temporary_change = gate.run_change(gate.request_action(build_edit_step("new", until="2h")))
    change = request_apply(gate, build_edit_step("new"))
    assert (
        f"cancels the return of data.mode of settings, which {temporary_change.id}" in change.card.warnings[0]
    )
    assert gate.run_change(change).state == "SUCCEEDED"


def test_a_secret_is_refused_before_anything_is_stored(gate):
    audit_size = gate.audit.size()
    with pytest.raises(BadInput, match="Secret shop/login is never applied"):
        request_apply(gate, build_edit_step("new"), build_creation("login", "Secret"))
    assert gate.audit.size() == audit_size


def test_the_unchanged_lines_of_a_diff_are_redacted(gate):
    gate.board.edit(*CONFIG, {"data": {"login": TOKEN}})
    text = request_apply(gate, build_edit_step("new")).card.render_text()
    assert "login: <secret" in text
    assert TOKEN not in text


@pytest.mark.parametrize(
    ("fields", "refusal"),
    [
        ({"kind": "Service"}, "Service shop/new: create of services is not enabled"),
        ({"apiVersion": "v2"}, "ConfigMap shop/new: Interlock writes this kind as v1, not as v2"),
        ({"kind": "configmaps"}, "the cluster serves no kind configmaps in v1"),
    ],
)
def test_one_refused_object_refuses_the_manifest_and_is_named(gate, fields, refusal):
    objects = [build_object(build_edit_step("new")), build_object(build_creation("new")) | fields]
    change = gate.request_action({"action": "apply", "args": {"objects": objects}})
    assert change.state == "DENIED"
    assert refusal in change.note


def test_the_undo_of_many_objects_needs_no_setting(gate):
    objects_before = set(gate.board.objects)
    change = gate.run_change(
        request_apply(
            gate,
            build_scaling("web"),
            build_edit_step("new"),
            *(build_creation(f"a{number}") for number in range(9)),
        )
    )
    undo = gate.request_undo(change)
    assert list_headings(undo)[:3] == [
        "change ConfigMap shop/settings",
        "change Deployment shop/web",
        "delete ConfigMap shop/a8",
    ]
    assert gate.run_change(undo).state == "SUCCEEDED"
    assert set(gate.board.objects) == objects_before
    assert gate.board.objects[CONFIG]["data"] == {"mode": "old"}


def test_steps_of_ones_own_choice_are_refused(gate):
    deletion = build_step("delete-object", kind="ConfigMap", name="settings")
    change = gate.request_action({"action": "apply", "args": {"steps": [deletion]}})
    assert change.state == "DENIED"
    assert "only the unchanged undo" in change.note


def test_a_reader_needs_every_namespace_and_a_namespace_object_counts_as_itself(gate):
    open_places(gate, "prod/*")
    namespace = build_creation("office", "Namespace", "", metadata={})
    assert request_apply(gate, namespace).namespaces == ["office"]
    assert request_apply(gate, namespace, build_edit_step("old")).namespaces == ["", "office", "shop"]


def test_an_existing_namespace_is_no_error(gate):
    gate.board.put("namespaces", "", "shop", kind="Namespace")
    change = request_apply(gate, build_creation("shop", "Namespace", "", metadata={}), build_edit_step("new"))
    assert change.card.unchanged_objects == ("Namespace shop",)


def refuse_missing_namespaces(gate, injected_fields=None):
    class DryRuns(MutatingDryRuns):
        def create(self, kind, namespace, body):
            if namespace and ("namespaces", "", namespace) not in gate.board.objects:
                raise ApiStatusError(f'namespaces "{namespace}" not found', status=404)
            return {
                **super().create(kind, namespace, body),
                **(injected_fields if namespace and injected_fields else {}),
            }

    open_connection = gate.open_connection
    gate.open_connection = lambda cluster: replace(open_connection(cluster), previewer=DryRuns(gate.board))
    open_places(gate, "prod/*")


def test_only_an_object_whose_namespace_the_same_change_creates_goes_without_a_dry_run(gate):
    refuse_missing_namespaces(gate)
    namespace = build_creation("office", "Namespace", "", metadata={})
    assert (
        'namespaces "lab" not found'
        in request_apply(gate, namespace, build_creation("a", namespace="lab")).note
    )
    change = request_apply(gate, build_creation("a", namespace="office"), namespace)
    assert [object_diff.is_previewed for object_diff in change.card.objects] == [True, False]
    assert "create ConfigMap office/a (not previewed" in change.card.render_text()
    assert gate.run_change(change).state == "SUCCEEDED"


@pytest.mark.parametrize(
    ("needed_kind", "kind", "refusal"),
    [
        ("Role", "RoleBinding", 'rolebindings.rbac.authorization.k8s.io "a" not found'),
        ("ServiceAccount", "Pod", 'error looking up service account shop/a: serviceaccount "a" not found'),
    ],
)
def test_a_binding_may_need_a_new_role_and_a_pod_a_new_account(gate, needed_kind, kind, refusal):
    """The refusals are those of Kubernetes 1.34."""

    class DryRuns(MutatingDryRuns):
        def create(self, resource, namespace, body):
            if body["kind"] == kind:
                raise ApiStatusError(refusal, status=404)
            return body

    open_connection = gate.open_connection
    gate.open_connection = lambda cluster: replace(open_connection(cluster), previewer=DryRuns(gate.board))
    open_places(gate, "prod/shop")
    change = request_apply(
        gate, build_creation("b", kind, metadata={}), build_creation("a", needed_kind, metadata={})
    )
    assert [object_diff.is_previewed for object_diff in change.card.objects] == [True, False]


def test_a_harm_that_only_the_late_dry_run_shows_stops_the_run(gate):
    spec = {"ports": [{"port": 80}]}
    refuse_missing_namespaces(gate, {"spec": spec | {"type": "LoadBalancer"}})
    namespace = build_creation("office", "Namespace", "", metadata={})
    change = gate.run_change(
        request_apply(gate, namespace, build_creation("a", "Service", "office", spec=spec))
    )
    assert (change.state, gate.board.verbs) == ("FAILED", ["create"])
    assert "harm" in change.note


def test_an_object_may_refer_to_a_later_one(gate):
    open_places(gate, "prod/shop")
    service = build_step(
        "patch-object", kind="Service", name="web", fields={"spec": {"selector": {"app": "web", "tier": "a"}}}
    )
    gate.board.put("services", "shop", "web", kind="Service", spec={"selector": {"app": "web"}})
    labels = {"spec": {"template": {"metadata": {"labels": {"tier": "a"}}}}}
    workload = build_step("patch-object", kind="Deployment", name="web", fields=labels)
    assert "selects-nothing" in [finding.rule for finding in request_apply(gate, service).card.findings]
    change = request_apply(gate, service, workload)
    assert "selects-nothing" not in [finding.rule for finding in change.card.findings]
    assert gate.run_change(change).state == "SUCCEEDED"


def test_workloads_share_one_stability_window(gate):
    class PassingTime(Event):
        def wait(self, timeout=None):
            gate.clock.pass_by(seconds=timeout)
            return False

    names = [f"app-{number}" for number in range(4)]
    for name in names:
        gate.board.workload(name)
        ready = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        owner = {"kind": "ReplicaSet", "name": f"{name}-1", "controller": True}
        metadata = {"labels": {"app": name, "pod-template-hash": "1"}, "ownerReferences": [owner]}
        gate.board.put("pods", "shop", name, kind="Pod", metadata=metadata, status=ready)
    template = {"spec": {"template": {"metadata": {"annotations": {"a": "b"}}}}}
    steps = [build_step("patch-object", kind="Deployment", name=name, fields=template) for name in names]
    change = gate.approve_change(request_apply(gate, *steps))
    start = gate.clock.now()
    executor = gate.another(
        stable_for=timedelta(seconds=30), verify_within=timedelta(seconds=30), stop=PassingTime()
    )
    assert executor.execute_change(change.id) == "SUCCEEDED"
    assert 30 <= (gate.clock.now() - start).total_seconds() < 60


def test_the_built_in_hourly_cap_counts_an_apply_once(gate):
    for prefix in "ab":
        change = request_apply(gate, *(build_creation(f"{prefix}{number}") for number in range(21)))
        assert gate.run_change(change).state == "SUCCEEDED"


@pytest.mark.parametrize(
    "changes",
    [
        {"caps": [{"name": "few", "namespaces": ["shop"], "executions_per_hour": 2}]},
        {"defaults": {"executions_per_hour": 2}},
    ],
)
def test_a_cap_that_the_team_set_counts_each_object(gate, changes):
    activate_signed_bundle(gate, changes)
    change = request_apply(gate, *map(build_creation, "abc"))
    assert "allows 2 executions an hour in prod, this change has 3 steps" in change.note


def test_somebody_whose_edit_was_denied_cannot_approve_it_within_a_manifest(gate):
    gate.say("ben", gate.request_action(build_edit_step("new")), "deny")
    args = {"cluster": "prod", **build_apply(build_edit_step("new"), build_creation("new"))["args"]}
    change = gate.change_client.request_change(gate.who("cho"), "apply", args, reason="again")
    assert gate.change_store.read_row(change.id).load_proposal().earlier_authors == ("oidc:ana",)


def test_a_generated_name_needs_an_open_namespace(gate):
    document = build_object(build_creation("new")) | {
        "metadata": {"namespace": "shop", "generateName": "new-"}
    }
    change = gate.request_action({"action": "apply", "args": {"objects": [document]}})
    assert "metadata.generateName of configmaps may not be edited" in change.note
