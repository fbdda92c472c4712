"""CI has passed only if every check of the commit was read and is green."""

from contextlib import closing

import pytest

from interlock.agent.changes.follow_up.pull_request_checks import read_ci_result
from interlock.tools.sources.platforms.settings import PlatformsSettings
from interlock.tools.sources.platforms.sources import build_configured_platforms
from tests.fakes.github_app import APP_ID, AppLogin, get_private_key_pem
from tests.fakes.http_service import Reply, served

HEAD = "1" * 40
OLD_COMMIT = "2" * 40
TRIAL_MERGE = "3" * 40


def build_run(conclusion, name="lint", **fields):
    return {"id": 1, "name": name, "status": "completed", "conclusion": conclusion, **fields}


def build_forge(documents):
    return lambda request: Reply.of(documents[request.path.rpartition("/")[2]])


def build_github(workflow_runs, check_runs=(), **pull_fields):
    documents = {
        "7": {"head": {"sha": HEAD}, **pull_fields},
        "runs": {"workflow_runs": workflow_runs},
        "check-runs": {"check_runs": check_runs},
        "status": {"state": "pending", "statuses": []},
    }
    return build_forge(documents)


def read_ci_text(answer_request, kind="github", secret="stand-in-token", **options):
    with served(answer_request) as url:
        source = {"kind": kind, "url": url, "repositories": ["a/b"], "secret_variable": "KEY", **options}
        settings = PlatformsSettings(sources={"git": source})
        with closing(build_configured_platforms(settings, {"KEY": secret})[0]) as forge:
            return read_ci_result(forge, "a/b", forge.fetch_pull_request("a/b", 7)).text


@pytest.mark.parametrize("suite", [1, 2])
def test_a_failed_check_run_fails_ci_beside_a_green_workflow(suite):
    check_run = build_run("failure", "tests", check_suite={"id": suite})
    github = build_github([build_run("success", check_suite_id=1)], [check_run])
    assert read_ci_text(github).startswith("CI failed: tests")


@pytest.mark.parametrize(("older_event", "text"), [("push", "CI passed"), ("pull_request", "CI failed")])
def test_a_newer_run_replaces_only_a_run_of_the_same_event(older_event, text):
    runs = [
        build_run("success", id=2, event="push"),
        build_run("failure", event=older_event, check_suite_id=1),
    ]
    older_job = build_run("failure", check_suite={"id": 1})
    assert read_ci_text(build_github(runs, [older_job])).startswith(text)


@pytest.mark.parametrize(
    ("conclusion", "text"),
    [
        ("action_required", "CI waits for a person"),
        ("skipped", "CI passed: a/b lint. Skipped: a/b deploy."),
        ("cancelled", "CI ended: 1 cancelled"),
        ("quarantined", "1 succeeded, 1 unknown"),
    ],
)
def test_waiting_skipped_and_unknown_workflows_are_named(conclusion, text):
    assert text in read_ci_text(build_github([build_run("success"), build_run(conclusion, "deploy", id=2)]))


@pytest.mark.parametrize(
    ("status", "text"), [("manual", "waits for a person"), ("skipped", "ended: 1 skipped")]
)
def test_a_pipeline_that_did_not_run_is_neither_running_nor_passed(status, text):
    reply = Reply.of({"sha": HEAD, "head_pipeline": {"id": 1, "status": status}})
    assert text in read_ci_text(lambda _: reply, "gitlab")


def test_githubs_own_verdict_overrules_green_checks():
    assert "has not passed" in read_ci_text(build_github([build_run("success")], mergeable_state="unstable"))


@pytest.mark.parametrize("has_permissions", [True, False])
def test_an_app_asks_for_the_permissions_that_it_has_and_names_the_others(has_permissions):
    login = AppLogin("a-token-that-reads", "a-token-that-writes")
    if has_permissions:
        login.granted |= {"checks": "read", "statuses": "read"}
    github = build_github([build_run("success")])

    def answer_request(request):
        permission = {"check-runs": "checks", "status": "statuses"}.get(request.path.rpartition("/")[2])
        if permission and permission not in login.token_requests[-1]["permissions"]:
            return Reply.of({"message": "Resource not accessible by integration"}, 403)
        return login.answer(request) or github(request)

    text = read_ci_text(answer_request, secret=get_private_key_pem(), app_id=APP_ID)
    assert text.startswith("CI passed") == has_permissions
    for words in ("1 succeeded", "permission Checks", "permission Commit statuses"):
        assert (words in text) != has_permissions


def read_workflow_history(*history):
    """Each entry is a run's conclusion and the conclusions of its checks, oldest run first."""
    workflow_runs = [build_run("success", "docs", id=99, check_suite_id=99)]
    check_runs = []
    for suite, (conclusion, checks) in enumerate(history, 1):
        workflow_runs.insert(0, build_run(conclusion, "ci", id=suite, check_suite_id=suite))
        check_runs += [build_run(checks[name], name, check_suite={"id": suite}) for name in checks]
    return read_ci_text(build_github(workflow_runs, check_runs))


@pytest.mark.parametrize(
    ("history", "text"),
    [
        ([("failure", {}), ("skipped", {})], "CI failed: a/b ci"),
        ([("failure", {}), ("neutral", {})], "CI failed: a/b ci"),
        ([("failure", {}), ("stale", {})], "CI ended"),
        ([("cancelled", {}), ("skipped", {})], "CI ended"),
        ([("skipped", {"report": "failure"})], "CI failed: report"),
        ([("success", {}), ("skipped", {"report": "failure"})], "CI failed: report"),
        ([("success", {"report": "failure"}), ("skipped", {})], "CI failed: report"),
        ([("cancelled", {"report": "failure"}), ("success", {})], "CI failed: report"),
        ([("failure", {"tests": "failure"}), ("success", {"tests": "skipped"})], "CI failed: tests"),
        ([("failure", {"tests (3.11)": "failure"}), ("success", {"tests": "skipped"})], "CI failed: tests"),
        ([("failure", {"tests / unit": "failure"}), ("success", {"tests": "skipped"})], "CI failed: tests"),
        ([("failure", {"tests": "failure"}), ("success", {"tests": "success"})], "CI passed"),
        ([("success", {"tests": "failure"}), ("success", {"tests": "success"})], "CI passed"),
        ([("cancelled", {"tests (os)": "cancelled"}), ("success", {"tests (mac)": "success"})], "CI passed"),
        ([("failure", {}), ("success", {}), ("skipped", {})], "CI passed: a/b ci and a/b docs."),
        ([("failure", {"tests": "failure"}), ("in_progress", {})], "CI is running"),
    ],
)
def test_only_a_run_with_a_result_replaces_an_earlier_result(history, text):
    assert read_workflow_history(*history).startswith(text)


@pytest.mark.parametrize(
    ("rerun", "other", "text"), [("failure", "success", "CI failed"), ("success", "failure", "CI passed")]
)
def test_the_rerun_of_an_older_run_is_the_newest_result(rerun, other, text):
    runs = [
        build_run(other, id=2, run_started_at="2026-01-05T02:00:00Z"),
        build_run(rerun, run_attempt=2, run_started_at="2026-01-05T03:00:00Z"),
    ]
    assert read_ci_text(build_github(runs)).startswith(text)


@pytest.mark.parametrize(
    ("conclusions", "text"),
    [
        ([], "CI has reported nothing."),
        (["neutral", "skipped"], "CI ended: 1 neutral, 1 skipped."),
        (["neutral", "success"], "CI passed: success. Neutral: neutral."),
    ],
)
def test_ci_passes_only_if_a_check_succeeded(conclusions, text):
    check_runs = [build_run(conclusion, conclusion) for conclusion in conclusions]
    assert read_ci_text(build_github([], check_runs)) == text


def build_gitea(history, max_page_size=50):
    """Serve pairs of context and status, oldest first. Gitea sends a total, and no link to the next page."""
    statuses = [
        {"id": number, "context": context, "status": status}
        for number, (context, status) in enumerate(history, 1)
    ]
    newest_statuses = list({status["context"]: status for status in statuses}.values())

    def answer_request(request):
        name = request.path.rpartition("/")[2]
        if name == "7":
            return Reply.of({"head": {"sha": HEAD}})
        rows = newest_statuses if name == "status" else statuses
        size = min(int(request.query.get("limit", 30)), max_page_size)
        page = rows[(int(request.query.get("page", 1)) - 1) * size :][:size]
        return Reply.of({"statuses": page} if name == "status" else page, **{"x-total-count": str(len(rows))})

    return answer_request


@pytest.mark.parametrize("max_page_size", [10, 50])
@pytest.mark.parametrize(("status", "text"), [("failure", "CI failed: tests"), ("success", "CI passed")])
def test_every_page_of_giteas_statuses_is_read(status, text, max_page_size):
    history = [*((f"job {number}", "success") for number in range(60)), ("tests", status)]
    assert read_ci_text(build_gitea(history, max_page_size), "gitea").startswith(text)


@pytest.mark.parametrize(
    ("statuses", "text"),
    [
        (["pending", "failure", "pending", "skipped"], "CI failed: tests"),
        (["failure", "success", "skipped"], "CI passed: lint and tests."),
        (["pending", "skipped"], "CI passed: lint. Skipped: tests."),
    ],
)
def test_a_skipped_gitea_job_keeps_its_earlier_result(statuses, text):
    history = [("lint", "success"), *(("tests", status) for status in statuses)]
    assert read_ci_text(build_gitea(history), "gitea").startswith(text)


@pytest.mark.parametrize(
    ("ref", "commit", "parent", "text"),
    [
        ("feature", HEAD, OLD_COMMIT, "CI passed"),
        ("feature", OLD_COMMIT, "", "last ran for another commit"),
        ("refs/merge-requests/7/merge", TRIAL_MERGE, HEAD, "CI passed"),
        ("refs/merge-requests/7/merge", TRIAL_MERGE, OLD_COMMIT, "last ran for another commit"),
    ],
)
def test_a_gitlab_pipeline_counts_only_for_the_newest_commit(ref, commit, parent, text):
    pipeline = {"id": 1, "status": "success", "ref": ref, "sha": commit}
    documents = {"7": {"sha": HEAD, "head_pipeline": pipeline}, commit: {"parent_ids": ["0" * 40, parent]}}
    assert text in read_ci_text(build_forge(documents), "gitlab")


def test_gitlabs_own_verdict_overrules_a_green_pipeline():
    pipeline = {"id": 1, "status": "success", "sha": HEAD}
    request = {"sha": HEAD, "head_pipeline": pipeline, "detailed_merge_status": "status_checks_must_pass"}
    assert "has not passed" in read_ci_text(build_forge({"7": request}), "gitlab")


def read_azure_text(build_fields, statuses=()):
    pull = {"lastMergeSourceCommit": {"commitId": HEAD}, "lastMergeCommit": {"commitId": TRIAL_MERGE}}
    build = {"id": 1, "status": "completed", "result": "succeeded", **build_fields}
    forge = build_forge(
        {
            "b": {"id": "r1"},
            "7": {**pull, "sourceRefName": "refs/heads/feature"},
            "builds": {"value": [build]},
            "statuses": {"value": statuses},
            "iterations": {"value": [{"id": 1}, {"id": 2}]},
        }
    )

    def answer_request(request):
        is_branch_query = request.query.get("branchName") == "refs/heads/feature"
        return Reply.of({"value": []}) if is_branch_query else forge(request)

    return read_ci_text(answer_request, "azuredevops")


@pytest.mark.parametrize(
    ("result", "commit", "text"),
    [
        ("succeeded", HEAD, "CI passed"),
        ("succeeded", OLD_COMMIT, "last ran for another commit"),
        ("failed", OLD_COMMIT, "last ran for another commit"),
        ("partiallySucceeded", HEAD, "partly succeeded"),
    ],
)
def test_an_azure_build_passes_only_in_full_and_for_the_newest_commit(result, commit, text):
    parameters = f'{{"system.pullRequest.sourceCommitId":"{commit}"}}'
    assert text in read_azure_text({"result": result, "parameters": parameters})


@pytest.mark.parametrize(("commit", "text"), [(TRIAL_MERGE, "CI passed"), (OLD_COMMIT, "another commit")])
def test_an_azure_build_that_names_no_source_commit_must_be_of_the_current_merge(commit, text):
    assert text in read_azure_text({"sourceVersion": commit})


@pytest.mark.parametrize(
    ("history", "text"),
    [
        ([("failed", 2)], "CI failed: scan/sonar"),
        ([("failed", 2), ("notApplicable", 2)], "CI failed: scan/sonar"),
        ([("failed", 1), ("succeeded", 2)], "CI passed"),
        ([("failed", None), ("succeeded", None)], "CI passed"),
        ([("failed", 2), ("succeeded", 1)], "CI failed: scan/sonar"),
        ([("succeeded", 1)], "scan/sonar last ran for another commit"),
    ],
)
def test_the_statuses_of_an_azure_pull_request_are_checks(history, text):
    statuses = [
        {
            "id": number,
            "state": state,
            "iterationId": iteration,
            "context": {"genre": "scan", "name": "sonar"},
        }
        for number, (state, iteration) in enumerate(history, 1)
    ]
    assert text in read_azure_text({"sourceVersion": TRIAL_MERGE}, statuses)


@pytest.mark.parametrize(
    ("documents", "text"),
    [
        ({"status": {"state": "success", "total_count": 1, "statuses": [{"state": "success"}]}}, "CI passed"),
        ({"status": {"state": "failure", "statuses": [{"state": "success"}]}}, "CI failed"),
        ({"status": {"state": "pending", "statuses": [{"state": "success"}]}}, "CI is running"),
        ({"check-runs": {"total_count": 130, "check_runs": [build_run("success")]}}, "known only in part"),
    ],
)
def test_githubs_combined_state_and_total_count_overrule_the_listed_checks(documents, text):
    github = build_github([build_run("success")])

    def answer_request(request):
        document = documents.get(request.path.rpartition("/")[2])
        return Reply.of(document) if document else github(request)

    assert text in read_ci_text(answer_request)
