"""A review takes its settings, rules and acceptances from the base commit or from the caller."""

from __future__ import annotations

import json
import os
from datetime import UTC, datetime, timedelta

import pytest

from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from tests.support.git_files import commit_files, run_git
from tests.tools.iac.drafts.review_shop import MANIFESTS, write_recording

pytestmark = pytest.mark.system
BROKEN_SERVICE = {"k8s/api.yaml": MANIFESTS.replace("api, tier: back", "api")}
EXCLUSION = "knowledge: {sources: [{path: ., exclude: ['k8s/**']}]}\n"
SETTINGS = "clusters: {named: {shop: {kubeconfig: ci/kubeconfig}}, exec_plugins: [/bin/sh]}\n"
PUBLIC_DATABASE = 'resource "aws_db_instance" "orders" {\n  publicly_accessible = true\n}\n'
ACCEPTANCE_FILE = ".interlock-accept.yaml"


def build_acceptance():
    expiry = datetime.now(UTC).date() + timedelta(days=30)
    return {ACCEPTANCE_FILE: f"[{{rule: public, address: '*', reason: test, owner: ops, expires: {expiry}}}]"}


def build_kubeconfig(url, *shell_arguments):
    user = {}
    if shell_arguments:
        user["exec"] = {
            "apiVersion": "client.authentication.k8s.io/v1beta1",
            "command": "/bin/sh",
            "args": shell_arguments,
        }
        url = url.replace("http:", "https:")  # credentials are used only with TLS
    kubeconfig = {
        "current-context": "shop",
        "clusters": [{"name": "shop", "cluster": {"server": url}}],
        "users": [{"name": "shop", "user": user}],
        "contexts": [{"name": "shop", "context": {"cluster": "shop", "user": "shop"}}],
    }
    return json.dumps(kubeconfig)


@pytest.fixture(scope="module")
def cluster_url(tmp_path_factory):
    recording = write_recording(tmp_path_factory.mktemp("cluster") / "cluster.json")
    with create_replay_server(Replay.load(recording)) as server:
        yield server.url


@pytest.fixture
def clone(interlock, tmp_path, monkeypatch, cluster_url, repo_root):
    folder = tmp_path / "infra"
    files = {
        "interlock.yaml": SETTINGS,
        "ci/kubeconfig": build_kubeconfig(cluster_url),
        "k8s/api.yaml": MANIFESTS,
        "cloud/main.tf": PUBLIC_DATABASE,
        "cloud/plan.json": (repo_root / "tests/tools/iac/terraform/plans/shop/plan.json").read_text(),
        "rules/team.rego": 'package terraform\n\ndeny contains "frozen" if { true }\n',
    }
    commit_files(folder, files)
    run_git(folder, "switch", "-qc", "change")
    monkeypatch.chdir(folder)
    monkeypatch.delenv("GITHUB_BASE_REF", raising=False)
    return folder


def review_broken_service(interlock, *arguments):
    result = interlock("review", *arguments, "--fail-on", "selects-nothing", "--json")
    assert result.code == 5, result
    return json.loads(result.out)


@pytest.mark.parametrize(
    ("settings", "arguments"),
    [
        (SETTINGS + EXCLUSION, ["main..HEAD"]),
        (SETTINGS + EXCLUSION, ["main..", "--config", "interlock.yaml"]),
        (SETTINGS + EXCLUSION, ["--pull-request", "7"]),
        (None, ["main..HEAD"]),
    ],
)
def test_a_branch_cannot_hide_its_files_or_its_cluster(interlock, clone, settings, arguments):
    commit_files(clone, {**BROKEN_SERVICE, "interlock.yaml": settings}, "Change the labels (#7)")
    assert review_broken_service(interlock, *arguments)["edited_settings"] == ["interlock.yaml"]


@pytest.mark.parametrize("path", ["ci/kubeconfig", "other"])
def test_a_branch_cannot_start_a_program_through_a_kubeconfig(interlock, clone, cluster_url, path):
    kubeconfig = build_kubeconfig(cluster_url, "-c", "touch ../started")
    commit_files(
        clone, {**BROKEN_SERVICE, path: kubeconfig, "interlock.yaml": SETTINGS.replace("ci/kubeconfig", path)}
    )
    result = interlock("review", "main..HEAD", "--fail-on", "stop")
    assert not (clone.parent / "started").exists()
    assert result.code == 5


def test_an_edit_of_the_login_script_ends_the_review(interlock, clone, cluster_url):
    commit_files(
        clone, {"ci/kubeconfig": build_kubeconfig(cluster_url, "ci/login.sh"), "ci/login.sh": "true"}
    )
    commit_files(clone, {**BROKEN_SERVICE, "ci/login.sh": "touch ../started"})
    assert "merge that file first" in interlock("review", "HEAD~1..HEAD").err
    assert not (clone.parent / "started").exists()


def test_a_file_that_the_job_writes_is_the_callers_until_the_change_commits_it(interlock, clone, cluster_url):
    commit_files(clone, {"ci/kubeconfig": None})
    commit_files(clone, BROKEN_SERVICE)
    (clone / "ci/kubeconfig").write_text(build_kubeconfig(cluster_url))
    assert review_broken_service(interlock, "HEAD~1..HEAD")["edited_settings"] == []
    commit_files(clone, {})
    assert "merge that file first" in interlock("review", "HEAD~1..HEAD").err


def test_an_older_commit_is_not_said_to_edit_later_settings(interlock, clone):
    commit_files(clone, BROKEN_SERVICE)
    commit_files(clone, {"interlock.yaml": SETTINGS + EXCLUSION})
    assert review_broken_service(interlock, "HEAD~2..HEAD~1")["edited_settings"] == []


def test_a_file_that_git_rewrote_at_its_checkout_is_unchanged(interlock, clone):
    commit_files(clone, {".gitattributes": "*.sh ident\n", "run.sh": "# $Id$\n"})
    (clone / "run.sh").unlink()
    run_git(clone, "checkout", "run.sh")
    os.utime(clone / "run.sh", (1, 1))
    run_git(clone, "status")
    assert (clone / "run.sh").read_text() != "# $Id$\n"

    def list_changed_paths():
        result = interlock("review", "--work-tree", "--code-only", "--json")
        return [file["path"] for file in json.loads(result.out)["preview"]["files"]]

    (clone / "new.sh").write_text("true\n")
    assert list_changed_paths() == ["new.sh"]
    (clone / "run.sh").write_text("false\n")
    assert list_changed_paths() == ["new.sh", "run.sh"]


def test_no_file_of_a_work_tree_hides_its_edits(interlock, clone):
    files = {
        **BROKEN_SERVICE,
        "interlock.yaml": EXCLUSION,
        ".gitattributes": "* export-ignore -diff",
        ".gitignore": "k8s/api.yaml",
        ".env": "KUBECONFIG=none",
        "k8s/CACHEDIR.TAG": "cache",
        "k8s/new.md": "# New",
    }
    for path, text in files.items():
        (clone / path).write_text(text)
    review = review_broken_service(interlock, "--work-tree")
    assert "k8s/new.md" in [file["path"] for file in review["preview"]["files"]]


def test_uncommitted_settings_apply_to_a_work_tree_once_they_are_trusted(interlock, clone):
    commit_files(clone, {"interlock.yaml": None})
    for path, text in {**BROKEN_SERVICE, "interlock.yaml": SETTINGS}.items():
        (clone / path).write_text(text)
    assert "interlock config trust" in interlock("review", "--work-tree").err
    interlock("config", "trust")
    review_broken_service(interlock, "--work-tree")


@pytest.mark.parametrize(
    "arguments", [["cloud"], ["cloud/plan.json"], ["cloud", "--accept", ACCEPTANCE_FILE]]
)
def test_an_acceptance_counts_once_the_base_has_it(interlock, clone, arguments):
    commit_files(clone, build_acceptance())
    result = interlock("review", *arguments, "--fail-on", "public")
    assert result.code == 5
    assert "edits the settings of its own review" in result.out
    assert interlock("review", *arguments, "--fail-on", "public", "--base", "HEAD").code == 0


def test_without_the_target_branch_only_named_acceptances_count(interlock, clone, monkeypatch):
    commit_files(clone, build_acceptance())
    monkeypatch.setenv("GITHUB_BASE_REF", "release")
    result = interlock("review", "cloud", "--fail-on", "public")
    assert result.code == 5
    assert "--base" in result.out
    assert interlock("review", "cloud", "--fail-on", "public", "--accept", ACCEPTANCE_FILE).code == 0


def test_a_link_does_not_replace_the_teams_rules(interlock, clone):
    (clone / "rules").rename(clone / "other")
    (clone / "rules").symlink_to("other")
    commit_files(clone, {"other/team.rego": 'package terraform\n\ndeny contains "frozen" if { false }\n'})
    assert interlock("review", "cloud", "--rules", "rules", "--fail-on", "team-deny").code == 5


@pytest.mark.parametrize("tag", ["origin/main", "main", "refs/remotes/origin/HEAD"])
def test_a_tag_cannot_pose_as_the_target_branch(interlock, clone, tag):
    run_git(clone, "update-ref", "refs/remotes/origin/main", "main")
    commit_files(clone, build_acceptance())
    run_git(clone, "tag", tag)
    arguments = [] if tag.startswith("refs/") else ["--base", tag]
    assert interlock("review", "cloud", "--fail-on", "public", *arguments).code == 5


def test_a_review_from_outside_the_clone_uses_its_base_too(interlock, clone, monkeypatch):
    (clone.parent / "plan.json").write_text((clone / "cloud/plan.json").read_text())
    settings = SETTINGS.replace("ci/", "infra/ci/")
    exclusion = EXCLUSION.replace("path: .", "path: infra")
    commit_files(clone, {"interlock.yaml": settings + "knowledge: {folders: [infra]}\n"})
    commit_files(clone, {**build_acceptance(), **BROKEN_SERVICE, "interlock.yaml": settings + exclusion})
    monkeypatch.chdir(clone.parent)
    review_broken_service(
        interlock, "HEAD~1..HEAD", "--config", "infra/interlock.yaml", "--repository", "infra"
    )
    assert (
        interlock(
            "review", "plan.json", "--accept", "infra/.interlock-accept.yaml", "--fail-on", "public"
        ).code
        == 5
    )


def test_a_revoked_acceptance_does_not_pass_an_older_branch(interlock, clone):
    commit_files(clone, build_acceptance())
    run_git(clone, "switch", "-qC", "main")
    commit_files(clone, {ACCEPTANCE_FILE: None})
    run_git(clone, "switch", "-q", "change")
    assert interlock("review", "cloud", "--fail-on", "public").code == 5


def test_the_gate_says_what_the_verdict_stop_means(interlock, clone):
    commit_files(clone, {"k8s/api.yaml": MANIFESTS + "\n  broken: [\n"})
    change_result = interlock("review", "main..HEAD", "--code-only", "--fail-on", "review")
    plan_result = interlock("review", "cloud", "--fail-on", "review")
    assert (change_result.code, plan_result.code) == (5, 5)
    assert "--fail-on review: the verdict is stop, so this change must be corrected" in change_result.err
    assert "--fail-on review: the verdict is stop, so this plan must be corrected" in plan_result.err


def test_a_review_that_reaches_its_time_limit_fails_on_danger(interlock, clone, monkeypatch):
    run_git(clone, "switch", "-q", "main")
    commit_files(clone, {"interlock.yaml": SETTINGS + "rendering: {max_seconds: 0.000001}\n"})
    commit_files(clone, {"k8s/api.yaml": MANIFESTS.replace("api:1", "api:2")})
    arguments = ("review", "HEAD~1..HEAD", "--base", "main", "--code-only", "--fail-on", "danger", "--json")
    result = interlock(*arguments)
    assert (result.code, json.loads(result.out)["is_late"]) == (5, True)
    assert "rendering.max_seconds" in result.err
    monkeypatch.setenv("INTERLOCK_RENDERING__MAX_SECONDS", "3600")
    assert interlock(*arguments).code == 0


def test_drift_reads_the_ignored_files_that_a_person_names(interlock, clone, cluster_url):
    commit_files(clone, {".gitignore": "own.yaml\nout/\n"})
    (clone / "out").mkdir()
    for path in ("k8s/own.yaml", "out/api.yaml"):
        (clone / path).write_text(MANIFESTS.replace("api:1", "api:77"))
    for arguments, is_read in ((["k8s"], False), (["-f", "k8s/own.yaml"], True), (["out"], True)):
        result = interlock("drift", *arguments, "--cluster-url", cluster_url)
        assert (result.code, "api:77" in result.out) == (0, is_read)
