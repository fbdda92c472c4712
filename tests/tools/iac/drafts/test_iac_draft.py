"""Edits of redacted text give exact bytes, and the real `git apply` accepts their patch."""

from __future__ import annotations

import os
import random
import re
from subprocess import CalledProcessError

import pytest

from interlock.core.drafts.model import Draft, DraftFile, Hunk, apply_draft
from interlock.core.errors import BadInput, NotFound
from interlock.core.redaction import Redactor
from tests.support.git_files import commit_files, run_git
from tests.tools.iac.drafts.conftest import build_edit

pytestmark = pytest.mark.system
SECRET = "Kq7-horse-Battery91"
SETTINGS = f"name: café\nsize: 1\npassword: {SECRET} # old\n\nport: 80\nlimit: 1\n"
MARKER = re.findall("<secret.*>", Redactor().clean_text(SETTINGS))[0]


def test_a_patch_keeps_the_untouched_bytes_of_a_windows_file(open_drafts, repository):
    content = "\ufeffname: café\r\nsize: 1\r\n"
    draft_change = open_drafts({"app.yaml": content, "old.yaml": content})
    edit = build_edit("infra/app.yaml", "1", "2\nzone: ü")
    report = draft_change(
        edits=[edit], delete=["old.yaml"], add=[{"path": "docs/new page.md", "text": "# New"}]
    )
    assert (repository / "app.yaml").read_bytes() == content.encode()
    run_git(repository, "apply", stdin=report.patch)
    assert (repository / "app.yaml").read_bytes() == content.replace("1", "2\r\nzone: ü").encode()
    assert (repository / "docs/new page.md").read_text() == "# New"
    assert not (repository / "old.yaml").exists()


def test_a_draft_that_changes_the_line_of_a_secret_has_no_patch(open_drafts):
    draft_change = open_drafts({"app.yaml": SETTINGS})
    for args in ({"delete": ["app.yaml"]}, {"edits": [build_edit("app.yaml", "# old", "# new")]}):
        report = draft_change(**args)
        assert report.preview.files
        assert not report.patch
        assert SECRET not in report.model_dump_json()


def test_a_draft_without_a_patch_keeps_its_preview_and_its_pull_request(open_drafts):
    draft_change = open_drafts({"app.yaml": f"staging:\n  size: 1\n  password: {SECRET}\n"})
    report = draft_change(edits=[build_edit("app.yaml", "size: 1", "size: 2")])
    assert "+  size: 2" in report.preview.files[0].diff
    assert not report.patch and not report.notes


@pytest.mark.parametrize("line_count", [30, 20_000])
@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
def test_a_patch_fits_one_version_and_one_message_and_the_diff_stays_short(
    open_drafts, repository, line_count, line_end
):
    text = "".join(f"limit_{number}: 2{line_end}" for number in range(line_count))
    report = open_drafts({"app.txt": text})(edits=[build_edit("app.txt", "_9: 2", "_9: 0")])
    assert report.preview.files[0].diff.startswith("@@ -7,7 +7,7 @@")
    assert len(report.patch) < 1_000
    for later_text in (f"a: 1{line_end}{text}", f"{text}a: 1{line_end}", text.replace("_25: 2", "_25: 3")):
        (repository / "app.txt").write_bytes(later_text.encode())
        with pytest.raises(CalledProcessError):
            run_git(repository, "apply", stdin=report.patch)
    (repository / "app.txt").write_bytes(text.encode())
    run_git(repository, "apply", stdin=report.patch)
    assert (repository / "app.txt").read_bytes() == text.replace("_9: 2", "_9: 0").encode()


def test_random_edits_give_the_same_text_as_a_plain_replacement(open_drafts, repository):
    generator = random.Random(1)
    pieces = ["a", "é ", "\n", "\n", "b\n", "-- c\n"]
    files = {f"{number}.md": "".join(generator.choices(pieces, k=80)) for number in range(40)}
    edits = [
        build_edit(
            path,
            text[generator.randrange(70) :][:3],
            "".join(generator.choices(pieces, k=3)) + "x",
            every=True,
        )
        for path, text in files.items()
    ]
    run_git(repository, "apply", "--whitespace=nowarn", stdin=open_drafts(files)(edits=edits).patch)
    for edit in edits:
        assert (repository / edit["path"]).read_text() == files[edit["path"]].replace(
            edit["old"], edit["new"]
        )


def test_a_wrong_edit_is_refused_with_its_correction(open_drafts):
    draft_change = open_drafts({"app.yaml": SETTINGS, "wide.yaml": "a: 1\n".encode("utf-16")})
    for edits, message in [
        ([build_edit("app.yaml", "port:  80", "port: 81")], "from line 5:\nport: 80"),
        ([build_edit("app.yaml", ": 1", ": 2")], "lines 2, 6"),
        ([build_edit("apps.yaml", "a", "b")], "did you mean 'infra/app.yaml'"),
        ([build_edit("app.yaml", "80", "80")], "does not change"),
        ([build_edit("app.yaml", "80", "81"), build_edit("app.yaml", "port: 80", "x: 1")], "overlap"),
        ([build_edit("app.yaml", "80", MARKER)], "marker cannot be written"),
        ([build_edit("app.yaml", "<secret", "x")], "cuts into hidden text"),
        ([build_edit("app.yaml", "\npassword: ", "\ncolour: ")], "uncover a secret"),
        ([build_edit("app.yaml", "port: 80", "db_password: Zx8-other-Staple44")], "looks like a secret"),
        ([build_edit("wide.yaml", "1", "2")], "not UTF-8"),
    ]:
        with pytest.raises(BadInput) as refusal:
            draft_change(edits=edits)
        assert message in f"{refusal.value.message} {refusal.value.hint}"
    assert (
        "+limit: 2"
        in draft_change(edits=[build_edit("app.yaml", ": 1", ": 2", line=6)]).preview.files[0].diff
    )


def test_no_path_leaves_what_the_source_shares(open_drafts, repository):
    draft_change = open_drafts({"app.yaml": "a: 1\n", "private/pay.md": "x\n"}, exclude=("private/",))
    (repository / "link").symlink_to("private")
    for path in (
        "../x",
        "/x",
        "a/../x",
        ".GIT/config",
        "private/x.md",
        "link/x.md",
        "APP.yaml",
        "app.yaml/x",
    ):
        with pytest.raises(BadInput):
            draft_change(add=[{"path": path, "text": "x"}])
    for path in ("private/pay.md", "link/pay.md"):
        with pytest.raises(BadInput):
            draft_change(delete=[path])
    assert draft_change(add=[{"path": ".github/workflows/ci.yml", "text": "a: 1\n"}]).notes


def test_an_oversized_draft_is_refused(open_drafts):
    draft_change = open_drafts({"page.md": "a\n" * 400})
    for args in (
        {"add": [{"path": "big.md", "text": "x" * 10_000_000}]},
        {"delete": [f"{number}.md" for number in range(41)]},
        {"edits": [build_edit("page.md", "a", "x" * 90_000, every=True)]},
    ):
        with pytest.raises(BadInput, match=r"at most|too much"):
            draft_change(**args)


def test_the_patch_of_a_subfolder_applies_at_the_root(open_drafts, repository):
    report = open_drafts({"docs/page.md": "old\n"}, folder="docs")(
        edits=[build_edit("page.md", "old", "new")]
    )
    run_git(repository, "apply", stdin=report.patch)
    assert (repository / "docs/page.md").read_text() == "new\n"
    assert report.preview.is_complete


def test_a_revert_keeps_later_changes_and_refuses_conflicts(open_drafts, repository):
    plain_text = "size: 1\n\nport: 80\n"
    draft_change = open_drafts({"app.yaml": plain_text, "old.md": "page\n"})
    merged_text = plain_text.replace("80", "81")
    commit_files(repository, {"app.yaml": merged_text, "old.md": None, "new.md": "page\n"}, "Move (#412)")
    commit_files(repository, {"app.yaml": "zone: a\n" + merged_text}, "Follow up on #412 (#4120)")
    run_git(repository, "apply", stdin=draft_change(revert="#412").patch)
    assert (repository / "app.yaml").read_text() == "zone: a\n" + plain_text
    assert [file.name for file in repository.glob("*.md")] == ["old.md"]
    commit_files(repository, {"app.yaml": "zone: a\n" + SETTINGS})
    commit_files(repository, {"app.yaml": "zone: b\n"})
    with pytest.raises(BadInput, match="changed again later"):
        draft_change(revert="#4120")
    with pytest.raises(BadInput, match="restore a secret"):
        draft_change(revert="HEAD")
    with pytest.raises(NotFound):
        draft_change(revert="#41")


def test_a_revert_that_the_copy_lacks_says_when_the_copy_was_fetched(open_drafts, repository):
    draft_change = open_drafts({"app.yaml": SETTINGS})
    run_git(repository, "fetch", "-q", ".")
    os.utime(repository / ".git/FETCH_HEAD", (0, 60))
    with pytest.raises(NotFound, match="may be behind: it was fetched at 1970-01-01T00:01:00Z"):
        draft_change(revert="#3")


def test_a_draft_applies_only_to_the_bytes_that_it_was_made_for():
    draft = Draft(
        repository="infra", files=[DraftFile.from_hunks("a", b"1 2", [Hunk(start=0, end=1, text="3")])]
    )
    assert apply_draft(draft, {"a": b"1 2"}) == {"a": b"3 2"}
    with pytest.raises(BadInput, match="has changed"):
        apply_draft(draft, {"a": b"4 2"})
