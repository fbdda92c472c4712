"""The settings in docs/operate/sign-in.md are settings that the service takes."""

from __future__ import annotations

import re
from pathlib import Path

import yaml

from interlock.core.identity.settings import IdentitySettings, OidcSettings
from interlock.surfaces.auth.setup import validate_network_exposure
from interlock.surfaces.serve_settings import ServeSettings


def test_the_example_and_every_key_of_the_table_are_taken(repo_root: Path) -> None:
    page = (repo_root / "docs/operate/sign-in.md").read_text()
    block = re.search(r"```yaml\n(.*?)```", page, re.S)
    assert block
    said = yaml.safe_load(block[1])
    identity = IdentitySettings.model_validate(said["identity"])
    validate_network_exposure(ServeSettings.model_validate(said["serve"]), identity)
    for key, value in re.findall(r"`(\w+): ([^`]+)`", page):
        OidcSettings.model_validate({"issuer": "i", "audience": "a", key: yaml.safe_load(value)})
