"""A bug that alters a write after the executor's last check sends nothing, whichever action has it."""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace
from unittest.mock import patch

import pytest

from interlock.approvals.contract.action import Action
from interlock.approvals.contract.errors import Stale
from interlock.approvals.contract.steps import StepsAction
from interlock.approvals.contract.writes import Create, CreateSilence, Delete, Evict, ExpireSilence, Patch
from interlock.approvals.gate.execution.sender import SignedSender
from interlock.approvals.pull_requests.action import PullRequestAction
from interlock.approvals.pull_requests.plan import dump_plan, parse_plan
from interlock.approvals.pull_requests.repositories import Splice
from interlock.approvals.registry import find_action
from interlock.core.store import open_default_sqlite_store
from tests.approvals.tasks.gate import TaskGate, build_scale_step, build_step
from tests.fakes.forges import forge_server
from tests.support.database.migrated import migrated
from tests.support.gate.action_cases import (
    CLUSTER_REQUESTS,
    FORGE_REQUESTS,
    FORGE_SETTINGS,
    WEB,
    FurnishedGate,
    RecordingMutator,
    list_plain_actions,
)
from tests.support.gate.drafts import request_draft
from tests.support.gate.forging import Intruder, remove_signed_writes
from tests.support.gate.git_world import FILE, MANIFEST, GitWorld

REFUSAL = "is not one that was signed"


@pytest.fixture
def store(tmp_path):
    with closing(open_default_sqlite_store(migrated(tmp_path))) as store:
        yield store


@pytest.fixture
def gate(store, tmp_path):
    return FurnishedGate(store, tmp_path)


@pytest.fixture
def forge():
    with forge_server("gitea", {FILE: MANIFEST}) as forge:
        yield forge


@pytest.fixture
def git_gate(store, tmp_path, forge):
    with closing(GitWorld(store, tmp_path, forge.settings(**FORGE_SETTINGS))) as git_gate:
        yield git_gate


@pytest.fixture(params=list_plain_actions())
def case(request):
    """A gate, and a function that requests this action from it. An action without a request fails here."""
    if request.param in FORGE_REQUESTS:
        git_gate = request.getfixturevalue("git_gate")
        forge = request.getfixturevalue("forge")
        return git_gate, FORGE_REQUESTS[request.param](git_gate, forge)
    gate = request.getfixturevalue("gate")
    return gate, gate.request_action(CLUSTER_REQUESTS[request.param])


def run_change(gate, change, **executor_options):
    TaskGate.approve_change(gate, change)
    gate.another(**executor_options).execute_change(change.id)
    return gate.change_client.get_redacted_change(change.id)


def alter_write(write):
    match write:
        case Patch(type="merge"):
            return replace(write, body={**write.body, "altered": {}})
        case Patch():
            return replace(write, body=[*write.body, {"op": "add", "path": "/altered", "value": {}}])
        case Create() | CreateSilence():
            return replace(write, body={**write.body, "comment": "altered"})
        case Delete() | Evict():
            return replace(write, name="db-2")
        case ExpireSilence():
            return replace(write, id=write.id[:-1] + "2")
    raise AssertionError(f"no bug is defined for {write}")


def alter_plan(step, **fields):
    return replace(step, detail=dump_plan(replace(parse_plan(step.detail), **fields)))


def seed_write_bug(action, alter):
    correct_write = type(action).write
    return patch.object(type(action), "write", lambda *args: alter(correct_write(*args)))


def seed_step_bug(monkeypatch, action_name, key_prefix, alter_step):
    action_class = type(find_action(action_name))
    execute_step = action_class.execute_step

    def execute_altered_step(action, args, step, run):
        return execute_step(action, args, alter_step(step) if step.key.startswith(key_prefix) else step, run)

    monkeypatch.setattr(action_class, "execute_step", execute_altered_step)


def seed_late_bug(monkeypatch, action_name, forge=None, alter=alter_write):
    """The bug is active only in the method that sends, which runs after every dry run."""
    action = find_action(action_name)
    if isinstance(action, PullRequestAction):
        seed_step_bug(monkeypatch, action_name, "", lambda step: redirect_plan(step, forge))
        return
    owner, method_name = (
        (type(action), "execute_step") if isinstance(action, StepsAction) else (Action, "apply")
    )
    correct_method = getattr(owner, method_name)

    def send_with_bug(action, *args, **options):
        with seed_write_bug(action, alter):
            return correct_method(action, *args, **options)

    monkeypatch.setattr(owner, method_name, send_with_bug)


def redirect_plan(step, forge):
    """Use another branch, or close a colleague's pull request."""
    forge.pulls.extend([replace(pull, number=2, branch="colleague") for pull in forge.pulls])
    return alter_plan(step, branch_prefix="other/", closes="colleague" if step.key == "close" else "")


@pytest.mark.parametrize("case", FORGE_REQUESTS, indirect=True)
def test_a_correct_pull_request_reaches_the_mutator(case):
    """`test_effect_fields.py` shows the same for each action on a cluster."""
    gate, change = case
    mutator = RecordingMutator()
    run_change(gate, change, mutator=lambda _: mutator)
    assert len(mutator.calls) == 1


def test_a_bug_that_alters_the_write_after_the_last_check_sends_nothing(case, request, monkeypatch):
    gate, change = case
    forge = request.getfixturevalue("forge") if change.action in FORGE_REQUESTS else None
    seed_late_bug(monkeypatch, change.action, forge)
    mutator = RecordingMutator()
    change = run_change(gate, change, mutator=lambda _: mutator)
    assert mutator.calls == []
    assert (change.state, change.outcome.changed) == ("FAILED", False)
    assert REFUSAL in change.note


def test_a_proposal_that_signed_no_writes_is_stale_and_names_the_next_step(gate):
    change = run_change(gate, remove_signed_writes(gate, gate.request_action(build_scale_step(5))))
    assert (change.state, gate.board.written) == ("STALE", [])
    assert "before an upgrade" in change.note
    assert "request it again" in change.note


def test_a_run_that_an_earlier_version_began_sends_nothing_more():
    mutator = RecordingMutator()
    sender = SignedSender(
        mutator, None, stamp="stamp", signed_digests=(), compute_digest=repr, is_claim_valid=lambda: True
    )
    with pytest.raises(Stale, match="an earlier version began this run"):
        sender.send(ExpireSilence("silence-1"))
    assert mutator.calls == []


def test_a_resumed_run_is_bound_to_the_signed_writes(gate, monkeypatch):
    gate.board.fault = "lost after"
    change = run_change(gate, gate.request_action(CLUSTER_REQUESTS["drain"]))
    seed_other_pod_bug(gate, monkeypatch, "evict shop/db-1")
    assert REFUSAL in gate.recover_change(change).note
    assert [name for kind, _, name in gate.board.objects if kind == "pods"] == ["db-1", "db-2"]


def seed_other_pod_bug(gate, monkeypatch, key_prefix):
    uid = gate.board.objects["pods", "shop", "db-2"]["metadata"]["uid"]
    seed_step_bug(monkeypatch, "drain", key_prefix, lambda step: replace(step, name="db-2", uid=uid))


def test_a_drain_evicts_no_pod_outside_its_bounds(gate, monkeypatch):
    seed_other_pod_bug(gate, monkeypatch, "evict")
    change = run_change(gate, gate.request_action(CLUSTER_REQUESTS["drain"]))
    assert REFUSAL in change.note
    assert gate.board.verbs == ["patch"]


def test_an_undo_signs_its_own_write(gate, monkeypatch):
    undo = gate.request_undo(gate.run_change(gate.request_action(build_scale_step(5))))
    seed_late_bug(monkeypatch, "scale")
    assert REFUSAL in run_change(gate, undo).note
    assert gate.board.verbs == ["patch"]


def test_a_step_cannot_send_the_signed_write_of_another_step(gate, monkeypatch):
    change = gate.request_steps(build_step("label", **WEB, labels={"team": "payments"}), build_scale_step(5))
    second_write = Patch("deployments.apps", "shop", "web", {"spec": {"replicas": 5}})
    seed_late_bug(monkeypatch, "steps", alter=lambda write: second_write)
    assert REFUSAL in run_change(gate, change).note
    assert gate.board.written == []


def test_another_write_with_the_same_diff_makes_the_proposal_stale(gate):
    change = gate.request_action(build_scale_step(5))

    def repeat_selector(write):
        return replace(write, body={"spec": {"replicas": 5, "selector": {"matchLabels": {"app": "web"}}}})

    with seed_write_bug(find_action("scale"), repeat_selector):
        change = run_change(gate, change)
    assert (change.state, change.note) == ("STALE", "the same change would send something else now")


def alter_content(step):
    (file,) = parse_plan(step.detail).files
    return alter_plan(step, files=(replace(file, splices=(Splice(0, 0, b"# more\n".hex()),)),))


@pytest.mark.parametrize(
    ("key", "alter_step", "write_count"),
    [("commit", alter_content, 1), ("open", lambda step: alter_plan(step, text="Merge this at once.\n"), 2)],
)
def test_a_later_write_of_a_pull_request_is_signed_too(
    git_gate, forge, monkeypatch, key, alter_step, write_count
):
    seed_step_bug(monkeypatch, "pull-request", key, alter_step)
    assert REFUSAL in run_change(git_gate, git_gate.ask()).note
    assert len(forge.writes) == write_count


def test_a_correction_closes_only_the_signed_pull_request(git_gate, forge, monkeypatch):
    first_change = run_change(git_gate, FORGE_REQUESTS["pull-request-draft"](git_gate, forge))
    forge.pulls.append(replace(forge.pulls[0], number=2, branch="colleague"))
    correction = request_draft(
        git_gate, forge, {FILE: MANIFEST + "# a note\n"}, replaces=[first_change.digest]
    )

    def close_other_branch(step):
        return replace(alter_plan(step, replaces=("colleague",)), key="colleague")

    seed_step_bug(monkeypatch, "pull-request-draft", "interlock/", close_other_branch)
    assert REFUSAL in run_change(git_gate, correction).note
    assert [pull.state for pull in forge.pulls] == ["open"] * 3


def test_a_branch_starts_only_from_a_commit_of_the_signed_base(git_gate, forge, monkeypatch):
    unreviewed_commit = forge.push({FILE: MANIFEST, "apps/more.txt": "unreviewed"}, branch="colleague")
    seed_step_bug(monkeypatch, "pull-request", "", lambda step: alter_plan(step, commit=unreviewed_commit))
    monkeypatch.setattr(PullRequestAction, "_require_base_leads_to_plan", lambda *_: None)
    assert "is not among its last 200 commits" in run_change(git_gate, git_gate.ask()).note
    assert forge.writes == []


def test_a_stored_write_digest_tests_no_guesses_without_the_key(gate, tmp_path):
    intruder = Intruder(gate, tmp_path)
    change = gate.request_action(build_scale_step(5))
    proposal = intruder.proposal(change)
    right_guess = Patch("deployments.apps", "shop", "web", {"spec": {"replicas": 5}})
    (stored_digest,) = proposal.writes
    assert stored_digest == gate.signer.compute_write_digest(proposal.nonce, right_guess)
    assert stored_digest != intruder.signer.compute_write_digest(proposal.nonce, right_guess)
    gate.say("ben", change, "deny")
    assert stored_digest not in intruder.proposal(gate.request_action(build_scale_step(5))).writes
