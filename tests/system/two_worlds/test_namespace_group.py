"""Two companies differ only in data that is not known to be shop's. The group of shop cannot tell them apart.

The metrics and alerts are in a real Prometheus and a real Alertmanager.
"""

import random
import re
from contextlib import ExitStack
from dataclasses import replace
from datetime import timedelta

import pytest
import yaml

from evals.prove.alerting import alertmanager, asked, free_port, until
from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.agent.incidents.view import IncidentViewer
from interlock.core.clock import FixedClock
from interlock.core.errors import InterlockError
from interlock.core.identity import Principal
from interlock.tools.registry import load_all_tools
from interlock.tools.sources.metrics.known_owners import list_namespace_owners
from interlock.tools.sources.metrics.questions.catalogue import QUESTIONS
from tests.fakes.grafana import Grafana
from tests.fakes.http_service import Reply, served
from tests.fakes.loki_server import Loki
from tests.support.live_sources import cleanup, cluster_url  # noqa: F401 - fixtures
from tests.support.scripted_product import ANA, open_product  # noqa: F401 - a fixture
from tests.tools.sources.logs.conftest import nanoseconds
from tests.tools.sources.metrics.conftest import needed
from tests.tools.sources.metrics.history import NOW, serving

pytestmark = pytest.mark.system

ENGINEER = Principal("oidc:bo", groups=("dev",))
ACCESS = {"ask": ["sre"], "namespaces": {"dev": ["shop"]}}
WORDS = ("zircon", "basalt")
"""Each world has one of these words in all its hidden data."""
IN_SHOP = {"namespace": "shop"}
TRACE_ID = "a" * 32
SPANS_QUERY = "SELECT service, operation FROM spans ORDER BY ALL"
OWN_SERIES = [
    'http_requests_total{k8s_namespace_name="shop",service="cart",code="500"}',
    'http_requests_total{k8s_namespace_name="shop",service="cart",code="200"}',
    'jobs{namespace="shop",exported_namespace="shop",job="ingress"}',
    'istio_requests_total{destination_workload_namespace="shop",destination_workload="pay",reporter="destination"}',
    'node_exporter_build_info{job="node-exporter",instance="node-a"}',
    'instance:node_cpu_utilisation:rate5m{job="node-exporter",instance="node-a"}',
    'node_exporter_build_info{job="servers",instance="node-b"}',
    'node_load1{job="servers",instance="node-b"}',
    'kubelet_node_name{job="kubelet",instance="node-a",node="node-a"}',
    'cadvisor_version_info{job="cadvisor",instance="node-a"}',
    'container_memory_working_set_bytes{job="cadvisor",instance="node-a",id="/"}',
    'container_memory_working_set_bytes{job="cadvisor",instance="node-a",namespace="shop",pod="a",image="a"}',
    'kube_node_status_condition{job="state",instance="state",node="node-a"}',
    'up{job="kubelet",instance="never-answered",node="node-c"}',
    'up{job="checkout",namespace="shop"}',
]
NODE_ALERTS = [
    {"alertname": "KubeNodeNotReady", "node": "node-a"},
    {"alertname": "KubeNodePressure", "node": "node-a", "job": "state", "condition": "DiskPressure"},
    {"alertname": "NodeFilesystemFull", "job": "node-exporter", "instance": "node-a", "device": "sda"},
]
OWN_QUERIES = {
    'sum(rate(http_requests_total{namespace="shop"}[5m]))': "2",
    "sum(rate(http_requests_total[5m]))": "23",
    'sum(jobs{job=~"c.*"})': "5",
    'node_load1{instance="node-a"}': "3",
    "sum(kube_node_info)": "1",
}
CALLS = {
    "alerts_list": [{}, IN_SHOP, {"contains": WORDS[0]}],
    "compare": [{"name": "checkout", **IN_SHOP}],
    "dependencies": [{"name": "checkout", **IN_SHOP}],
    "diagnose": [IN_SHOP],
    "grafana_dashboard": [{"link": "https://grafana.example/d/shop?from=now-5m&to=now"}],
    "log_search": [
        {},
        {"text": "paid_late"},
        {"text": f"{WORDS[0]}_flood"},
        {"text": f"{WORDS[0]}_password", **IN_SHOP},
        {"service": WORDS[0], "text": "tick"},
        {"query": f'{{app="{WORDS[0]}"}} |= "tick"'},
        {"patterns": True},
    ],
    "metrics_find": [{}, {"words": WORDS[0]}],
    "metrics_measure": [{"question": "traffic"}, {"question": "traffic", "name": WORDS[0], **IN_SHOP}],
    "metrics_query": [{"query": query} for query in OWN_QUERIES],
    "metrics_rank": [IN_SHOP],
    "metrics_targets": [{"everything": True}],
    "monitors_list": [{}],
    "sql_query": [
        {"query": SPANS_QUERY},
        {"query": "SELECT count(*) FROM logs('prod')"},
        {"query": "SELECT sum(lines) FROM log_counts('prod', by := 'namespace', minutes := 60)"},
    ],
    "trace_digest": [{}, {"service": WORDS[0]}, {"trace_id": TRACE_ID}],
}


def build_own_series():
    counters = {
        name: lambda at, rate=rate: rate * (at - NOW + timedelta(days=8)).total_seconds()
        for rate, name in enumerate(OWN_SERIES, 10)
    }
    return counters | {
        'http_requests_total{namespace="shop",service="checkout",code="200"}': lambda at: 2 * at.timestamp(),
        'jobs{k8s_namespace_name="shop",job="checkout"}': lambda _: 5,
        'node_load1{job="node-exporter",instance="node-a"}': lambda _: 3,
        'kube_node_info{node="node-a"}': lambda _: 1,
    }


def build_series(word):
    amount = 7 + WORDS.index(word)
    hidden_names = [
        f'http_requests_total{{job="shop/{word}",service="{word}",code="500",node="node-a"}}',
        f'http_requests_total{{namespace="{word}",service="{word}",code="500"}}',
        f'jobs{{job="checkout",{word}="1"}}',
        f'jobs{{namespace="shop",exported_namespace="{word}",job="checkout"}}',
        f'{word}_jobs{{job="checkout"}}',
        f'istio_requests_total{{destination_workload_namespace="{word}",destination_workload="{word}"}}',
        f'machine_learning_predictions_total{{service="{word}"}}',
        f'node_http_requests_total{{job="{word}",instance="node-a",node="node-a"}}',
        f'node_load1{{job="servers",instance="{word}"}}',
        f'up{{job="servers",instance="{word}"}}',
        f'up{{job="{word}",node="node-a"}}',
        f'node_exporter_build_info{{job="{word}",namespace="{word}"}}',
        f'container_memory_working_set_bytes{{job="cadvisor",instance="node-a",image="{word}"}}',
        f'kube_persistentvolume_claim_ref{{job="state",instance="state",claim_namespace="{word}"}}',
    ]
    if word == WORDS[0]:
        hidden_names += ['jobs{job="checkout",card="4111111111111111"}', 'jobs{job="state",instance="state"}']
    return build_own_series() | dict.fromkeys(hidden_names, lambda at: amount * at.timestamp())


def fill_alertmanager(url, word):
    times = {"startsAt": "2026-01-01T00:00:00Z", "endsAt": "2066-01-01T00:00:00Z"}
    silences = [({"alertname": "Full", **IN_SHOP}, "the disk grows tonight")]
    silences += [({"severity": "critical"}, f"{word} moves")] * (1 + WORDS.index(word))
    for labels, comment in silences:
        matchers = [{"name": name, "value": value, "isRegex": False} for name, value in labels.items()]
        asked(
            f"{url}/api/v2/silences", {"matchers": matchers, "createdBy": "ana", "comment": comment, **times}
        )
    label_sets = [
        {"alertname": "Full", **IN_SHOP},
        {"alertname": "Slow", "severity": "critical", **IN_SHOP},
        *NODE_ALERTS,
        {"alertname": f"{word}Down"},
        {"alertname": f"{word}Lag", "node": "node-a", "service": word},
        {"alertname": f"{word}Lag", "node": "node-a", "job": word},
        {"alertname": f"{word}Lag", "job": "servers", "instance": word},
        {"alertname": "Slow", "namespace": word},
    ]
    asked(f"{url}/api/v2/alerts", [{"labels": labels, **times} for labels in label_sets])
    until(lambda: len(asked(f"{url}/api/v2/alerts?silenced=false")) == len(label_sets) - 2)


def build_jaeger(word):
    namespace_by_service = {"checkout": "shop", word: "", f"{word}-db": word}
    start = int((NOW - timedelta(minutes=1)).timestamp()) * 10**6
    spans = [
        {"traceID": TRACE_ID, "spanID": str(number), "processID": service, "operationName": f"call {service}"}
        | {
            "startTime": start,
            "duration": 9000,
            "references": [{"traceID": TRACE_ID, "spanID": str(number - 1)}],
        }
        for number, service in enumerate(namespace_by_service, 1)
    ]
    processes = {
        service: {"serviceName": service, "tags": [{"key": "k8s.namespace.name", "value": namespace}]}
        for service, namespace in namespace_by_service.items()
    }
    trace = {"traceID": TRACE_ID, "spans": spans, "processes": processes}
    return lambda request: Reply.of({"data": [*processes] if request.path == "/api/services" else [trace]})


def fill_loki(word):
    loki = Loki()
    start = nanoseconds(NOW - timedelta(minutes=9))
    loki.push(start, f"INFO paid_late {WORDS[0]}_flood", app="checkout", **IN_SHOP)
    for number in range(1, 60):
        time_ns = start + number * 10**9
        loki.push(time_ns, f"INFO login password={word}_password", app="checkout", **IN_SHOP)
        for offset, labels in enumerate([{"namespace": word}, {}][: 1 + WORDS.index(word)], 1):
            loki.push(time_ns + offset * 10**6, f"INFO tick {word}_flood", app=word, **labels)
    return loki


def build_grafana():
    panel = {"id": 1, "type": "timeseries", "title": "Jobs", "targets": [{"expr": 'jobs{job=~"$job"}'}]}
    queries = {"job": "label_values(job)", "service": "label_values(http_requests_total, service)"}
    variables = [
        {"name": name, "type": "query", "query": query, "includeAll": True} for name, query in queries.items()
    ]
    return Grafana({"shop": {"title": "Shop", "panels": [panel], "templating": {"list": variables}}})


@pytest.fixture(scope="module")
def urls_by_world(tmp_path_factory):
    needed("prometheus")
    needed("prometheus-alertmanager")
    with ExitStack() as stack:
        worlds = {}
        for word in WORDS:
            folder = tmp_path_factory.mktemp(word)
            rule = {"alert": "Burning", "expr": "vector(1)", "labels": {"job": word}}
            rules = yaml.safe_dump({"groups": [{"name": "all", "rules": [rule]}]})
            worlds[word] = {
                "prometheus": stack.enter_context(serving(folder, rules, build_series(word))),
                "alertmanager": stack.enter_context(alertmanager(folder, free_port(), "unused")),
                "jaeger": stack.enter_context(served(build_jaeger(word))),
                "loki": stack.enter_context(served(fill_loki(word))),
                "grafana": stack.enter_context(served(build_grafana())),
            }
            fill_alertmanager(worlds[word]["alertmanager"], word)
        own_store = serving(tmp_path_factory.mktemp("own"), "", build_own_series())
        broken_store = served(lambda _request: Reply.of({"status": "error"}))
        worlds["broken"] = worlds[WORDS[0]] | {"prometheus": stack.enter_context(broken_store)}
        yield worlds | {"own": worlds[WORDS[0]] | {"prometheus": stack.enter_context(own_store)}}


@pytest.fixture
def open_world(urls_by_world, open_product, cluster_url, cleanup):  # noqa: F811
    def open_runtime(word=WORDS[0], **grant):
        urls = urls_by_world[word]
        readers = {"readers": ["dev", "sre"]}
        grafana = {"url": urls["grafana"], "public_url": "https://grafana.example", **readers}
        product = open_product(
            policy={"access": ACCESS},
            redaction={"unredacted_search": {}, "word_search": "people"},
            clusters={"default": "prod", "named": {"prod": {"url": cluster_url}}},
            metrics={
                "sources": {"prod": {"url": urls["prometheus"], **grant}},
                "alertmanagers": {"alerts": {"url": urls["alertmanager"], **grant}},
            },
            traces={"sources": {"main": {"kind": "jaeger", "url": urls["jaeger"], **readers, **grant}}},
            logs={"sources": {"prod": {"kind": "loki", "url": urls["loki"], "scan_lines": 40}}},
            grafana={"sources": {"main": grafana | {"data_sources": {"prometheus": "metrics:prod"}}}},
        )
        runtime = replace(product.runtime, clock=FixedClock(NOW))
        for source in runtime.sources:
            cleanup.callback(source.close)
        return runtime

    return open_runtime


def call_tool(runtime, tool, arguments, user=ENGINEER):
    return runtime.calls(user, "").call_tool(tool, arguments)


def observe_call(runtime, tool, arguments):
    """Return all that the engineer gets, without the numbers of markers and the ids of evidence."""
    try:
        evidence = call_tool(runtime, tool, arguments)
    except InterlockError as error:
        return f"refused: {error.message} ({error.hint})"
    return re.sub(r"#\d+|ev_\w+", "", repr([evidence.text, evidence.data, evidence.limits, evidence.gaps]))


NAME_CONDITIONS = [
    *sorted({f'="{name.partition("{")[0]}"' for name in build_series(WORDS[0])}),
    '=~"node_load.*|.*jobs"',
    '=~"(kube|node|machine).*"',
]
SPLIT_SELECTORS = ["up", 'http_requests_total{code="500",}']
"""Their metrics have series of several owners."""
QUERY_FORMS = [
    "{}",
    "sum({}) or vector(0)",
    "absent({})",
    "absent_over_time({}[5m])",
    "count by (job) (last_over_time({}[5m]))",
    "node_load1 + scalar(sum({}))",
    "-{} offset 1m ^ 2",
    "timestamp(({} offset 10s))",
    "vector(1) * on () group_right {}",
    "quantile_over_time(0.5, {}[5m:1m] offset 1m)",
    "max_over_time(sum_over_time({}[2m])[5m:1m])",
]


def generate_query(generator):
    labels = ["namespace", "exported_namespace", "k8s_namespace_name", "job", "card", "node"]
    conditions = ['="shop"', '=""', '!=""', '!="shop"', '=~".*"', '=~"shop|"', '=~"[a-z4].*"', '!~"s.*"']
    matchers = [
        label + generator.choice(conditions) for label in generator.sample(labels, generator.randint(0, 2))
    ]
    selector = "{" + ",".join([f"__name__{generator.choice(NAME_CONDITIONS)}", *matchers]) + "}"
    return {"query": generator.choice(QUERY_FORMS).format(selector), "minutes": generator.choice([0, 5])}


def list_sample_queries():
    generator = random.Random(0)
    queries = [f"{{__name__{condition}}}" for condition in NAME_CONDITIONS]
    queries += [form.format(selector) for form in QUERY_FORMS for selector in SPLIT_SELECTORS]
    return [*({"query": query} for query in queries), *(generate_query(generator) for _ in range(50))]


def test_every_tool_of_these_sources_is_compared():
    systems = {"metrics", "monitors", "traces", "logs", "grafana"}
    assert {tool.name for tool in load_all_tools().values() if systems & {*tool.systems}} <= set(CALLS)


@pytest.mark.parametrize("tool", CALLS)
def test_both_worlds_give_the_same_result(open_world, tool):
    runtimes = [open_world(word) for word in WORDS]
    for arguments in CALLS[tool]:
        first_result, second_result = (observe_call(runtime, tool, arguments) for runtime in runtimes)
        assert first_result == second_result, arguments
    assert not observe_call(runtimes[0], tool, CALLS[tool][0]).startswith("refused")


def test_no_query_tells_the_worlds_apart(open_world):
    runtimes = [open_world(word) for word in WORDS]
    for arguments in list_sample_queries():
        first_result, second_result = (
            observe_call(runtime, "metrics_query", arguments) for runtime in runtimes
        )
        assert first_result == second_result, arguments


def read_values(runtime, tool, arguments, user):
    try:
        all_series = call_tool(runtime, tool, arguments, user).data["series"]
    except InterlockError as error:
        return type(error)
    if arguments.get("query", "").startswith("absent"):  # Its labels repeat the matchers.
        return [series["points"] for series in all_series]
    return sorted(all_series, key=repr)


def test_the_group_gets_the_values_of_a_full_reader_whose_store_holds_nothing_else(open_world):
    runtime, own_runtime = open_world(), open_world("own")
    calls = [("metrics_query", arguments) for arguments in list_sample_queries()]
    calls += [("metrics_measure", {"question": "error-rate", "name": name}) for name in ("", "cart", "pay")]
    for tool, arguments in calls:
        expected_values = read_values(own_runtime, tool, arguments, ANA)
        assert read_values(runtime, tool, arguments, ENGINEER) == expected_values, arguments


@pytest.mark.parametrize("query", ["up[5m]", "predict_linear(up[5m], scalar(sum(up)))"])
def test_a_query_that_cannot_be_split_by_owner_is_refused_with_the_fix(open_world, query):
    assert "name one namespace" in observe_call(open_world(), "metrics_query", {"query": query})


def test_the_group_may_see_its_own_results_again(open_world):
    runtime = open_world()
    for query in ("up", "node_load1", "kube_node_info", "istio_requests_total", "absent(nothing)"):
        records = call_tool(runtime, "metrics_query", {"query": query}).list_call_records()
        assert can_all_see_call_results(runtime, [ENGINEER], records), query


def test_a_full_readers_list_of_the_groups_alerts_can_be_shared_with_the_group(open_world):
    runtime = open_world()
    evidence = call_tool(runtime, "alerts_list", IN_SHOP, ANA)
    assert evidence.data == call_tool(runtime, "alerts_list", IN_SHOP).data
    assert [row["state"] for row in evidence.data["rows"]] == ["silenced", "silenced"]
    assert can_all_see_call_results(runtime, [ENGINEER], evidence.list_call_records())


def test_each_namespace_label_of_a_named_question_proves_an_owner():
    measures = [measure for question in QUESTIONS.values() for measure in question.measures]
    labels = {scheme.namespace for measure in measures for scheme in measure.label_schemes} - {""}
    assert labels == {owner[0].name for owner in list_namespace_owners(["shop"])}


def test_a_store_that_does_not_name_the_nodes_jobs_leaves_a_gap(open_world):
    evidence = call_tool(open_world("broken"), "alerts_list", {})
    assert "KubeNodeNotReady" in evidence.text and "NodeFilesystemFull" not in evidence.text
    assert "did not name their jobs" in repr([evidence.text, evidence.limits])


def test_incidents_follow_the_rule_for_the_alerts_of_nodes(open_world):
    runtime = open_world()
    viewer = IncidentViewer.from_reader(runtime, ENGINEER)
    for row in call_tool(runtime, "alerts_list", {}, ANA).data["rows"]:
        if not row["namespace"]:
            assert viewer.is_node_alert("prod", row["labels"]) == (row["labels"] in NODE_ALERTS), row


def test_the_group_keeps_its_own_data_and_the_nodes(open_world):
    runtime = open_world()
    for query, value in OWN_QUERIES.items():
        (series,) = call_tool(runtime, "metrics_query", {"query": query}).data["series"]
        assert series["points"][-1][1] == pytest.approx(float(value)), query
    for tool, arguments, texts in (
        ("metrics_find", {}, ["jobs", "node_load1"]),
        ("alerts_list", {}, [*(alert["alertname"] for alert in NODE_ALERTS), "Slow", "the disk grows"]),
        ("sql_query", {"query": SPANS_QUERY}, ["call checkout"]),
        ("log_search", {"text": "paid_late"}, ["INFO paid_late"]),
    ):
        evidence = call_tool(runtime, tool, arguments)
        assert all(text in evidence.text for text in texts), evidence.text


UNSCOPED_CALLS = [
    ("metrics_query", {"query": f"{WORDS[0]}_jobs"}, "job=checkout"),
    ("metrics_find", {}, f"{WORDS[0]}_jobs"),
    ("alerts_list", {}, f"{WORDS[0]}Down"),
    ("alerts_list", {}, f"{WORDS[0]} moves"),
    ("sql_query", {"query": f"{SPANS_QUERY} LIMIT 2"}, f"call {WORDS[0]}"),
]


@pytest.mark.parametrize(("tool", "arguments", "text"), UNSCOPED_CALLS)
def test_data_without_a_namespace_needs_a_grant_and_the_result_says_so(open_world, tool, arguments, text):
    runtime = open_world()
    evidence = call_tool(runtime, tool, arguments)
    assert text not in evidence.text
    assert "without a namespace" in repr([evidence.text, evidence.limits])
    full_evidence = call_tool(runtime, tool, arguments, ANA)
    assert text in full_evidence.text
    assert "without a namespace" not in repr([full_evidence.text, full_evidence.limits])

    granting_runtime = open_world(readers_without_namespace=["dev"])
    evidence = call_tool(granting_runtime, tool, arguments)
    assert text in evidence.text
    assert f"{WORDS[0]}-db" not in evidence.text
    is_shareable = tool != "metrics_find"  # Its list of names does not say which series they come from.
    assert (
        can_all_see_call_results(granting_runtime, [ENGINEER], evidence.list_call_records()) == is_shareable
    )
    assert not can_all_see_call_results(runtime, [ENGINEER], evidence.list_call_records())
