"""Who sees what a command printed, and who hands it to a conversation."""

from dataclasses import replace

import pytest

from interlock.core.errors import NotFound, PolicyDenied
from interlock.core.redaction import Redactor
from tests.support.gate.commands import build_result, open_pod_gate
from tests.support.gate.world import HEADER, RULES

PEOPLE = ("ana", "ben", "cho")
gate = pytest.fixture(open_pod_gate)


@pytest.fixture
def change(gate):
    """Ana requested it, and Ben approved it."""
    gate.result = build_result(b"hello quokka-wombat\n")
    return gate.run_command("df", "-h")


@pytest.fixture
def outputs(gate):
    return replace(gate.change_client.command_outputs, has_log_access=lambda *_: True)


def list_readers(gate, outputs, change):
    return [name for name in PEOPLE if outputs.find_output(gate.who(name), change)]


def test_the_requester_and_the_approvers_read_it_and_each_reading_is_audited(gate, outputs, change):
    audit_size = gate.audit.size()
    assert list_readers(gate, outputs, change) == ["ana", "ben"]
    records = gate.audit.of_kind("output.read", after=audit_size)
    readings = [(gate.audit.names()[record.body["principal"]], record.body["change"]) for record in records]
    assert readings == [("oidc:ana", change.id), ("oidc:ben", change.id)]
    denials = [replace(decision, verdict="deny") for decision in change.decisions]
    assert list_readers(gate, outputs, replace(change, decisions=denials)) == ["ana"]


@pytest.mark.parametrize("comparison", ["==", "!="])
def test_a_reader_needs_both_the_change_and_the_logs_of_its_namespace(gate, outputs, change, comparison):
    rule = f"""@id("no") forbid(principal == Interlock::Person::"oidc:ben", action, resource) when {{
        context has tool && context.tool {comparison} "pod_logs" && context.namespace == "shop" }};"""
    gate.bundle(HEADER, RULES + rule)
    assert list_readers(gate, outputs, change) == ["ana"]


def test_the_cluster_is_asked_about_the_logs_of_the_container(gate, outputs, change):
    questions = []
    outputs = replace(
        outputs, has_log_access=lambda _, pod, container: questions.append((pod.name, container))
    )
    assert list_readers(gate, outputs, change) == []
    assert set(questions) == {("web-1", "app")}


def test_the_output_is_redacted_again_with_the_secrets_of_the_reading_process(gate, outputs, change):
    outputs = replace(outputs, redactor=Redactor().copy_with_known_secrets(["quokka-wombat"]))
    assert outputs.find_output(gate.who("ana"), change).render_text().startswith("hello <secret")


def test_an_altered_output_is_not_shown(gate, outputs, change):
    gate.edit_row(change, outcome={"output": {"stdout": 1}})
    assert list_readers(gate, outputs, change) == []


def test_only_a_requester_who_reads_the_output_hands_it_over(gate, outputs, change):
    outputs.require_hand_over(gate.who("ana"), change)
    with pytest.raises(PolicyDenied):
        outputs.require_hand_over(gate.who("ben"), change)
    with pytest.raises(PolicyDenied):
        replace(outputs, has_log_access=lambda *_: False).require_hand_over(gate.who("ana"), change)


def test_a_command_that_has_not_run_has_no_output(gate, outputs):
    change = gate.request_command("df", "-h")
    assert outputs.can_read_output(gate.who("ana"), change) is False
    with pytest.raises(NotFound):
        outputs.require_hand_over(gate.who("ana"), change)
