"""Ways in which a reader once got what the policy forbids."""

from __future__ import annotations

from dataclasses import replace

import pytest

from interlock.agent.access.visibility.audience import can_all_see_call_results, can_see_answer
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.team.feedback import FeedbackClient
from interlock.core.clock import SystemClock
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.store.shares import share_conversation_up_to_turn
from interlock.surfaces.alerts.background import create_incident_worker
from tests.agent.setup.sources.services import build_prometheus
from tests.agent.setup.sources.traces import is_content_exported
from tests.fakes import platforms
from tests.fakes.http_service import Reply, served
from tests.fakes.small_cluster import SmallCluster
from tests.support.scripted_product import ANA, BO, CY, forbid_reading, forbid_sending
from tests.support.stored_answers import build_stored_answer

NO_VAULT = forbid_reading(BO, 'context.namespace == "vault"')
FORGE = {"kind": "github", "repositories": ["acme/gitops"], "token_variable": "TOKEN"}


@pytest.fixture(scope="module")
def two_namespaces(tmp_path_factory):
    cluster = (
        SmallCluster().node("node-a").workload("cart", "shop").workload("ledger", "vault", age=20, before={})
    )
    for name in ("shop", "vault"):
        cluster.add("Namespace", "namespaces", name, "", {})
    return cluster.write(tmp_path_factory.mktemp("two"))


@pytest.mark.parametrize(
    ("label", "sections"),
    [
        ("platform:ml", {"platforms": {"sources": {"ml": {"kind": "mlflow", "url": "http://127.0.0.1:9"}}}}),
        ("forge:git", {"approvals": {"forges": {"git": FORGE}}}),
        ("instructions:tone", {"team": {"instructions": {"tone": {"text": "Be brief."}}}}),
    ],
)
def test_traces_hold_no_arguments_while_one_source_may_not_leave(open_product, serve_http, label, sections):
    assert is_content_exported(open_product(**sections).runtime, serve_http)
    runtime = open_product(forbid_sending("trace", f'context.source == "{label}"'), **sections).runtime
    assert not is_content_exported(runtime, serve_http)


@pytest.mark.parametrize("kind", ["alertmanagers", "sources"])
@pytest.mark.parametrize("namespace", ["shop", "vault"])
def test_a_list_of_alerts_is_shared_with_those_who_may_read_each_alert(open_product, kind, namespace):
    alerts = [{"labels": {"alertname": "Down", "namespace": namespace}, "state": "firing"}]
    documents = {
        "/api/v2/alerts": alerts,
        "/api/v2/silences": [],
        "/api/v1/alerts": {"status": "success", "data": {"alerts": alerts}},
    }
    label_values = {"status": "success", "data": ["shop", "vault"]}
    with served(lambda request: Reply.of(documents.get(request.path, label_values))) as url:
        runtime = open_product(NO_VAULT, metrics={kind: {"main": {"url": url}}}).runtime
        calls = runtime.calls(ANA, "").call_tool("alerts_list", {}).list_call_records()
        assert can_all_see_call_results(runtime, [CY], calls)
        assert can_all_see_call_results(runtime, [BO], calls) == (namespace == "shop")


def test_the_changes_of_all_namespaces_are_not_shared_with_who_may_not_read_one(open_product, two_namespaces):
    product = open_product(NO_VAULT, replay=two_namespaces)
    call = ("recent_changes", {})
    answer = product.ask_question("what changed in the last hour?", call=call).answer
    assert "ledger" in answer.answer
    assert (can_see_answer(product.runtime, CY, answer), can_see_answer(product.runtime, BO, answer)) == (
        True,
        False,
    )
    assert can_see_answer(
        product.runtime, BO, product.ask_question("what changed in the last hour?", BO, call=call).answer
    )


@pytest.mark.parametrize(
    "condition",
    [
        'context.namespace == "deleted-since"',
        'context.namespace like "pci-*"',
        '!["", "shop", "vault"].contains(context.namespace)',
    ],
)
@pytest.mark.parametrize(
    ("tool", "args", "is_shared"),
    [
        ("recent_changes", {}, False),
        ("kubernetes_search", {"words": ["timeout"]}, False),
        ("diagnose", {"namespace": "shop"}, False),
        ("kubernetes_list", {"kind": "pods", "namespace": "shop"}, True),
    ],
)
def test_evidence_without_a_record_needs_everything_that_its_call_could_have_read(
    open_product, two_namespaces, condition, tool, args, is_shared
):
    runtime = open_product(forbid_reading(BO, condition), replay=two_namespaces).runtime
    answer = build_stored_answer({"evidence": [{"ref": "ev_0", "tool": tool, "args": args, "locators": []}]})
    assert (can_see_answer(runtime, CY, answer), can_see_answer(runtime, BO, answer)) == (True, is_shared)


def test_alerting_rules_are_judged_by_the_namespaces_of_their_alerts(open_product, serve_http):
    store = {"url": serve_http(build_prometheus()), "readers": {"sre": "", "*": 'namespace="shop"'}}
    product = open_product(metrics={"sources": {"prom": store}})
    answer = product.ask_question(call=("monitors_list", {})).answer
    assert (can_see_answer(product.runtime, CY, answer), can_see_answer(product.runtime, BO, answer)) == (
        True,
        False,
    )


def test_a_finding_is_hidden_when_its_triage_read_a_forbidden_namespace(open_product, two_namespaces):
    runtime = open_product(NO_VAULT, replay=two_namespaces, has_model=False).runtime
    client, labels = IncidentClient(runtime), {"alertname": "ErrorBudgetBurn"}
    client.receive_alerts(
        [Alert("ErrorBudgetBurn", "firing", labels=labels, starts_at=SystemClock().now())], ANA
    )
    worker = create_incident_worker(runtime, client)
    while worker.run_next_due_job():
        pass
    assert [incident.brief != "" for incident in client.list(CY)] == [True]
    (view,) = client.list(BO)
    assert (view.brief, view.is_whole) == ("", False)
    assert "vault" not in str(client.get(BO, view.id).to_detailed_json())


def test_a_platform_counts_as_read_without_the_locators_of_the_tool(open_product, serve_http):
    platform = {"kind": "airflow", "url": serve_http(platforms.airflow(1)), "readers": ["sre"]}
    runtime = open_product(platforms={"sources": {"ml": platform}}).runtime
    calls = replace(runtime.call_tool("platform_runs", {}), locators=()).list_call_records()
    assert (
        can_all_see_call_results(runtime, [CY], calls),
        can_all_see_call_results(runtime, [BO], calls),
    ) == (True, False)


def test_an_error_that_names_the_nearest_page_needs_every_folder(open_product, tmp_path):
    (folder := tmp_path / "pages").mkdir()
    (folder / "ledger-breach.md").write_text("# Ledger\n\nDrain the outbox first.\n")
    product = open_product(knowledge={"sources": [{"path": str(folder), "readers": ["sre"]}]})
    answer = product.ask_question(call=("runbook_read", {"path": "ledger-reach.md"}), style="uncited").answer
    assert "ledger-breach" in answer.answer
    assert (can_see_answer(product.runtime, CY, answer), can_see_answer(product.runtime, BO, answer)) == (
        True,
        False,
    )


@pytest.mark.parametrize("is_slack_thread", [False, True])
def test_a_rating_gives_no_access_once_the_sharing_has_stopped(open_product, two_namespaces, is_slack_thread):
    product = open_product(replay=two_namespaces, has_model=False)
    turn, feedback = product.ask_question("list the deployments in shop"), FeedbackClient(product.runtime)
    if is_slack_thread:
        ThreadStore(product.runtime.store, SystemClock()).get_or_create_conversation(
            Thread("D0ANA", "1.0"), turn.conversation
        )

    def share(until):
        with product.runtime.store.write() as connection:
            share_conversation_up_to_turn(connection, turn.conversation, until)

    share(turn.number)
    feedback.rate_answer(BO, turn, "up", "", "page")
    assert [rating.question for rating in feedback.list_recent_feedback(BO)] == [
        "list the deployments in shop"
    ]
    share(0)
    assert feedback.list_recent_feedback(BO) == []
