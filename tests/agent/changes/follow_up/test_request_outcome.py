"""The thread follows what a declared request started, and a model can offer the request."""

from __future__ import annotations

import pytest
import yaml

from evals.places import ROOT
from evals.scripted import Says, ScriptedModel
from interlock.agent.changes.follow_up.worker import FollowUpWorker
from interlock.agent.changes.offers.requests import request_offered_change
from interlock.agent.runtime import open_runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.clock import FixedClock, SystemClock
from interlock.core.errors import BadInput, InterlockError, PolicyDenied
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.settings import Settings
from interlock.surfaces.slack.changes import build_change_message
from tests.fakes.changing import ANA, BO, CY
from tests.fakes.databricks_groups import DatabricksGroup
from tests.fakes.json_documents import DocumentServer
from tests.support.declared_requests import ARGS, ENDED, open_harness
from tests.support.demo_runtime import ask
from tests.support.due_jobs import run_next_second_look
from tests.support.follow_ups import FollowUpClock

pytestmark = pytest.mark.system

__all__ = ["open_harness"]

CARD_LIKE_ID = "4532015112830366"


@pytest.fixture
def server():
    with DocumentServer() as server:
        yield server


def open_server_harness(open_harness, server, **request):
    def use_server(settings):
        settings["platforms"]["sources"]["airflow"]["url"] = server.url
        settings["approvals"]["tasks"]["retry"]["request"] |= {"url": server.url, **request}

    return open_harness(use_server)


def build_airflow_documents(task="failed", attempt=1, run="failed", failed_tasks=1, paused=False):
    return {
        "/training": {"is_paused": paused},
        "/fit": {"state": task, "try_number": attempt},
        "00": {"state": run},
        "/taskInstances": {"total_entries": failed_tasks},
    }


def read_message(clock, change, minutes=3):
    return build_change_message(clock.passes(minutes, change.id), "")["text"]


def test_only_the_new_attempt_decides_the_outcome(open_harness):
    desk = open_harness()
    change = desk.run_change(desk.request_retry())
    clock = FollowUpClock(desk.runtime)
    assert read_message(clock, change).startswith("Waits for the outcome: run retry")
    desk.airflow.state = "success"
    assert "So far, airflow shows no outcome" in read_message(clock, change)
    desk.airflow.attempt = 2
    desk.airflow.read_status = 403
    assert "So far, airflow could not be read" in read_message(clock, change)
    desk.airflow.read_status = 200
    assert "So far, airflow shows no outcome" in read_message(clock, change)  # It counts no failed tasks.


@pytest.mark.parametrize("uses", ["airflow-retry-task", "airflow2-retry-task"])
@pytest.mark.parametrize(
    ("state", "headline", "sentence"),
    [
        (("success", 2, "success", 0), "Succeeded:", "It succeeded, as read from airflow."),
        (("success", 2, "success", 1), "Succeeded only in part:", "but other tasks of the run have failed."),
        (("success", 2, "failed", 1), "Succeeded only in part:", "but other tasks of the run have failed."),
        (("success", 3, "success", 0), "Succeeded:", "A later attempt succeeded"),
        (("skipped", 2, "success", 0), "Stopped without a result:", "It stopped without a result"),
        (("skipped", 1, "success", 0), "Stopped without a result:", "airflow. Airflow skipped the task."),
    ],
    ids=["clean", "downstream", "branch", "later", "skips itself", "never starts"],
)
def test_the_report_tells_what_became_of_the_task_and_its_run(
    open_harness, server, uses, state, headline, sentence
):
    server.documents = build_airflow_documents()
    desk = open_server_harness(open_harness, server, uses=uses)
    change = desk.run_change(desk.request_retry())
    server.documents = build_airflow_documents(*state)
    clock = FollowUpClock(desk.runtime)
    message = read_message(clock, change)
    assert message.startswith(headline) and sentence in message
    server.documents = build_airflow_documents("failed", 4)
    assert read_message(clock, change) == message


def test_a_paused_dag_gets_no_retry(open_harness, server):
    server.documents = build_airflow_documents(paused=True)
    with pytest.raises(BadInput, match="The DAG is paused"):
        open_server_harness(open_harness, server).request_retry()


def restart_runtime(settings, tmp_path):
    folders = {"state_dir": tmp_path / "state", "cache_dir": tmp_path / "cache"}
    return open_runtime(
        Settings(settings), principal=Principal(ANA), environment={"READER": "invented"}, **folders
    )


@pytest.mark.parametrize("moved_parts", [["request"], ["source"], ["request", "source"]], ids=" and ".join)
def test_the_outcome_is_not_read_after_an_address_has_changed(open_harness, server, tmp_path, moved_parts):
    all_settings = []
    desk = open_harness(all_settings.append)
    change = desk.run_change(desk.request_retry())
    (settings,) = all_settings
    parts = {
        "request": settings["approvals"]["tasks"]["retry"]["request"],
        "source": settings["platforms"]["sources"]["airflow"],
    }
    for name in moved_parts:
        parts[name]["url"] = server.url
    server.documents = build_airflow_documents("success", 2, "success", 0)
    with restart_runtime(settings, tmp_path) as runtime:
        assert "settings have changed" in read_message(FollowUpClock(runtime), change)


def test_readers_that_are_set_later_also_guard_an_older_card(open_harness, tmp_path):
    all_settings = []
    change = open_harness(all_settings.append).request_retry()
    (settings,) = all_settings
    settings["platforms"]["sources"]["airflow"]["readers"] = ["secret-team"]
    with restart_runtime(settings, tmp_path) as runtime:
        client = runtime.approvals.change_client
        reader = Principal(BO)
        with pytest.raises(PolicyDenied, match="you may not read platform:airflow"):
            client.get(reader, change.id)
        views = [
            client.list_visible_changes(reader),
            client.select_shared_view(change, [reader]),
        ]
    assert ENDED not in repr(views)


def test_only_a_reader_in_private_sees_who_gets_access(open_harness, server):
    user = {"userName": "carol@example.com", "displayName": "The Auditor", "active": True}
    server.documents = {
        CARD_LIKE_ID: user,
        "/Groups/7": {"displayName": "admins", "meta": {"resourceType": "WorkspaceGroup"}},
    }
    desk = open_server_harness(
        open_harness, server, uses="databricks-add-group-member", choices={"group": ["7"]}
    )
    parameters = {"group": "7", "user": CARD_LIKE_ID}
    change = desk.request_retry(parameters=parameters, conversation="cv_1")
    first_approver = Approver(
        ResolvedPrincipal(Principal(CY), True, "oidc:cy"), SystemClock().now(), "", "web"
    )
    desk.runtime.approvals.workflow.submit_decision(
        first_approver, change.id, change.digest, "approve", "checked"
    )
    desk.run_change(change)
    card_text = desk.client.get(Principal(BO, surface="web"), change.id).card.render_text()
    assert "carol@example.com" in card_text and CARD_LIKE_ID not in card_text
    assert CARD_LIKE_ID.encode() in server.calls[0].body
    other_viewers = [
        Principal(BO, surface="slack"),
        Principal(BO, surface="mcp"),
    ]
    views = [desk.client.get(viewer, change.id).to_json() for viewer in other_viewers]
    with desk.runtime.store.read() as connection:
        rows = [connection.exec_driver_sql(f"SELECT * FROM {table}").all() for table in ("outbox", "audit")]
    assert all(rows) and "carol@" not in repr(
        [views, [list(map(tuple, table_rows)) for table_rows in rows], desk.kube.jobs]
    )
    user["userName"] = CARD_LIKE_ID
    with pytest.raises(BadInput, match="user_name is empty, or looks like a secret or a card number"):
        desk.request_retry(parameters=parameters)


@pytest.mark.parametrize(
    ("uses", "own_type", "other_type", "reason"),
    [
        (
            "databricks-add-group-member",
            "WorkspaceGroup",
            "Group",
            "enable databricks-add-account-group-member",
        ),
        ("databricks-add-account-group-member", "Group", "WorkspaceGroup", "404|not found"),
    ],
)
def test_a_group_request_changes_its_own_kind_and_refuses_the_other_before_approval(
    open_harness, uses, own_type, other_type, reason
):
    parameters = {"group": "7", "user": "22"}
    with DatabricksGroup(other_type) as group:
        desk = open_server_harness(open_harness, group, uses=uses, choices={"group": ["7"]})
        with pytest.raises(InterlockError, match=reason):
            desk.request_retry(parameters=parameters)
        group.resource_type = own_type
        change = desk.request_retry(parameters=parameters)
        approver = Approver(ResolvedPrincipal(Principal(CY), True, "oidc:cy"), SystemClock().now(), "", "web")
        desk.runtime.approvals.workflow.submit_decision(
            approver, change.id, change.digest, "approve", "checked"
        )
        desk.run_change(change)
    assert group.members == [{"value": "22"}]


def test_a_hidden_parameter_is_refused_if_no_field_identifies_the_target(open_harness):
    with pytest.raises(BadInput, match="run is empty, or looks like a secret or a card number"):
        open_harness().request_retry(parameters=ARGS["parameters"] | {"run": CARD_LIKE_ID})


def test_the_example_of_the_manual_follows_the_login_as_gitea_writes_it(open_harness, server):
    guide = (ROOT / "docs/guides/requests.md").read_text()
    declaration = yaml.safe_load(
        guide.partition("# /etc/interlock/add-team-member.yaml")[2].partition("```")[0]
    )
    server.call_status = 204
    server.documents = {"/teams/2": {"name": "developers"}, "/users/Carol": {"login": "carol"}}
    desk = open_server_harness(
        open_harness, server, uses=None, declaration=declaration, choices={"team": ["2"]}
    )
    parameters = {"team": "2", "user": "Carol"}
    change = desk.run_change(desk.request_retry(parameters=parameters))
    clock = FollowUpClock(desk.runtime)
    server.documents["/members/Carol"] = {"login": "somebody"}
    read_message(clock, change)
    assert "in airflow, member is not the target's login." in read_message(clock, change, minutes=6)
    second_change = desk.run_change(desk.request_retry(parameters=parameters))
    server.documents["/members/Carol"] = {"login": "carol"}
    assert read_message(FollowUpClock(desk.runtime), second_change).startswith("Succeeded:")
    with pytest.raises(BadInput, match="nothing to do, because member is already the target's login"):
        desk.request_retry(parameters=parameters)


def test_an_outcome_that_is_never_read_is_unknown(open_harness):
    desk = open_harness()
    change = desk.run_change(desk.request_retry())
    clock = FollowUpClock(desk.runtime)
    desk.airflow.read_status = 404
    read_message(clock, change)
    assert read_message(clock, change, minutes=1441).startswith("Outcome unknown")


def test_the_outcome_is_read_after_a_pod_was_killed(open_harness, server):
    server.documents = build_airflow_documents()
    desk = open_server_harness(open_harness, server)
    desk.kube.exit_code = 137
    change = desk.run_change(desk.request_retry())
    clock = FollowUpClock(desk.runtime)
    assert "It is not known whether the call took effect" in read_message(clock, change)
    server.documents = build_airflow_documents("success", 2, "success", 0)
    assert read_message(clock, change).startswith("Succeeded:")
    assert (change.state, len(server.calls)) == ("OUTCOME_UNKNOWN", 1)


def test_the_attempt_of_somebody_else_does_not_count_for_a_call_that_was_not_made(open_harness):
    desk = open_harness()
    change = desk.request_retry()
    desk.airflow.state = "success"
    desk.airflow.attempt = 2
    assert " failed: " in read_message(FollowUpClock(desk.runtime), desk.run_change(change))


def test_a_connector_can_be_the_source(open_harness):
    def use_connector(settings):
        url = settings.pop("platforms")["sources"]["airflow"]["url"]
        tools = {"list": {"description": "List the DAGs.", "path": "/dags"}}
        settings["connectors"] = {"sources": {"jobs": {"kind": "http", "url": url, "tools": tools}}}
        settings["approvals"]["tasks"]["retry"]["request"]["source"] = "connector:jobs"

    desk = open_harness(use_connector)
    change = desk.run_change(desk.request_retry())
    assert "So far, jobs shows no outcome" in read_message(FollowUpClock(desk.runtime), change)


def test_a_model_offers_the_request_and_is_asked_about_a_second_failure(open_harness):
    calls = [("offer_fix", {"steps": [{"action": "run-task", "args": ARGS}], "reason": "the data is back"})]
    model_inputs = []

    def reply(messages, tools):
        model_inputs.extend(message.text for message in messages)
        return Says(calls=(calls.pop(),)) if tools and calls else Says("Press the button.")

    desk = open_harness(model=lambda: ScriptedModel(script=reply))
    turn = ask(desk.runtime, "how do I get my model trained?")
    assert "The fix passed" in str(model_inputs) and ENDED not in str(model_inputs)
    change, _ = request_offered_change(desk.runtime, Principal(ANA), turn.reference, 0)
    assert request_offered_change(desk.runtime, Principal(ANA), turn.reference, 0)[0].id == change.id
    desk.run_change(change)
    desk.airflow.attempt = 2
    clock = FollowUpClock(desk.runtime)
    assert read_message(clock, change).startswith("Failed: run retry")
    assert run_next_second_look(FollowUpWorker(desk.runtime, desk.client, FixedClock(clock.now)))
    assert "Why did this newest attempt fail?" in str(model_inputs)
