"""What a newcomer meets first: a clone without settings, and the answers without a language model."""

import json
from pathlib import Path

import pytest

from tests.support.git_files import commit_files

pytestmark = pytest.mark.system

FILES = {
    "apps/prod/kustomization.yaml": "resources: [api.yaml]\n",
    "apps/prod/api.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: api}\ndata: {limpet: '3'}\n",
    "alerts/ledger.md": "# Restore the ledger\n\nLoad the limpet.\n",
}


@pytest.fixture
def clone(interlock, tmp_path, monkeypatch):
    commit_files(tmp_path / "infra", FILES)
    monkeypatch.chdir(tmp_path / "infra/apps")
    return tmp_path / "infra"


@pytest.mark.parametrize("command", ["search", "values"])
def test_a_clone_without_settings_is_read_as_if_it_were_named(interlock, clone, command):
    done = interlock(command, "limpet")
    assert (done.code, done.out) == (0, interlock(command, "limpet", "--knowledge", str(clone)).out)


def test_settings_keep_the_clone_out(interlock, clone):
    assert "ledger.md" in interlock("search", "limpet").out
    (clone / "interlock.yaml").write_text("knowledge: {sources: [{path: ., exclude: [alerts]}]}\n")
    assert "ledger.md" not in interlock("search", "limpet").out


def test_a_home_folder_is_not_read_as_a_clone(interlock, clone, monkeypatch):
    monkeypatch.setenv("HOME", str(clone))
    assert "ledger.md" not in interlock("search", "limpet").out


def test_unread_pictures_are_counted_in_one_line(interlock, clone):
    commit_files(clone, {f"alerts/{number}.png": b"\x89PNG\r\n\x1a\n" + bytes(64) for number in range(9)})
    lines = interlock("doctor", "--knowledge", str(clone)).out.splitlines()
    (line,) = (line for line in lines if ".png" in line)
    assert "7 more" in line


@pytest.mark.parametrize(
    ("text", "has_tab"),
    [("serve:\n\tport: 1\n", True), ("serve:\n  a: 1\n\tb: 1\n", True), ("serve: [\n", False)],
)
def test_a_tab_in_the_settings_is_named(interlock, text, has_tab):
    Path("interlock.yaml").write_text(text)
    assert ("the line has a tab" in interlock("config", "check").err) == has_tab


def test_a_triage_answers_with_the_missing_namespace(interlock):
    Path("alert.json").write_text(json.dumps([{"labels": {"alertname": "Slow", "namespace": "lantern"}}]))
    answer = interlock("triage", "alert.json", "--replay", "demo", "--full").out
    assert "no namespace 'lantern'" in answer
    assert "Ruled out" not in answer


def test_the_demo_says_once_that_no_model_read_the_question(interlock):
    question = "is acquirer healthy?"
    answer = " ".join(interlock("ask", "--demo", question).out.rpartition(question)[2].split())
    assert answer.startswith("97 % of payments in arcades-api have been declined")
    assert answer.lower().count("no language model") == 1 and "healthy" not in answer
