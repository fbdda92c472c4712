"""What Git ignores changes no output. A file that a renderer reads serves only to compute."""

import json
import random
import shutil

import pytest

from interlock.core.errors import InterlockError
from interlock.core.redaction import Redactor
from interlock.index.ignored_paths import IgnoredPaths
from interlock.replay.manifest import Replay
from interlock.surfaces.cli.local_discovery import find_runbook_and_terraform_folders
from interlock.tools.iac.drafts.review.report import ChangeReview
from interlock.tools.iac.repositories.ignored_inputs import find_ignored_inputs, read_input_files
from interlock.tools.iac.terraform.setup.survey import scan_terraform_repository
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.registry import load_all_tools
from tests.support.git_files import commit_files, run_git
from tests.tools.iac.drafts.conftest import build_edit
from tests.tools.iac.drafts.review_shop import write_recording

pytestmark = pytest.mark.system
CODE = """variable "factor" { default = 1 }
resource "terraform_data" "zircon" { input = var.factor * 2 }
"""
MANIFEST = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: zircon, namespace: shop}\ndata: {size: '%s'}\n"
FILES = {
    ".gitignore": ".env\nscratch/\n*.local.*\n*.tfvars\n",
    "envs/prod/main.tf": CODE,
    "deploy/prod/settings.yaml": MANIFEST % 1,
    "runbooks/zircon.md": "# Zircon\n\nRestart zircon.\n",
}
IGNORED_FILES = {
    ".env": "ZIRCON=private\n",
    "zircon.local.md": "# Zircon\n\nPrivate notes on zircon.\n",
    "zircon.local.yaml": MANIFEST % "private",
    "scratch/main.tf": CODE,
    "scratch/deep/zircon.md": "# Zircon\n\nA private draft.\n",
}
FOLDERS = ("", "envs/prod/", "deploy/prod/", "runbooks/")
EDIT = build_edit("envs/prod/main.tf", "* 2", "* 4")
ARGUMENTS_BY_TOOL = {
    "iac_draft": [{"title": "Edit", "edits": [EDIT]}, {"title": "Edit", "delete": [".env"]}],
    "iac_drift": [{"path": path} for path in ("deploy", "zircon.local.yaml", "deploy/prod/scratch")],
    "iac_grep": [{"pattern": "zircon"}, {"pattern": "zircon", "change": "HEAD.."}],
    "iac_history": [{"path": "envs/prod/main.tf"}, {"path": ".env"}],
    "iac_owner": [{"kind": "ConfigMap", "name": "zircon", "namespace": "shop"}],
    "iac_read": [{"paths": ["**"]}, {"paths": [".env"]}, {"paths": ["**"], "change": "HEAD.."}],
    "iac_references": [{"name": "var.factor"}],
    "iac_review": [{"code_only": True}],
    "iac_search": [{"query": "zircon"}],
    "iac_values": [{"setting": "input"}],
    "runbook_read": [{"path": "runbooks/zircon.md"}, {"path": "zircon.local.md"}],
    "runbook_search": [{"query": "zircon"}],
}


def write_files(folder, files):
    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)


@pytest.fixture
def call_tool(calls, served, repository, tmp_path):
    """Call a tool on a work tree with one edit, and return all that it shows."""
    commit_files(repository, FILES)
    write_files(repository, {"envs/prod/main.tf": CODE.replace("* 2", "* 2 * 3")})
    cluster = served(Replay.load(write_recording(tmp_path / "cluster.json")))

    def call_with_new_library(name, arguments):
        library = KnowledgeBase(
            [KnowledgeSource(repository)],
            clean=Redactor().clean_text,
            rules="test",
            use_shipped_runbooks=False,
        )
        try:
            evidence = calls(library, cluster=cluster).call_tool(name, arguments)
        except InterlockError as error:
            return f"refused: {error.format_with_hint()}"
        return f"{evidence.text}\n{json.dumps(evidence.data)}\n{evidence.limits}\n{evidence.locators}"

    return call_with_new_library


def test_the_property_covers_each_tool_that_reads_a_source():
    assert {name for name, tool in load_all_tools().items() if "knowledge" in tool.systems} <= set(
        ARGUMENTS_BY_TOOL
    )


@pytest.mark.parametrize("seed", range(2))
def test_an_ignored_file_that_no_renderer_reads_changes_no_output(call_tool, repository, seed):
    def call_all_tools():
        return {name: [call_tool(name, args) for args in cases] for name, cases in ARGUMENTS_BY_TOOL.items()}

    old_outputs = call_all_tools()
    assert [outputs[0] for outputs in old_outputs.values() if outputs[0].startswith("refused")] == []
    generator = random.Random(seed)
    for path, text in IGNORED_FILES.items():
        write_files(repository, {folder + path: text for folder in generator.sample(FOLDERS, 3)})
    (repository / "link.local.d").symlink_to("envs/prod")
    new_outputs = call_all_tools()
    assert [name for name in old_outputs if new_outputs[name] != old_outputs[name]] == []


def test_an_ignored_variable_file_serves_only_to_compute(call_tool, repository):
    write_files(repository, {"envs/prod/own.auto.tfvars": 'factor = 1100 # private\nunused = "private"\n'})
    outputs = {name: call_tool(name, cases[0]) for name, cases in ARGUMENTS_BY_TOOL.items()}
    outputs["change"] = call_tool("iac_read", {"paths": ["**"], "change": "HEAD.."})
    outputs["variable"] = call_tool("iac_values", {"setting": "factor"})
    assert "2200 → 6600" in outputs["iac_review"]
    assert "6600 → 13200" in outputs["iac_draft"]
    assert "6600" in outputs["iac_values"]
    assert [text for text in outputs.values() if "own.auto" in text or "private" in text] == []


def test_ignored_modules_that_the_code_calls_are_computed(call_tool, repository):
    caller = 'module "part" { source = "%s" }\noutput "size" { value = module.part.size }\n'
    write_files(
        repository,
        {
            "envs/prod/main.tf": CODE.replace("* 2", "* module.part.size") + caller % "../../scratch/outer",
            "scratch/outer/main.tf": caller % "../inner",
            "scratch/inner/main.tf": 'output "size" { value = 77 }\n',
        },
    )
    review_text = call_tool("iac_review", {"code_only": True})
    assert "2 → 77" in review_text
    assert "(1 changed file)" in review_text


def test_a_file_that_is_no_longer_tracked_is_not_quoted(call_tool, repository):
    write_files(repository, {".env": "MODE=shared\n"})
    run_git(repository, "add", "--force", ".env")
    run_git(repository, "commit", "-q", "-m", "Add settings")
    assert "shared" in call_tool("iac_read", {"paths": [".env"]})
    run_git(repository, "rm", "-q", "--cached", ".env")
    write_files(repository, {".env": "MODE=private\n"})
    assert "private" not in call_tool("iac_review", {"code_only": True})


def test_a_chart_is_computed_with_the_ignored_files_that_its_templates_open(repository):
    template = '{{ .Files.Get "a.local.json" }} {{ (.Files.Glob "scratch/*.json").AsConfig }}\n'
    template += '{{ $.Files.Get (printf "%s/%s" .x .y) }} {{ .Files.Get (printf "b/%s.local.json" .z) }}'
    template += '{{ .Files.Get .Values.file }} {{ (.Files.Glob "conf/**.ini").AsConfig }}'
    chart_files = {
        "shop/Chart.yaml": b"name: shop",
        "shop/templates/deep/files.yaml": template.encode(),
        "prod/values.yaml": b"file: scratch/f.yaml",
    }
    commit_files(repository, FILES | chart_files)
    opened_paths = {"shop/a.local.json", "shop/scratch/c.json", "shop/b/d.local.json"}
    opened_paths |= {"shop/scratch/f.yaml", "shop/conf/deep/g.local.ini"}
    unknown_paths = {"shop/.env", "shop/scratch/notes.md"}
    other_paths = {"a.local.json", "shop/e.local.json", "shop/values.local.yaml"}
    write_files(repository, dict.fromkeys(opened_paths | unknown_paths | other_paths, "{}"))
    inputs = find_ignored_inputs(IgnoredPaths(repository), chart_files, lambda _path: True)
    contents = read_input_files(repository, inputs)
    assert contents.keys() == opened_paths | unknown_paths
    assert {path for path in contents if contents[path] == b"{}"} == opened_paths


@pytest.mark.parametrize(
    ("expression", "opened_path"),
    [
        ('find_in_parent_folders("./keys/%s.local.json")', "keys/prod.local.json"),
        ('find_in_parent_folders("%s.local.json")', "live/prod.local.json"),
        ('"${get_terragrunt_dir()}/%s.local.json"', "live/db/prod.local.json"),
        ('"${get_repo_root()}/%s.local.json"', "prod.local.json"),
        ('"../%s.local.json"', "live/prod.local.json"),
    ],
)
def test_a_computed_name_finds_the_same_ignored_file_as_a_literal_one(repository, expression, opened_path):
    commit_files(repository, FILES)
    write_files(repository, dict.fromkeys((opened_path, "live/db/.env", "live/own.local.md"), "{}"))
    for name in ("prod", '${get_env("STAGE")}'):
        unit_files = {"live/db/terragrunt.hcl": f"inputs = jsondecode(file({expression % name}))".encode()}
        inputs = find_ignored_inputs(IgnoredPaths(repository), unit_files, lambda _path: True)
        assert [file.path for file in inputs] == [opened_path]


def test_a_worktree_with_submodules_has_the_changes_that_git_sees(calls, repository, tmp_path):
    def run_submodule_command(folder, *arguments):
        run_git(folder, "-c", "protocol.file.allow=always", "submodule", "-q", *arguments)

    def list_changed_paths(folder):
        library = KnowledgeBase(
            [KnowledgeSource(folder)], clean=Redactor().clean_text, rules="test", use_shipped_runbooks=False
        )
        review = calls(library).call_tool("iac_review", {"code_only": True}).parse_data(ChangeReview)
        return [file.path for file in review.preview.files]

    commit_files(tmp_path / "inner", {"guide.md": "# Guide\n", "old.md": "# Old\n"})
    for folder, submodule_name in ((tmp_path / "outer", "inner"), (repository, "outer")):
        commit_files(folder, FILES)
        run_submodule_command(folder, "add", tmp_path / submodule_name, submodule_name)
        commit_files(folder, {})
    run_git(repository, "worktree", "add", "-q", tmp_path / "second")
    for folder in (repository, tmp_path / "second"):
        run_submodule_command(folder, "update", "--init", "--recursive")
        write_files(folder, {"runbooks/zircon.md": "# Edited\n", "outer/.env": "MODE=private\n"})
        assert list_changed_paths(folder) == ["runbooks/zircon.md"]
    (repository / "outer/inner/old.md").unlink()
    assert list_changed_paths(repository) == ["outer/inner/old.md", "runbooks/zircon.md"]
    commit_files(repository / "outer/inner", {})
    write_files(repository, {"outer/inner/guide.md": "# Edited\n"})
    changed_paths = ["outer/inner/guide.md", "outer/inner/old.md", "runbooks/zircon.md"]
    assert list_changed_paths(repository) == changed_paths
    shutil.rmtree(repository / "outer")
    run_git(repository, "clone", "-q", tmp_path / "outer", "outer")  # its data is then in its own folder
    run_submodule_command(repository / "outer", "update", "--init")
    assert list_changed_paths(repository) == ["runbooks/zircon.md"]
    run_submodule_command(repository / "outer", "deinit", "inner")
    run_git(repository / "outer", "update-index", "--cacheinfo", f"160000,{'1' * 40},inner")
    assert "outer/inner" in list_changed_paths(repository)
    shutil.rmtree(repository / "outer")
    assert "outer" in list_changed_paths(repository)
    run_git(repository, "update-index", "--skip-worktree", "outer")  # as a sparse checkout does
    assert "outer" not in list_changed_paths(repository)
    run_git(repository, "update-index", "--force-remove", "outer")
    assert "outer" in list_changed_paths(repository)


@pytest.mark.parametrize("has_origin", [True, False])
def test_a_submodule_that_is_another_source_shows_only_what_is_on_the_disk(
    calls, repository, tmp_path, has_origin
):
    def review_work_tree(exclude=()):
        sources = [KnowledgeSource(repository, exclude=exclude), KnowledgeSource(payroll, readers=("pay",))]
        library = KnowledgeBase(
            sources, clean=Redactor().clean_text, rules="test", use_shipped_runbooks=False
        )
        return calls(library).call_tool("iac_review", {"code_only": True, "repository": "infra"})

    payroll = tmp_path / "payroll"
    address = "https://git.invalid/acme/payroll.git"
    commit_files(payroll, {"rates.md": "private\n", "guide.md": "# Guide\n"})
    if has_origin:
        run_git(payroll, "remote", "add", "origin", address)
    commit_files(repository, FILES)
    run_git(repository, "-c", "protocol.file.allow=always", "submodule", "-q", "add", payroll, "pay")
    run_git(repository, "config", "--file", ".gitmodules", "submodule.pay.url", address)
    commit_files(repository, {})
    assert review_work_tree().parse_data(ChangeReview).verdict == "pass"
    (repository / "pay/rates.md").unlink()
    deletion = review_work_tree()
    commit_files(repository / "pay", {"guide.md": "# Edited\n"})
    exclusion = review_work_tree(exclude=("pay/",))
    assert "1 changed path" in exclusion.text
    assert "What the change does" in exclusion.text
    for evidence in (deletion, review_work_tree(), exclusion):
        assert evidence.parse_data(ChangeReview).verdict == "incomplete"
        assert "private" not in f"{evidence.text} {evidence.data}"


def test_init_proposes_no_ignored_folder(repository):
    commit_files(repository, FILES)
    write_files(repository, {"scratch/main.tf": CODE, "scratch/runbooks/own.md": "# Own\n"})
    folders = find_runbook_and_terraform_folders(repository)
    assert (folders.runbooks, folders.terraform) == ((repository / "runbooks",), (repository / "envs/prod",))
    assert scan_terraform_repository(repository).plannable_folders == ["envs/prod"]
