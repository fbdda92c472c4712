"""What a phone shows first of every recorded incident."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.first_messages import SHIPPED, first_message_of

pytestmark = pytest.mark.system

PUBLIC = ("000", "001", "003", "005", "006", "009", "010")


@pytest.mark.matrix
@pytest.mark.parametrize("incident", sorted(each.name for each in SHIPPED.iterdir() if each.is_dir()))
def test_the_first_message_says_what_since_when_and_what_next_in_ten_lines(
    incident: str, tmp_path: Path, cache: Path
) -> None:
    said = first_message_of(SHIPPED / incident, tmp_path, cache)
    assert said.problems == [], said.text


@pytest.mark.shared
@pytest.mark.parametrize("number", PUBLIC)
def test_so_does_that_of_a_public_incident(
    number: str, shared_dir: Path, tmp_path: Path, cache: Path
) -> None:
    folder = next((shared_dir / "data" / "incidents-dev").glob(f"{number}-*"))
    said = first_message_of(folder, tmp_path, cache)
    assert said.problems == [], said.text
