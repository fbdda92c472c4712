"""A preview fetches the submodules that the clone lacks, at their pinned commits."""

import pytest

from interlock.core.formats.missing_paths import UNFETCHED_SUBMODULE, MissingPath
from interlock.core.redaction import Redactor
from interlock.index.git.missing_paths import find_missing_paths
from interlock.tools.iac.drafts.editing.files import ChangedFile
from interlock.tools.iac.drafts.preview import TreeComparison
from interlock.tools.iac.drafts.review.report import ChangeReview
from interlock.tools.iac.rendering.basis.setup import EvaluationSetup
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.sources.upstream.packages import GitRequest
from tests.support.code_reviews import compare_texts, replace_text
from tests.support.draft_previews import CONFIG_MAP
from tests.support.git_files import commit_files, commit_unfetched_submodule, run_git
from tests.support.memory_upstream import REMEDY, MemoryUpstream
from tests.support.render_cache import open_caching_library
from tests.support.rendering import programs  # noqa: F401

pytestmark = pytest.mark.system
URL = "https://git.test/acme/shared"
OLD_PIN = MissingPath("shared", UNFETCHED_SUBMODULE, url=URL, commit="1" * 40)
NEW_PIN = MissingPath("shared", UNFETCHED_SUBMODULE, url=URL, commit="2" * 40)
MODULE = 'variable "size" {}\nresource "aws_instance" "db" {\n  instance_type = var.size\n  ami = "one"\n}\n'
LIBRARY = {
    "db/main.tf": MODULE,
    "unused/main.tf": MODULE,
    "base/kustomization.yaml": "resources: [map.yaml]\n",
    "base/map.yaml": CONFIG_MAP % "one",
}
PACKAGES = {
    GitRequest(URL, OLD_PIN.commit): LIBRARY,
    GitRequest(URL, NEW_PIN.commit): replace_text(LIBRARY, "one", "two"),
}
ROOT = {
    "prod/main.tf": """\
module "db" {
  source = "../shared/db"
  size   = "small"
}
resource "aws_sqs_queue" "mail" { delay_seconds = 5 }
"""
}


def list_lines(preview):
    return [difference.format_line() for effect in preview.effects for difference in effect.differences]


@pytest.mark.parametrize(
    ("files", "line"),
    [
        (ROOT, 'module.db.aws_instance.db ami: "one" → "two"'),
        (
            {"prod/kustomization.yaml": "resources: [../shared/base]\n"},
            'ConfigMap till data.size: "one" → "two"',
        ),
    ],
)
def test_a_moved_pin_is_rendered_for_the_units_that_read_it(files, line):
    setup = EvaluationSetup(MemoryUpstream(PACKAGES))
    comparison = compare_texts(files, files, missing_paths=[NEW_PIN], old_submodules=[OLD_PIN], setup=setup)
    preview = comparison.build_preview(accepts_inert_edits=True, is_code_only=True)
    assert list_lines(preview) == [line]
    assert not preview.gaps
    assert len(preview.packages) == 2


def test_a_draft_gets_the_redacted_files_of_a_submodule():
    token = "ghp_" + "aB3dE5gH7jK9" * 3
    library = {"db/main.tf": MODULE.replace("var.size", f'base64encode("${{var.size}} {token}")')}
    setup = EvaluationSetup(MemoryUpstream({GitRequest(URL, OLD_PIN.commit): library}))
    code = ROOT["prod/main.tf"].encode()
    redact = Redactor().clean_text
    change = ChangedFile.from_contents("prod/main.tf", code, code.replace(b"small", b"large"), redact)
    evaluator = Evaluator({"prod/main.tf": code}, missing_paths=[OLD_PIN], setup=setup)
    [unit] = TreeComparison(evaluator, [change], redact).units
    [instance_type] = [setting for setting in unit.after.settings if setting.key == "instance_type"]
    assert not instance_type.is_known
    assert not unit.gap


@pytest.mark.parametrize(("old", "has_gap"), [("small", True), ("= 5", False)])
def test_an_unavailable_submodule_is_a_gap_only_for_a_change_that_reaches_it(old, has_gap):
    setup = EvaluationSetup(MemoryUpstream({}))
    [unit] = compare_texts(
        ROOT, replace_text(ROOT, old, f"{old}0"), missing_paths=[OLD_PIN], setup=setup
    ).units
    assert bool(unit.gap) == has_gap
    assert (REMEDY in unit.gap) == has_gap


def test_a_relative_address_starts_at_the_remote_of_the_clone(repository):
    commit_files(repository, {".gitmodules": '[submodule "a"]\n\tpath = shared\n\turl = ../shared\n'})
    run_git(repository, "remote", "add", "origin", "git@git.test:acme/infra.git")
    commit_unfetched_submodule(repository, "shared")
    assert find_missing_paths(repository) == (OLD_PIN,)


def review_last_commit(calls, repository):
    library = open_caching_library(KnowledgeSource(repository))
    result = calls(library).call_tool("iac_review", {"revisions": "HEAD^..HEAD", "code_only": True})
    return result.parse_data(ChangeReview)


def test_a_moved_pin_that_is_not_fetched_does_not_pass(calls, repository):
    commit_files(repository, ROOT)
    commit_unfetched_submodule(repository, "shared")
    run_git(repository, "update-index", "--cacheinfo", f"160000,{NEW_PIN.commit},shared")
    run_git(repository, "commit", "-q", "-m", "Move the pin")
    review = review_last_commit(calls, repository)
    assert review.verdict == "incomplete"
    assert [file.path for file in review.preview.files] == ["shared"]


def test_a_review_of_the_code_alone_says_once_that_nothing_was_planned(calls, repository):
    files = {path: text.replace("aws_sqs_queue", "acme_timer") for path, text in ROOT.items()}
    commit_files(repository, files)
    commit_unfetched_submodule(repository, "shared")
    commit_files(repository, replace_text(files, "= 5", "= 6"))
    review = review_last_commit(calls, repository)
    assert not review.has_gaps
    assert list(review.iter_lines())[-1] == "  acme_timer.mail delay_seconds: 5 → 6"
