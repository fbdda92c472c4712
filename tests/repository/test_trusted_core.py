"""The auditor's page names files that exist, and the same ones as the import contract."""

import re
from configparser import ConfigParser

PAGE = "docs/concepts/trusted-core.md"


def test_every_path_on_the_page_exists(repo_root):
    paths = re.findall(r"`([\w/]+\.py)`", (repo_root / PAGE).read_text())
    assert paths
    assert [path for path in paths if not (repo_root / path).is_file()] == []


def test_the_page_and_the_contract_name_the_same_files(repo_root):
    contracts = ConfigParser()
    contracts.read(repo_root / ".importlinter")
    modules = contracts["importlinter:contract:trusted-core"]["source_modules"].split()
    section = (repo_root / PAGE).read_text().split("\n## ")[1]
    paths = re.findall(r"(?m)^\| `([\w/]+)\.py`", section)
    assert {"interlock." + path.replace("/", ".") for path in paths} == set(modules)
