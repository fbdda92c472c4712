"""No text of the product sends its reader to a file that only a checkout has."""

from __future__ import annotations

import ast
import re
import tomllib

import pytest

from interlock.surfaces.cli.commands.manual import find_manual_page
from interlock.surfaces.cli.main import run_cli

PATH_PATTERN = re.compile(r"(?<![\w/.-])(?:docs|deploy|examples|evals|tests)/[\w./-]*\w")
PAGE_PATTERN = re.compile(r"[`']interlock manual ([^`'\s]+)[`']")
PACKAGES = ("agent", "approvals", "core", "index", "replay", "surfaces", "tools")


def list_shown_strings(path):
    """List the strings of a module. Of the docstrings, only those of commands reach a user."""
    source = path.read_text()
    if not (PATH_PATTERN.search(source) or "interlock manual" in source):
        return []
    if path.suffix != ".py":
        return re.findall(r'"(.*?)"', source)
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr) and "@click." not in source}
    return [str(node.value) for node in nodes if isinstance(node, ast.Constant) and node not in docstrings]


@pytest.fixture(scope="module")
def shown_strings(repo_root):
    paths = [path for package in PACKAGES for path in (repo_root / package).rglob("*")]
    source_paths = [path for path in paths if path.suffix in (".py", ".sh", ".js")]
    return [(path, text) for path in source_paths for text in list_shown_strings(path)]


def test_no_string_names_a_file_that_only_a_checkout_has(shown_strings, repo_root):
    mentions = [(path, name) for path, text in shown_strings for name in PATH_PATTERN.findall(text)]
    checkout_files = [(path, name) for path, name in mentions if (repo_root / name).exists()]
    assert not checkout_files, "write `interlock manual PAGE` instead"


def test_every_page_that_a_hint_names_exists(shown_strings):
    names = {name for _, text in shown_strings for name in PAGE_PATTERN.findall(text) if "{" not in name}
    assert len(names) > 20
    assert all(find_manual_page(name).is_file() for name in names)


def test_the_wheel_and_the_image_get_the_manual(repo_root):
    project = tomllib.loads((repo_root / "pyproject.toml").read_text())
    assert "docs/**/*.md" in project["tool"]["setuptools"]["package-data"]["interlock"]
    assert "!docs" in (repo_root / ".dockerignore").read_text().split()


@pytest.mark.parametrize(
    "name",
    [
        "guides/review-in-ci",
        "review-in-ci",
        "docs/guides/review-in-ci.md",
        "../guides/review-in-ci.md#example",
    ],
)
def test_a_page_opens_by_its_name_or_by_a_link(name, repo_root, capsys):
    assert run_cli(["manual", name]) == 0
    assert capsys.readouterr().out == (repo_root / "docs/guides/review-in-ci.md").read_text()


def test_the_manual_prints_no_file_outside_it():
    assert run_cli(["manual", "../README.md"]) == 2
