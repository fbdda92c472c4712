"""`interlock init` writes settings that work from what it finds, without secrets and never over a file unasked."""

from __future__ import annotations

import io
import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from interlock.core.settings import load_settings
from tests.fakes.http_service import Reply, served

Interlock = Callable[..., Any]
KEY, TOKEN = "sk-ant-" + "k" * 30, "cluster-token-" + "t" * 20
ARN = "arn:aws:eks:eu-west-1:123456789012:cluster/Prod"
ODD = 'no: "x" #\ny'


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


@pytest.fixture
def machine(interlock: Interlock, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """A home with three contexts, a model key, runbooks and Terraform code."""
    for name in (
        "docs/runbooks/db/down.md",
        "infra/prod/main.tf",
        "infra/prod/mod/a.tf",
        ".git/x.tf",
        "playbooks/a.yml",
    ):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("# a\n")
    monkeypatch.setenv("ANTHROPIC_API_KEY", KEY)
    with served(lambda _: Reply.of({"gitVersion": "v1.33.0"})) as url:
        config = {
            "current-context": ARN,
            "clusters": [{"name": "c", "cluster": {"server": url}}],
            "users": [
                {"name": "u", "user": {"token": TOKEN}},
                {"name": "p", "user": {"exec": {"command": "own-login"}}},
            ],
            "contexts": [
                {"name": name, "context": {"cluster": "c", "user": user}}
                for name, user in ((ODD, "p"), (ARN, "u"), ("gke_shop_europe-west1_prod", "u"))
            ],
        }
        (tmp_path / ".kube").mkdir()
        (tmp_path / ".kube" / "config").write_text(json.dumps(config))
        yield tmp_path


def test_without_a_terminal_it_takes_the_current_cluster_the_folders_and_no_hosted_model(
    interlock: Interlock, machine: Path
) -> None:
    done = interlock("init")
    text = (machine / "interlock.yaml").read_text()
    assert done.code == 0 and "cluster: prod answers, version v1.33.0" in done.out
    assert yaml.safe_load(text) == {
        "clusters": {"default": "prod", "named": {"prod": {"context": ARN}}, "exec_plugins": []},
        "paths_relative_to_file": True,
        "knowledge": {"folders": ["docs/runbooks", "infra/prod"]},
        "redaction": {"unredacted_search": {}, "word_search": "people"},
    }
    assert "ANTHROPIC_API_KEY" in done.out and not any(secret in text + done.out for secret in (KEY, TOKEN))


def test_the_file_names_no_folder_of_this_machine_and_works_from_anywhere(interlock, machine, monkeypatch):
    interlock("init")
    assert interlock("init", "--terraform").code == 0
    assert str(machine) not in (machine / "interlock.yaml").read_text()
    monkeypatch.chdir(machine.parent)
    settings = load_settings(machine / "interlock.yaml", environment={}).dump_with_masked_secrets()
    assert str(machine / "docs/runbooks") in settings["knowledge"]["folders"]
    assert settings["terraform"]["workspaces"]["prod"]["path"] == str(machine / "infra/prod")


def test_on_a_terminal_the_answers_decide(
    interlock: Interlock, machine: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("sys.stdin", Terminal("y\ny\nn\nn\nn\n"))
    interlock("init")
    written = yaml.safe_load((machine / "interlock.yaml").read_text())
    named = {name: each["context"] for name, each in written["clusters"]["named"].items()}
    assert named == {"prod": ARN, "prod-2": "gke_shop_europe-west1_prod", "no-x-y": ODD}
    assert written["clusters"]["exec_plugins"] == ["own-login"] and list(written) == ["clusters", "redaction"]


@pytest.mark.parametrize("choice", ["y", ""])
@pytest.mark.system
def test_it_offers_to_read_screenshots_and_turns_replies_on(interlock, tmp_path, monkeypatch, choice):
    monkeypatch.setattr("sys.stdin", Terminal(f"{choice}\nnan 1\n2.5 10\nn\n"))
    with served(lambda _: Reply.of({}, status=404)) as model_url:
        monkeypatch.setenv("INTERLOCK_AGENT__BASE_URL", model_url)
        output = interlock("init", "--model", "openai:t").out
    settings = yaml.safe_load((tmp_path / "interlock.yaml").read_text())
    assert "read screenshots? They cannot be redacted" in output
    assert settings["agent"].get("read_pictures", False) is bool(choice)
    assert settings["slack"] == {"hear_replies": True}
    assert settings["agent"]["prices"] == {"openai:t": {"input": 2.5, "output": 10}}


@pytest.mark.usefixtures("machine")
def test_it_offers_the_embedding_model_and_goes_on_if_the_download_fails(interlock, monkeypatch):
    monkeypatch.setattr("sys.stdin", Terminal("n\nn\nn\ny\n"))
    with served(lambda _: Reply.of({}, status=404)) as hub_url:
        monkeypatch.setenv("HF_ENDPOINT", hub_url)
        done = interlock("init")
    assert done.code == 0 and "Download the embedding model" in done.out
    assert f"cannot fetch Xenova/all-MiniLM-L6-v2 from {hub_url}" in done.err
    assert "interlock index fetch-model" in done.err


def test_a_file_is_replaced_only_when_asked_to_and_then_kept(interlock: Interlock, tmp_path: Path) -> None:
    (tmp_path / "interlock.yml").write_text("# mine\n")
    assert interlock("init", "--yes").code == 2
    assert interlock("init", "--force", "--model", "nobody").code == 2
    assert [each.name for each in tmp_path.glob("*interlock*")] == ["interlock.yml"]
    assert interlock("init", "--force").code == 0
    assert (tmp_path / "interlock.yml.1.bak").read_text() == "# mine\n"


def test_the_commented_examples_are_valid_settings(interlock: Interlock, tmp_path: Path) -> None:
    interlock("init")
    lines = (tmp_path / "interlock.yaml").read_text().splitlines()
    (tmp_path / "all.yaml").write_text(
        "\n".join(line.removeprefix("# ") for line in lines if line and not line[2].isupper())
    )
    settings = load_settings(tmp_path / "all.yaml", environment={"OIDC_SECRET": "s"})
    settings.validate_all_sections()
    assert "sre" in str(settings.dump_with_masked_secrets()["policy"])
