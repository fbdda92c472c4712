"""`exec` runs one signed command in a pod of an open namespace, once."""

from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest
from click.testing import CliRunner
from sqlalchemy import update

from evals.safety.surfaces import until
from interlock.approvals.gate.rules.night_gate import judge_night_effect
from interlock.approvals.registry import find_action
from interlock.core.clock import FixedClock, SystemClock, format_stored_time
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.store import tables
from interlock.core.store.retention import Retention
from interlock.surfaces.cli.commands.request import request
from tests.fakes.changing import ANA, BO, CY, DEE
from tests.fakes.http_service import Reply
from tests.fakes.pod_commands import STDERR, STDOUT, Program, print_bytes
from tests.support.command_gate import (
    DEBUG_IMAGE,
    POD,
    POD_PASSWORD,
    build_approver,
    open_command_gate,
    serve_recording,
)

ARGS = {"cluster": "toy", "namespace": "shop", "name": POD, "command": ["id"]}
PLACE = "  not_production: [{cluster: toy, namespace: shop, groups: [ops]}]\n"
DEPLOYMENT_PATH = "/apis/apps/v1/namespaces/shop/deployments/web"


@pytest.fixture(scope="module")
def recording(tmp_path_factory):
    with serve_recording(tmp_path_factory.mktemp("recording")) as client:
        yield client


@pytest.fixture
def gate(recording, tmp_path):
    with open_command_gate(recording, tmp_path) as gate:
        yield gate


def expire_lease(gate, **columns):
    lease_until = format_stored_time(SystemClock().now() - timedelta(hours=1))
    with gate.approvals.change_store.store.write() as connection:
        connection.execute(update(tables.change).values(lease_until=lease_until, **columns))


def test_a_command_runs_once_and_exactly_after_two_people_signed(gate):
    gate.cluster.program = print_bytes(b"hello\n")
    command = ["printf", "a b", "", "$HOME&x=1"]
    change = gate.request_command(*command)
    assert (change.card.risk, change.card.need["quorum"], gate.cluster.runs) == ("high", 2, [])
    assert "cannot be previewed" in change.card.warnings[0]
    assert "reveal the pod's secrets" in change.card.warnings[1]
    change = gate.approvals.execute_approved_change(gate.sign_change(change).id)
    assert (change.state, change.can_request_undo, gate.read_output(change)) == ("SUCCEEDED", False, "hello")
    container = gate.cluster.pod["spec"]["containers"][0]["name"]
    assert gate.cluster.runs == [
        {"container": [container], "command": command, "stdout": ["true"], "stderr": ["true"]}
    ]


def test_only_the_exact_listed_command_is_low_risk_and_free_of_the_rules_for_edits(recording, tmp_path):
    rule = "  rules: [{name: templates, actions: [patch-object], channels: [web]}]\n"
    with open_command_gate(recording, tmp_path, changes=rule) as gate:
        cards = [gate.request_command(*line.split(), requester=ANA).card for line in ("df -h", "df -h /")]
        assert (cards[0].risk, cards[0].need["channels"] == ["web"]) == ("low", False)
        assert (cards[1].risk, cards[1].need["channels"]) == ("high", ["web"])


def test_a_failing_command_shows_its_code_to_all_and_its_output_to_the_requester(gate):
    gate.cluster.program = Program([STDOUT + b"out\n", STDERR + b"err\n"], end=3)
    change = gate.run_command("false")
    assert (change.state, change.note) == ("FAILED", "the command exited with code 3")
    assert gate.read_output(change) == "out\n\nstandard error:\nerr"


def test_a_hanging_command_is_said_to_go_on(gate):
    gate.cluster.program = print_bytes(b"begun\nhalf a li", end="hang")
    change = gate.run_command("sleep", "999", timeout_seconds=1)
    assert change.state == "FAILED" and "may still be running" in change.note
    assert gate.read_output(change) == "begun\n(left out at the end: 9 bytes)"


def test_the_password_in_the_pods_spec_is_hidden_without_its_name(gate):
    gate.cluster.program = print_bytes(f"{POD_PASSWORD}\n".encode(), frame_size=5)
    change = gate.run_command("printenv", "DB_PASSWORD")
    assert gate.read_output(change).startswith("<secret:")
    assert POD_PASSWORD not in repr(gate.approvals.change_store.read_row(change.id).outcome)


def test_the_output_is_for_the_requester_and_the_signers_who_may_read_logs(recording, tmp_path):
    no_logs = f"""@id("no-logs") forbid(principal == Interlock::Person::"{CY}", action, resource)
        when {{ context has tool && context.tool == "pod_logs" }};"""
    with open_command_gate(recording, tmp_path, extra=no_logs) as gate:
        change = gate.run_command("id")
        outputs = gate.approvals.change_client.command_outputs
        assert [person for person in (ANA, BO, CY, DEE) if gate.read_output(change, person)] == [ANA, BO]
        assert outputs.can_read_shared_output(Principal(DEE), change)
        assert not outputs.can_read_shared_output(Principal(CY), change)
        assert [person for person in (ANA, BO, DEE) if outputs.can_hand_over(Principal(person), change)] == [
            ANA
        ]


@pytest.mark.parametrize(
    ("age_in_days", "held_person", "is_kept"), [(89, "", True), (91, BO, False), (91, ANA, True)]
)
def test_the_output_expires_unless_its_requester_is_on_hold(gate, age_in_days, held_person, is_kept):
    gate.cluster.program = print_bytes(b"walrus\n")
    change = gate.run_command("id")
    change_store = gate.approvals.change_store
    later_clock = FixedClock(change_store.clock.now() + timedelta(days=age_in_days))
    retention = Retention(change_store.store, later_clock)
    if held_person:
        retention.place_legal_hold(held_person, "an inquiry", CY)
    retention.delete_expired_rows(90)
    assert ("walrus" in repr(change_store.read_row(change.id))) == is_kept
    assert gate.approvals.change_client.get_redacted_change(change.id) == change


def test_a_cluster_that_impersonates_its_readers_decides_who_may_read_logs(recording, tmp_path):
    users = {ANA: "ana", BO: "bo", CY: "cy"}
    with open_command_gate(recording, tmp_path, impersonate=True, users=users) as gate:
        gate.cluster.users_without_logs = ("bo",)
        change = gate.run_command("id")
        assert [person for person in users if gate.read_output(change, person)] == [ANA, CY]


def test_the_terminal_waits_for_the_signatures_and_prints_the_output(gate, tmp_path):
    gate.cluster.program = print_bytes(b"\x1b[31m97% full\n")
    environment = {"INTERLOCK_STATE_DIR": str(tmp_path / "state"), "LOGNAME": "ana"}
    options = [
        f"--config={tmp_path / 'interlock.yaml'}",
        "--arg=namespace=shop",
        f"--arg=name={POD}",
        "--reason=why",
    ]
    client = gate.approvals.change_client
    with ThreadPoolExecutor(1) as threads:
        words = ["exec", *options, "--wait", "--", "df", "-h"]
        terminal = threads.submit(CliRunner(env=environment).invoke, request, words, catch_exceptions=False)
        until(lambda: terminal.done() or client.list_visible_changes(Principal(ANA), states=["PROPOSED"]))
        (change,) = client.list_visible_changes(Principal(ANA))
        gate.approvals.execute_approved_change(gate.sign_change(change).id)
    assert (terminal.result().exit_code, terminal.result().stdout.splitlines()[-1]) == (0, "  > 97% full")


@pytest.mark.parametrize(
    ("words", "problem"),
    [
        (["exec"], "needs a command"),
        (["scale", "web"], "takes no command"),
        (["exec", "--arg=command=[]", "id"], "twice"),
    ],
)
def test_the_terminal_refuses_a_missing_or_misplaced_command(words, problem):
    with pytest.raises(BadInput, match=problem):
        CliRunner().invoke(request, [*words, "--reason=why"], catch_exceptions=False)


@pytest.mark.parametrize("fault", ["cut", "close"])
def test_a_lost_connection_stays_unknown_until_a_person_settles_it(gate, fault):
    gate.cluster.program = print_bytes(b"begun\n", end=fault)
    change = gate.run_command("id")
    expire_lease(gate)
    gate.approvals.worker.run_single_pass()
    assert gate.approvals.change_client.get_redacted_change(change.id).state == "OUTCOME_UNKNOWN"
    settle = gate.approvals.workflow.resolve_outcome_manually
    assert settle(build_approver(BO), change.id, applied=True, reason="it ran").state == "SUCCEEDED"
    assert len(gate.cluster.runs) == 1


def test_the_command_of_a_dead_executor_is_not_sent_again(gate):
    change = gate.run_command("id")
    expire_lease(gate, state="CLAIMED", outcome=None)
    for _ in range(2):
        gate.approvals.executor.recover_abandoned_changes()
        expire_lease(gate)
    change = gate.approvals.change_client.get_redacted_change(change.id)
    assert (change.state, change.awaits_settling, len(gate.cluster.runs)) == ("OUTCOME_UNKNOWN", True, 1)


def test_a_refused_command_changed_nothing(gate):
    gate.cluster.refusal = Reply.of({"kind": "Status", "message": "exec is forbidden"}, 403)
    change = gate.run_command("id")
    assert (change.state, change.outcome.changed, change.note) == ("FAILED", False, "exec is forbidden")


def test_a_pod_that_was_created_again_gets_no_command(gate):
    change = gate.sign_change(gate.request_command("id"))
    gate.cluster.pod["metadata"]["uid"] = "another"
    assert (gate.approvals.execute_approved_change(change.id).state, gate.cluster.runs) == ("STALE", [])


def test_of_two_waiting_requests_for_one_command_only_the_first_runs(gate):
    first = gate.request_command("id")
    assert gate.request_command("id").id == first.id
    container = gate.cluster.pod["spec"]["containers"][0]["name"]
    waiting_changes = [first, gate.request_command("id", container=container), gate.request_command("uptime")]
    changes = [
        gate.approvals.execute_approved_change(gate.sign_change(change).id) for change in waiting_changes
    ]
    assert [change.state for change in changes] == ["SUCCEEDED", "STALE", "SUCCEEDED"]
    warning_text = " ".join(gate.request_command("id").card.warnings)
    assert first.id in warning_text and changes[2].id not in warning_text


def test_closed_namespaces_pods_and_images_are_refused(gate):
    assert "bank is not open" in gate.request_command("id", namespace="bank").note
    assert "no debug image" in gate.request_command("id", image="other:1").note
    assert "has no container other" in gate.request_command("id", container="other").note
    pod = gate.cluster.pod
    for section, fields, reason in (
        ("spec", {"hostNetwork": True}, "the node's network"),
        ("spec", {"serviceAccountName": "interlock-task-sql"}, "belongs to Interlock"),
        ("metadata", {"labels": {"app.kubernetes.io/name": "interlock"}}, "belongs to Interlock"),
        ("metadata", {"labels": {"app.kubernetes.io/part-of": "argocd"}}, "Argo CD"),
        ("status", {"containerStatuses": []}, "is not running"),
    ):
        original = pod[section]
        pod[section] = original | fields
        change = gate.request_command("id")
        assert change.state == "DENIED" and reason in change.note
        pod[section] = original


@pytest.mark.parametrize(
    "command",
    [
        [],
        [""],
        ["mysql", "--password", POD_PASSWORD],
        ["echo", "<secret:token>"],
        ["echo", "a\u202eb"],
        ["x" * 1001],
    ],
)
def test_a_command_that_a_card_cannot_show_whole_is_refused(command):
    with pytest.raises(BadInput, match="command"):
        find_action("exec").parse_args({**ARGS, "command": command})


def test_a_command_is_no_step_has_no_end_and_is_never_signed_alone_at_night(gate):
    client = gate.approvals.change_client
    with pytest.raises(BadInput):
        gate.request_command("id", until="2h")
    steps = {"cluster": "toy", "steps": [{"action": "exec", "args": ARGS}]}
    with pytest.raises(BadInput, match="cannot be a step"):
        client.request_change(Principal(ANA), "steps", steps, reason="why")
    action = find_action("exec")
    context = gate.approvals.connector.open_connection("toy").context
    preview = action.preview_offline(action.parse_args({**ARGS, "command": ["df", "-h"]}), context)
    assert judge_night_effect(preview) != "harmless"


def test_a_debug_container_is_unprivileged_and_gets_the_command(recording, tmp_path):
    with open_command_gate(recording, tmp_path, users={ANA: "ana"}) as gate:
        change = gate.request_command("ps", image=DEBUG_IMAGE)
        assert "stays in the pod's spec" in change.card.warnings[-1]
        assert "ephemeralContainers" not in gate.cluster.pod["spec"]
        assert gate.approvals.execute_approved_change(gate.sign_change(change).id).state == "SUCCEEDED"
        (container,) = gate.cluster.pod["spec"]["ephemeralContainers"]
        assert set(container) == {"name", "image", "command", "targetContainerName", "securityContext"}
        assert container["securityContext"]["capabilities"] == {"drop": ["ALL"]}
        assert [(run["container"], run["command"]) for run in gate.cluster.runs] == [
            ([container["name"]], ["ps"])
        ]
        reviewed_rights = {(review["verb"], review["subresource"]) for review in gate.cluster.reviews}
        assert reviewed_rights == {("create", "exec"), ("patch", "ephemeralcontainers")}


def test_a_debug_container_that_cannot_start_fails_without_a_command(gate):
    gate.cluster.debug_state = {"waiting": {"reason": "ErrImagePull", "message": "not found"}}
    change = gate.run_command("ps", image=DEBUG_IMAGE)
    assert (change.state, change.outcome.changed, gate.cluster.runs) == ("FAILED", True, [])
    assert "stays in the pod's spec" in change.note and "ErrImagePull" in change.note


def can_sign_alone(gate, *command):
    change = gate.request_command(*command)
    assert change.state == "PROPOSED", change.note
    return "alone_groups" in change.card.need


def test_one_person_signs_alone_unless_an_argument_addresses_another_namespace(recording, tmp_path):
    with open_command_gate(recording, tmp_path, changes=PLACE) as gate:
        change = gate.sign_change(gate.request_command("wget", "web.shop.svc:80"), signers=(ANA,))
        assert gate.approvals.execute_approved_change(change.id).state == "SUCCEEDED"
        assert not can_sign_alone(gate, "wget", "http://ledger.bank.svc:8080/reset")
        assert not can_sign_alone(gate, "sh", "-c", "echo x | nc ledger.bank 80")
        assert not can_sign_alone(gate, "psql", "--host=ledger.bank.svc.cluster.local")


def test_nobody_signs_alone_where_a_rule_gitops_or_an_operator_guards_the_template(recording, tmp_path):
    rule = "  rules: [{name: templates, actions: [patch-object], quorum: 2}]\n"
    with open_command_gate(recording, tmp_path / "rule", changes=PLACE + rule) as gate:
        assert not can_sign_alone(gate, "df", "-h")
    with open_command_gate(recording, tmp_path / "owners", changes=PLACE) as gate:
        metadata = gate.cluster.load_object(DEPLOYMENT_PATH)["metadata"]
        metadata["ownerReferences"] = [
            {"apiVersion": "a.io/v1", "kind": "Shop", "name": "a", "controller": True}
        ]
        assert not can_sign_alone(gate, "id")
        del metadata["ownerReferences"]
        assert can_sign_alone(gate, "date")
        metadata["labels"] = {f"kustomize.toolkit.fluxcd.io/{key}": "apps" for key in ("name", "namespace")}
        assert not can_sign_alone(gate, "uptime")
