"""Shipped logs give the same counts by workload and level as the pods' own, without `names`. `pytest -m prove` runs this."""

from __future__ import annotations

import json
import re
import uuid
from contextlib import closing
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import httpx
import pytest

from evals.prove.alerting import until
from interlock.core.cancellation import sleep_unless_stopped
from interlock.tools.sources.logs.backend import LogQuery
from interlock.tools.sources.logs.settings import LogsSettings
from interlock.tools.sources.logs.sources import LogSources
from tests.fakes.loki_server import Entry, Loki
from tests.tools.sources.logs import real_servers
from tests.tools.sources.logs.real_shippers import SETTINGS, shipping
from tests.tools.sources.logs.seeded_stores import Serve, sent
from tests.tools.sources.logs.shipping import DOCUMENTS, ENTRIES, PodLine, recorded_lines, write_kubelet_logs

pytestmark = pytest.mark.prove
_OF_A_POD = re.compile(r"(-[0-9a-f]{7,10})?-(\w{5}|\d)$")
Counts = dict[tuple[str, str, str], int]


@dataclass(frozen=True)
class Lab:
    """The kubelet's folder, its lines, and their counts by namespace, workload and level."""

    log: Path
    lines: list[PodLine]
    counts: Counts


def count(source: dict[str, Any], lines: list[PodLine]) -> Counts:
    """Ask a source for all lines, the warnings and the errors of each workload that these lines are from."""
    stamps = sorted(line.stamp for line in lines)
    start, end = (datetime.fromisoformat(stamps[n]) + timedelta(minutes=by) for n, by in ((0, -1), (-1, 1)))
    workloads = sorted({(line.namespace, _OF_A_POD.sub("", line.pod)) for line in lines})
    with closing(
        LogSources(LogsSettings.model_validate({"sources": {"lab": source}}), {}).open_for_operator()
    ) as sources:
        return {
            (namespace, workload, level): len(
                sources.search(
                    LogQuery(
                        namespace=namespace,
                        workload=workload,
                        level=level,
                        start=start,
                        end=end,
                        limit=10_000,
                    )
                ).lines
            )
            for namespace, workload in workloads
            for level in ("", "warn", "error")
        }


def differences(source: dict[str, Any], lab: Lab) -> dict[tuple[str, str, str], tuple[int, int]]:
    counts = count(source, lab.lines)
    return {key: (own, counts[key]) for key, own in lab.counts.items() if own != counts[key]}


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Lab:
    return written(recorded_lines(), tmp_path_factory.mktemp("log") / "var/log")


@pytest.fixture(scope="module")
def recent(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Lab:
    """The same lines within the last half hour: Loki refuses old ones, and asks its ingesters only for new ones."""
    start = datetime.now(UTC).replace(microsecond=0) - timedelta(minutes=30)
    lines = [
        replace(line, stamp=f"{start + timedelta(milliseconds=10 * number):%Y-%m-%dT%H:%M:%S.%f}Z")
        for number, line in enumerate(lab.lines)
    ]
    return written(lines, tmp_path_factory.mktemp("log") / "var/log")


def written(lines: list[PodLine], log: Path) -> Lab:
    write_kubelet_logs(lines, log)
    counts: Counts = {}
    for namespace in {line.namespace for line in lines}:
        own = [line for line in lines if line.namespace == namespace]
        counts |= count({"kind": "files", "paths": [f"{log}/pods/{namespace}_*/*/0.log"]}, own)
    assert sum(number for key, number in counts.items() if key[2] == "error") > 100
    return Lab(log, lines, counts)


@pytest.mark.parametrize("shipper", SETTINGS["opensearch"])
def test_a_real_shipper_into_opensearch(shipper: str, lab: Lab, opensearch: str, tmp_path: Path) -> None:
    index = f"logs-{uuid.uuid4().hex}"
    sent(f"{opensearch}/{index}/_doc?refresh=true", "{}", "application/json")  # makes the index

    def has_all() -> bool:
        sleep_unless_stopped(1)
        held = json.loads(sent(f"{opensearch}/{index}/_count", "{}", "application/json"))
        return bool(held["count"] > len(lab.lines))

    try:
        with shipping(shipper, "opensearch", lab.log, opensearch, index, tmp_path):
            until(has_all, 90)
    except real_servers.NotNamed as missing:
        pytest.skip(str(missing))
    assert differences({"kind": "opensearch", "url": opensearch, "index": index}, lab) == {}


@pytest.mark.parametrize("shipper", DOCUMENTS)
def test_the_documented_shape_into_opensearch(shipper: str, lab: Lab, opensearch: str) -> None:
    index = f"logs-{uuid.uuid4().hex}"
    rows = (
        json.dumps(row)
        for line in lab.lines
        for row in ({"create": {"_index": index}}, DOCUMENTS[shipper](line))
    )
    said = sent(f"{opensearch}/_bulk?refresh=true", "\n".join(rows) + "\n", "application/x-ndjson")
    assert not json.loads(said)["errors"], said[:500]
    assert differences({"kind": "opensearch", "url": opensearch, "index": index}, lab) == {}


@pytest.mark.parametrize("shipper", ENTRIES)
def test_the_documented_shape_into_the_stand_in_of_loki(shipper: str, lab: Lab, serve: Serve) -> None:
    """A Loki for each namespace: the stand-in has no index, and looks through all that it holds."""
    loki = Loki()
    source, counts = {"kind": "loki", "url": serve(loki)}, {}
    for namespace in {line.namespace for line in lab.lines}:
        own = [line for line in lab.lines if line.namespace == namespace]
        loki.tenants["fake"] = [Entry(line.nanoseconds, *ENTRIES[shipper](line)) for line in own]
        counts |= count(source, own)
    assert counts == lab.counts


@pytest.mark.parametrize("shipper", ENTRIES)
def test_the_documented_shape_into_loki(shipper: str, recent: Lab, real_loki: str) -> None:
    streams: dict[str, dict[str, Any]] = {}
    for line in recent.lines:
        labels, text, metadata = ENTRIES[shipper](line)
        stream = streams.setdefault(repr(labels), {"stream": labels, "values": []})
        stream["values"].append([str(line.nanoseconds), text, metadata])
    for stream in streams.values():
        body = json.dumps({"streams": [stream]})
        sent(f"{real_loki}/loki/api/v1/push", body, "application/json", {"X-Scope-OrgID": shipper})
    assert differences({"kind": "loki", "url": real_loki, "tenant": shipper}, recent) == {}


@pytest.mark.parametrize("shipper", SETTINGS["loki"])
def test_a_real_shipper_into_loki(shipper: str, recent: Lab, real_loki: str, tmp_path: Path) -> None:
    tenant = f"real-{shipper}"

    def has_all() -> bool:
        sleep_unless_stopped(1)
        asked = {"query": 'sum(count_over_time({service_name=~".+"}[2h]))'}
        answer = httpx.get(
            f"{real_loki}/loki/api/v1/query",
            params=asked,
            headers={"X-Scope-OrgID": tenant},
            trust_env=False,
            timeout=60,
        )
        return any(int(one["value"][1]) >= len(recent.lines) for one in answer.json()["data"]["result"])

    try:
        with shipping(shipper, "loki", recent.log, real_loki, tenant, tmp_path):
            until(has_all, 90)
    except real_servers.NotNamed as missing:
        pytest.skip(str(missing))
    assert differences({"kind": "loki", "url": real_loki, "tenant": tenant}, recent) == {}
