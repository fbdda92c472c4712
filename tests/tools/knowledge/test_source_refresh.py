"""A process that keeps running follows its Git sources."""

from __future__ import annotations

import gc
import shutil
import threading
import time
from contextlib import ExitStack

import pytest
from fastapi.testclient import TestClient

from evals.runner import opened
from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.core.errors import NotFound
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.index.code.cache_file import write_cache_json
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from tests.support.database.migrated import migrated
from tests.support.git_files import commit_files, run_git

pytestmark = pytest.mark.sandbox
READS = {
    "iac_grep": {"pattern": "replicas"},
    "iac_read": {"paths": ["web.yaml"]},
    "runbook_read": {"path": "web.yaml"},
    "iac_search": {"query": "replicas"},
    "iac_history": {"limit": 1},
    "iac_values": {"setting": "replicas"},
    "iac_review": {"revisions": "HEAD~1..HEAD"},
    "iac_draft": {"title": "Remove web", "delete": ["web.yaml"]},
}


@pytest.fixture
def origin(tmp_path):
    commit_replicas(tmp_path / "infra", 70000)
    commit_replicas(tmp_path / "infra", 70001)
    return tmp_path / "infra"


@pytest.fixture
def open_replica(tmp_path):
    with ExitStack() as stack:

        def open_runtime(cache="cache", **options):
            sources = [{"git": (tmp_path / "infra").as_uri()}]
            settings = Settings({"knowledge": {"sources": sources, "use_shipped_runbooks": False, **options}})
            migrated(tmp_path / "state")
            return stack.enter_context(opened(tmp_path, cache=tmp_path / cache, settings=settings))

        yield open_runtime


def commit_replicas(origin, count):
    manifest = f"apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: web\nspec:\n  replicas: {count}\n"
    commit_files(origin, {"web.yaml": manifest})


def list_tools_without(runner, text):
    results = [runner.call_tool(name, args) for name, args in READS.items()]
    return [result.tool for result in results if text not in " ".join([result.text, *result.limits])]


def wait_for_replicas(runtime, count):
    deadline = time.monotonic() + 60
    while not any(str(count) in hit.text for hit in runtime.knowledge.search("replicas")):
        assert time.monotonic() < deadline
        threading.Event().wait(0.05)


def test_new_questions_see_the_new_commit_and_a_running_one_keeps_its_own(origin, open_replica, tmp_path):
    service = open_replica()
    running_question = service.calls(service.principal, "")
    assert list_tools_without(running_question, "70001") == []
    command = open_replica()
    for count in (70002, 70003, 70004):
        commit_replicas(origin, count)
        assert command.knowledge.fetch() == []
        service.knowledge.code.read_current_snapshot()
    assert list_tools_without(service, "70004") == []
    assert list_tools_without(running_question, "70001") == []
    del running_question
    gc.collect()
    command.knowledge.fetch()
    assert len(list(tmp_path.glob("cache/git/*/trees/*"))) == 2
    assert len(list(tmp_path.glob("cache/redacted/*/code-*"))) == 1


def test_the_service_recovers_from_an_outage_at_its_start_and_fetches_by_itself(open_replica, tmp_path):
    runtime = open_replica(git_refresh_seconds=0.1)
    assert runtime.knowledge.folders == ()
    assert runtime.knowledge.layouts.count_outdated_sources() == 1
    with TestClient(create_app(runtime, ServeSettings()).app):
        for count in (70001, 70002):
            commit_replicas(tmp_path / "infra", count)
            wait_for_replicas(runtime, count)
    assert runtime.knowledge.unread() == []


def test_results_and_health_say_that_the_copy_is_old_until_a_fetch_succeeds(origin, open_replica, tmp_path):
    runtime = open_replica()
    runtime.knowledge.fetch()
    origin.rename(tmp_path / "away")
    runtime.knowledge.fetch()
    assert list_tools_without(runtime, "may be out of date") == []
    assert "may be out of date" in str(open_replica().doctor())
    assert runtime.knowledge.layouts.count_outdated_sources() == 1
    (tmp_path / "away").rename(origin)
    runtime.knowledge.fetch()
    assert runtime.knowledge.unread() == []


def test_a_copy_that_nobody_fetched_for_an_hour_is_old_and_due(origin, open_replica):
    open_replica().knowledge.fetch()
    library = open_replica().knowledge
    [copy] = library.layouts.copies
    assert not copy.is_fetch_due()
    old_record = copy.read_record().model_dump() | {"fetched_at": time.time() - 3600}
    write_cache_json(copy.directory / "fetch.json", old_record)
    assert copy.is_fetch_due()
    assert "interlock index build" in library.unread()[0]


def test_a_commit_that_a_force_push_removed_cannot_be_read(origin, open_replica):
    runtime = open_replica()
    removed_commit = runtime.knowledge.folders[0].commit
    run_git(origin, "reset", "-q", "--hard", "HEAD~1")
    runtime.knowledge.fetch()
    assert "70000" in runtime.search("replicas")[0].text
    with pytest.raises(NotFound):
        runtime.call_tool("iac_history", {"commit": removed_commit})


def test_a_killed_fetch_and_a_deleted_cache_are_repaired(origin, open_replica, tmp_path):
    runtime = open_replica()
    runtime.knowledge.fetch()
    [ref_file] = tmp_path.glob("cache/git/*/repository.git/refs/interlock/source")
    ref_file.with_suffix(".lock").touch()
    commit_replicas(origin, 70002)
    assert runtime.knowledge.fetch() == []
    shutil.rmtree(tmp_path / "cache")
    assert "70002" in runtime.call_tool("iac_read", READS["iac_read"]).text


def test_a_result_stays_visible_on_a_replica_with_another_cache_and_commit(origin, open_replica):
    first_replica = open_replica()
    results = [first_replica.call_tool(name, args) for name, args in READS.items()]
    calls = [call for result in results for call in result.list_call_records()]
    commit_replicas(origin, 70002)
    assert can_all_see_call_results(open_replica("other-cache"), [Principal("local:bo")], calls)
