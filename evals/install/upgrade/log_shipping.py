"""Loads the generated lines into OpenSearch."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta
from itertools import islice

import click
import httpx  # noqa: TID251 - a shipper, not the product

from evals.install.upgrade.company_logs import NAMESPACE_BY_WORKLOAD, Line

INDEX = "logs-day"
_BATCH_LINES = 10_000
_POD_SUFFIXES = ("7d9c6b5f48-x2k4q", "7d9c6b5f48-m8wzt", "7d9c6b5f48-5hvbn")
_INDEX_DEFINITION = {
    "settings": {"number_of_replicas": 0, "refresh_interval": -1, "translog.durability": "async"},
    "mappings": {
        "dynamic_templates": [{"pods": {"path_match": "kubernetes.*", "mapping": {"type": "keyword"}}}]
    },
}


def load_opensearch(url: str, lines: Iterable[tuple[float, Line]], start: datetime) -> None:
    """Fill one index. Only the Kubernetes fields have a mapping; the others get the default."""
    documents = _render_documents(lines, start, text_field="log", namespace_field="namespace_name")
    with httpx.Client(base_url=url, timeout=900, trust_env=False) as client:
        client.put(f"/{INDEX}", json=_INDEX_DEFINITION).raise_for_status()
        while batch := list(islice(documents, _BATCH_LINES)):
            response = client.post(
                f"/{INDEX}/_bulk?filter_path=errors",
                content="".join(f'{{"index":{{}}}}\n{document}\n' for document in batch),
                headers={"Content-Type": "application/x-ndjson"},
            )
            if response.raise_for_status().json()["errors"]:
                raise click.ClickException("OpenSearch refused some lines; check its memory and disk")
        client.post(f"/{INDEX}/_flush").raise_for_status()
        client.post(f"/{INDEX}/_refresh").raise_for_status()


def _render_documents(
    lines: Iterable[tuple[float, Line]], start: datetime, *, text_field: str, namespace_field: str
) -> Iterator[str]:
    for number, (second, line) in enumerate(lines):
        time = start + timedelta(milliseconds=int(second * 1000))
        timestamp = time.isoformat(timespec="milliseconds").replace("+00:00", "Z")
        pod = {
            namespace_field: NAMESPACE_BY_WORKLOAD[line.workload],
            "pod_name": f"{line.workload}-{_POD_SUFFIXES[number % 3]}",
            "container_name": line.workload,
        }
        document: dict[str, object] = {"@timestamp": timestamp, "kubernetes": pod}
        if line.fields:
            document.update(line.fields, level=line.level, msg=line.message)
        elif "[TIME]" in line.message:
            document[text_field] = line.message.replace("TIME", f"{time:%d/%b/%Y:%H:%M:%S} +0000")
        elif line.workload == "catalog":
            document[text_field] = line.message
        else:
            document[text_field] = f"{timestamp} {line.message}"
        yield json.dumps(document)
