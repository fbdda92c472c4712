"""The findings of a write among its live neighbours, asked directly."""

import pytest

from interlock.approvals.clusters.assessment import WriteFindings, add_findings, assess_written_objects
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import Assessment
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clock import SystemClock
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import Forbidden, Unreachable
from tests.core.assessment.objects import build_object, build_workload, patch_object
from tests.support.gate.board import Board
from tests.support.gate.world import FixedSurroundings

WORKLOAD = build_workload()
ANNOTATION = {"annotations": {"ticket": "1"}}
SECRET_READER = {"envFrom": [{"secretRef": {"name": "login"}}]}
CONFIG_READER = {"envFrom": [{"configMapRef": {"name": "flags"}}]}
PRIVILEGED = {"securityContext": {"privileged": True}}
OTHER_IMAGE = {"image": "other.example/app:1"}


def assess_versions(*versions, board=None, revisions=()):
    context = ActionContext(SystemClock(), FixedSurroundings(), board)
    return assess_written_objects(versions, context, [[KubeObject(revision) for revision in revisions]])


def list_levels(write_findings):
    return [(finding.rule, finding.level) for finding in write_findings.findings]


def test_a_missing_neighbour_is_found_and_no_finding_names_the_cluster():
    write_findings = assess_versions((WORKLOAD, build_workload(container=CONFIG_READER)), board=Board())
    assert [(finding.rule, finding.cluster) for finding in write_findings.findings] == [
        ("missing-reference", "")
    ]


def test_secrets_are_never_listed():
    write_findings = assess_versions((WORKLOAD, build_workload(container=SECRET_READER)), board=Board())
    assert list_levels(write_findings) == [("new-access", "review")]


def test_an_annotation_needs_no_answer_from_the_cluster():
    versions = (WORKLOAD, patch_object(WORKLOAD, metadata=ANNOTATION))
    assert assess_versions(versions, board=Board(down=True)) == WriteFindings(has_unread_neighbours=True)


def test_pausing_a_keda_autoscaler_needs_the_workload_that_it_scales():
    autoscaler = build_object("ScaledObject", spec={"scaleTargetRef": {"kind": "StatefulSet", "name": "db"}})
    pause = {"annotations": {"autoscaling.keda.sh/paused-replicas": "1"}}
    with pytest.raises(Unreachable, match="prod does not answer"):
        assess_versions((autoscaler, patch_object(autoscaler, metadata=pause)), board=Board(down=True))


def test_a_silent_cluster_stops_any_write_that_changes_more_than_annotations():
    other_workload = build_workload(name="web")
    annotation_only = (other_workload, patch_object(other_workload, metadata=ANNOTATION))
    with_spec = (WORKLOAD, patch_object(build_workload(container=CONFIG_READER), metadata=ANNOTATION))
    with pytest.raises(Unreachable, match="prod does not answer"):
        assess_versions(annotation_only, with_spec, board=Board(down=True))


def test_a_neighbour_that_may_not_be_read_is_a_warning():
    def refuse_read(_):
        raise Forbidden("nothing may be listed")

    versions = (WORKLOAD, build_workload(container=CONFIG_READER))
    warnings = assess_versions(versions, board=Board(reached=refuse_read)).warnings
    assert warnings[0].startswith("not checked: ConfigMap")


def test_a_deletion_loses_data_and_a_creation_removes_nothing():
    kept = {"annotations": {"helm.sh/resource-policy": "keep"}}
    claim = build_object("PersistentVolumeClaim", metadata=kept)
    assert list_levels(assess_versions((claim, {}))) == [("data-lost", "stop")]
    assert assess_versions(({}, build_object("ConfigMap", data={"a": "b"}))).findings == ()


@pytest.mark.parametrize(
    ("old_container", "new_container", "rule", "level"),
    [
        ({}, SECRET_READER, "new-access", "note"),
        ({}, OTHER_IMAGE, "new-image", "note"),
        ({"readinessProbe": {"tcpSocket": {"port": 80}}}, {}, "weakened", "note"),
        ({}, PRIVILEGED, "privileged", "review"),
    ],
)
def test_a_kept_revision_excuses_all_but_access_to_the_node(old_container, new_container, rule, level):
    after = build_workload(container=new_container)
    versions = (build_workload(container=old_container), after)
    assert list_levels(assess_versions(versions)) == [(rule, "review")]
    assert list_levels(assess_versions(versions, revisions=[after])) == [(rule, level)]


def test_a_kept_revision_excuses_only_what_it_had_and_the_harms_lead():
    revision = build_workload(container=SECRET_READER | PRIVILEGED)
    after = build_workload(container=SECRET_READER | PRIVILEGED | OTHER_IMAGE)
    assert list_levels(assess_versions((WORKLOAD, after), revisions=[revision])) == [
        ("privileged", "review"),
        ("new-image", "review"),
        ("new-access", "note"),
    ]


def test_a_kept_revision_does_not_excuse_a_field_outside_its_template():
    before = build_workload(strategy={"type": "RollingUpdate"})
    after = build_workload(strategy={"type": "Recreate"})
    assert list_levels(assess_versions((before, after), revisions=[after])) == [("weakened", "review")]


@pytest.mark.parametrize("is_final", [True, False])
def test_the_findings_of_a_write_join_the_actions_own_and_only_a_removal_becomes_final(is_final):
    own_finding, *write_findings = (
        ChangeFinding(rule=rule, level=level, subject="api", text="A finding.")
        for rule, level in (("no-effect", "note"), ("removed", "review"), ("public", "stop"))
    )
    assessment = add_findings(Assessment(findings=(own_finding,), is_removal_final=is_final), write_findings)
    assert [(finding.rule, finding.is_final) for finding in assessment.findings] == [
        ("public", False),
        ("removed", is_final),
        ("no-effect", False),
    ]


def test_a_deleted_service_loses_its_address():
    service = build_object("Service", spec={"selector": {"app": "api"}, "ports": [{"port": 80}]})
    assert "another address" in assess_versions((service, {})).findings[0].text


def test_a_kept_revision_does_not_excuse_a_safeguard_removed_outside_its_template():
    before = build_workload("Pool", concurrencyPolicy="Forbid")
    after = build_workload("Pool")
    assert list_levels(assess_versions((before, after), revisions=[after])) == [("weakened", "review")]


def test_a_write_whose_neighbours_were_all_read_has_nothing_to_report():
    versions = (WORKLOAD, patch_object(WORKLOAD, spec={"minReadySeconds": 5}))
    assert assess_versions(versions, board=Board()) == WriteFindings()


def test_a_config_map_that_a_finalizer_keeps_still_exists():
    board = Board()
    namespace = WORKLOAD["metadata"]["namespace"]
    board.put(
        "configmaps",
        namespace,
        "flags",
        kind="ConfigMap",
        metadata={"deletionTimestamp": "2026-11-23T12:00:00Z"},
    )
    assert assess_versions((WORKLOAD, build_workload(container=CONFIG_READER)), board=board).findings == ()


def test_network_policies_that_may_not_be_read_are_a_warning():
    def refuse_read(_):
        raise Forbidden("nothing may be listed")

    policy = build_object("NetworkPolicy", spec={"podSelector": {}, "policyTypes": ["Ingress"]})
    assert assess_versions((policy, {}), board=Board(reached=refuse_read)).warnings
