"""Asks the usual questions about the generated cluster, each in a new process, and judges the answers."""

from __future__ import annotations

import json
import os
import re
import subprocess  # noqa: TID251 - the bench starts the product as a user does
import sys
import tempfile
import threading
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from evals.generated_cluster.server import ClusterRead
from evals.prove.alerting import asked as fetch_json

WHY_QUESTION = "why is checkout failing?"
CAUSE_PATTERNS = ("checkout", "128Mi", "512Mi")
MAX_SECONDS = 900
_QUESTIONS = {
    "why-ns": ("why is checkout failing in namespace storefront?", CAUSE_PATTERNS),
    "why": (WHY_QUESTION, CAUSE_PATTERNS),
    "alert": ("", CAUSE_PATTERNS),
    "broken": ("what is broken?", ("checkout", "128Mi")),
}
"""Each question, and what its answer must hold."""
_RSS_UNITS_PER_MB = 2**20 if sys.platform == "darwin" else 1024


@dataclass(frozen=True)
class ProcessCost:
    """What a program printed and used."""

    output: str
    cpu_seconds: float
    peak_mb: int


@dataclass(frozen=True)
class QuestionCost:
    """What one question used, and whether its answer was right."""

    name: str
    is_right: bool
    cpu_seconds: float
    peak_mb: int
    request_count: int


def measure_question(program: str, url: str, name: str, folder: Path, **settings: object) -> QuestionCost:
    question, patterns = _QUESTIONS[name]
    truth = fetch_json(f"{url}/_truth")
    (folder / "alert.json").write_text(json.dumps(_build_alert(truth["broken_pods"][0])), encoding="utf-8")
    command = [program, "ask", question] if question else [program, "triage", "alert.json"]
    take_cluster_reads(url)
    cost = measure_process(command, prepare_environment(folder, url, settings), folder)
    return QuestionCost(
        name,
        is_right=all(re.search(pattern, cost.output) for pattern in patterns),
        cpu_seconds=round(cost.cpu_seconds, 1),
        peak_mb=cost.peak_mb,
        request_count=len(take_cluster_reads(url)),
    )


def take_cluster_reads(url: str) -> list[ClusterRead]:
    """Return the reads since the last call."""
    return [ClusterRead(*fields) for fields in fetch_json(f"{url}/_stats?reset=1")["requests"]]


def prepare_environment(folder: Path, url: str, settings: Mapping[str, object]) -> dict[str, str]:
    """Write the settings for the cluster at `url` into the folder, and return the environment that uses them."""
    settings_file = folder / "interlock.yaml"
    clusters = {"default": "big", "named": {"big": {"url": url}}}
    settings_file.write_text(json.dumps({"clusters": clusters, **settings}), encoding="utf-8")
    return {
        **{
            name: os.environ[name]
            for name in ("PATH", "HOME", "LANG", "XDG_CACHE_HOME")
            if name in os.environ
        },
        **{f"XDG_{name}_HOME": str(folder / name.lower()) for name in ("STATE", "CONFIG", "DATA")},
        "KUBECONFIG": os.devnull,
        "STUB_KEY": "not-a-key",
        "INTERLOCK_CONFIG": str(settings_file),
    }


def measure_process(command: Sequence[str], environment: Mapping[str, str], folder: Path) -> ProcessCost:
    with tempfile.TemporaryFile("w+", encoding="utf-8") as output, (folder / "stderr").open("wb") as errors:
        process = subprocess.Popen(
            command, env=environment, cwd=folder, stdin=subprocess.DEVNULL, stdout=output, stderr=errors
        )
        timer = threading.Timer(MAX_SECONDS, process.kill)
        timer.start()
        _, process.returncode, usage = os.wait4(process.pid, 0)
        timer.cancel()
        output.seek(0)
        peak_mb = round(usage.ru_maxrss / _RSS_UNITS_PER_MB)
        return ProcessCost(output.read(), usage.ru_utime + usage.ru_stime, peak_mb)


def _build_alert(pod: str) -> dict[str, Any]:
    labels = {
        "alertname": "KubePodCrashLooping",
        "namespace": "storefront",
        "pod": pod,
        "container": "app",
        "severity": "critical",
    }
    alert = {
        "status": "firing",
        "labels": labels,
        "annotations": {"summary": "Pod is crash looping."},
        "startsAt": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 300)),
        "fingerprint": "a1",
    }
    return {"version": "4", "status": "firing", "alerts": [alert]}
