"""A runbook draft or a postmortem as a new file."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from interlock.approvals.pull_requests.repositories import format_proposal_branch_name
from interlock.approvals.record.changes import Change
from tests.fakes.forges import KINDS, REPOSITORY, Forge
from tests.support.gate.git_world import GitWorld

PLACES = {"postmortem": {"repository": REPOSITORY, "folder": "docs/incidents"}}
PAGE = "# web ran out of memory\r\n\r\nThe database is postgres://shop:hunter2hunter2@db/shop\r\n"


def ask(world: GitWorld, text: str = PAGE, kind: str = "postmortem") -> Change:
    args = {"cluster": "prod", "kind": kind, "name": "web-memory", "text": text}
    return world.change_client.request_change(
        world.who("ana"), "pull-request-page", args, reason="for the review"
    )


@pytest.mark.parametrize("kind", KINDS)
def test_a_page_is_added_as_it_was_shown_and_without_its_secrets(
    world_with: Callable[..., GitWorld], forge: Forge
) -> None:
    world = world_with(documents=PLACES)
    done = world.carry_out(ask(world))
    page = forge.files(format_proposal_branch_name(done.digest))["docs/incidents/web-memory.md"].decode()
    assert done.card and (done.state, len(done.card.diff)) == ("SUCCEEDED", 2)
    assert page.startswith("# web ran out of memory\n\nThe database is <secret:connection-string postgres")
    assert "hunter2" not in page + done.card.render_text()


def test_no_page_is_overwritten_too_long_or_without_a_place(
    world_with: Callable[..., GitWorld], forge: Forge
) -> None:
    world = world_with(documents=PLACES)
    assert "set approvals.forges.NAME.documents.runbook" in ask(world, kind="runbook").note
    assert "1 to 200 lines" in ask(world, "line\n" * 201).note
    forge.push({"docs/incidents/web-memory.md": "Written by hand\n"})
    assert "has docs/incidents/web-memory.md already" in ask(world).note


def test_a_branch_of_the_settings_that_does_not_exist_is_named(world_with: Callable[..., GitWorld]) -> None:
    world = world_with(documents={"postmortem": PLACES["postmortem"] | {"branch": "pages"}})
    assert "release/gitops has no branch pages" in ask(world).note
