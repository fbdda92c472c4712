"""What people type first gives the same result as the long form with flags."""

from __future__ import annotations

import gzip
import json
import os
import random
import re
import shlex
from datetime import UTC, datetime
from pathlib import Path

import pytest

from tests.support.git_files import commit_files, run_git

pytestmark = pytest.mark.system
PRIVATE_DATABASE = 'resource "aws_db_instance" "orders" {\n  publicly_accessible = false\n}\n'
PUBLIC_DATABASE = PRIVATE_DATABASE.replace("false", "true")
EXCLUSION = "knowledge: {sources: [{path: ., exclude: ['cloud/**']}]}\n"
GATE = ("--json", "--fail-on", "public")


@pytest.fixture
def clone(interlock, tmp_path, monkeypatch):
    folder = tmp_path / "infra"
    commit_files(folder, {"cloud/main.tf": PRIVATE_DATABASE, "dns/main.tf": "locals {}\n"})
    monkeypatch.chdir(folder)
    monkeypatch.delenv("GITHUB_BASE_REF", raising=False)
    with Path(os.devnull).open() as no_input:
        monkeypatch.setattr("sys.stdin", no_input)
        yield folder


def edit_work_tree(clone):
    (clone / "cloud/main.tf").write_text(PUBLIC_DATABASE)
    (clone / "dns/main.tf").write_text("# Zones\nlocals {}\n")


def commit_on_main(clone):
    commit_files(clone, {"cloud/main.tf": PUBLIC_DATABASE})


def commit_on_branch(clone):
    run_git(clone, "switch", "-qc", "change")
    commit_files(clone, {"cloud/main.tf": PUBLIC_DATABASE})
    commit_files(clone, {"README.md": "# Infra\n"})


@pytest.mark.parametrize(
    ("make_change", "long_form", "short_forms"),
    [
        (edit_work_tree, "--work-tree", ["", "main.tf", "../dns/main.tf"]),
        (commit_on_branch, "main..", ["", "main.tf"]),
        (commit_on_branch, "main..HEAD", ["change"]),
        (commit_on_main, "HEAD^..HEAD", ["", "HEAD", "@"]),
    ],
)
def test_a_short_review_in_a_subfolder_equals_the_long_one(
    interlock, clone, monkeypatch, make_change, long_form, short_forms
):
    make_change(clone)
    long_review = json.loads(interlock("review", long_form, "--code-only", *GATE).out)
    monkeypatch.chdir(clone / "cloud")
    for short_form in short_forms:
        result = interlock("review", *short_form.split(), *GATE)
        assert result.code == 5, result
        assert json.loads(result.out) | {"title": ""} == long_review | {"title": ""}
    printed_arguments = re.search(r"`interlock (.*?)`", result.err)[1]
    assert interlock(*shlex.split(printed_arguments), *GATE).out == result.out


@pytest.mark.parametrize("name", ["README.md", "notes.txt"])
def test_an_unrelated_edit_hides_no_commit_of_the_branch(interlock, clone, name):
    commit_on_branch(clone)
    (clone / name).write_text("Ask about the zones.\n")
    assert interlock("review", *GATE).code == 5


def test_an_unknown_default_branch_hides_no_commit(interlock, clone):
    run_git(clone, "branch", "-m", "trunk")
    commit_on_branch(clone)
    result = interlock("review", *GATE)
    assert result.code == 2
    assert "--base BRANCH" in result.err
    assert interlock("review", "--base", "trunk", *GATE).code == 5


def test_edits_that_undo_the_branch_leave_no_change(interlock, clone):
    run_git(clone, "switch", "-qc", "change")
    commit_files(clone, {"cloud/main.tf": PUBLIC_DATABASE})
    (clone / "cloud/main.tf").write_text(PRIVATE_DATABASE)
    assert "found no change" in interlock("review", *GATE).err


def test_a_named_file_that_git_ignores_is_not_called_unchanged(interlock, clone):
    commit_files(clone, {".gitignore": "*.tfvars\n"})
    (clone / "cloud/own.tfvars").write_text("size = 1\n")
    result = interlock("review", "cloud/own.tfvars", *GATE)
    assert result.code == 2
    assert "Git ignores cloud/own.tfvars" in result.err


def test_a_review_of_the_wrong_thing_names_the_right_command(interlock, clone):
    commit_on_branch(clone)
    run_git(clone, "switch", "-q", "main")
    hint_by_argument = {
        "change": "git switch --detach change",
        "master..HEAD": "no branch or commit master",
        "cloud/mian.tf": "cloud/mian.tf does not exist",
        ".": "`interlock review` without a folder",
    }
    for argument, hint in hint_by_argument.items():
        assert hint in interlock("review", argument).err
    assert "No change was compared" in interlock("review", "cloud").out.splitlines()[0]


def test_a_short_review_takes_no_settings_from_the_branch(interlock, clone):
    run_git(clone, "switch", "-qc", "change")
    commit_files(clone, {"interlock.yaml": EXCLUSION})
    edit_work_tree(clone)
    result = interlock("review", *GATE)
    assert result.code == 5
    assert "`interlock review main.. --code-only`" in result.err
    commit_files(clone, {})
    assert interlock("review", "HEAD", *GATE).code == 5


def test_a_failed_plan_never_becomes_a_review_of_the_clone(interlock, clone, monkeypatch):
    commit_on_main(clone)
    run_git(clone, "tag", "missing.json")
    for name in ("plan.json", "tfplan"):
        (clone / name).write_text("Error: no credentials\n")
    for name in ("plan.json", "tfplan", "missing.json", "", "-"):
        assert interlock("review", name).code == 2
    read_end, write_end = os.pipe()
    os.close(write_end)
    with os.fdopen(read_end) as empty_pipe:
        monkeypatch.setattr("sys.stdin", empty_pipe)
        assert interlock("review").code == 2


@pytest.mark.parametrize("arguments", [[], ["HEAD"], ["cloud/main.tf"]])
def test_a_review_without_a_change_is_no_pass(interlock, clone, arguments):
    result = interlock("review", *arguments)
    assert result.code == 2
    assert "interlock review DIR" in result.err


def test_uncommitted_settings_neither_stop_nor_steer_a_review(interlock, clone):
    edit_work_tree(clone)
    (clone / "interlock.yaml").write_text(EXCLUSION)
    result = interlock("review", "--work-tree", "--json")
    review = json.loads(result.out)
    assert review["coverage"]["is_code_only"]
    assert "public" in [finding["rule"] for finding in review["checks"]["findings"]]
    assert "interlock config trust" in result.err
    for options in (GATE, ["--markdown"], ["--advice"]):
        assert interlock("review", "--work-tree", *options).code == 2


def list_messages(result):
    assert result.code == 0, result
    return [json.loads(line)["message"] for line in result.out.splitlines()]


def test_old_log_files_give_the_same_lines_however_they_are_saved(interlock, tmp_path):
    seeded = random.Random(1)
    lines = [f"2019-03-02T10:00:{second:02}Z ERROR café {seeded.randrange(99)}\n" for second in range(30)]
    Path("whole.log").write_text("".join(lines))
    Path("app.log.2.gz").write_bytes(gzip.compress("".join(lines[:10]).encode()))
    Path("app [1].log").write_text("".join(lines[10:20]), encoding="utf-16", newline="\r\n")
    Path("target").write_text("".join(lines[20:]))
    Path("link.log").symlink_to("target")
    os.utime("app.log.2.gz", (1_551_600_000, 1_551_600_000))
    messages = list_messages(interlock("logs", "whole.log", "--json"))
    assert len(messages) == len(lines)
    assert list_messages(interlock("logs", "link.log", "app [1].log", "app.log.2.gz", "--json")) == messages
    assert "30" in interlock("logs", "whole.log", "--since", "1h").err


def test_a_named_log_file_equals_a_configured_one(interlock):
    now = datetime.now(UTC).isoformat()
    Path("app.log").write_text(f"{now} ERROR login failed password=hunter2hunter2\n{now} INFO started\n")
    Path("files.yaml").write_text("logs: {sources: {app: {kind: files, paths: [app.log]}}}")
    messages = list_messages(interlock("logs", "app.log", "--level", "error", "--json"))
    assert messages == list_messages(
        interlock("logs", "--config", "files.yaml", "--level", "error", "--json")
    )
    assert "hunter2" not in messages[0]
    assert interlock("logs", "app.log", "missing.log").code == 2
    Path("app.log.xz").touch()
    assert "unpack" in interlock("logs", "app.log.xz").err


def test_a_file_does_not_take_the_name_of_a_workload(interlock):
    earlier_result = interlock("logs", "checkout")
    Path("checkout").write_text("a program\n")
    result = interlock("logs", "checkout")
    assert (result.code, result.out) == (earlier_result.code, earlier_result.out)
    assert "./checkout" in result.err


def test_the_demo_prints_an_approval_that_names_a_forgotten_flag(interlock):
    command = re.search(r"interlock (approve .*)", interlock("demo").out)[1]
    change_id = shlex.split(command)[2]
    assert "add --demo" in interlock("approve", change_id).err
    assert "add --demo" in interlock(*shlex.split(command.replace("--demo", ""))).err


@pytest.mark.parametrize(("line_end", "exit_code"), [("\n", 0), ("\r\n", 0), ("\r", 6)])
def test_a_log_with_only_carriage_returns_is_no_all_clear(interlock, line_end, exit_code):
    text = "2025-01-01T10:00:07Z INFO up\n2025-01-01T10:00:08Z ERROR down\n"
    Path("app.log").write_text(text, newline=line_end)
    result = interlock("logs", "app.log", "--level", "error")
    assert result.code == exit_code
    assert ("carriage return" if exit_code else "down") in result.out + result.err
