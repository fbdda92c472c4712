"""The auditor's page names files that exist, and those that decide are in the gate."""

import re

PAGE = "docs/concepts/trusted-core.md"


def test_every_path_on_the_page_exists(repo_root):
    paths = re.findall(r"`([\w/]+\.py)`", (repo_root / PAGE).read_text())
    assert paths
    assert [path for path in paths if not (repo_root / path).is_file()] == []


def test_the_files_that_decide_are_in_the_gate(repo_root):
    section = (repo_root / PAGE).read_text().split("\n## ")[1]
    paths = re.findall(r"(?m)^\| `([\w/]+\.py)`", section)
    assert paths
    assert [path for path in paths if not path.startswith("approvals/gate/")] == []
