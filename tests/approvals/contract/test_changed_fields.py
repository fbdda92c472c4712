"""What each action is bound to, and how a difference of two previews is named."""

from dataclasses import replace

import pytest

from interlock.approvals.clusters.field_merge import iter_patch_operations
from interlock.approvals.contract.model import Preconditions, Target, describe_changed_fields
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.ends import open_end_gate

gate = pytest.fixture(open_end_gate)
SIGNED = Preconditions("uid", 1, "fields", effect="effect", parts=(("spec.replicas", "1"),))
CONTAINER = "spec.template.spec.containers[app]"


@pytest.mark.parametrize(
    ("signed_fields", "current_fields", "changed_fields"),
    [
        ({}, {"uid": "other"}, ("uid",)),
        ({}, {"generation": 2, "fields": "other", "parts": ()}, ()),
        ({}, {"effect": "other"}, ("fields",)),
        ({}, {"effect": "other", "parts": (("spec.replicas", "2"), ("a", "1"))}, ("a", "spec.replicas")),
        ({"effect": ""}, {}, ()),
        ({"effect": ""}, {"generation": None}, ()),
        ({"effect": ""}, {"generation": 2}, ("fields",)),
        ({"effect": ""}, {"fields": "other"}, ("fields",)),
        (
            {"parts": (("a.shared (step 1)", "1"),)},
            {
                "effect": "other",
                "parts": (("a (step 1)", ""), ("a.new (step 1)", "1"), ("a.shared (step 1)", "2")),
            },
            ("a.shared (step 1)",),
        ),
    ],
)
def test_only_the_effect_binds_unless_none_was_signed(signed_fields, current_fields, changed_fields):
    assert (
        replace(SIGNED, **signed_fields).list_changed_fields(replace(SIGNED, **current_fields))
        == changed_fields
    )


def test_a_sentence_names_the_first_changed_fields():
    target = Target("prod", "pods", "shop", "web")
    sentences = [
        describe_changed_fields(target, fields) for fields in (("uid",), ("fields",), tuple("abcde"))
    ]
    assert [sentence.removeprefix(f"{target} ") for sentence in sentences] == [
        "was deleted and created again after the preview",
        "is no longer as it was previewed",
        "changed after the preview, in a, b, c and 2 more",
    ]


@pytest.mark.parametrize(
    ("key", "before", "after", "paths"),
    [
        ("containers", "ab", "ab", ["/containers/0/image", "/containers/1/image"]),
        ("containers", "ab", "ba", ["/containers"]),
        ("containers", "aa", "aa", ["/containers"]),
        ("containers", "a", "aa", ["/containers"]),
        ("containers", None, "a", ["/containers"]),
        ("containers", "a", None, ["/containers"]),
        ("volumes", "a", "a", ["/volumes"]),
    ],
)
def test_only_the_same_containers_are_patched_field_by_field(key, before, after, paths):
    documents = [
        {key: names and [{"name": name, "image": image} for name in names]}
        for names, image in ((before, 1), (after, 2))
    ]
    assert [operation["path"] for operation in iter_patch_operations(*documents)] == paths


def test_each_action_names_the_fields_that_it_is_bound_to(gate):
    gate.get_workload("web")["metadata"]["annotations"]["deployment.kubernetes.io/revision"] = "2"

    def read_parts(name):
        action, args = gate.parse_request(CLUSTER_REQUESTS[name])
        observed = action.read_current_state(args, gate.open_connection("prod").context)
        return dict(action.build_preconditions(observed).parts)

    for name, path in {
        "cordon": "spec.unschedulable",
        "cronjob-run": "spec.jobTemplate.spec.template.spec.containers[backup].image",
        "cronjob-suspend": "spec.suspend",
        "flux-reconcile": "spec.interval",
        "label": "metadata.labels.team",
        "rollout-restart": f"{CONTAINER}.image",
        "rollout-undo": f"{CONTAINER}.image",
        "scale": "spec.replicas",
        "set-image": f"{CONTAINER}.image",
        "set-resources": f"{CONTAINER}.resources",
    }.items():
        assert path in read_parts(name), name
    assert "spec.suspend" in read_parts("cronjob-run")
    node_parts, cronjob_parts = read_parts("cordon"), read_parts("cronjob-suspend")
    gate.board.edit("nodes", "", "busy", {"spec": {"unschedulable": True}})
    gate.board.edit("cronjobs.batch", "shop", "nightly", {"spec": {"suspend": True}})
    assert node_parts != read_parts("cordon") and cronjob_parts != read_parts("cronjob-suspend")
