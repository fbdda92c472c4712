"""The settings of a forge, and which listed repository a name or a clone address means."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from pydantic import ValidationError

from interlock.approvals.pull_requests.forges.reads import create_repository_readers
from interlock.approvals.pull_requests.repositories import Forges
from interlock.approvals.settings import ForgeSettings
from interlock.core.errors import BadInput

GITHUB = {"kind": "github", "repositories": ["acme/gitops"], "token_variable": "WRITE"}


@pytest.mark.parametrize(
    ("wrong", "reason"),
    [
        ({"kind": "gitea"}, "name its url"),
        ({"token_variable": ""}, "token_variable or token_file, one of them"),
        ({"token_file": "token"}, "token_variable or token_file, one of them"),
        ({"read_token_variable": "READ", "read_token_file": "token"}, "not both"),
        ({"documents": {"runbook": {"repository": "acme/docs"}}}, "acme/docs is not in its repositories"),
    ],
)
def test_settings_that_cannot_work_are_refused(wrong: dict[str, Any], reason: str) -> None:
    with pytest.raises(ValidationError, match=reason):
        ForgeSettings.model_validate(GITHUB | wrong)


def test_without_a_token_that_reads_the_one_that_writes_is_used_as_its_file_has_it_now(
    tmp_path: Path,
) -> None:
    file = tmp_path / "token"
    settings = ForgeSettings.model_validate(GITHUB | {"token_variable": "", "token_file": str(file)})
    for token in ("first", "rotated"):
        file.write_text(f"{token}\n")
        assert settings.load_read_token({}) == token


@pytest.fixture
def mirrored() -> Forges:
    """Two forges list the same path. Neither is read."""
    forges = {"hub": GITHUB, "own": GITHUB | {"kind": "gitea", "url": "https://git.example"}}
    settings = {name: ForgeSettings.model_validate(each) for name, each in forges.items()}
    return Forges(create_repository_readers(settings, {}), str)


@pytest.mark.parametrize(
    ("address", "forge"),
    [("https://github.com/Acme/gitops", "hub"), ("git@git.example:acme/gitops.git", "own")],
)
def test_the_host_decides_between_forges_that_list_one_path(
    mirrored: Forges, address: str, forge: str
) -> None:
    assert mirrored.get_repository_by_clone_url(address) is mirrored.get_repository_by_name(
        "acme/gitops", forge
    )
    assert mirrored.get_repository_by_clone_url(address).forge == forge


def test_neither_another_host_nor_another_name_is_guessed(mirrored: Forges) -> None:
    with pytest.raises(BadInput, match="acme/gitops is not open to pull requests"):
        mirrored.get_repository_by_clone_url("https://third.example/acme/gitops.git")
    with pytest.raises(BadInput, match="acme/infra is not open to pull requests"):
        mirrored.get_repository_by_name("acme/infra")
