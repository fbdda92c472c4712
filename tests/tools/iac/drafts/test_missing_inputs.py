"""Values, previews and reviews name the submodules and links that a unit can read and the clone lacks."""

from __future__ import annotations

import pytest

from interlock.tools.iac.drafts.report import DraftReport
from interlock.tools.iac.repositories.trees import iter_trees
from interlock.tools.knowledge.folders import KnowledgeSource
from tests.support.draft_previews import CHART, CONFIG_MAP
from tests.support.git_files import commit_files, commit_unfetched_submodule
from tests.support.render_cache import open_caching_library
from tests.support.rendering import programs  # noqa: F401
from tests.tools.iac.drafts.conftest import build_edit

pytestmark = pytest.mark.system
CODE = 'resource "terraform_data" "db" {\n  input = "small"\n}\n'
READING_CODE = CODE + 'locals { names = fileset("../vendor/mods", "*.json") }\n'
NOTE = "not read: vendor/mods is a Git submodule that is not fetched"


def open_library(repository):
    return open_caching_library(KnowledgeSource(repository))


@pytest.mark.parametrize(
    "files",
    [
        {"prod/main.tf": READING_CODE},
        {"prod/main.tf": 'module "a" {\n  source = "../vendor/mods"\n}\n'},
        {"prod/terragrunt.hcl": 'terraform {\n  source = "../vendor/mods//db"\n}\n'},
        {"prod/kustomization.yaml": "resources: [../vendor/mods/base]\n"},
        {
            "vendor/Chart.yaml": CHART,
            "vendor/values.yaml": "a: 1\n",
            "vendor/templates/a.yaml": CONFIG_MAP % "1",
        },
    ],
)
def test_only_a_unit_that_can_read_a_submodule_is_incomplete(repository, files):
    commit_files(repository, files | {"other/main.tf": CODE})
    commit_unfetched_submodule(repository, "vendor/mods")
    (tree,) = iter_trees(open_library(repository))
    assert len(tree.evaluator.top_targets) == 2
    for target in tree.evaluator.top_targets:
        evaluation = tree.evaluator.evaluate_target(target)
        assert evaluation.is_complete == (target.folder == "other")
        assert (NOTE in evaluation.notes) == (target.folder != "other")


def test_a_value_that_is_not_found_may_be_in_a_submodule(calls, repository):
    commit_files(repository, {"prod/main.tf": CODE})
    commit_unfetched_submodule(repository, "vendor/mods")
    runner = calls(open_library(repository))
    assert "submodule" in " ".join(runner.call_tool("iac_values", {"setting": "replicas"}).limits)
    assert "submodule" not in " ".join(runner.call_tool("iac_values", {"setting": "input"}).limits)


def test_the_target_of_a_link_is_never_stated_as_a_value(repository):
    link = repository / "prod/size.txt"
    link.parent.mkdir(parents=True)
    link.symlink_to("../shared/size.txt")
    commit_files(repository, {"prod/main.tf": 'locals { size = file("${path.module}/size.txt") }\n'})
    link.unlink()
    link.write_text("../shared/size.txt")
    (tree,) = iter_trees(open_library(repository))
    evaluation = tree.evaluator.evaluate_target(tree.evaluator.top_targets[0])
    assert not evaluation.is_complete
    assert not any(setting.is_known for setting in evaluation.settings)


def test_a_preview_and_a_review_name_the_submodule(calls, repository):
    code = CODE.replace('"small"', 'templatefile("../vendor/mods/db.tpl", { size = "small" })')
    commit_files(repository, {"prod/main.tf": code})
    commit_unfetched_submodule(repository, "vendor/mods")
    runner = calls(open_library(repository))
    draft = {"title": "Grow", "edits": [build_edit("prod/main.tf", "small", "large")]}
    assert NOTE in " ".join(runner.call_tool("iac_draft", draft).parse_data(DraftReport).preview.gaps)
    (repository / "prod/main.tf").write_text(code.replace("small", "large"))
    assert NOTE in str(runner.call_tool("iac_review", {}).data)


@pytest.mark.parametrize("name", ["private.auto.tfvars", "terraform.tfvars", "private.tfvars"])
def test_an_excluded_file_that_terraform_loads_makes_its_unit_incomplete(repository, name):
    code = 'variable "size" { default = "small" }\n' + CODE.replace('"small"', "var.size")
    commit_files(
        repository, {"prod/main.tf": code, f"prod/{name}": 'size = "large"\n', "other/main.tf": code}
    )
    source = KnowledgeSource(repository, exclude=(name,))
    (tree,) = iter_trees(open_caching_library(source))
    evaluations = {
        target.folder: tree.evaluator.evaluate_target(target) for target in tree.evaluator.top_targets
    }
    assert evaluations["other"].is_complete
    assert evaluations["prod"].is_complete == (name == "private.tfvars")
    assert "private" not in " ".join(evaluations["prod"].notes)


def test_a_preview_and_a_review_say_that_a_variable_file_is_excluded(calls, repository):
    commit_files(repository, {"prod/main.tf": CODE, "prod/private.auto.tfvars": "size = 1\n"})
    source = KnowledgeSource(repository, exclude=("private.*",))
    runner = calls(open_caching_library(source))
    note = "prod/*.auto.tfvars is a variable file that the source excludes"
    draft = {"title": "Grow", "edits": [build_edit("prod/main.tf", "small", "large")]}
    assert note in " ".join(runner.call_tool("iac_draft", draft).parse_data(DraftReport).preview.gaps)
    (repository / "prod/main.tf").write_text(CODE.replace("small", "large"))
    assert note in str(runner.call_tool("iac_review", {}).data)
