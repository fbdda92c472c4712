"""Patches keep line ends and modes in real clones, and an edit lands only where it was asked for."""

from __future__ import annotations

import os

import pytest

from interlock.core.errors import BadInput
from tests.support.git_files import commit_files, run_git
from tests.tools.iac.drafts.conftest import build_edit

pytestmark = pytest.mark.system
SCRIPT = "#!/bin/sh\necho rotated\n"


def test_a_line_that_contradicts_the_only_match_is_refused(open_drafts):
    draft_change = open_drafts({"page.md": "size 10\na\nb\nsize 20\n"})
    with pytest.raises(BadInput, match="at line 1, not at line 4"):
        draft_change(edits=[build_edit("page.md", "size 1", "size 3", line=4)])
    assert draft_change(edits=[build_edit("page.md", "size 1", "size 3", line=1)]).patch


@pytest.mark.parametrize(
    "args",
    [
        {"edits": [build_edit("values.yaml", "", "size: 1\n")]},
        {"add": [{"path": "values.yaml", "text": "size: 1\n"}]},
    ],
)
def test_an_empty_file_is_filled(open_drafts, repository, args):
    run_git(repository, "apply", stdin=open_drafts({"values.yaml": ""})(**args).patch)
    assert (repository / "values.yaml").read_text() == "size: 1\n"


def test_an_empty_old_text_is_refused_in_a_file_with_text(open_drafts):
    with pytest.raises(BadInput, match="is not empty"):
        open_drafts({"page.md": "a\n"})(edits=[build_edit("page.md", "", "b", every=True)])


@pytest.mark.parametrize("attributes", ["", "*.md text eol=crlf\n"], ids=["autocrlf", "eol"])
@pytest.mark.parametrize("line_count", [1, 2_000])
def test_a_patch_applies_where_git_converts_line_ends(open_drafts, repository, attributes, line_count):
    files = {"page.md": "Wait 5\n" + "Done\n" * line_count, "old.md": "a\n", "plain.md": "a\nb\n"}
    draft_change = open_drafts({**files, ".gitattributes": attributes})
    commit_files(repository, {"plain.md": "a\nc\n"})
    run_git(repository, "config", "core.autocrlf", "false" if attributes else "true")
    for path in files:
        (repository / path).unlink()
    run_git(repository, "checkout", "-q", ".")
    report = draft_change(revert="HEAD", edits=[build_edit("page.md", "5", "9\nRetry")], delete=["old.md"])
    run_git(repository, "apply", stdin=report.patch)
    assert (repository / "page.md").read_bytes().startswith(b"Wait 9\r\nRetry\r\nDone\r\n")
    assert (repository / "plain.md").read_bytes() == b"a\r\nb\r\n"
    assert not (repository / "old.md").exists()


@pytest.fixture
def draft_script(open_drafts, repository):
    draft_change = open_drafts({"rotate.sh": SCRIPT, "page.md": "a\n"})
    (repository / "rotate.sh").chmod(0o755)
    commit_files(repository, {})
    return draft_change


@pytest.mark.parametrize("later_text", [None, SCRIPT, f"{SCRIPT}exit\n"], ids=["deleted", "mode", "both"])
def test_a_revert_restores_the_mode(draft_script, repository, later_text):
    (repository / "rotate.sh").chmod(0o644)
    commit_files(repository, {"rotate.sh": later_text})
    run_git(repository, "apply", stdin=draft_script(revert="HEAD").patch)
    assert (repository / "rotate.sh").read_text() == SCRIPT
    assert os.access(repository / "rotate.sh", os.X_OK)


def test_a_moved_script_stays_executable(draft_script, repository):
    new_files = [{"path": "bin/turn.sh", "text": SCRIPT}, {"path": "new.md", "text": "b\n"}]
    run_git(repository, "apply", stdin=draft_script(delete=["rotate.sh"], add=new_files).patch)
    assert os.access(repository / "bin/turn.sh", os.X_OK)
    assert not os.access(repository / "new.md", os.X_OK)


def test_only_an_exact_revert_may_have_more_than_forty_files(open_drafts, repository):
    paths = [f"{number}.md" for number in range(78)]
    draft_change = open_drafts(dict.fromkeys(paths, "old\n"))
    commit_files(repository, dict.fromkeys(paths, "new\n"))
    report = draft_change(revert="HEAD")
    assert len(report.preview.files) == len(paths)
    run_git(repository, "apply", "--check", stdin=report.patch)
    with pytest.raises(BadInput, match="unless it is an exact revert"):
        draft_change(revert="HEAD", add=[{"path": "new.md", "text": "a"}])
