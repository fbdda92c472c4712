"""A command and its debug container are stamped, and sent once to the signed pod."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from interlock.approvals.contract.command_writes import (
    MAX_CAPTURED_BYTES,
    AddDebugContainer,
    CapturedStream,
    RunCommand,
)
from interlock.approvals.contract.errors import NotSent, Stale
from interlock.approvals.contract.model import Target, UndoRequest, WriteIntent
from interlock.approvals.contract.writes import get_write_verb, send_cluster_write
from interlock.approvals.gate.store import parse_write_intent, serialize_write_intent
from tests.support.acting.senders import build_sender
from tests.support.gate.action_cases import RecordingMutator
from tests.support.gate.board import Board

STAMP = "0123456789abcdef" * 4
DEBUG_NAME = "interlock-0123456789"
COMMAND = RunCommand("shop", "web-1", "u1", "app", ("id",), timeout_seconds=30)
DEBUG_CONTAINER = AddDebugContainer("shop", "web-1", "u1", {"image": "tools:1"})


@pytest.fixture
def mutator():
    return RecordingMutator(response="answer")


def sign_write(mutator, write, *, uid="u1", **options):
    board = Board()
    board.put("pods", "shop", "web-1", metadata={"uid": uid})
    return build_sender(mutator, SimpleNamespace(cluster=board), STAMP, [write], **options)


@pytest.mark.parametrize(("container", "sent_container"), [("app", "app"), ("", DEBUG_NAME)])
def test_a_signed_command_runs_once_in_its_container_or_in_that_of_its_stamp(
    mutator, container, sent_container
):
    command = replace(COMMAND, container=container)
    sender = sign_write(mutator, command)
    assert sender.run_command(command) == "answer"
    with pytest.raises(NotSent, match="sent before"):
        sender.run_command(command)
    assert mutator.calls == [("run_command", (replace(COMMAND, container=sent_container),), {})]


def test_a_command_needs_its_signature_its_pod_and_a_valid_claim(mutator):
    with pytest.raises(NotSent, match="not one that was signed"):
        sign_write(mutator, COMMAND).run_command(replace(COMMAND, command=("env",)))
    with pytest.raises(Stale, match="created again"):
        sign_write(mutator, COMMAND, uid="u2").run_command(COMMAND)
    with pytest.raises(NotSent, match="stood still"):
        sign_write(mutator, COMMAND, is_claim_valid=lambda: False).run_command(COMMAND)
    other_command = replace(COMMAND, name="gone")
    with pytest.raises(NotSent, match="nothing was sent"):
        sign_write(mutator, other_command).run_command(other_command)
    assert mutator.calls == []


def test_a_debug_container_is_named_by_the_stamp(mutator):
    assert sign_write(mutator, DEBUG_CONTAINER).send(DEBUG_CONTAINER, "7") == "answer"
    stamped_write = replace(DEBUG_CONTAINER, container={"image": "tools:1", "name": DEBUG_NAME})
    assert mutator.calls == [("add_debug_container", (stamped_write, "7"), {})]


def test_a_command_has_no_dry_run(mutator):
    with pytest.raises(TypeError, match="no dry run"):
        send_cluster_write(COMMAND, mutator, "7")


def test_both_writes_have_the_verb_exec():
    assert get_write_verb(COMMAND) == get_write_verb(DEBUG_CONTAINER) == "exec"


@pytest.mark.parametrize(
    "verb", ["patch", "create", "delete", "evict", "silence", "expire", "pull-request", "steps", "exec"]
)
def test_an_intent_with_any_verb_is_read_back(verb):
    intent = WriteIntent(Target("prod", "pods", "shop", "web"), STAMP, verb, "7", {}, UndoRequest(None))
    assert parse_write_intent(serialize_write_intent(intent)) == intent


def test_a_stream_keeps_its_start_counts_the_rest_and_shows_nothing_in_a_traceback():
    stream = CapturedStream()
    for chunk in (b"secret", b"y" * MAX_CAPTURED_BYTES, b"end"):
        stream.append_bytes(chunk)
    assert (stream.content[:7], len(stream.content), stream.byte_count) == (b"secrety", 256_000, 256_009)
    assert "secret" not in repr(stream)
