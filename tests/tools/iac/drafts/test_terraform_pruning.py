"""A review or a question skips the Terraform modules that it cannot reach, and says what the whole root would."""

import math
from posixpath import dirname

import pytest

from interlock.index.code.cache_file import CacheFolder
from interlock.tools.iac.drafts.preview.secret_fields import find_secret_fields
from interlock.tools.iac.drafts.preview.targets import ChangedTree
from interlock.tools.iac.drafts.preview.terraform_pruning import is_pruned, prune_pairs
from interlock.tools.iac.drafts.review.report import ChangeReview
from interlock.tools.iac.rendering.basis.programs import (
    ProgramFailed,
    find_program,
    run_on_files,
    use_result_cache,
)
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.knowledge.folders import KnowledgeSource
from tests.support.code_reviews import compare_texts, list_harms, replace_text
from tests.support.generated_modules import generate_change
from tests.support.git_files import commit_files, run_git
from tests.support.render_cache import open_caching_library
from tests.support.rendering import programs  # noqa: F401

pytestmark = pytest.mark.system
SEEDS = [0, *(pytest.param(seed, marks=pytest.mark.prove) for seed in range(1, 40))]
PIN = 'variable "pin" { description = "engine, domain, delay, /main.tf" }\nvariable "other_pin" { default = "terraform.tfvars" }\n'
"""An unused variable has no value. These may be an answer or read the changed file, so their module is reached."""
QUEUE = 'variable "name" {}\nresource "aws_sqs_queue" "%s" {\n  name = var.name\n  delay_seconds = 5\n}\n'
CALL = 'module "%s" {\n  source = "../modules/%s"\n  name = %s\n}\n'
SHOP = {
    "prod/main.tf": CALL % ("source", "source", '"north"')
    + CALL % ("user", "user", "module.source.name")
    + CALL % ("other", "other", '"south"'),
    "modules/source/main.tf": 'variable "name" {}\noutput "name" { value = "${var.name}" }\n',
    "modules/user/main.tf": QUEUE % "orders",
    "modules/other/main.tf": QUEUE % "mail",
}
SECRET = 'variable "name" {}\nresource "aws_ssm_parameter" "key" {\n  value = "${var.name}-heron"\n}\n'
EXISTING_MOVE = "moved {\n  from = module.other.aws_sqs_queue.old\n  to = aws_db_instance.new\n}\n"
PUBLIC_DATABASE = 'resource "aws_db_instance" "new" { publicly_accessible = true }\nmoved'


def pin_modules(files):
    return files | {f"{dirname(path)}/pin.tf": PIN for path in files if path.startswith("modules/")}


def list_skipped_calls(before, after):
    [unit] = compare_texts(before, after, is_review=True).units
    subjects = [setting.subject for setting in unit.after.settings]
    calls = ("module.other", "module.source", "module.user")
    return tuple(call for call in calls if not any(subject.startswith(f"{call}.") for subject in subjects))


@pytest.fixture
def call_both_ways(calls, tmp_path):
    def call_tool(name, arguments, *trees):
        for kind, prepare_files in (("pruned", dict), ("whole", pin_modules)):
            folder = tmp_path / kind / "infra"
            for files in trees:
                commit_files(folder, prepare_files(files))
            library = open_caching_library(KnowledgeSource(folder))
            yield calls(library).call_tool(name, arguments)

    return call_tool


@pytest.fixture
def review_both_ways(call_both_ways):
    def review_change(before, after):
        results = call_both_ways("iac_review", {"revisions": "HEAD^..HEAD", "code_only": True}, before, after)
        pruned, whole = (result.parse_data(ChangeReview) for result in results)
        commit_fields = {"base", "head", "change"}
        assert pruned.model_dump(exclude=commit_fields) == whole.model_dump(exclude=commit_fields)
        return pruned

    return review_change


@pytest.mark.parametrize("seed", SEEDS)
def test_the_review_of_a_generated_root_equals_that_of_all_its_modules(review_both_ways, seed):
    assert review_both_ways(*generate_change(seed)).preview.files


@pytest.mark.parametrize("seed", SEEDS)
def test_the_values_of_a_generated_root_equal_those_of_all_its_modules(call_both_ways, seed):
    files, _ = generate_change(seed)
    arguments = {"setting": ("engine", "delay")[seed % 2]}
    pruned, whole = call_both_ways("iac_values", arguments, {**files, "prod/pin.tf": PIN})
    assert (pruned.data, pruned.limits) == (whole.data, whole.limits)


@pytest.mark.parametrize(
    ("old", "new", "skipped_calls"),
    [
        ("north", "west", ("module.other",)),
        ('"${var.name}"', '"${var.name}-2"', ("module.other",)),
        ('"orders" {', '"orders" {\n  fifo_queue = true', ("module.other",)),
        ('"mail" {', '"mail" {\n  fifo_queue = true', ("module.source", "module.user")),
    ],
)
def test_only_the_modules_that_a_change_reaches_or_needs_are_evaluated(old, new, skipped_calls):
    files = SHOP | {"modules/other/main.tf": SHOP["modules/other/main.tf"].replace("sqs_queue", "sns_topic")}
    assert list_skipped_calls(files, replace_text(files, old, new)) == skipped_calls


@pytest.mark.parametrize("seed", SEEDS)
def test_a_pinned_root_is_evaluated_whole(seed):
    before, after = (
        {path: text.encode() for path, text in pin_modules(files).items()} for files in generate_change(seed)
    )
    changes = {path: after[path] for path in after if after[path] != before[path]}
    tree = ChangedTree(Evaluator(before), changes, math.inf)
    assert not any(map(is_pruned, prune_pairs(tree, tree.pairs)))


def test_a_module_that_feeds_the_change_gives_its_output_and_no_resource():
    files = SHOP | {"modules/source/queue.tf": 'resource "aws_eip" "spare" { domain = var.name }\n'}
    edit = replace_text(files, '"orders" {', '"orders" {\n  policy = var.name')
    [unit] = compare_texts(files, edit, is_review=True).units
    assert [difference.after for difference in unit.differences] == ['"north"']
    assert not any("aws_eip" in setting.subject for setting in unit.after.settings)


def test_an_old_move_into_an_unchanged_module_keeps_it_skipped():
    files = SHOP | {"prod/moves.tf": "moved {\n  from = module.old\n  to = module.other\n}\n"}
    edit = files | {
        "modules/user/main.tf": files["modules/user/main.tf"] + 'resource "aws_eip" "new" { vpc = true }\n'
    }
    assert "module.other" in list_skipped_calls(files, edit)


def test_a_resource_that_moves_into_an_unchanged_module_is_not_destroyed():
    files = SHOP | {
        "prod/db.tf": 'resource "aws_db_instance" "old" { engine = "mysql" }\n',
        "prod/moves.tf": "moved {\n  from = aws_db_instance.old\n  to = module.other.aws_db_instance.new[0]\n}\n",
        "modules/other/db.tf": 'resource "aws_db_instance" "new" { count = length(aws_eip.a.id) }\n',
    }
    assert not list_harms(compare_texts(files, files | {"prod/db.tf": "\n"}, is_review=True))


def test_a_name_that_an_unchanged_module_has_is_a_duplicate():
    comparison = compare_texts(SHOP, replace_text(SHOP, "north", "south"), is_review=True)
    assert "duplicate" in [finding.rule for finding in list_harms(comparison)]


def test_a_secret_of_an_unchanged_module_stays_hidden(review_both_ways):
    files = SHOP | {"modules/other/main.tf": SECRET}
    review = review_both_ways(files, replace_text(files, '"orders" {', '"orders" {\n  note = "south-heron"'))
    assert [entry.after for entry in review.preview.effects[0].differences] == ['"(hidden)"']


def test_a_sensitive_variable_of_an_unchanged_module_hides_a_copy_of_its_argument():
    files = replace_text(SHOP, '"south"', '"south-heron"')
    files["modules/other/main.tf"] = 'variable "name" { sensitive = true }\nlocals { copy = var.name }\n'
    edit = replace_text(files, '"orders" {', '"orders" {\n  note = "south-heron"')
    [unit] = compare_texts(files, edit, is_review=True).units
    assert is_pruned(unit.pair)
    assert "south-heron" in find_secret_fields(unit).texts


def test_an_unchanged_module_that_cannot_be_read_stays_a_gap():
    files = SHOP | {"modules/other/more.tf.json": "{}"}
    [unit] = compare_texts(files, replace_text(files, "north", "west"), is_review=True).units
    assert "modules/other was not evaluated" in unit.gap


def test_a_move_out_of_an_unchanged_module_hides_no_new_resource():
    files = SHOP | {"prod/moves.tf": EXISTING_MOVE}
    comparison = compare_texts(files, replace_text(files, "moved", PUBLIC_DATABASE), is_review=True)
    assert "public" in [finding.rule for finding in list_harms(comparison)]


def test_a_refusal_that_names_a_line_is_remembered_and_another_failure_is_not(tmp_path):
    argv = (find_program("terraform", "tofu"), "console", "-no-color")
    for option, code, entry_count in (("-unknown", b"", 0), ("-state=/tmp/none", b"locals { a = b }", 1)):
        failures = []
        for _ in range(2):
            with use_result_cache(CacheFolder(tmp_path)), pytest.raises(ProgramFailed) as failure:
                run_on_files((*argv, option), {"main.tf": code}, stdin="local.a", error_marker="Error: ")
            failures.append((failure.value.stderr, [file.stat().st_ino for file in tmp_path.iterdir()]))
        assert failures[0] == failures[1]
        assert len(failures[0][1]) == entry_count


def test_a_file_that_git_marks_with_its_id_is_unchanged(repository, review_clone):
    commit_files(repository, {".gitattributes": "*.md ident\n", "README.md": "$Id$\n", "NOTES.md": "$Id$\n"})
    for name in ("README.md", "NOTES.md"):
        (repository / name).unlink()
    run_git(repository, "checkout", ".")
    (repository / "README.md").write_bytes((repository / "README.md").read_bytes())
    assert "$Id: " in (repository / "README.md").read_text()
    (repository / "NOTES.md").write_text("$Id: other $\n")
    assert [file.path for file in review_clone(repository, "").preview.files] == ["NOTES.md"]
