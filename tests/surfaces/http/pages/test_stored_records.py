"""The approval and audit pages show the stored record, and nothing that their reader may not see."""

import re
from contextlib import contextmanager
from datetime import UTC, datetime

import pytest
from starlette.testclient import TestClient

from interlock.agent.access.visibility.call_records import add_call_records, build_namespace_call
from interlock.approvals.gate.decisions import Approver
from interlock.approvals.record.follow_ups import FollowUpStore, PresentState, Progress
from interlock.core.clock import SystemClock
from interlock.core.clusters.read_tracking import ObjectNames
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.surfaces.http.pages.service.routes import RECORDS_PER_PAGE
from interlock.surfaces.mcp.caller import McpCaller
from interlock.surfaces.mcp.changes import RequestChangeTool
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from tests.fakes.changing import BO, CY, bundle, sections
from tests.fakes.rolling_kube import RollingKube
from tests.support.demo_runtime import opened

pytestmark = pytest.mark.system

READER_LIMITS = """@id("limits") forbid(principal == Interlock::Person::"person:ana",
action == Interlock::Action::"read", resource)
when { context.namespace == "vault" || context.tool == "iac_grep" };"""


def request_rollback(runtime, namespace):
    client = runtime.approvals.change_client
    changes = []
    args = {"kind": "Deployment", "namespace": namespace, "name": "acquirer", "revision": 1}
    tool = RequestChangeTool(lambda: runtime, lambda: client, changes.append)
    request = {"action": "rollout-undo", "args": args, "reason": "declines"}
    result = tool.call(McpCaller(Principal(CY), alias=CY), request, lambda _: None)
    return changes[0], result.model_dump_json()


def store_measurement(runtime, change, reading):
    calls = add_call_records({}, (), [build_namespace_call("toy", "vault")], ObjectNames(), runtime.sources)
    state = PresentState(at=change.requested_at, reading=reading, has_ended=True, call_records=calls)
    follow_ups = FollowUpStore(runtime.store, SystemClock())
    with runtime.store.write() as connection:
        follow_ups.create_follow_up(connection, change.id)
        follow_ups.save(connection, change.id, Progress(present_state=state), ended=True)


def read_pages(folder, secret, extra_policy):
    """Put the secret into a file's path, a measurement and an approver's reason. Return the pages' texts."""
    code_folder = folder / "code" / secret
    code_folder.mkdir(parents=True)
    (code_folder / "acquirer.yaml").write_text("image:\n  tag: 3.6.0\n")
    (code_folder / "bystander.yaml").write_text("image:\n  tag: 3.6.0\n")
    with RollingKube() as kube:
        for namespace in ("shop", "vault"):
            for tag in ("3.4.0", "3.6.0"):
                kube.deploy(namespace, "acquirer", image=f"acquirer:{tag}")
        settings = sections(kube.url, bundle(folder / "policy", quorum=2, extra=extra_policy))
        settings["knowledge"] = {"folders": [str(folder / "code")]}
        with open_pages(folder, settings) as (client, runtime):
            change, reply = request_rollback(runtime, "shop")
            assert f"{secret}/acquirer.yaml:2" in reply and "bystander" not in reply
            store_measurement(runtime, change, f"queue {secret}: 0")
            hidden_change, _ = request_rollback(runtime, "vault")
            approver = Approver(
                ResolvedPrincipal(Principal(BO), alias=BO, known=True), datetime.now(UTC), "", "web"
            )
            runtime.approvals.workflow.submit_decision(
                approver, hidden_change.id, hidden_change.digest, "approve", secret
            )
            for _ in range(0 if extra_policy else RECORDS_PER_PAGE):
                runtime.audit.note("search", {})
            paths = (
                f"/changes/{change.id}",
                "/audit?q=acquirer+approved",
                "/audit?category=change&q=approved",
            )
            return [read_text(client.get(path)) for path in paths]


@contextmanager
def open_pages(folder, settings):
    """Serve the pages without the background workers."""
    with opened(folder, folder / "cache", settings, replay=None) as runtime:
        app = create_app(runtime, ServeSettings()).app
        yield TestClient(app, base_url="http://localhost", client=("127.0.0.1", 1)), runtime


def read_text(response):
    """Return a page's text without its ids and times."""
    assert response.status_code == 200, response.text[-600:]
    text = re.sub("<[^>]*>", " ", response.text.partition("<main")[2])
    return re.sub(r"[0-9a-f]{12,}|\d\d:\d\d[:\d.]*", "", text)


def test_an_old_approval_is_found_by_its_target_and_a_request_over_mcp_has_the_git_warning(tmp_path):
    change_page, *audit_pages = read_pages(tmp_path, "heron", "")
    assert "heron/acquirer.yaml:2. This change does not edit Git" in change_page
    assert "The trouble has ended. Queue heron: 0" in change_page
    for page in audit_pages:
        assert "roll acquirer back" in page and "reason: heron" in page


def test_the_pages_are_equal_in_two_worlds_that_differ_in_what_the_reader_may_not_see(tmp_path):
    first_pages, second_pages = (
        read_pages(tmp_path / secret, secret, READER_LIMITS) for secret in ("heron", "otter")
    )
    assert first_pages == second_pages
    assert "roll back acquirer" in first_pages[0] and "approved a change" in first_pages[2]
