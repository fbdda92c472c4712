"""What a forge would refuse or damage is refused before the approval, and large reverts are verified."""

from __future__ import annotations

import pytest

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.gate.forge_permits import require_permitted_forge_request
from interlock.approvals.pull_requests.forges.archive_cache import ArchiveCache
from interlock.approvals.pull_requests.text import build_draft_title
from interlock.core.drafts.model import Draft, RevertedRange
from tests.fakes.forges import KINDS, REPOSITORY
from tests.fakes.http_service import Reply
from tests.support.gate.drafts import EDITABLE, build_draft, request_draft
from tests.support.gate.git_world import FILE, MANIFEST

pytestmark = pytest.mark.system

SCALED = {FILE: MANIFEST.replace("replicas: 3", "replicas: 5")}
PAGES = [f"apps/docs/page-{number}.md" for number in range(41)]


@pytest.fixture
def world(world_with):
    return world_with(editable=EDITABLE)


@pytest.mark.parametrize("kind", ["github"])
def test_an_edit_that_would_drop_the_executable_mode_is_refused(world, forge):
    forge.executable_paths.add(FILE)
    assert "cannot keep that mode" in request_draft(world, forge, SCALED).note
    assert "cannot keep that mode" in world.ask().note


def test_a_draft_that_sets_a_mode_is_refused(world, forge):
    draft = build_draft(forge.files(), SCALED).model_dump(mode="json")
    assert "mode" not in draft["files"][0]
    draft["files"][0]["mode"] = "100755"
    assert "needs the mode 100755" in request_draft(world, forge, SCALED, draft=draft).note


@pytest.mark.parametrize("kind", ["gitlab"])
def test_an_archive_is_downloaded_once_and_without_lfs_files(world, forge):
    request_draft(world, forge, SCALED)
    request_draft(world, forge, {FILE: MANIFEST.replace("replicas: 3", "replicas: 6")})
    downloads = [request for request in forge.requests if "archive" in request.path]
    assert [request.query.get("include_lfs_blobs") for request in downloads] == ["false"]


def test_the_least_recently_used_archive_is_dropped():
    cache = ArchiveCache(max_bytes=4)
    for key in "abac":
        cache.store_archive(key, b"12")
    assert [cache.get_archive(key) for key in "abc"] == [b"12", None, b"12"]


@pytest.mark.parametrize(
    "title", ["fix(api): raise", "[PAY-12] feat!: raise", "PAY-12: raise", "Raise it [PAY-12]"]
)
def test_a_title_keeps_its_conventions(title):
    assert build_draft_title(title) == title


@pytest.mark.parametrize(
    ("title", "safe_title"),
    [
        ("fix: a [skip ci] [PAY-1](b)", "fix: a skip ci PAY-1 (b)"),
        ("skip-checks: true", "skip-checks true"),
        ("fix(GH-12): close [GH-12]", "fix( 12) close 12"),
        ("fix(@all): !12", "fix( all) 12"),
    ],
)
def test_a_title_still_cannot_link_mention_or_skip_checks(title, safe_title):
    assert build_draft_title(title) == safe_title


@pytest.mark.parametrize("kind", ["github", "gitlab"])
def test_the_forges_rules_are_checked_before_the_approval(world_with, forge):
    forge.name_rules = {"branch": "^ops/", "commit": r"^(fix|chore)(\(.+\))?: "}
    assert "branch_prefix" in request_draft(world_with(editable=EDITABLE), forge, SCALED).note
    world = world_with(editable=EDITABLE, branch_prefix="ops/")
    assert "commit_prefix" in request_draft(world, forge, SCALED).note
    assert (
        request_draft(world_with(editable=EDITABLE, bypasses_rules=True), forge, SCALED).state == "PROPOSED"
    )
    assert forge.writes == []


@pytest.mark.matrix("kind")
@pytest.mark.parametrize("kind", KINDS)
def test_the_configured_prefixes_name_the_branch_and_the_commit(world_with, forge):
    forge.name_rules = {"branch": "^ops/", "commit": "^chore: "}
    world = world_with(editable=EDITABLE, branch_prefix="ops/", commit_prefix="chore: ")
    change = world.carry_out(request_draft(world, forge, SCALED))
    assert change.state == "SUCCEEDED", change.note
    assert forge.commits[forge.branches[f"ops/{change.digest[:16]}"]].message == "chore: Tune the shop"


def test_only_the_configured_branch_prefix_may_be_written():
    body = {"ref": "refs/heads/interlock/0123456789abcdef", "sha": "a" * 40}
    with pytest.raises(NotSent):
        require_permitted_forge_request(
            "github", [REPOSITORY], "POST", f"/repos/{REPOSITORY}/git/refs", body, branch_prefix="ops/"
        )


@pytest.mark.parametrize("kind", ["github"])
def test_a_rule_violation_at_the_push_is_a_clear_failure(world, forge):
    refusal = Reply.of({"errors": [{"type": "BRANCH_PROTECTION_RULE_VIOLATION", "message": "Protected"}]})
    forge.around = lambda request, write: refusal if request.path.endswith("/graphql") else write()
    change = world.carry_out(request_draft(world, forge, SCALED))
    assert change.state == "FAILED"
    assert "refused POST /graphql: Protected" in f"{change.note} {change.outcome}"


def request_revert(world, forge, base, head, new_texts):
    files = [build_draft(forge.files(), {path: text}).files[0] for path, text in new_texts.items()]
    draft = Draft(
        repository=f"http://git.example/{REPOSITORY}.git",
        files=tuple(files),
        reverts=RevertedRange(base=base, head=head),
    )
    return request_draft(world, forge, SCALED, draft=draft.model_dump(mode="json"))


@pytest.mark.matrix("kind")
@pytest.mark.parametrize("kind", KINDS)
def test_an_exact_revert_may_exceed_the_file_limit(world, forge):
    old_texts = dict.fromkeys(PAGES, "old\n")
    base = forge.push(old_texts)
    head = forge.push(dict.fromkeys(PAGES, "new\n"))
    forge.push({"README.md": "Later\n"})
    change = request_revert(world, forge, base, head, old_texts)
    assert change.state == "PROPOSED", change.note
    assert all(path in change.card.render_text() for path in PAGES)
    assert world.carry_out(change).state == "SUCCEEDED"


def test_a_claimed_revert_is_verified(world, forge):
    old_texts = dict.fromkeys(PAGES, "old\n")
    base = forge.push(old_texts)
    head = forge.push(dict.fromkeys(PAGES, "new\n"))
    for extra_texts in ({PAGES[0]: "other\n"}, SCALED):
        assert (
            "not the exact revert" in request_revert(world, forge, base, head, old_texts | extra_texts).note
        )
    forge.branches["side"] = head
    planted_texts = dict.fromkeys(PAGES, "planted\n")
    side_commit = forge.push(planted_texts, "side")
    assert "not among the last" in request_revert(world, forge, side_commit, head, planted_texts).note
    with pytest.raises(ValueError, match="at most 40 files"):
        build_draft(forge.files(), old_texts)


@pytest.mark.parametrize("kind", ["github", "gitlab"])
def test_a_rule_that_cannot_be_read_is_left_to_the_forge(world, forge):
    forge.name_rules = {"commit": "(?!wip)"}
    assert request_draft(world, forge, SCALED).state == "PROPOSED"
