"""The import rules cover every package, gain no exception, and notice an upward import."""

import configparser
import re
import subprocess
import sys
from pathlib import Path

import pytest

CONTRACT = "importlinter:contract:agent"
KNOWN_EXCEPTIONS = {
    "tools.analysis.changes.plans -> tools.iac.terraform.workspaces",
    "tools.analysis.sql.tables.files -> tools.iac.terraform.plan.changes",
    "tools.knowledge.library -> tools.iac.rendering.basis.setup",
    "tools.knowledge.library -> tools.iac.repositories.evaluation_setups",
    "tools.sources.cloud.code_owners -> tools.knowledge.code",
    "tools.sources.cloud.code_owners -> tools.knowledge.library",
}
"""Remove a line together with its import. Add none."""


@pytest.fixture
def rules(repo_root):
    parser = configparser.ConfigParser()
    parser.read(repo_root / ".importlinter")
    return parser


def test_the_exceptions_only_shrink(rules):
    lines = [line for contract in rules.values() for line in contract.get("ignored_imports", "").splitlines()]
    assert {line.replace("interlock.", "") for line in lines if line} == KNOWN_EXCEPTIONS


def test_the_architecture_page_lists_the_folders_of_agent_in_their_order(rules, repo_root):
    folders = {path.parent.name for path in repo_root.glob("agent/*/__init__.py")}
    listed_folders = re.findall(r"^  (\w+)/ ", (repo_root / "docs/architecture.md").read_text(), re.MULTILINE)
    ordered_folders = [name for name in rules[CONTRACT]["layers"].split() if name in folders]
    assert listed_folders[: len(folders)] == ordered_folders
    assert len(folders) <= 12


def test_every_package_has_a_place_in_some_order(rules, repo_root):
    containers = {contract["containers"].strip() for contract in rules.values() if contract.get("exhaustive")}
    top_packages = {path.parents[1].name for path in repo_root.glob("src/interlock/*/*/__init__.py")}
    groups = ["tools.sources", "tools.analysis", "tools.iac"]
    assert len(top_packages) >= 7
    assert {f"interlock.{name}" for name in (*top_packages, *groups)} <= containers


@pytest.mark.system
@pytest.mark.parametrize(
    ("importer", "imported", "exit_code"),
    [("turn", "llm", 0), ("llm", "turn", 1), ("team", "setup", 1), ("changes", "turn", 1)],
)
def test_only_downward_imports_pass(tmp_path, rules, importer, imported, exit_code):
    package = tmp_path / "planted"
    package.mkdir()
    for name in ["__init__", *rules[CONTRACT]["layers"].replace(":", " ").replace("|", " ").split()]:
        (package / f"{name}.py").touch()
    (package / f"{importer}.py").write_text(f"def import_late():\n    import planted.{imported}\n")
    planted_rules = configparser.ConfigParser()
    planted_rules["importlinter"] = {"root_package": "planted"}
    planted_rules[CONTRACT] = {**rules[CONTRACT], "containers": "planted"}
    with (tmp_path / ".importlinter").open("w") as file:
        planted_rules.write(file)
    linter = Path(sys.executable).with_name("lint-imports")
    assert subprocess.run([linter], cwd=tmp_path, check=False).returncode == exit_code
