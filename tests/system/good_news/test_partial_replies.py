"""A store that answers with success, but says that data is missing, leaves a gap."""

from contextlib import ExitStack

import pytest

from evals.runner import answered
from interlock.agent.runtime import open_runtime
from interlock.core.errors import InterlockError
from interlock.core.evidence.good_news import GoodNews, conclude_good_news
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.faulty_network import FaultyNetwork
from tests.fakes.http_service import Reply
from tests.support.database.migrated import migrated
from tests.system.good_news.cases import Stage, build_shop, is_healthy, is_symptom_gone

pytestmark = pytest.mark.system
EMPTY_PROMETHEUS_DATA = {
    "query": {"resultType": "vector", "result": []},
    "query_range": {"resultType": "matrix", "result": []},
    "rules": {"groups": []},
    "alerts": {"alerts": []},
    "targets": {"activeTargets": []},
}
STORE_WARNING = {"warnings": ["receive series from store-2: rpc error: code = Unavailable"]}
ACTIVE = {"state": "active"}
SILENCED = {"state": "suppressed", "silencedBy": ["s1"]}
INHIBITED = {"state": "suppressed", "inhibitedBy": ["a1"]}
API_ALERT = {"alertname": "ApiErrors", "namespace": "shop", "service": "api"}


@pytest.fixture
def open_shop(tmp_path):
    """Open a runtime on a healthy cluster. Each stand-in is a section, a group of it, and its settings."""
    with FaultyNetwork() as network, ExitStack() as stack:

        def open_with_sources(*stand_ins):
            sections = Stage(network, tmp_path).serve_cluster(build_shop())
            for section, group, answer_request, settings in stand_ins:
                source = {"url": network.serve_stand_in(answer_request), **settings}
                sections.setdefault(section, {})[group] = {f"{section}-{group}": source}
            runtime = open_runtime(
                Settings({"knowledge": {"use_shipped_runbooks": False}, **sections}),
                principal=Principal("local:tester", groups=("sre",)),
                state_dir=migrated(tmp_path / "state"),
                cache_dir=tmp_path / "cache",
                environment={},
            )
            return stack.enter_context(runtime)

        yield open_with_sources


def build_prometheus(fields=None, **data_by_endpoint):
    def answer_request(request):
        data = (EMPTY_PROMETHEUS_DATA | data_by_endpoint).get(request.path.rpartition("/")[2], [])
        return Reply.of({"status": "success", "data": data, **(fields or {})})

    return "metrics", "sources", answer_request, {}


def build_alertmanager(*label_sets, status=200, alert_statuses=(), **settings):
    alert_statuses = alert_statuses or [ACTIVE] * len(label_sets)
    alerts = [
        {"labels": labels, "status": alert_status}
        for labels, alert_status in zip(label_sets, alert_statuses, strict=True)
    ]

    def answer_request(request):
        return Reply.of(alerts if request.path.endswith("/alerts") else [], status)

    return "metrics", "alertmanagers", answer_request, settings


def build_rules(*rules):
    return {"groups": [{"rules": [{"type": "alerting", "name": "ApiErrors", **rule} for rule in rules]}]}


def is_read_whole(runtime, tool, **arguments):
    try:
        evidence = runtime.call_tool(tool, arguments)
    except InterlockError:
        return False
    return isinstance(conclude_good_news("none found", evidence.gaps), GoodNews)


@pytest.mark.parametrize(
    ("fields", "is_whole"),
    [
        (STORE_WARNING, False),
        ({"warnings": ["PromQL info: metric might not be a counter", "PromQL warning: bad quantile"]}, True),
        ({"infos": ["ignored a histogram"]}, True),
    ],
)
def test_only_a_warning_about_the_storage_prevents_good_news(open_shop, fields, is_whole):
    runtime = open_shop(build_prometheus(fields))
    assert is_healthy(runtime) == is_whole
    assert is_symptom_gone(runtime) == is_whole
    assert is_read_whole(runtime, "alerts_list") == is_whole


def test_data_without_its_list_is_not_an_empty_list(open_shop):
    runtime = open_shop(build_prometheus(rules={}, alerts={}, targets={}, query={"resultType": "vector"}))
    for tool in ("alerts_list", "monitors_list", "metrics_targets"):
        assert not is_read_whole(runtime, tool)
    assert not is_read_whole(runtime, "metrics_query", query="up")


@pytest.mark.parametrize(
    ("fields", "is_whole"),
    [
        ({"_shards": {"total": 5, "successful": 5, "skipped": 3, "failed": 0}}, True),
        ({"_shards": {"total": 5, "successful": 4, "failed": 0}}, False),
        ({"_shards": {"total": 0, "successful": 0, "failed": 0}}, False),
        ({"_clusters": {"total": 2, "successful": 1, "skipped": 1}}, False),
        ({"_clusters": {"total": 2, "successful": 1, "partial": 1}}, False),
        ({"terminated_early": True}, False),
    ],
)
def test_elasticsearch_must_have_searched_every_shard(open_shop, fields, is_whole):
    mapping = {"@timestamp": {"date": {}}, "message": {"text": {}}}
    reply = Reply.of({"fields": mapping, "hits": {"hits": []}, **fields})
    runtime = open_shop(("logs", "sources", lambda _: reply, {"kind": "elasticsearch"}))
    assert is_read_whole(runtime, "log_search") == is_whole


@pytest.mark.parametrize("fields", [{}, STORE_WARNING])
def test_a_warning_of_loki_is_a_gap(open_shop, fields):
    reply = Reply.of({"data": {"resultType": "streams", "result": []}, "bytes": 0, **fields})
    runtime = open_shop(("logs", "sources", lambda _: reply, {"kind": "loki"}))
    assert is_read_whole(runtime, "log_search") == (not fields)


def test_victorialogs_is_asked_to_fail_instead_of_answering_in_part(open_shop):
    def answer_request(request):
        if request.path.endswith("/field_names"):
            return Reply.of({"values": []})
        return Reply(502) if request.query.get("allow_partial_response") == "0" else Reply(200)

    runtime = open_shop(("logs", "sources", answer_request, {"kind": "victorialogs"}))
    assert not is_read_whole(runtime, "log_search")


@pytest.mark.parametrize(
    ("kind", "search_reply", "is_whole"),
    [
        ("jaeger", {"data": [], "errors": None}, True),
        ("jaeger", {"data": [], "errors": [{"code": 500, "msg": "shard down"}]}, False),
        ("tempo", {"traces": [], "metrics": {"completedJobs": 3, "totalJobs": 3}}, True),
        ("tempo", {"traces": [], "metrics": {"completedJobs": 1, "totalJobs": 3}}, False),
    ],
)
def test_an_unfinished_trace_search_is_a_gap(open_shop, kind, search_reply, is_whole):
    def answer_request(request):
        if request.path in ("/api/traces", "/api/search"):
            return Reply.of(search_reply)
        return Reply.of({"data": ["api"], "tagValues": [{"value": "api"}]})

    runtime = open_shop(("traces", "sources", answer_request, {"kind": kind}))
    assert is_read_whole(runtime, "trace_digest", service="api") == is_whole


@pytest.mark.parametrize("stores", [[], [build_prometheus()]], ids=["alone", "beside rules"])
@pytest.mark.parametrize(
    ("alertmanager", "expects_healthy"),
    [
        (build_alertmanager({"alertname": "ApiErrors", "namespace": "shop", "service": "api"}), False),
        (build_alertmanager(status=503), False),
        (build_alertmanager({"alertname": "ApiErrors", "namespace": "bank"}), True),
        (build_alertmanager({"alertname": "Watchdog", "severity": "none"}), True),
        (build_alertmanager({"alertname": "ApiErrors", "team": "b"}, readers={"sre": 'team="a"'}), True),
    ],
    ids=["firing", "down", "other namespace", "watchdog", "hidden"],
)
def test_the_diagnosis_reads_alertmanager(open_shop, stores, alertmanager, expects_healthy):
    assert is_healthy(open_shop(*stores, alertmanager)) == expects_healthy


def test_an_alert_of_both_a_rule_and_alertmanager_is_one_monitor(open_shop):
    labels = {"alertname": "ApiErrors", "namespace": "shop"}
    rules = build_rules({"alerts": [{"state": "firing", "labels": labels}]})
    runtime = open_shop(build_prometheus(rules=rules), build_alertmanager(labels, {"alertname": "LogErrors"}))
    rows = runtime.call_tool("monitors_list", {}).data["rows"]
    assert [(row["name"], row["state"]) for row in rows] == [("ApiErrors", "firing"), ("LogErrors", "firing")]


@pytest.mark.parametrize(
    ("rule", "series_namespace", "expects_healthy"),
    [
        ({"query": 'errors{namespace="shop"} > 1'}, "", False),
        ({"query": "errors > 1"}, "", False),
        ({"query": "errors > 1"}, "shop", False),
        ({"query": "errors > 1"}, "kube-system", True),
        ({"query": 'errors{namespace=~"bank|vault"} > 1'}, "", True),
        ({"query": "errors > 1", "labels": {"namespace": "bank"}}, "", True),
        ({"query": "errors > 1", "labels": {"namespace": "{{ $labels.tenant }}"}}, "", False),
        ({"query": "errors", "type": "recording", "name": "job:errors"}, "", False),
        ({"query": "errors", "type": "recording", "name": "job:unused"}, "", True),
    ],
)
def test_a_failing_rule_is_a_gap_where_it_could_alert(open_shop, rule, series_namespace, expects_healthy):
    rules = build_rules({"health": "err", **rule}, {"name": "JobErrors", "query": "job:errors > 1"})
    series = [{"metric": {"namespace": series_namespace}, "value": [1, "1"]}] if series_namespace else []
    section, group, answer_usually, settings = build_prometheus(rules=rules)

    def answer_request(request):
        if b"%28errors" in request.body:
            return Reply.of({"status": "success", "data": {"resultType": "vector", "result": series}})
        return answer_usually(request)

    assert is_healthy(open_shop((section, group, answer_request, settings))) == expects_healthy


def test_the_list_of_monitors_names_a_failing_rule(open_shop):
    runtime = open_shop(build_prometheus(rules=build_rules({"query": "errors > 1", "health": "err"})))
    evidence = runtime.call_tool("monitors_list", {})
    assert evidence.data["rows"][0]["state"] == "no data"
    assert "ApiErrors" in evidence.limits[0]


@pytest.mark.parametrize(("health", "is_all_clear"), [("ok", True), ("err", False)])
def test_no_alert_fires_only_if_every_rule_was_evaluated(open_shop, health, is_all_clear):
    runtime = open_shop(build_prometheus(rules=build_rules({"query": "errors > 1", "health": health})))
    evidence = runtime.call_tool("monitors_list", {})
    assert isinstance(conclude_good_news("none found", evidence.gaps), GoodNews) == is_all_clear


@pytest.mark.parametrize(
    ("path_end", "text", "expects_healthy"),
    [
        ("/rules", b'unsupported path requested: "/api/v1/rules"', True),
        ("/rules", b"cannot reach vmalert", False),
        ("", b"unsupported path requested", False),
    ],
    ids=["no rules", "other error", "wrong URL"],
)
def test_victoriametrics_without_vmalert_has_no_rules(open_shop, path_end, text, expects_healthy):
    section, group, answer_usually, settings = build_prometheus()

    def answer_request(request):
        return Reply(400, text) if request.path.endswith(path_end) else answer_usually(request)

    assert is_healthy(open_shop((section, group, answer_request, settings))) == expects_healthy


@pytest.mark.parametrize(
    ("stores", "expects_healthy"),
    [
        ({"sidecar": [{"lastError": None}]}, True),
        ({"sidecar": [{"lastError": "connection refused"}], "store": [{"lastError": None}]}, False),
        ({}, False),
    ],
    ids=["stores up", "store down", "no store"],
)
def test_a_query_that_matches_no_store_of_thanos_loses_no_data(open_shop, stores, expects_healthy):
    prometheus = build_prometheus({"warnings": ["No StoreAPIs matched for this query"]}, stores=stores)
    assert is_healthy(open_shop(prometheus)) == expects_healthy


@pytest.mark.parametrize(
    ("settings", "expects_healthy"),
    [
        ({"labels": {"namespace": "bank"}}, True),
        ({"labels": {"namespace": "shop"}}, False),
        ({"labels": {"team": "bank"}}, False),
        ({"labels": {"namespace": "bank"}, "names": {"namespace": "ns"}}, False),
    ],
)
def test_a_log_store_of_another_namespace_may_be_down(open_shop, settings, expects_healthy):
    runtime = open_shop(("logs", "sources", lambda _: Reply(503), {"kind": "loki", **settings}))
    assert is_healthy(runtime) == expects_healthy
    assert runtime.call_tool("diagnose", {}).data["verdict"]["state"] == "unknown"


def open_with_alerts(open_shop, has_rule, label_sets, alert_statuses=()):
    alerts = [{"state": "firing", "labels": labels} for labels in label_sets]
    rules = build_rules({"name": label_sets[0]["alertname"], "alerts": alerts})
    stores = [build_prometheus(rules=rules)] if has_rule else []
    return open_shop(*stores, build_alertmanager(*label_sets, alert_statuses=alert_statuses))


@pytest.mark.parametrize("has_rule", [False, True])
@pytest.mark.parametrize(
    ("labels", "alert_status", "expects_healthy"),
    [
        ({"alertname": "DeadMansSwitch", "severity": "critical"}, ACTIVE, True),
        ({"alertname": "Heartbeat missing"}, ACTIVE, False),
        ({"alertname": "Heartbeat", "service": "api"}, ACTIVE, False),
        ({**API_ALERT, "severity": "info"}, INHIBITED, True),
        ({**API_ALERT, "severity": "info"}, SILENCED, False),
    ],
)
def test_a_heartbeat_and_an_inhibited_notice_are_no_faults(
    open_shop, has_rule, labels, alert_status, expects_healthy
):
    assert is_healthy(open_with_alerts(open_shop, has_rule, [labels], [alert_status])) == expects_healthy


@pytest.mark.parametrize("has_rule", [False, True])
@pytest.mark.parametrize(
    ("alert_statuses", "suppression"),
    [([SILENCED], "silenced"), ([INHIBITED], "inhibited"), ([SILENCED, ACTIVE], "")],
)
def test_a_suppressed_alert_is_named_so_and_is_no_recovery(open_shop, has_rule, alert_statuses, suppression):
    label_sets = [{**API_ALERT, "shard": str(shard)} for shard in range(len(alert_statuses))]
    runtime = open_with_alerts(open_shop, has_rule, label_sets, alert_statuses)
    brief = answered(runtime, "is api healthy?")["brief"]
    assert (f'fires but is {suppression}: "ApiErrors"' if suppression else 'fires: "ApiErrors"') in brief
    assert not is_symptom_gone(runtime)
    assert runtime.call_tool("monitors_list", {}).data["rows"][0]["suppression"] == suppression


def test_a_monitor_without_a_workload_is_named_once(open_shop):
    runtime = open_shop(build_alertmanager({"alertname": "BackupLate"}))
    assert answered(runtime, "what is broken?")["brief"].startswith("Monitor BackupLate fires.")
