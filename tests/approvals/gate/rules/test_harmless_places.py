"""What counts as harmless in an open namespace, and when one person signs a command alone."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from interlock.approvals.contract.command_writes import AddDebugContainer, RunCommand
from interlock.approvals.contract.model import Assessment
from interlock.approvals.gate.rules import places
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.core.errors import Forbidden, NotFound
from interlock.core.policy.change_rules import BUILT_IN_POD_CAP, STARTING_SWITCHES
from tests.approvals.tasks.gate import build_step
from tests.support.gate.commands import build_command, build_owner, open_pod_gate, put_running_pod
from tests.support.gate.night import activate_signed_bundle

NEW_KEY = build_step("patch-object", kind="ConfigMap", name="settings", fields={"data": {"level": "debug"}})
PLACE = {"cluster": "prod", "namespace": "shop", "groups": ["sre"]}
gate = pytest.fixture(open_pod_gate)


def name_place(gate, **policy):
    activate_signed_bundle(gate, {**STARTING_SWITCHES, "not_production": [PLACE], **policy})
    return gate.rules()


def prepare_terms(gate, request, **policy):
    """Return a function that adds the terms of the place to the request's proposal, with a varied preview."""
    proposal = gate.load_proposal(gate.request_action(request))
    preview = gate.preview_request(request)
    effective_policy = name_place(gate, **policy)

    def add_terms(risk=proposal.risk, **preview_fields):
        context = gate.open_connection("prod").context
        varied_preview = replace(preview, **preview_fields)
        return places.add_place_terms(
            replace(proposal, risk=risk), varied_preview, (), effective_policy, context
        )

    return add_terms


def build_deployment(replicas=1, **pod_spec):
    spec = {"replicas": replicas, "template": {"spec": pod_spec}}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec}


def test_only_a_change_of_high_risk_signs_that_it_is_harmless(gate):
    add_terms = prepare_terms(gate, NEW_KEY)
    assert (add_terms().confined_to, add_terms().is_open_and_harmless) == (("shop",), True)
    assert (add_terms("medium").confined_to, add_terms("medium").is_open_and_harmless) == (("shop",), False)


def test_a_harm_an_unread_neighbour_or_a_closed_namespace_ends_signing_alone(gate):
    add_terms = prepare_terms(gate, NEW_KEY)
    notice = SimpleNamespace(rule="capacity", is_harm=False)
    harm = SimpleNamespace(rule="capacity", is_harm=True)
    assert add_terms(assessment=Assessment(findings=(notice,))).confined_to
    assert not add_terms(assessment=Assessment(findings=(notice, harm))).confined_to
    assert not add_terms(has_unread_neighbours=True).confined_to
    gate.set_edits(open=[])
    assert not add_terms().confined_to


def test_every_namespace_of_a_change_must_be_open(gate):
    add_terms = prepare_terms(gate, NEW_KEY, not_production=[PLACE, PLACE | {"namespace": "office"}])
    (write,) = gate.preview_request(NEW_KEY).writes
    writes = (write, replace(write, namespace="office"))
    assert not add_terms(writes=writes).confined_to
    gate.set_edits(open=["prod/*"])
    assert add_terms(writes=writes).confined_to == ("office", "shop")


def test_many_declared_pods_or_a_new_name_of_a_cluster_wide_object_end_signing_alone(gate):
    add_terms = prepare_terms(gate, NEW_KEY)

    def is_confined(before, after):
        return bool(add_terms(versions=(({}, {"kind": "ConfigMap"}), (before, after))).confined_to)

    assert is_confined({}, build_deployment(BUILT_IN_POD_CAP))
    assert not is_confined({}, build_deployment(BUILT_IN_POD_CAP + 1))
    scale_ups = tuple(
        tuple(build_deployment(count) | {"metadata": {"name": name}} for count in (0, 20)) for name in "abc"
    )
    assert add_terms("medium", versions=scale_ups[:2]).confined_to
    assert not add_terms("medium", versions=scale_ups).confined_to
    assert not add_terms("medium", versions=(*scale_ups, scale_ups[0][::-1])).confined_to
    for key in ("priorityClassName", "volumeName"):
        assert not is_confined(build_deployment(), build_deployment(**{key: "a"}))
        assert is_confined(build_deployment(**{key: "a"}), build_deployment(2, **{key: "a"}))


def test_a_command_stays_in_its_namespace_and_some_kinds_never_do(gate):
    preview = gate.preview_request(NEW_KEY)
    (patch,) = preview.writes
    writes = (AddDebugContainer("a", "web", "uid", {}), RunCommand("b", "web", "uid", "", ("id",), 1), patch)
    assert places.list_confined_namespaces(replace(preview, writes=writes)) == ("a", "b", "shop")
    for kind in ("endpoints", "serviceaccounts"):
        assert places.list_confined_namespaces(replace(preview, writes=(replace(patch, kind=kind),))) == ()


def test_keeping_a_harmless_change_inherits_that_it_is_harmless(gate):
    proposal = gate.load_proposal(gate.request_action(NEW_KEY))
    kept = replace(proposal, confined_to=("shop",), is_open_and_harmless=True)
    assert places.inherit_place_terms(proposal, kept, (), name_place(gate)) == kept


def test_one_signature_for_high_risk_lasts_only_while_the_namespace_is_open(gate):
    policy = name_place(gate)
    change = gate.say("ana", gate.request_action(NEW_KEY))
    preview = gate.preview_request(NEW_KEY)
    row, signed_decisions = gate.change_store.get(change.id)
    decisions = gate.signer.verify_all_decisions(signed_decisions, row.id, row.digest)

    def check_again(**fields):
        proposal = replace(row.load_proposal(), **fields)
        context = gate.open_connection("prod").context
        places.require_still_confined(
            row, proposal, decisions, preview, (), context=context, effective_policy=policy
        )

    check_again()
    gate.set_edits(open=[])
    check_again(keeps="chg-1")
    check_again(risk="medium", is_open_and_harmless=False)
    with pytest.raises(ProposalInvalid, match="because its namespace was closed"):
        check_again()


def test_a_listed_command_is_signed_alone_unless_an_argument_or_an_operator_reaches_further(gate):
    add_terms = prepare_terms(gate, build_command("df", "-h"))
    assert add_terms().confined_to == ("shop",)
    command = RunCommand("shop", "web-1", "uid", "app", ("wget", "api.office.svc"), 1)
    assert not add_terms(writes=(command,)).confined_to
    gate.pod["metadata"]["ownerReferences"] = [build_owner("Shop", "a", "example.com/v1")]
    assert not add_terms().confined_to


def test_a_rule_for_the_high_risk_of_editing_the_template_binds_a_listed_command_too(gate):
    rule = {"name": "templates", "risks": ["high"], "quorum": 2}
    assert not prepare_terms(gate, build_command("df", "-h"), rules=[rule])().confined_to


@pytest.mark.parametrize("policy", [{"defaults": {"pods": 1}}, {"caps": [{"name": "few", "pods": 1}]}])
def test_a_command_is_not_signed_alone_if_a_cap_forbids_replacing_all_pods_of_its_workload(gate, policy):
    add_terms = prepare_terms(gate, build_command("df", "-h"), **policy)
    put_running_pod(gate.board, "bare")
    assert add_terms().confined_to
    owners = [build_owner("StatefulSet", "queue")]
    gate.board.put("statefulsets.apps", "shop", "queue", kind="StatefulSet")
    gate.pod["metadata"]["ownerReferences"] = owners
    assert add_terms().confined_to
    put_running_pod(gate.board, "web-2", ownerReferences=owners)
    assert not add_terms().confined_to


@pytest.mark.parametrize("error_class", [Forbidden, NotFound])
def test_a_command_whose_pods_cannot_be_counted_is_not_signed_alone(gate, error_class):
    add_terms = prepare_terms(gate, build_command("df", "-h"))
    reads = []
    gate.board.reached = reads.append
    assert add_terms().confined_to

    def refuse_last_read(_point):
        reads.pop()
        if not reads:
            raise error_class("it cannot be read")

    gate.board.reached = refuse_last_read
    assert not add_terms().confined_to
