"""The table `spans` shows an agent's model and tokens, never its prompts, and only what `trace_digest` may show."""

from __future__ import annotations

import json
import time
from random import Random

import httpx
import pytest
import yaml
from click.testing import CliRunner

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.core.errors import InterlockError
from interlock.surfaces.cli.commands.replay import replay as replay_command
from interlock.tools.sources.traces.gen_ai import select_token_counts
from interlock.tools.sources.traces.otlp import format_otlp_document
from interlock.tools.sources.traces.sampling import sample_traces
from interlock.tools.sources.traces.spans import SpanBuilder, Trace
from tests.fakes.http_service import Reply
from tests.support.live_sources import call_tool
from tests.support.scripted_product import ANA, BO, forbid_reading
from tests.tools.sources.servers import run_jaeger, wait_until
from tests.tools.sources.traces.agent_traces import PROMPT, format_zipkin_span, run_agent
from tests.tools.sources.traces.shop_traces import CARD, SECOND

END = 1_800_000_000 * SECOND
MODELS_QUERY = "SELECT model, max(input_tokens) AS input_tokens FROM spans WHERE model IS NOT NULL GROUP BY 1 ORDER BY min(ts)"
MODELS = [["small-1", 4_800], ["large-2", 120_000]]


def run_query(product, query, user=ANA):
    return product.runtime.calls(user, "").call_tool("sql_query", {"query": query})


def build_span(number, service, namespace, start, *, span_id="ca", parent="", kind="client", **attributes):
    ids = (f"{number:032x}", span_id, parent)
    attributes["k8s.namespace.name"] = namespace
    return SpanBuilder().build_span(ids, service, "work", (start, start + SECOND), kind, attributes)


def write_replay(folder, traces):
    folder.mkdir()
    (folder / "traces.json").write_text(json.dumps(format_otlp_document(traces)))
    (folder / "replay.yaml").write_text("now: 2027-01-15T08:00:00Z\ntraces: traces.json\n")
    return folder


@pytest.mark.system
def test_one_query_finds_an_agents_new_model_and_input_size(
    cleanup, open_sources, open_product, cluster_url, tmp_path
):
    server = cleanup.enter_context(run_jaeger())
    url = f"http://127.0.0.1:{server.port}"
    spans = list(map(format_zipkin_span, run_agent(int(time.time()), run_count=1400)))
    collector_url = f"http://127.0.0.1:{server.second_port}/api/v2/spans"
    httpx.post(collector_url, json=spans, trust_env=False, timeout=60).raise_for_status()

    def fetch_stored_text():
        return httpx.get(f"{url}/api/traces?service=helpdesk&limit=9999", trust_env=False, timeout=60).text

    wait_until(lambda: fetch_stored_text().count('"operationName"') == len(spans))
    assert f"refused: {PROMPT!r}" in fetch_stored_text()
    entry = {"kind": "jaeger", "url": url}
    product = open_sources("traces", jaeger=entry)

    evidence = run_query(product, MODELS_QUERY)
    assert evidence.data["rows"] == MODELS
    assert evidence.text.startswith("Partial, not the total") and "large-2 | 120000" in evidence.text
    failed_trace_id = spans[0]["traceId"]
    steps = run_query(
        product, f"SELECT tool, status FROM spans WHERE trace_id = '{failed_trace_id}' ORDER BY 1"
    )
    assert steps.data["rows"] == [["find_order", "ok"], [None, "error"], [None, "error"]]
    results = [
        run_query(product, "SELECT * FROM spans"),
        call_tool(product, "trace_digest"),
        call_tool(product, "trace_digest", trace_id=failed_trace_id),
    ]

    settings_path = tmp_path / "settings.yaml"
    settings_path.write_text(yaml.safe_dump({"traces": {"sources": {"jaeger": entry}}}))
    folder = tmp_path / "recording"
    arguments = ["record", str(folder), "--cluster-url", cluster_url, "--config", str(settings_path)]
    environment = {"XDG_STATE_HOME": str(tmp_path / "recorder"), "KUBECONFIG": "/dev/null"}
    outcome = CliRunner().invoke(replay_command, arguments, env=environment, catch_exceptions=False)
    assert outcome.exit_code == 0, outcome.output
    assert run_query(open_product(replay=folder), MODELS_QUERY).data["rows"] == MODELS

    assert "walrus" not in str(results)
    contents = {path: path.read_bytes() for path in tmp_path.rglob("*") if path.is_file()}
    assert any(b"tool.outcome" in content for content in contents.values())
    assert [path for path, content in contents.items() if b"walrus" in content] == []


def build_world(seed):
    """Only `vault` depends on the seed: its services, their traffic, and the clock of a caller of `cart`."""
    random = Random(seed)
    traces = []
    for number in range(2, 400):
        start = END - number * 8 * SECOND
        spans = [build_span(number, "web", "shop", start)]
        if random.random() < 0.2:
            spans.append(build_span(number, "audit", "vault", start, span_id="ad", parent=spans[0].id))
        traces.append(Trace(spans))
    caller = build_span(1, f"caller{seed}", "vault", END - (100 + seed) * SECOND)
    callee = build_span(1, "cart", "shop", END - 100 * SECOND, span_id="eb", parent=caller.id, kind="server")
    traces.append(Trace([caller, callee]))
    for number in range(1000, 1000 + 900 * seed):
        start = END - random.randrange(3600) * SECOND
        attributes = {"gen_ai.request.model": f"hidden{seed}"}
        traces.append(Trace([build_span(number, f"safe{random.randrange(9)}", "vault", start, **attributes)]))
    return traces


@pytest.mark.sandbox
def test_a_namespace_makes_no_difference_to_a_person_who_may_not_read_it(open_product, tmp_path):
    queries = [
        "SELECT count(*), sum(hash(spans)) FROM spans",
        "SELECT * FROM spans WHERE service = 'safe1'",
        "SELECT * FROM spans WHERE model = 'hidden'",
        f"SELECT * FROM spans WHERE trace_id IN ('{1:032x}', '{1000:032x}')",
    ]
    views = []
    for seed in (0, 2):
        folder = write_replay(tmp_path / f"world{seed}", build_world(seed))
        product = open_product(forbid_reading(BO, 'context.namespace == "vault"'), replay=folder)
        results = [run_query(product, query, BO) for query in queries]
        views.append([(evidence.text, evidence.data, evidence.limits) for evidence in results])
    assert views[0] == views[1]
    assert results[0].data["rows"][0][0] > 100
    full_evidence = run_query(product, queries[1])
    assert "hidden2" in full_evidence.text
    assert not can_all_see_call_results(product.runtime, [BO], full_evidence.list_call_records())
    assert can_all_see_call_results(product.runtime, [ANA, BO], results[0].list_call_records())


@pytest.mark.sandbox
def test_a_person_who_may_not_use_traces_neither_reads_nor_learns_of_the_table(open_product, tmp_path):
    folder = write_replay(tmp_path / "replay", [Trace([build_span(1, "ab", "shop", END - SECOND)])])
    product = open_product(forbid_reading(BO, 'context.tool == "trace_digest"'), replay=folder)
    evidence = run_query(product, "SELECT service FROM spans")
    assert evidence.data["rows"] == [["ab"]]
    assert not can_all_see_call_results(product.runtime, [BO], evidence.list_call_records())
    with pytest.raises(InterlockError, match="no trace store that you may read"):
        run_query(product, "SELECT service FROM spans", BO)
    for user in (ANA, BO):
        with pytest.raises(InterlockError) as refusal:
            run_query(product, "SELECT * FROM unknown", user)
        assert ("spans" in refusal.value.hint) == (user is ANA)


@pytest.mark.sandbox
def test_an_empty_result_is_partial_and_has_the_origins_of_its_store(open_product, serve_http, cluster_url):
    url = serve_http(lambda _: Reply.of({"data": []}))
    product = open_product(
        clusters={"named": {"dev": {"url": cluster_url}, "prod": {"url": cluster_url}}, "default": "dev"},
        traces={"sources": {"main": {"kind": "jaeger", "url": url, "cluster": "prod"}}},
    )
    evidence = run_query(product, "SELECT * FROM spans(source := 'main')")
    assert evidence.text.startswith("Partial, not the total")
    tracker = OriginTracker(product.runtime, "dev")
    tracker.add_evidence_origins(evidence)
    assert tracker.to_json() == {"clusters": ["dev", "prod"], "sources": ["traces:main"]}


@pytest.mark.parametrize("value", [PROMPT, "12 apples", 1.5, -1, True, int(CARD), "١٢", [1]])
def test_a_token_count_is_kept_only_as_an_integer(value):
    attributes = {
        "gen_ai.usage.input_tokens": value,
        "gen_ai.usage.output_tokens": 7,
    }
    builder = SpanBuilder()
    span = builder.build_span(("1", "1", ""), "agent", "chat", (1, 2), "", attributes)
    assert select_token_counts(span.attributes) == {"gen_ai.usage.output_tokens": "7"}
    assert PROMPT not in str(span) and CARD not in str(span)


@pytest.mark.sandbox
def test_tokens_count_once_whether_or_not_a_span_above_repeats_them(open_product, tmp_path):
    def build_step(number, span_id, parent, operation, tokens):
        attributes = {"gen_ai.operation.name": operation, "gen_ai.usage.input_tokens": tokens}
        attributes |= {"gen_ai.request.model": "large"} if operation != "execute_tool" else {}
        return build_span(number, "agent", "shop", END - SECOND, span_id=span_id, parent=parent, **attributes)

    tops = [("invoke_agent", 3_000), ("invoke_agent", None), ("", 3_000), ("chat", 50)]
    steps = [("b1", "a1", "chat", 1_000), ("b2", "a1", "execute_tool", None), ("c1", "b2", "chat", 2_000)]
    traces = [
        Trace(build_step(number, *step) for step in [("a1", "", *top), *steps])
        for number, top in enumerate(tops, 1)
    ]
    product = open_product(replay=write_replay(tmp_path / "replay", traces))
    query = "SELECT sum(input_tokens), count(model) FROM spans GROUP BY trace_id ORDER BY trace_id"
    assert run_query(product, query).data["rows"] == [[3_000, 2]] * 3 + [[3_050, 3]]


@pytest.mark.parametrize("finds_errors", [True, False])
def test_a_store_whose_search_for_errors_finds_none_is_noticed(finds_errors):
    class Store:
        def search_traces(self, service, start, end, limit, *, only_errors=False):
            count = 0 if only_errors and not finds_errors else limit
            return [
                Trace([build_span(end - step, service, "shop", end - step, error=True)])
                for step in range(count)
            ]

    assert sample_traces(Store(), ["web"], END - 900 * SECOND, END).lacks_error_search != finds_errors
