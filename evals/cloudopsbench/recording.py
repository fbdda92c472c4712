"""Converts a case to a replay folder in the cache. README.md says what is restored and what is lost."""

from __future__ import annotations

import hashlib
import json
import re
import tempfile
from collections.abc import Iterator
from datetime import datetime, timedelta
from pathlib import Path

from evals.cloudopsbench.checkout import Checkout
from evals.cloudopsbench.describe import Object, clean, iso
from evals.cloudopsbench.logs import write_logs
from evals.cloudopsbench.metrics import convert_metrics
from evals.cloudopsbench.objects import objects_and_events
from evals.cloudopsbench.snapshot import CLUSTER_WIDE, KINDS, Snapshot
from evals.places import cache

NOT_CONVERTING = ("__init__", "checkout", "grading", "suite")


def recording_of(checkout: Checkout, case: str) -> Path:
    """The replay of a case, converted once for each version of the benchmark and of the converter.

    The folder is named by a hash, because the id of a case names the kind of its fault.
    """
    sources = sorted(path for path in Path(__file__).parent.glob("*.py") if path.stem not in NOT_CONVERTING)
    converter = _digest(b"".join(path.read_bytes() for path in sources))
    folder = cache() / "cloudopsbench" / f"{checkout.commit()}-{converter}" / _digest(case.encode())
    if not folder.is_dir():
        results = json.loads(checkout.require(f"benchmark/{case}/tool_cache.json"))
        logs = json.loads(checkout.read(f"benchmark/{case}/raw_data/logs.json") or "{}")
        metrics = checkout.read(f"benchmark/{case}/raw_data/metrics.csv") or ""
        folder.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=folder.parent) as scratch:
            write_recording(
                Snapshot(checkout.incident(case).namespace, results, logs), Path(scratch, "replay"), metrics
            )
            if not folder.is_dir():
                Path(scratch, "replay").rename(folder)
    return folder


def write_recording(snapshot: Snapshot, folder: Path, metrics: str = "") -> None:
    """Write objects, events, logs, alerts and metrics. The replay's time is one second after the last thing that was read."""
    objects, events = objects_and_events(snapshot)
    cluster, pods = folder / "cluster", objects.get("pods", [])
    for kind, items in objects.items():
        version, title = KINDS[kind]
        name = ".".join(filter(None, [kind.replace("quota", "quotas"), version.rpartition("/")[0], "json"]))
        _write_list(
            cluster / ("" if kind in CLUSTER_WIDE else snapshot.namespace) / name, version, title, items
        )
    _write_list(cluster / "namespaces.json", "v1", "Namespace", list(_namespaces(snapshot)))
    for namespace in {snapshot.namespace, *(event["metadata"]["namespace"] for event in events)}:
        own = [event for event in events if event["metadata"]["namespace"] == namespace]
        _write_list(cluster / namespace / "events.json", "v1", "Event", own)
    times = [
        snapshot.pods_read,
        snapshot.rest_read,
        *write_logs(snapshot, pods, cluster / snapshot.namespace),
    ]
    times += map(
        datetime.fromisoformat, re.findall(r'"(?:started|finished)At": "(.*?)"', json.dumps(clean(pods)))
    )
    now = max(time for time in times if time < snapshot.ended + timedelta(minutes=10)) + timedelta(seconds=1)
    monitors = [{"id": number, **monitor} for number, monitor in enumerate(_monitors(snapshot), 1)]
    (folder / "monitors.json").write_text(json.dumps({"monitors": monitors}, indent=1))
    manifest = f"now: {iso(now)}\ncluster: cluster\nmonitors: monitors.json\n"
    if measures := convert_metrics(metrics, snapshot.namespace, now):
        (folder / "metrics.json").write_text(json.dumps({"measures": measures}))
        manifest += "metrics: metrics.json\n"
    (folder / "replay.yaml").write_text(manifest)


def _write_list(path: Path, version: str, title: str, items: list[Object]) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(
        json.dumps({"apiVersion": version, "kind": f"{title}List", "metadata": {}, "items": clean(items)})
    )


def _namespaces(snapshot: Snapshot) -> Iterator[Object]:
    for name in snapshot.namespaces or [snapshot.namespace]:
        metadata = {
            "name": name,
            "uid": snapshot.uid("Namespace", name),
            "labels": {"kubernetes.io/metadata.name": name},
        }
        yield {"apiVersion": "v1", "kind": "Namespace", "status": {"phase": "Active"}, "metadata": metadata}


def _monitors(snapshot: Snapshot) -> Iterator[Object]:
    """A firing monitor for each line of evidence in the case's alerts."""
    result = snapshot.results.get("GetAlerts:{}")
    for alert in result.get("alerts", []) if isinstance(result, dict) else []:
        name = alert.get("name") or alert.get("entry_service") or ""
        fields = " ".join(
            str(value) for key, value in alert.items() if key not in ("entry_service", "occurrences")
        )
        for line in alert.get("evidence") or [fields]:
            yield {
                "name": f"{name} {line.split(' | ')[0]}",
                "type": "query alert",
                "query": "",
                "message": line,
                "overall_state": "Alert",
                "tags": [f"{'host' if alert.get('type') == 'Node' else 'service'}:{name}"],
            }


def _digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:10]
