"""Which files of a folder are listed, with real Git repositories."""

import pytest

from interlock.index.folder import walk_source_files
from tests.support.git_files import commit_files, run_git


def write_files(folder, *paths):
    for path in paths:
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text("text\n")


def list_paths(folder):
    warnings = []
    paths = {file.path for file in walk_source_files(folder, warnings)}
    assert not warnings
    return paths - {".gitignore"}


@pytest.fixture
def clone(tmp_path):
    folder = tmp_path / "clone"
    folder.mkdir()
    commit_files(folder, {"docs/page.md": "text\n", "docs/tracked.env": "text\n"})
    commit_files(folder, {".gitignore": "*.env\nbuild/\nsynced/*\n"})
    return folder


def test_only_untracked_ignored_files_are_left_out(clone):
    write_files(clone, ".env", "docs/ä [1].env", "build/a/b.md", "new/a/page.md", "new/a/.env", "only/a/.env")
    assert list_paths(clone) == {"docs/page.md", "docs/tracked.env", "new/a/page.md"}
    assert list_paths(clone / "docs") == {"page.md", "tracked.env"}
    assert list_paths(clone / "new/a") == {"page.md"}
    assert list_paths(clone / "only") == list_paths(clone / "only/a") == set()


def test_the_excludes_of_the_clone_and_of_the_person_apply(clone, tmp_path, monkeypatch):
    write_files(clone, "docs/own.md", "docs/global.md")
    (clone / ".git/info").mkdir(exist_ok=True)
    (clone / ".git/info/exclude").write_text("own.md\n")
    (tmp_path / "excludes").write_text("global.md\n")
    (tmp_path / "config").write_text(f"[core]\nexcludesFile = {tmp_path / 'excludes'}\n")
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", str(tmp_path / "config"))
    assert list_paths(clone / "docs") == {"page.md", "tracked.env"}


@pytest.mark.parametrize("folder", ["build", "build/wiki/pages", "synced"])
def test_a_source_that_is_ignored_as_a_whole_is_read(clone, folder):
    write_files(clone / folder, "a/page.md")
    assert list_paths(clone / folder) == {"a/page.md"}
    assert not list(walk_source_files(clone, [], folder=folder))


def test_a_clone_that_ignores_all_but_some_files_is_not_read_whole(clone):
    commit_files(clone, {".gitignore": "*\n!*/\n!*.md\n!.gitignore\n"})
    write_files(clone, "docs/private.txt")
    assert list_paths(clone / "docs") == {"page.md", "tracked.env"}


def test_nested_clones_submodules_and_worktrees_have_their_own_rules(clone, tmp_path):
    run_git(clone, "worktree", "add", str(tmp_path / "worktree"))
    run_git(
        tmp_path / "worktree", "-c", "protocol.file.allow=always", "submodule", "add", str(clone), "module"
    )
    for name in ("nested", "build"):
        run_git(clone, "clone", ".", name)
    folders = ("clone", "clone/nested", "worktree", "worktree/module")
    write_files(tmp_path, *(f"{folder}/.env" for folder in folders), "plain.env")
    assert {path for path in list_paths(tmp_path) if path.endswith(".env")} == {
        "plain.env",
        *(f"{folder}/docs/tracked.env" for folder in folders),
    }


def test_a_fetched_commit_is_read_whole_although_the_cache_lies_in_a_clone(clone):
    write_files(clone, "cache/repository.git/HEAD", "cache/trees/abc/tracked.env")
    assert list_paths(clone / "cache/trees/abc") == {"tracked.env"}


def test_a_copy_without_its_repository_is_a_plain_folder(tmp_path):
    write_files(tmp_path, "page.md")
    (tmp_path / ".git").write_text("gitdir: /missing/worktrees/copy\n")
    assert "page.md" in list_paths(tmp_path)


def test_nothing_is_read_if_git_cannot_answer(clone):
    (clone / ".git/index").write_text("damaged")
    warnings = []
    assert not list(walk_source_files(clone, warnings))
    assert [warning.path for warning in warnings] == ["."]


def test_the_configuration_of_a_clone_starts_no_program(clone, tmp_path):
    command = f"touch {tmp_path / 'started'}"
    for key in ("core.fsmonitor", "core.pager", "pager.ls-files", "filter.own.clean"):
        run_git(clone, "config", key, command)
    (clone / ".gitattributes").write_text("* filter=own\n")
    write_files(clone, "docs/page.md", "build/page.md")
    assert list_paths(clone / "docs") == {"page.md", "tracked.env"}
    assert list_paths(clone / "build") == {"page.md"}
    assert not (tmp_path / "started").exists()
