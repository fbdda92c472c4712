"""The sender passes on a signed write once, with its stamp, under a valid claim. Every field is signed."""

from __future__ import annotations

from dataclasses import fields, is_dataclass, replace
from types import SimpleNamespace

import pytest

from interlock.approvals.contract.errors import Conflict, NotSent, OutcomeUnknown
from interlock.approvals.contract.writes import (
    Create,
    CreateSilence,
    Delete,
    Evict,
    ExpireSilence,
    Patch,
    RepositoryWrite,
)
from interlock.approvals.pull_requests.forge_writes import (
    ClosePullRequest,
    CommitFiles,
    CreateBranch,
    FileWrite,
    OpenPullRequest,
)
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from tests.support.acting.senders import build_sender
from tests.support.gate.action_cases import RecordingMutator
from tests.support.gate.board import Board, Writes

STAMP = "ab" * 32
ANNOTATIONS = {"annotations": {PROPOSAL_ANNOTATION: STAMP}}
BRANCH = f"interlock/{STAMP[:16]}"
LOCK = {"uid": "u1", "resource_version": "7"}
FILES = (FileWrite("web.yaml", "b1", b"replicas: 5"),)
FOOTER = f"Signed in Interlock as proposal `{STAMP}`. Interlock does not merge.\n"
SCALING = Patch("deployments.apps", "shop", "web", {"spec": {"replicas": 5}})
JSON_SCALING = replace(SCALING, body=[{"op": "replace", "path": "/spec/replicas", "value": 5}], type="json")


def build_forge_case(request, **stamped_fields):
    call = ("write_to_forge", ("git", replace(request, **stamped_fields)), {})
    return RepositoryWrite("git", "main", request), call


CASES = {
    "patch": (
        SCALING,
        (
            "patch",
            ("deployments.apps", "shop", "web", {**SCALING.body, "metadata": ANNOTATIONS}, "merge", "7"),
            {},
        ),
    ),
    "create": (
        Create("jobs.batch", "shop", "backup", {}),
        ("create", ("jobs.batch", "shop", {"metadata": {"name": f"backup-{STAMP[:10]}", **ANNOTATIONS}}), {}),
    ),
    "delete": (Delete("pods", "shop", "web-1", "u1"), ("delete", ("pods", "shop", "web-1"), LOCK)),
    "evict": (Evict("shop", "web-1", "u1"), ("evict", ("shop", "web-1"), LOCK)),
    "silence": (
        CreateSilence({"comment": "known"}),
        ("create_silence", ({"comment": f"known [{PROPOSAL_ANNOTATION}={STAMP}]"},), {}),
    ),
    "expire": (ExpireSilence("s1"), ("expire_silence", ("s1",), {})),
    "branch": build_forge_case(CreateBranch("shop/deploy", "interlock/", "c1"), branch=BRANCH),
    "commit": build_forge_case(CommitFiles("shop/deploy", "interlock/", FILES, "Scale", "c1"), branch=BRANCH),
    "open": build_forge_case(
        OpenPullRequest("shop/deploy", "interlock/", "main", "Scale", "Why"),
        branch=BRANCH,
        text=f"Why\n{FOOTER}",
    ),
    "close": build_forge_case(ClosePullRequest("shop/deploy", 7)),
}


def iter_alterations(value):
    """Yield copies of a write that differ from it in one field."""
    if is_dataclass(value):
        for field in fields(value):
            for altered_value in iter_alterations(getattr(value, field.name)):
                yield replace(value, **{field.name: altered_value})
    elif isinstance(value, tuple):
        yield from ((altered_value,) for altered_value in iter_alterations(value[0]))
        yield value * 2
    elif isinstance(value, dict):
        yield {**value, "more": 1}
    elif isinstance(value, bool):
        yield not value
    else:
        yield value * 2


@pytest.mark.parametrize("name", CASES)
def test_a_signed_write_is_stamped_and_sent_once(name):
    write, call = CASES[name]
    mutator = RecordingMutator(response={})
    sender = build_sender(mutator, None, STAMP, [write])
    sender.send(write, "7")
    with pytest.raises(NotSent, match="sent before"):
        sender.send(write, "7")
    assert mutator.calls == [call]


@pytest.mark.parametrize("name", CASES)
def test_a_write_that_differs_in_any_field_is_refused(name):
    write, _ = CASES[name]
    mutator = RecordingMutator(response={})
    sender = build_sender(mutator, None, STAMP, [write])
    for altered_write in iter_alterations(write):
        with pytest.raises(NotSent, match="not one that was signed"):
            sender.send(altered_write, "7")
    assert mutator.calls == []


@pytest.mark.parametrize("name", CASES)
def test_nothing_is_sent_without_the_claim(name):
    write, _ = CASES[name]
    mutator = RecordingMutator(response={})
    sender = build_sender(mutator, None, STAMP, [write], is_claim_valid=lambda: False)
    with pytest.raises(NotSent, match="stood still"):
        sender.send(write, "7")
    assert mutator.calls == []


@pytest.fixture
def board():
    board = Board()
    board.workload()["metadata"].update(annotations={"owner": "payments"}, resourceVersion="7")
    return board


def build_board_sender(board, write):
    return build_sender(Writes(board), SimpleNamespace(cluster=board), STAMP, [write])


def test_a_write_is_tried_again_only_while_it_certainly_changed_nothing(board):
    sender = build_board_sender(board, SCALING)
    with pytest.raises(Conflict):
        sender.send(SCALING, "6")
    board.fault = "lost before"
    with pytest.raises(OutcomeUnknown):
        sender.send(SCALING, "7")
    with pytest.raises(NotSent, match="sent before"):
        sender.send(SCALING, "7")


def test_the_stamp_of_a_json_patch_keeps_the_annotations_of_the_live_object(board):
    response = build_board_sender(board, JSON_SCALING).send(JSON_SCALING, "7")
    assert response["metadata"]["annotations"] == {"owner": "payments", PROPOSAL_ANNOTATION: STAMP}


def test_a_json_patch_is_not_sent_unless_the_locked_version_was_read(board):
    mutator = RecordingMutator(response={})
    sender = build_sender(mutator, SimpleNamespace(cluster=board), STAMP, [JSON_SCALING])
    with pytest.raises(Conflict):
        sender.send(JSON_SCALING, "6")
    board.down = True
    with pytest.raises(NotSent, match="does not answer"):
        sender.send(JSON_SCALING, "7")
    assert mutator.calls == []


@pytest.mark.parametrize(
    ("name", "response"), [("silence", {"silenceID": "s2"}), ("expire", {"id": "s1"}), ("close", {})]
)
def test_the_action_gets_what_the_server_answered_or_what_it_can_verify(name, response):
    write, _ = CASES[name]
    sender = build_sender(RecordingMutator(response={"silenceID": "s2"}), None, STAMP, [write])
    assert sender.send(write) == response


def test_a_write_without_a_version_is_locked_to_none():
    mutator = RecordingMutator(response={})
    write, _ = CASES["evict"]
    build_sender(mutator, None, STAMP, [write]).send(write)
    assert not mutator.calls[0][2]["resource_version"]


def test_one_sent_write_does_not_use_up_another():
    writes = [CASES[name][0] for name in ("branch", "commit")]
    mutator = RecordingMutator(response={})
    sender = build_sender(mutator, None, STAMP, writes)
    for write in writes:
        sender.send(write)
    assert len(mutator.calls) == 2


def test_no_branch_is_made_from_a_base_that_is_gone():
    write, _ = CASES["branch"]
    repository = SimpleNamespace(name="shop/deploy", fetch_branch_head=lambda base: None)
    context = SimpleNamespace(forges=SimpleNamespace(get_repository_by_name=lambda *names: repository))
    sender = build_sender(RecordingMutator(), context, STAMP, [write.omit_commit()])
    with pytest.raises(NotSent, match="not among its last"):
        sender.send(write)
