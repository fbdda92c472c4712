"""docs/reference/attacks.md names tests that exist, and leaves out no wall."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

TEST_NAME_PATTERN = re.compile(r"(?m)^ *(?:async )?def (test_\w+)\(")


@pytest.fixture(scope="module")
def page(repo_root: Path) -> str:
    return (repo_root / "docs/reference/attacks.md").read_text()


def found_in(*files: Path) -> set[str]:
    """The names of the tests in these files."""
    return {name for file in files for name in TEST_NAME_PATTERN.findall(file.read_text())}


def named_in(text: str) -> set[str]:
    """The tests that a text names."""
    return set(re.findall(r"`(test_\w+)`", text))


def rows(page: str, heading: str) -> list[list[str]]:
    """The cells of the tables under a heading, their heads left out."""
    part = page.split(f"\n## {heading}", 1)[1].split("\n## ", 1)[0]
    lines = [line.strip("|").split("|") for line in part.splitlines() if line.startswith("|")]
    cells = [[cell.strip() for cell in line] for line in lines]
    return [row for row in cells if not set("".join(row)) <= set("- ")][1:]


@pytest.mark.system
def test_every_test_that_the_threat_model_names_exists(page: str, repo_root: Path) -> None:
    named = named_in(page)
    assert len(named) > 100
    assert named - found_in(*(repo_root / "tests").rglob("test_*.py")) == set()


def test_every_wall_is_in_the_threat_model(page: str, repo_root: Path) -> None:
    gate = repo_root / "tests" / "approvals"
    attack_files = list(gate.glob("test_attacks_*.py"))
    assert attack_files
    walls = found_in(*attack_files, gate / "gate/execution/test_rechecks.py")
    assert walls - named_in(page) == set()


@pytest.mark.parametrize(
    "heading",
    [
        "Changes",
        "Log and metric stores",
        "SQL, advice and merges",
        "Bypasses of LangChain's approval middleware",
        "Common flaws of approval systems",
        "OWASP Agentic, 2026",
    ],
)
def test_every_attack_has_a_test_that_holds_it(heading: str, page: str) -> None:
    found = rows(page, heading)
    assert len(found) > 5
    assert [row[0] for row in found if not named_in(row[-1])] == []


def test_the_sixteen_ways_and_the_ten_risks_are_all_there(page: str) -> None:
    ways = [row[0] for row in rows(page, "Bypasses of LangChain's approval middleware")]
    assert ways == [str(number) for number in range(1, 17)]
    risks = [row[0].split()[0] for row in rows(page, "OWASP Agentic, 2026")]
    assert risks == [f"ASI{number:02}" for number in range(1, 11)]


def test_every_row_of_the_terraform_attacks_has_its_own_test(page: str) -> None:
    found = rows(page, "Terraform plans")
    assert [row[0] for row in found] == [str(number) for number in range(1, 27)]
    assert [row for row in found if f"test_attack_{int(row[0]):02}_" not in row[-1]] == []
