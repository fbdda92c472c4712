"""A result says what it covers, and what to do next."""

from __future__ import annotations

from pathlib import Path

import pytest

from interlock.surfaces.cli.options import RuntimeOptions
from interlock.surfaces.mcp.reads import build_evidence_reply
from tests.support.git_files import commit_files

pytestmark = pytest.mark.system
DATABASE = 'resource "aws_db_instance" "orders" {\n  backup_retention_period = %s\n}\n'
MODULE_CALL = 'module "db" {\n  source = "../modules/db"\n  backup_retention_period = %s\n}\n'
EXAMPLE_ROOTS = 'rendering: {roots: [{match: "examples/{name}", folder: "examples/{name}"}]}\n'


@pytest.fixture
def review_edit(interlock, tmp_path, monkeypatch):
    def review_files(old_files, new_files):
        clone = tmp_path / "infra"
        commit_files(clone, old_files)
        commit_files(clone, new_files)
        monkeypatch.chdir(clone)
        return interlock("review", "HEAD^..HEAD", "--code-only").out

    return review_files


@pytest.mark.parametrize("command", ["ask", "search"])
def test_shipped_runbooks_come_with_a_hint_until_a_folder_is_connected(interlock, command):
    question = "what do I do when a persistent volume is filling up?"
    Path("pages").mkdir()
    Path("pages/volume.md").write_text("# Persistent volume filling up\n\n1. Resize it.\n")
    assert "--knowledge ." in interlock(command, question).err
    assert "--knowledge ." not in interlock(command, "--knowledge", "pages", question).err


def test_a_skipped_example_names_the_setting_that_gets_it_reviewed(review_edit):
    old_files = {"examples/full/main.tf": DATABASE % 1}
    new_files = {"examples/full/main.tf": DATABASE % 0}
    text = review_edit(old_files, new_files)
    assert "examples/ do not count as deployed" in text
    assert "interlock manual guides/code" in text
    text = review_edit({**old_files, "interlock.yaml": EXAMPLE_ROOTS}, new_files)
    assert "alone: stop" in text
    assert "next:" not in text


@pytest.mark.parametrize("inner_value", ["var.backup_retention_period", "7"])
def test_a_harmful_argument_of_a_module_gives_one_stop(review_edit, inner_value):
    module_code = 'variable "backup_retention_period" {}\n' + DATABASE % inner_value
    old_files = {"prod/main.tf": MODULE_CALL % 1, "modules/db/main.tf": module_code}
    text = review_edit(old_files, {"prod/main.tf": MODULE_CALL % 0})
    assert text.count("\nstop") == 1


def test_a_broken_file_is_labelled_as_a_stop(review_edit):
    text = review_edit({"prod/main.tf": DATABASE % 1}, {"prod/main.tf": "resource {{"})
    assert "\nstop: " in text
    assert "\nwarning: " not in text


def test_a_log_file_keeps_its_times(interlock):
    Path("app.log").write_text("2025-01-01T10:00:07Z INFO up\n")
    assert "10:00:07" in interlock("logs", "app.log").out


def test_the_manual_prefers_the_guide(interlock):
    assert interlock("manual", "reviews") == interlock("manual", "guides/reviews")


@pytest.mark.usefixtures("interlock")
def test_a_diagnosis_without_sources_counts_no_passed_checks():
    options = RuntimeOptions(config=None, replay=None, cluster_url=None, knowledge=())
    with options.open_runtime() as runtime:
        diagnosis = runtime.call_tool("diagnose", {"namespace": "shop"})
    text = build_evidence_reply(diagnosis, {}).text
    assert text.count("Nothing could be concluded") == 1
    assert "found nothing" not in text
