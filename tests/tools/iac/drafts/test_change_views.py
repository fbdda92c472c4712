"""The code tools read a change of a real Git repository, with real renderers and served packages."""

from __future__ import annotations

import base64
import random
import re
from contextlib import ExitStack
from dataclasses import replace

import pytest

from evals.runner import opened
from interlock.core.errors import BadInput, NotFound, PolicyDenied
from interlock.core.policy import AuthzDecision, LocalReadPolicy
from interlock.core.settings import Settings
from interlock.index.git import repository_of
from interlock.tools.iac.drafts.review.report import ChangeReview
from interlock.tools.iac.repositories.change_views import VIEW_NAMES
from tests.fakes.http_service import Reply, served
from tests.fakes.package_server import PackageServer, pack_chart
from tests.support.code_reviews import replace_text
from tests.support.database.migrated import migrated
from tests.support.git_files import commit_files, run_git
from tests.support.remote_charts import CONFIG_MAP, VERSIONS, build_chart, build_chart_application
from tests.support.rendering import programs  # noqa: F401

pytestmark = pytest.mark.system
APPLICATION = build_chart_application()
UPGRADE = replace_text(APPLICATION, *VERSIONS)
SECRET = "apiVersion: v1\nkind: Secret\nmetadata: {name: till}\ndata:\n  word: %s\n"


@pytest.fixture
def server():
    with PackageServer() as server:
        yield server


@pytest.fixture
def open_runtime(tmp_path, repository, server):
    with ExitStack() as stack:

        def open_sources(*sources, prefixes=("charts.invalid",), folder=tmp_path, **sections):
            sections["knowledge"] = {"sources": sources or [{"path": str(repository)}]}
            sections["upstream"] = {"prefixes": prefixes, "mirror": server.url}
            migrated(folder / "state")
            return stack.enter_context(opened(folder, settings=Settings(sections)))

        yield open_sources


def publish_charts(server, new_files):
    for version, files in zip(VERSIONS, ({}, new_files), strict=True):
        archive = pack_chart("till", version, build_chart(version) | files)
        server.publish_chart("/charts.invalid", "till", version, archive)


def commit_upgrade(repository):
    commit_files(repository, APPLICATION)
    commit_files(repository, UPGRADE, "Upgrade the till")


def read_files(runtime, *paths, change="HEAD"):
    return runtime.call_tool("iac_read", {"change": change, "paths": list(paths)}).text


def search_views(runtime, pattern=".", **args):
    args = {"change": "HEAD", "pattern": pattern, "regex": True, "paths": VIEW_NAMES, "limit": 1000, **args}
    evidence = runtime.call_tool("iac_grep", args)
    assert "are not shown" not in evidence.text
    return "\n".join((evidence.text, *evidence.limits))


def test_every_view_shows_an_upgrade_from_the_rendering_of_its_review(repository, server, open_runtime):
    chart = "apiVersion: v2\nname: till\nversion: 2.0.0\nsources: [https://github.com/acme/till]\n"
    chart += "annotations: {artifacthub.io/changes: Drop the cache}\n"
    publish_charts(server, {"Chart.yaml": chart, "CHANGELOG.md": "Rename size", "values.yaml": "count: 1\n"})
    server.replies["/api.github.com/repos/acme/till/releases/tags/v2.0.0"] = Reply.of(
        {"body": "Migrate first"}
    )
    commit_upgrade(repository)
    runtime = open_runtime(prefixes=["charts.invalid", "api.github.com/repos/acme"])
    review = runtime.call_tool("iac_review", {"revisions": "HEAD", "code_only": True}).parse_data(
        ChangeReview
    )
    assert (review.author_claim, review.is_fork) == ("Upgrade the till", None)
    assert tuple(package.version for package in review.preview.packages) == VERSIONS
    (reviewed_change,) = runtime.knowledge.loaded_changes.values()
    commit_files(repository, APPLICATION)
    text_by_path = {
        "base/argo": '"1.0.0"',
        "head/argo/prod/till.yaml:4": '"2.0.0"',
        "infra/argo/prod/till.yaml": '"2.0.0"',
        "diff": "+spec:",
        "rendered/base/**/ConfigMap-till.yaml": "size: 1.0.0",
        "rendered/diff": "+  size: 2.0.0",
        "upstream/base/**/values.yaml": "size: 1",
        "upstream/diff/charts.invalid/till/1.0.0..2.0.0/values.yaml": "+count: 1",
        "notes/**/CHANGELOG.md": "Rename size",
        "notes/**/artifacthub*": "Drop the cache",
        "notes/**/releases": "Migrate first",
        "author": "Upgrade the till",
    }
    for path, text in text_by_path.items():
        assert text in read_files(runtime, path, change=review.change), path
    listing = runtime.call_tool("iac_grep", {"change": review.change})
    assert {path.partition("/")[0] for path, _ in listing.data["counts"]} == set(VIEW_NAMES)
    assert list(runtime.knowledge.loaded_changes.values()) == [reviewed_change]


def test_a_version_that_fails_to_render_is_readable_and_its_gaps_are_stated(repository, server, open_runtime):
    chart = "apiVersion: v2\nname: till\nversion: 2.0.0\nsources: [https://github.com/acme/till]\n"
    publish_charts(server, {"Chart.yaml": chart, "templates/check.yaml": '{{ fail "set a region" }}'})
    commit_upgrade(repository)
    text = search_views(open_runtime())
    assert re.search("upstream/diff/.*set a region", text)
    assert not re.search("rendered/diff/.*ConfigMap", text)
    assert re.search("was not fully rendered.*set a region", text)
    assert "release notes of charts.invalid/till 2.0.0" in text
    assert not any("github" in request.path for request in server.requests)


def build_secret_files(secret):
    return {
        "shop/Chart.yaml": "apiVersion: v2\nname: shop\nversion: 0.1.0\n",
        "shop/values.yaml": f"password: {secret}\n",
        "shop/payroll.txt": secret,
        "shop/templates/map.yaml": CONFIG_MAP
        % '{{ print .Values.password (.Files.Get "payroll.txt") | b64enc }}',
        "prod/kustomization.yaml": "resources: [s.yaml]\nsecretGenerator: [{name: a, files: [word.txt, o.yaml]}]\n",
        "prod/s.yaml": SECRET % base64.b64encode(secret.encode()).decode(),
        "prod/word.txt": secret,
        "prod/o.yaml": CONFIG_MAP % secret,
        "terraform.tfstate": secret,
    }


def test_no_view_differs_if_only_the_secrets_do(tmp_path, server, open_runtime):
    generator = random.Random(92)
    secrets = [f"Kq7-horse{generator.randrange(1000, 9999)}" for _ in range(2)]
    results = []
    for secret in secrets:
        folder = tmp_path / str(len(results))
        publish_charts(
            server, {"CHANGELOG.md": secret, "templates/s.yaml": SECRET % f'{{{{ b64enc "{secret}" }}}}'}
        )
        commit_files(folder / "infra", APPLICATION | build_secret_files(f"{secret}a"))
        commit_files(folder / "infra", UPGRADE | build_secret_files(f"{secret}b"), f"Set password={secret}")
        commit_files(folder / "infra", {"shop/payroll.txt": secret}, f"Pay {secret}")
        source = {"path": str(folder / "infra"), "exclude": ["payroll.txt"]}
        runtime = open_runtime(source, prefixes=[{"url": "charts.invalid", "private": True}], folder=folder)
        texts = [search_views(runtime, pattern, change="HEAD~2..HEAD") for pattern in (".", "horse|S3E3")]
        assert "0 matching lines" in texts[1]
        results.append(re.sub(r"#\d+", "#", "\n".join(texts)))
    assert results[0] == results[1]
    assert results[0].count("kind: Secret") > 4
    assert "ConfigMap-till.yaml" in results[0]
    assert "which is private" in results[0]


@pytest.mark.parametrize("fetched_name", ["payroll", "infra"])
def test_a_connected_repository_is_not_read_as_an_upstream(
    tmp_path, repository, server, open_runtime, fetched_name
):
    address = f"charts.invalid/acme/{fetched_name}/raw/main/pay.yaml"
    server.replies[f"/{address}"] = Reply(body=(CONFIG_MAP % "salary").encode())
    commit_files(tmp_path / "payroll", {"pay.yaml": CONFIG_MAP % "salary"})
    commit_files(repository, {"pay.yaml": CONFIG_MAP % "salary"})
    commit_files(repository, {"prod/kustomization.yaml": f"resources: ['https://{address}']\n"})
    for name in ("payroll", "infra"):
        run_git(tmp_path / name, "remote", "add", "origin", f"https://git.invalid/acme/{name}.git")
    runtime = open_runtime(
        {"path": str(repository), "exclude": ["pay.yaml"]}, {"path": str(tmp_path / "payroll")}
    )
    text = search_views(runtime, repository="infra")
    assert "salary" not in text
    assert "another connected repository" in text
    for path in ("payroll/pay.yaml", "payroll/pay.yaml@HEAD", "head/../../payroll/pay.yaml", "**/pay.yaml"):
        for tool in ("iac_read", "iac_grep"):
            with pytest.raises(NotFound):
                runtime.call_tool(tool, {"change": "HEAD", "repository": "infra", "paths": [path]})


def test_a_work_tree_is_read_again_and_needs_the_right_to_review(repository, open_runtime):
    class NoReviewPolicy(LocalReadPolicy):
        def rule(self, principal, request):
            return AuthzDecision(request.tool != "iac_review", "no-review")

    commit_files(repository, {"size.txt": "small"})
    runtime = open_runtime()
    for size in ("medium", "large"):
        (repository / "size.txt").write_text(size)
        assert f"+{size}" in read_files(runtime, "diff", change="HEAD..")
    with pytest.raises(PolicyDenied):
        read_files(replace(runtime, policy=NoReviewPolicy()), "diff", change="HEAD..")


def test_a_link_opens_a_pull_request_for_the_readers_of_its_forge(tmp_path, repository, open_runtime):
    commit_files(repository, {"size.txt": "small"})
    base = {"ref": "main", "sha": repository_of(repository).commit, "repo": {"id": 1}}
    commit_files(repository, {"size.txt": "large"})
    head = {"sha": repository_of(repository).commit, "repo": {"id": 2}}
    run_git(repository, "update-ref", "refs/pull/412/head", "HEAD")
    run_git(repository, "reset", "-q", "--hard", base["sha"])
    source = {"git": repository.as_uri()}
    with served(lambda _: Reply.of({"base": base, "head": head, "title": "Grow", "body": "Safe"})) as url:
        forge = {"kind": "gitea", "url": url, "repositories": [f"{tmp_path.name}/infra"]}
        runtime = open_runtime(source, platforms={"sources": {"gitea": forge}})
        link = f"{url}/{tmp_path.name}/infra/pulls/412"
        review = runtime.call_tool("iac_review", {"change": link}).parse_data(ChangeReview)
        assert (review.author_claim, review.is_fork) == ("Grow\n\nSafe", True)
        for change in (link, "412", review.change):
            evidence = runtime.call_tool("iac_read", {"change": change, "paths": ["head"]})
            assert "large" in evidence.text
            assert evidence.locators[-1].system == "platform:gitea"
        for other_link in (link.replace("/infra/", "/other/"), link.replace(url, "https://other.invalid")):
            with pytest.raises(BadInput, match="connected repository"):
                read_files(runtime, "head", change=other_link)
        with pytest.raises(NotFound):
            read_files(runtime, "head", change=f"{review.base}..{review.head}")
        closed_forges = {"sources": {"gitea": {**forge, "readers": ["owners"]}}}
        with pytest.raises(BadInput, match="no forge that you may read"):
            read_files(
                open_runtime(source, platforms=closed_forges, folder=tmp_path / "other"), "head", change="412"
            )
        head["sha"] = base["sha"]
        with pytest.raises(NotFound, match="other commits"):
            read_files(runtime, "head", change=review.change)
