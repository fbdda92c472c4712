"""A review looks up new images in the configured registries."""

import pytest

from interlock.tools.iac.drafts.review.report import ChangeReview
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.sources.registries.client import Registries
from interlock.tools.sources.registries.settings import RegistriesSettings
from tests.fakes.http_service import Reply, served
from tests.support.code_reviews import replace_text
from tests.support.deployments.oracle import write_files
from tests.support.git_files import commit_files
from tests.support.object_examples import OBJECTS
from tests.support.render_cache import open_caching_library

FILES = {"apps/prod/till.yaml": OBJECTS["Deployment"]}
FOUND = Reply.of({"schemaVersion": 2})
ABSENT = Reply.of({"errors": [{"code": "MANIFEST_UNKNOWN"}]}, 404)


@pytest.fixture
def review_new_tag(calls, repository):
    def review_change(reply, **settings):
        paths = []

        def answer_request(request):
            paths.append(request.path)
            return reply

        commit_files(repository, FILES)
        write_files(repository, replace_text(FILES, "till:1", "till:2"))
        library = open_caching_library(KnowledgeSource(repository))
        with served(answer_request) as url:
            source = {"url": url, "image_hosts": ["registry.invalid"], **settings}
            runner = calls(library, Registries(RegistriesSettings(sources={"main": source}), {}))
            return runner.call_tool("iac_review", {"code_only": True}).parse_data(ChangeReview), paths

    return review_change


@pytest.mark.parametrize(
    ("reply", "verdict", "has_gaps"),
    [(FOUND, "incomplete", False), (ABSENT, "stop", False), (Reply(404, b"no route"), "incomplete", True)],
)
def test_only_the_new_image_is_looked_up_and_only_a_definite_absence_stops(
    review_new_tag, reply, verdict, has_gaps
):
    review, paths = review_new_tag(reply)
    assert (review.verdict, review.has_gaps) == (verdict, has_gaps)
    assert set(paths) == {"/v2/till/manifests/2"}


def test_a_registry_that_is_not_configured_is_a_note_and_no_gap(review_new_tag):
    review, paths = review_new_tag(ABSENT, image_hosts=[])
    assert (review.has_gaps, paths) == (False, [])
    assert "registry.invalid" in review.checks.notes[0]
