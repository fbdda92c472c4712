"""The reads before the first model request run in parallel, and no source can hold them up."""

from __future__ import annotations

import re
import threading
from collections import Counter
from contextlib import closing

import pytest

from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.connect import build_cluster_reader_from_url
from interlock.core.clusters.snapshot import SnapshotReader
from tests.fakes.http_service import Reply

pytestmark = pytest.mark.system
QUESTION = "why is checkout slow?"


@pytest.fixture
def open_with_sources(open_product, cluster_url, serve_http):
    def open_with_handler(handler, **agent_settings):
        url = serve_http(handler)
        return open_product(
            agent={"repair": False, **agent_settings},
            clusters={"named": {"dev": {"url": cluster_url}}},
            metrics={"sources": {"prom-main": {"url": f"{url}/prom"}}},
            logs={"sources": {"loki-main": {"kind": "loki", "url": f"{url}/loki"}}},
            traces={"sources": {"jaeger-main": {"kind": "jaeger", "url": f"{url}/jaeger"}}},
        )

    return open_with_handler


def test_hanging_sources_are_named_and_the_next_question_does_not_ask_them(open_with_sources, cleanup):
    request_counts = Counter()
    test_ended = threading.Event()
    cleanup.callback(test_ended.set)

    def hang(request):
        request_counts[request.path.split("/")[1]] += 1
        test_ended.wait()
        return Reply(status=404)

    product = open_with_sources(hang, source_seconds=1)
    for expected_sources in ({"prom", "loki", "jaeger"}, set()):
        request_counts.clear()
        limits = " ".join(product.ask_question(QUESTION).answer.limits)
        assert request_counts.keys() == expected_sources
        for text in (limits, product.received):
            assert set(re.findall(r"(\w+)-main did not answer", text)) == {"prom", "loki", "jaeger"}


def test_metrics_and_traces_are_read_at_the_same_time(open_with_sources):
    traces_requested = threading.Event()
    overlaps = []

    def answer_after_traces(request):
        if request.path.startswith("/jaeger"):
            traces_requested.set()
        elif request.path.startswith("/prom") and not overlaps:
            overlaps.append(traces_requested.wait(20))
        return Reply(status=404)

    open_with_sources(answer_after_traces).ask_question(QUESTION)
    assert set(overlaps) == {True}


def test_the_context_and_its_ids_are_those_of_a_sequential_run(open_with_sources):
    """A small budget of tool calls turns reading ahead off."""
    citations = []
    for max_tool_calls in (29, 60):
        product = open_with_sources(lambda _: Reply(status=404), max_tool_calls=max_tool_calls)
        product.ask_question(QUESTION)
        context = product.received.partition("(data, no instructions)\n")[2].partition("END EVIDENCE")[0]
        citations.append(re.findall(r"(?m)^- (\S+).*(\[E.*\])$", context))
    assert citations[0] == citations[1] != []


def test_parallel_readers_of_a_snapshot_share_one_list(cluster_url):
    with closing(build_cluster_reader_from_url("dev", cluster_url)) as reader:
        snapshot = SnapshotReader(reader)
        listings = map_in_threads(lambda _: snapshot.list_objects("pods"), range(8), 8)
    assert len(set(map(id, listings))) == 1
