"""`interlock doctor` names the submodules that a clone lacks."""

from __future__ import annotations

import json

import pytest

from tests.support.git_files import commit_files, commit_unfetched_submodule

pytestmark = pytest.mark.sandbox


@pytest.mark.parametrize(("folder", "is_read"), [("../vendor/mods", True), ("policies", False)])
def test_a_submodule_is_a_problem_only_if_a_unit_can_read_it(interlock, tmp_path, folder, is_read):
    commit_files(tmp_path / "infra", {"prod/main.tf": f'locals {{ names = fileset("{folder}", "*") }}\n'})
    commit_unfetched_submodule(tmp_path / "infra", "vendor/mods")
    (tmp_path / "settings.yaml").write_text(json.dumps({"knowledge": {"folders": ["infra"]}}))
    output = interlock("doctor", "--config", "settings.yaml", "--json").out
    [finding] = [row for row in map(json.loads, output.splitlines()) if row["name"] == "repository"]
    assert "vendor/mods: a Git submodule that is not fetched" in finding["detail"]
    assert ("results are incomplete for terraform in prod" in finding["detail"]) == is_read
    assert ("git submodule update" in finding["hint"]) == is_read
