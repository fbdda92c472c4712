"""Which step each object of a manifest needs, and in which order. The cluster is in memory."""

from dataclasses import replace

import pytest

from interlock.approvals.clusters.access_review import Access
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.errors import NothingToDo
from interlock.approvals.contract.model import Target
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.rules.manifest_resolution import resolve_manifest_steps
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import build_step_context, parse_steps
from interlock.approvals.sequences.manifest_steps import omit_unchanged_objects, plan_object_steps
from interlock.approvals.sequences.manifests import ObjectName
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, NotServed, PolicyDenied, UnknownName
from tests.approvals.tasks.gate import ControlledCluster, MutatingDryRuns, build_scale_step
from tests.support.gate.world import FixedSurroundings

APPLY = find_action("apply")


class Cluster(ControlledCluster):
    injected_fields = {}  # noqa: RUF012

    def resolve_resource_type(self, name):
        if name.startswith("Unserved"):
            raise NotServed(name)
        if name.startswith("Unknown"):
            raise UnknownName("kind", name, [])
        resource_type = super().resolve_resource_type(name)
        if resource_type.group == "autoscaling":
            return replace(resource_type, version="v2", served_versions=("v2", "v1"))
        return replace(resource_type, namespaced=resource_type.kind not in ("Node", "Namespace"))


@pytest.fixture
def board():
    board = Cluster()
    board.discovery = board
    board.put("configmaps", "shop", "old", apiVersion="v1", kind="ConfigMap", data={"a": "1"})
    board.put("namespaces", "", "shop", apiVersion="v1", kind="Namespace")
    return board


def build_document(kind="ConfigMap", name="new", api_version="v1", **fields):
    metadata = {"name": name, **fields.pop("metadata", {})}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}


def build_context(board, place="prod/*", **settings):
    edits = EditSettings(open=[place], **settings).select_cluster("prod")
    return ActionContext(SystemClock(), FixedSurroundings(), board, edits=edits)


def parse_objects(*documents):
    return APPLY.parse_args({"cluster": "prod", "namespace": "shop", "objects": list(documents)})


def plan_steps(board, *documents, **settings):
    return plan_object_steps(parse_objects(*documents), build_context(board, **settings))


def list_steps(args):
    return [(step.action, step.args) for step in args.steps]


def test_a_new_object_is_created_and_an_existing_one_patched_with_its_whole_selector(board):
    board.put("services", "shop", "web", spec={"selector": {"a": "1"}})
    spec = {"selector": {"b": "2"}}
    documents = build_document("Service", spec=spec), build_document("Service", "web", spec=spec)
    identity = {"kind": "Service", "namespace": "shop"}
    marked_spec = {"selector": {"$patch": "replace", "b": "2"}}
    assert list_steps(plan_steps(board, *documents, build_document("Namespace"))) == [
        ("create-object", {"kind": "Namespace", "name": "new", "fields": {"metadata": {}}}),
        ("create-object", {**identity, "name": "new", "fields": {"spec": spec}}),
        ("patch-object", {**identity, "name": "web", "fields": {"spec": marked_spec}}),
    ]


def test_namespaces_come_first_then_other_objects_then_bindings_and_last_what_runs_pods(board):
    documents = [
        build_document("Pod"),
        build_document("Job", api_version="batch/v1", spec={"template": {"a": 1}}),
        build_document("CronJob", api_version="batch/v1", spec={"jobTemplate": {"a": 1}}),
        build_document("Deployment", api_version="apps/v1", spec={"replicas": 1}),
        build_document("RoleBinding", api_version="rbac.authorization.k8s.io/v1"),
        build_document(),
        build_document("Namespace"),
    ]
    kinds = [step.args["kind"] for step in plan_steps(board, *documents).steps]
    assert kinds == ["Namespace", "ConfigMap", "RoleBinding", "Pod", "Job", "CronJob", "Deployment"]


def test_an_existing_namespace_needs_a_step_only_for_a_new_label(board):
    args = plan_steps(board, build_document("Namespace", "shop"), build_document(), place="prod/shop")
    assert (args.unchanged, len(args.steps)) == ([ObjectName("", "Namespace", "", "shop")], 1)
    labelled_namespace = build_document("Namespace", "shop", metadata={"labels": {"a": "b"}})
    assert plan_steps(board, labelled_namespace).steps[0].action == "patch-object"


@pytest.mark.parametrize(("kinds", "action"), [({}, "create-object"), ({"configmaps": {}}, "patch-object")])
def test_an_object_is_read_only_if_its_kind_is_granted(board, kinds, action):
    args = plan_steps(board, build_document(name="old"), place="prod/blog", kinds=kinds)
    assert args.steps[0].action == action


@pytest.mark.parametrize(
    ("document", "refusal"),
    [
        (build_document("Unserved"), "Unserved shop/new: the cluster serves no kind"),
        (build_document("Unknown"), "serves no kind Unknown"),
        (build_document("configmaps"), "serves no kind configmaps"),
        (build_document(api_version="v2"), "writes this kind as v1, not as v2"),
        (build_document("Node"), "belongs to no namespace"),
    ],
)
def test_a_kind_that_cannot_be_written_is_refused_and_named(board, document, refusal):
    with pytest.raises(BadInput, match=refusal):
        plan_steps(board, document)


def test_only_an_open_namespace_converts_another_served_version_and_says_so(board):
    memory = {"type": "Resource", "resource": {"name": "memory", "target": {"type": "Utilization"}}}
    board.put("horizontalpodautoscalers.autoscaling", "shop", "web", spec={"metrics": [memory]})
    documents = [
        build_document(
            "HorizontalPodAutoscaler", name, "autoscaling/v1", spec={"targetCPUUtilizationPercentage": 50}
        )
        for name in ("new", "web")
    ]
    args = plan_steps(board, *documents)
    assert [len(step.args["fields"]["spec"]["metrics"]) for step in args.steps] == [1, 2]
    assert args.converted[0] == "HorizontalPodAutoscaler shop/new from autoscaling/v1 to autoscaling/v2"
    assert omit_unchanged_objects(args, build_context(board), None, print).converted == args.converted
    assert "converted" not in plan_steps(board, build_document()).model_fields_set
    with pytest.raises(BadInput, match="not as autoscaling/v1"):
        plan_steps(board, *documents, place="prod/blog")


def omit_unchanged(board, *documents, has_previewer=True, require_access=lambda _: None, **settings):
    previewer = MutatingDryRuns(board) if has_previewer else None
    args = plan_steps(board, *documents)
    return omit_unchanged_objects(args, build_context(board, **settings), previewer, require_access)


def test_unchanged_objects_are_named_and_need_no_dry_run(board):
    board.workload()
    reviews = []
    documents = [
        build_document("Namespace", "shop"),
        build_document("Deployment", "web", "apps/v1", spec={"replicas": 3}),
    ]
    args = omit_unchanged(board, *documents, build_document(), require_access=reviews.append)
    assert args.unchanged == [
        ObjectName("", "Namespace", "", "shop"),
        ObjectName("apps", "Deployment", "shop", "web"),
    ]
    assert (len(args.steps), reviews) == (1, [])
    with pytest.raises(NothingToDo, match=r"^all 2 objects are already as asked"):
        omit_unchanged(board, *documents)
    with pytest.raises(NothingToDo, match=r"^Deployment shop/web is already as asked"):
        omit_unchanged(board, documents[1], has_previewer=False)


def test_a_dry_run_decides_whether_another_spelling_is_a_change_and_needs_the_right_to_patch(board):
    document = build_document(name="old", data={"a": "2"})
    reviews = []
    assert omit_unchanged(board, document, require_access=reviews.extend).steps
    assert reviews == [Access("patch", "configmaps", "shop", "old")]
    board.injected_fields = {"data": {"a": "1"}}
    with pytest.raises(NothingToDo):
        omit_unchanged(board, document)
    assert omit_unchanged(board, document, has_previewer=False).steps
    board.refuses_dry_runs = True
    assert omit_unchanged(board, document).steps


def test_nobody_learns_that_an_object_is_unchanged_without_the_grant_to_patch_it(board):
    with pytest.raises(PolicyDenied, match=r"^ConfigMap shop/old: patch of configmaps is not enabled"):
        omit_unchanged(board, build_document(name="old", data={"a": "1"}), place="prod/blog")


def test_a_request_and_its_proposal_have_the_same_target(board):
    documents = [build_document("Namespace", "shop"), *(build_document(name=name) for name in "abcd")]
    target = Target("prod", "objects", "shop", "a, b, c and 2 more")
    assert APPLY.resolve_target(parse_objects(*documents)) == target
    assert APPLY.resolve_target(plan_steps(board, *documents)) == target
    args = plan_steps(board, build_document("Namespace", "blog"), build_document())
    assert APPLY.resolve_target(args) == Target("prod", "objects", "", "blog, new")
    assert [step.place for step in parse_steps(args)] == ["blog", "shop"]


def test_an_apply_is_rated_by_its_steps_once_they_are_known(board):
    assert APPLY.assess_risk(parse_objects(build_document())) == "medium"
    assert APPLY.assess_risk(plan_steps(board, build_document())) == "high"


@pytest.mark.parametrize(
    ("args", "refusal"),
    [
        ({"objects": [build_document()], "until": "2h"}, "cannot have an end"),
        ({"objects": [build_document()], "manifest": "a"}, "takes one of"),
        ({"objects": [build_document()], "steps": [build_scale_step(1)]}, "takes one of"),
        ({"steps": [build_scale_step(1)] * 101}, "at most 100"),
        ({"unchanged": [{"group": "", "kind": "a", "namespace": "a", "name": "a"}] * 101}, "at most 100"),
        ({"converted": ["a"] * 101}, "at most 100"),
        ({"steps": [{"action": "exec", "args": {}}]}, "step 1: a command cannot be a step"),
        ({"steps": [{"action": "apply", "args": {}}]}, "has steps of its own"),
        ({"steps": [{"action": "drain", "args": {}}]}, "has steps of its own"),
        ({}, "has no object"),
        ({"objects": [build_document()]}, "names no namespace"),
    ],
)
def test_arguments_that_mix_forms_or_exceed_a_limit_are_refused(args, refusal):
    with pytest.raises(BadInput, match=refusal):
        APPLY.parse_args({"cluster": "prod", **args})


def test_only_an_apply_names_its_steps_by_their_objects_and_assesses_them_together(board):
    raw_args = {"cluster": "prod", "steps": [build_scale_step(1), build_scale_step(2)]}
    apply_args = APPLY.parse_args(raw_args)
    steps_args = find_action("steps").parse_args(raw_args | {"until": "2h"})
    assert [parse_steps(args)[0].label for args in (apply_args, steps_args)] == [
        "Deployment shop/web",
        "step 1",
    ]
    contexts = [build_step_context(build_context(board), args) for args in (apply_args, steps_args)]
    assert [(context.defers_findings, context.has_end) for context in contexts] == [
        (True, False),
        (False, True),
    ]


def test_the_arguments_of_another_action_are_not_resolved(board):
    action = find_action("scale")
    args = action.parse_args({"cluster": "prod", **build_scale_step(1)["args"]})
    assert resolve_manifest_steps(action, args, build_context(board), None) is args
