"""A forge that fails, hides something or contradicts itself: the change waits or ends with the reason, and opens nothing."""

from __future__ import annotations

import base64
from collections.abc import Callable
from dataclasses import replace

import pytest

from interlock.approvals.pull_requests.repositories import format_proposal_branch_name
from interlock.core.errors import Unreachable
from tests.fakes.forges import READ_TOKEN, REPOSITORY, Forge
from tests.fakes.http_service import Reply, Request
from tests.support.gate.git_world import FILE, GitWorld
from tests.support.gate.world import HEADER

OTHER_FILE = Reply.of({"encoding": "base64", "content": base64.b64encode(b"kind: Other\n").decode()})


def at(ending: str, reply: Reply) -> Callable[[Request], Reply | None]:
    return lambda request: reply if request.method == "GET" and request.path.endswith(ending) else None


@pytest.mark.parametrize(
    ("ending", "reply", "reason"),
    [
        (REPOSITORY, Reply(404), "the forge git shows no repository release/gitops"),
        ("/pulls", Reply(404), "the forge git shows no pulls of release/gitops"),
        (".tar.gz", Reply(404, b"archives are off"), "HTTP 404: archives are off"),
        (FILE, Reply(422, b"no such ref"), "HTTP 422: no such ref"),
        (FILE, Reply.of({"encoding": "none", "content": ""}), "is no file, or too large"),
        (FILE, Reply.of({"encoding": "base64", "content": "a"}), "is no file, or too large"),
        (FILE, OTHER_FILE, f"{FILE} differs between Git and its archive"),
    ],
)
def test_a_request_that_cannot_be_read_from_the_forge_is_refused_with_the_reason(
    world: GitWorld, forge: Forge, ending: str, reply: Reply, reason: str
) -> None:
    forge.instead = at(ending, reply)
    change = world.ask()
    assert change.state == "DENIED"
    assert reason in change.note


def test_a_request_outlives_a_failure_of_the_forge_itself(world: GitWorld, forge: Forge) -> None:
    forge.instead = at(".tar.gz", Reply(500))
    with pytest.raises(Unreachable, match="HTTP 500"):
        world.ask()
    (waiting,) = world.change_client.list_visible_changes(world.who("ana"))
    forge.instead = lambda _: None
    assert world.workflow.create_proposal(waiting.id).state == "PROPOSED"


def test_without_the_token_that_writes_nothing_is_sent(world: GitWorld, forge: Forge) -> None:
    world.environment = {"FORGE_READ": READ_TOKEN}
    done = world.carry_out(world.ask())
    assert done.outcome and (done.state, done.outcome.changed, forge.writes) == ("FAILED", False, [])
    assert "nothing was sent: the environment variable FORGE_WRITE holds no token" in done.note


def test_a_file_that_reads_otherwise_after_the_branch_was_made_is_not_committed(
    world: GitWorld, forge: Forge
) -> None:
    forge.instead = lambda request: at(FILE, OTHER_FILE)(request) if forge.writes else None
    done = world.carry_out(world.ask())
    assert (done.state, len(forge.writes)) == ("FAILED", 1)
    assert f"{FILE} is not the file that was signed" in done.note


def test_a_branch_that_was_deleted_meanwhile_is_not_opened(world: GitWorld, forge: Forge) -> None:
    change = world.ask()

    def delete_after_the_commit(_: Request, write: Callable[[], Reply]) -> Reply:
        reply = write()
        if len(forge.writes) == 2:
            del forge.branches[format_proposal_branch_name(change.digest)]
        return reply

    forge.around = delete_after_the_commit
    done = world.carry_out(change)
    assert (done.state, len(forge.writes)) == ("FAILED", 2)
    assert "does not hold what was signed" in done.note


def test_a_pull_request_that_the_forge_accepts_and_does_not_show_is_not_verified(
    world: GitWorld, forge: Forge
) -> None:
    forge.around = lambda request, write: Reply.of({}, 201) if request.path.endswith("/pulls") else write()
    done = world.carry_out(world.ask())
    assert done.outcome and (done.state, done.outcome.pull_request) == ("FAILED", None)
    assert f"shows no pull request from {format_proposal_branch_name(done.digest)}" in done.outcome.evidence


def test_a_run_that_lost_its_approver_stays_unknown_until_the_forge_tells_what_it_changed(
    world: GitWorld, forge: Forge
) -> None:
    forge.around = lambda _, write: replace(write(), status=502)
    change = world.carry_out(world.ask())
    world.bundle({**HEADER, "groups": {"sre": ["oidc:ana"]}})
    world.clock.pass_by(minutes=2)
    forge.instead = lambda _: Reply(500)
    assert (world.another().recover_abandoned_changes(), world.state(change)) == (0, "OUTCOME_UNKNOWN")
    assert (
        "not gone on with: the quorum does not hold"
        in world.change_client.get_redacted_change(change.id).note
    )
    forge.instead = lambda _: None
    world.another().recover_abandoned_changes()
    ended = world.change_client.get_redacted_change(change.id)
    assert ended.outcome and (ended.state, ended.outcome.changed, len(forge.writes)) == ("FAILED", True, 1)
