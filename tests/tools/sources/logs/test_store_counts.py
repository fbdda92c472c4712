"""The table `log_counts` equals a count of the table `logs`, under the same rules."""

from __future__ import annotations

import random

import pytest

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.core.errors import BadInput, PolicyDenied
from tests.fakes.elastic_server import Elastic
from tests.fakes.loki_server import Loki
from tests.fakes.splunk_server import Splunk
from tests.tools.analysis.sql.conftest import ANA, CY, PASSWORD, POLICY, POLICY_HEADER, call_sql, select_rows
from tests.tools.sources.logs.conftest import minutes_ago, nanoseconds
from tests.tools.sources.logs.seeded_stores import SeededElastic, SeededLoki, Written

pytestmark = pytest.mark.system
TOTAL = "SELECT sum(lines) FROM log_counts('{}', by := 'pod')"


def generate_lines(count):
    generator = random.Random(count)
    return [
        Written(
            minutes_ago(generator.uniform(1, 50)).replace(microsecond=500_000),
            f"{generator.choice(['paid', 'Timed out', 'out of stock'])} {number}",
            namespace=generator.choice(["shop", "shop-2", "ml", ""]),
            pod=generator.choice(["", f"api-{generator.randrange(count // 10)}"]),
            team=generator.choice(["pay", "pay", "pay", "pay-2"]),
        )
        for number in range(count)
    ]


@pytest.fixture
def servers():
    loki, elastic, splunk = Loki(), Elastic(), Splunk()
    for number, line in enumerate(generate_lines(80)):
        labels = line.named(
            (("namespace", "kube_namespace")[number % 2], "pod", "service_name", "team", "level")
        )
        labels["password"] = PASSWORD
        labels["level"] = "info" if number % 3 else "error"
        loki.push(nanoseconds(line.at), line.text, **labels)
        elastic.add("main", line.at.isoformat(), line.text, **labels)
        splunk.add(line.at, line.text, **labels)
    return {"loki": loki, "elasticsearch": elastic, "splunk": splunk}


@pytest.fixture
def runtime(product, serve, servers, tmp_path):
    """Only Cy may read the namespace ml and search unredacted."""
    folder = tmp_path / "policy"
    folder.mkdir()
    (folder / "policy.yaml").write_text(POLICY_HEADER)
    (folder / "main.cedar").write_text(POLICY)
    settings = {"index": "main", "labels": {"team": "pay"}, "safe_labels": ["team"]}
    sources = {kind: {"kind": kind, "url": serve(server), **settings} for kind, server in servers.items()}
    grants = {f"logs:{kind}": ["ml"] for kind in servers}
    return product(sources, policy={"bundle": str(folder)}, redaction={"unredacted_search": grants})


def compare_counts(runtime, store, principal, *, step=60, text="", condition="true"):
    query = f"""
        SELECT 'store', epoch(ts), namespace, pod, lines
        FROM log_counts('{store}', by := 'namespace,pod,team', step_seconds := {step}, text := '{text}') WHERE {condition}
        UNION ALL SELECT 'lines', floor(epoch(ts) / {step}) * {step}, namespace, pod, count(*) FROM logs('{store}')
        WHERE ts > now() - INTERVAL 1 HOUR AND message ILIKE '%{text}%' AND {condition} GROUP BY ALL ORDER BY ALL"""
    rows = select_rows(runtime, query, principal)
    assert rows
    assert [row[1:] for row in rows if row[0] == "store"] == [row[1:] for row in rows if row[0] == "lines"]
    return rows


def test_each_store_counts_what_the_table_of_lines_holds(runtime, servers):
    for store in servers:
        assert "ml" not in {row[2] for row in compare_counts(runtime, store, ANA, step=420)}
        compare_counts(runtime, store, CY, text="timed out", condition="namespace IN ('ml', 'shop')")


@pytest.mark.prove
def test_a_real_opensearch_counts_what_the_table_of_lines_holds(product, opensearch):
    shelf = SeededElastic("opensearch", url=opensearch)
    shelf.write(generate_lines(3_000))
    runtime = product({"prod": {**shelf.settings, "labels": {"team": "pay"}}})
    assert len(compare_counts(runtime, "prod", CY)) > 2_000
    compare_counts(runtime, "prod", CY, step=420, text="timed out", condition="namespace = 'shop'")


@pytest.mark.prove
def test_a_real_loki_counts_what_the_table_of_lines_holds(product, real_loki):
    shelf = SeededLoki(url=real_loki)
    shelf.write(generate_lines(600))
    runtime = product({"prod": {**shelf.settings, "labels": {"team": "pay"}}})
    assert len(compare_counts(runtime, "prod", CY)) > 400
    compare_counts(runtime, "prod", CY, step=420, text="timed out", condition="namespace = 'shop'")


def test_other_labels_and_filters_need_the_right_and_labels_are_redacted(runtime, servers):
    for option in ("by := 'password'", "text := 'Zk3'", """query := '{team="pay"}'"""):
        with pytest.raises(PolicyDenied, match="unredacted"):
            call_sql(runtime, f"FROM log_counts('loki', {option})", ANA)
    assert not servers["loki"].asked
    query = """SELECT DISTINCT password LIKE '%Zk3%' FROM log_counts('loki', by := 'password', query := '{team="pay"} |= "paid"')"""
    evidence = call_sql(runtime, query)
    assert evidence.data["rows"] == [[False]]
    assert can_all_see_call_results(runtime, [CY], evidence.list_call_records())
    assert not can_all_see_call_results(runtime, [ANA], evidence.list_call_records())


def test_everybody_may_count_by_level(runtime, servers):
    query = " UNION ALL ".join(
        f"SELECT DISTINCT level FROM log_counts('{store}', by := 'level')" for store in servers
    )
    assert sorted(select_rows(runtime, query, ANA)) == [("error",)] * 3 + [("info",)] * 3


def test_an_unknown_label_is_answered_with_the_known_ones(runtime):
    with pytest.raises(BadInput, match="label 'tean'") as error:
        call_sql(runtime, "FROM log_counts('elasticsearch', by := 'tean')")
    assert "team" in error.value.hint


def test_a_cut_count_is_refused(runtime, servers):
    servers["loki"].max_series = servers["splunk"].max_rows = 3
    servers["elasticsearch"].add("main", minutes_ago(1).isoformat(), "paid", team="pay", pod=["a", "b"])
    for store, reason in (("loki", "maximum of series"), ("splunk", "only 3"), ("elasticsearch", "twice")):
        with pytest.raises(BadInput, match=reason):
            call_sql(runtime, TOTAL.format(store))
    servers["loki"].stated_bytes = 10**12
    with pytest.raises(BadInput, match="would read 1000 GB"):
        call_sql(runtime, TOTAL.format("loki"))


def test_a_partial_reply_is_no_total_and_every_page_is_read(runtime, servers):
    servers["loki"].warnings = ["returning partial results"]
    servers["splunk"].warning = "a peer is down"
    servers["elasticsearch"].failed_shards = 1
    for number in range(1_010):
        servers["elasticsearch"].add(
            "main", minutes_ago(1).isoformat(), "paid", team="pay", namespace="shop", pod=f"job-{number}"
        )
    evidence = call_sql(runtime, " UNION ALL ".join(map(TOTAL.format, servers)) + " ORDER BY 1")
    (loki_total,), (splunk_total,), (elastic_total,) = evidence.data["rows"]
    assert loki_total == splunk_total == elastic_total - 1_010
    for reason in ("partial results", "peer is down", "1 of 1 shards"):
        assert reason in str(evidence.data["missing"])
