"""Gives a test a real Git repository, and the draft tool on it."""

from __future__ import annotations

import pytest

from interlock.tools.iac.drafts.report import DraftReport
from interlock.tools.iac.drafts.review.report import ChangeReview
from interlock.tools.knowledge.folders import KnowledgeSource
from tests.support.git_files import commit_files
from tests.support.render_cache import open_caching_library


@pytest.fixture
def repository(tmp_path):
    return tmp_path / "infra"


@pytest.fixture
def open_drafts(calls, repository):
    def open_repository(files, folder="", exclude=()):
        commit_files(repository, files)
        source = KnowledgeSource(repository / folder, exclude=exclude)
        runner = calls(open_caching_library(source))
        return lambda **args: runner.call_tool("iac_draft", {"title": "Edit", **args}).parse_data(DraftReport)

    return open_repository


def build_edit(path, old, new, **options):
    return {"path": path, "old": old, "new": new, **options}


@pytest.fixture
def review_clone(calls):
    def review_last_commit(folder, revisions="HEAD^..HEAD"):
        runner = calls(open_caching_library(KnowledgeSource(folder)))
        evidence = runner.call_tool("iac_review", {"revisions": revisions, "code_only": True})
        return evidence.parse_data(ChangeReview)

    return review_last_commit
