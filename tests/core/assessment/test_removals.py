"""A deletion is a note only where the checks can tell that nothing depends on the object."""

import pytest

from tests.core.assessment.objects import (
    ALLOW_ALL,
    API,
    NARROW,
    PERSON,
    WEB,
    build_admission,
    build_binding,
    build_object,
    build_policy,
    list_harms,
    list_notes,
    patch_object,
)

ALL_EGRESS = build_policy("open", policyTypes=["Egress"], egress=[{}])
DNS_RULE = {"ports": [{"port": 53, "protocol": "UDP"}]}
ACCOUNT = {"kind": "ServiceAccount", "name": "api", "namespace": "shop"}


def rename_object(document):
    return patch_object(document, metadata={"name": "renamed"})


def test_a_renamed_policy_names_its_successor():
    assert list_notes(NARROW, rename_object(NARROW), [API]) == [
        "Deletes the NetworkPolicy callers, and leaves its pods to the NetworkPolicy renamed."
    ]


@pytest.mark.parametrize(
    ("removed", "remaining"),
    [
        (ALLOW_ALL, NARROW),
        (ALL_EGRESS, build_policy(policyTypes=["Egress"], egress=[DNS_RULE, {"to": [WEB]}])),
    ],
)
def test_an_allow_all_policy_may_go_beside_a_narrow_one(removed, remaining):
    assert list_notes(removed, None, [API, remaining])


@pytest.mark.parametrize(
    ("removed", "remaining"),
    [
        (NARROW, rename_object(build_admission({"podSelector": {"matchLabels": {"app": "job"}}}))),
        (ALLOW_ALL, build_admission(WEB, port=9090)),
        (ALL_EGRESS, build_policy(policyTypes=["Egress"], egress=[DNS_RULE])),
        (build_object("NetworkPolicy", "deny", spec={"podSelector": {}}), NARROW),
    ],
    ids=["a named caller", "the served port", "all but DNS", "pods that are not seen"],
)
def test_deleting_a_policy_that_is_still_needed_is_a_harm(removed, remaining):
    assert f"Deletes the NetworkPolicy {removed['metadata']['name']}." in list_harms(
        removed, None, [API, remaining]
    )


def test_a_binding_of_a_person_may_go():
    assert list_notes(build_binding(PERSON), None) == [
        "Deletes the RoleBinding access, which takes the role edit from leaver."
    ]


@pytest.mark.parametrize(
    "subject",
    [
        ACCOUNT,
        {"kind": "Group", "name": "system:serviceaccounts:shop"},
        {"kind": "User", "name": "system:serviceaccount:shop:api"},
        {"kind": "User", "name": "api@shop.iam.gserviceaccount.com"},
    ],
)
def test_a_binding_of_a_workload_may_go_only_if_another_grants_the_same(subject):
    binding = build_binding(PERSON, subject)
    assert list_harms(binding, None, [build_binding(subject, name="other", role="view")])
    assert list_notes(binding, None, [build_binding(subject, name="other")])


@pytest.mark.parametrize("kind", ["HorizontalPodAutoscaler", "PodDisruptionBudget", "PrometheusRule"])
def test_an_object_whose_name_nothing_uses_may_be_renamed(kind):
    before = build_object(kind, spec={"setting": 1})
    assert list_notes(before, rename_object(before))
    assert list_harms(before, patch_object(rename_object(before), spec={"setting": 2}))


def test_a_renamed_claim_still_loses_its_data():
    claim = build_object("PersistentVolumeClaim", spec={"accessModes": ["ReadWriteOnce"]})
    assert "and its data" in list_harms(claim, rename_object(claim))[0]
