"""A project's settings are found from a subfolder, but only while the user trusts their content."""

from __future__ import annotations

from pathlib import Path

import pytest

from interlock.core.settings import load_settings
from interlock.surfaces.cli.main import run_cli
from interlock.tools.knowledge.settings import KnowledgeSettings


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    folder = tmp_path / "project"
    (folder / "charts").mkdir(parents=True)
    (folder / "interlock.yaml").write_text("knowledge: {folders: [runbooks, /srv/wiki, ~/notes]}\n")
    monkeypatch.setenv("INTERLOCK_STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setenv("INTERLOCK_CACHE_DIR", str(tmp_path / "cache"))
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    monkeypatch.chdir(folder / "charts")
    return folder


def test_trusted_settings_mean_the_same_in_a_subfolder(project: Path) -> None:
    assert load_settings().sources == ()
    assert "interlock config trust" in load_settings().notes[0]
    assert run_cli(["config", "trust"]) == 0
    folders = load_settings().get_section(KnowledgeSettings).folders
    assert folders == [str(project / "runbooks"), "/srv/wiki", "~/notes"]
    assert run_cli(["config", "trust", "--revoke"]) == 0
    assert load_settings().sources == ()


def test_an_edit_ends_the_trust(project: Path) -> None:
    run_cli(["config", "trust"])
    (project / "interlock.yaml").write_text("knowledge: {folders: [other]}\n")
    assert load_settings().sources == ()


def test_the_search_ends_at_the_root_of_a_clone(project: Path) -> None:
    run_cli(["config", "trust"])
    (project / "charts/.git").mkdir()
    assert load_settings().sources == ()
    assert run_cli(["config", "trust"]) == 2


def test_a_link_to_a_trusted_file_is_not_trusted(project: Path) -> None:
    run_cli(["config", "trust"])
    (project / "charts/interlock.yaml").symlink_to(project / "interlock.yaml")
    assert load_settings(trusts_current_folder=False).sources == ()


def test_a_named_file_and_a_terminals_own_folder_need_no_trust(
    project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(project)
    assert load_settings().sources == ("interlock.yaml",)
    assert load_settings(trusts_current_folder=False).sources == ()
    assert load_settings(Path("interlock.yaml"), trusts_current_folder=False).sources == ("interlock.yaml",)
