"""Writes the logs of a case. The benchmark keeps a log by service; it goes to that service's started pods."""

from __future__ import annotations

import json
import re
from datetime import UTC, datetime, timedelta
from pathlib import Path

from evals.cloudopsbench.describe import Object
from evals.cloudopsbench.snapshot import Snapshot

Run = list[tuple[datetime, str]]
"""The lines of one pod with their times."""


def write_logs(snapshot: Snapshot, pods: list[Object], folder: Path) -> list[datetime]:
    """Write each log below the namespace's folder, and return the time of each log's last line."""
    last_times = []
    for key, log in (snapshot.logs or _error_lines(snapshot, pods)).items():
        service, _, part = key.partition(".")
        own = [pod for pod in pods if _is_started_pod_of(pod, service)]
        runs = _runs(log, part, own, folder) if own else []
        if len(runs) < len(own) and part == "previous":
            own = [pod for pod in own if pod["status"]["containerStatuses"][0]["restartCount"]]
        for pod, run in zip(own, runs, strict=False):
            if run or not part:
                _write_run(folder, pod, part, run)
                last_times += [time for time, _ in run[-1:]]
    return last_times


def _is_started_pod_of(pod: Object, service: str) -> bool:
    return (
        pod["metadata"]["name"].startswith(service + "-")
        and (pod["metadata"]["labels"] or {}).get("app", service) == service
        and any(container["containerID"] for container in pod["status"]["containerStatuses"])
    )


def _error_lines(snapshot: Snapshot, pods: list[Object]) -> dict[str, str]:
    """For a case without logs: the error lines that it keeps by service. A failing one gets them as its last run too."""
    logs = {}
    for key, result in snapshot.results.items():
        if key.startswith("GetErrorLogs:") and isinstance(result, dict) and result.get("app"):
            service = json.loads(key.partition(":")[2])["service_name"]
            logs[service] = "\n".join(
                sorted({line for piece in result["app"] for line in piece.splitlines()})
            )
            own = [pod for pod in pods if (pod["metadata"]["labels"] or {}).get("app") == service]
            first = [container for pod in own for container in pod["status"]["containerStatuses"][:1]]
            if any(container["restartCount"] and not container["ready"] for container in first):
                logs[f"{service}.previous"] = logs[service]
    return logs


def _runs(log: str | list[str], part: str, pods: list[Object], folder: Path) -> list[Run]:
    """The log with times. One whose lines mostly lack them is written as it is, and has no runs."""
    log = _by_stamps(log, part, pods[0])
    if isinstance(log, str):
        return _split_by_pod(log, len(pods))
    times = [_own_time(line) for line in log]
    known = [time for time in times if time]
    if not part and len(known) * 4 <= len(times):
        _write_unstamped(folder, pods[-1], log)
        return []
    if not known:
        return []
    last, run = known[0], []
    for time, line in zip(times, log, strict=True):
        last = max(last, time or last)
        run.append((last, line))
    return [run]


def _by_stamps(log: str | list[str], part: str, pod: Object) -> str | list[str]:
    """A text when each line begins with the kubelet's time, or else the list of the lines."""
    if isinstance(log, str) and log:
        if part == "previous" and not re.match(r"Error: |20\d\d-\d\d-\d\dT", log):
            ended = pod["status"]["containerStatuses"][0]["lastState"].get("terminated", {}).get("finishedAt")
            return "\n".join(f"{ended} {line}" for line in log.splitlines()) if ended else ""
        if not re.match(r"Error: |20\d\d-\d\d-\d\dT\S+\+08:00", log):
            log = log.splitlines()
    if isinstance(log, list) and log and re.match(r"20\S+\+08:00( |$)", log[0]):
        return "\n".join(log)
    return log


def _split_by_pod(log: str, pods: int) -> list[Run]:
    """The logs of several pods follow each other: the next begins where time goes back."""
    runs: list[Run] = [[]]
    for line in re.finditer(r"^(20\S+?[+Z]\S*) ?(.*)$", log, re.MULTILINE):
        time = datetime.fromisoformat(line[1])
        if runs[-1] and len(runs) < pods and time < runs[-1][-1][0] - timedelta(seconds=1):
            runs.append([])
        runs[-1].append((time, line[2]))
    return runs


def _own_time(line: str) -> datetime | None:
    """The time that a program wrote into its line."""
    if epoch := re.search(r'"(?:epochSecond|time|timestamp)": ?(1\d{9})', line):
        return datetime.fromtimestamp(int(epoch[1]), UTC)
    if date := re.search(r"(20\d\d)[-/](\d\d)[-/](\d\d)[T ](\d\d:\d\d:\d\d)", line):
        return datetime.fromisoformat(f"{date[1]}-{date[2]}-{date[3]}T{date[4]}Z")
    if words := re.search(r"\d\d \w{3} 20\d\d \d\d:\d\d:\d\d", line):
        return datetime.strptime(words[0], "%d %b %Y %H:%M:%S").replace(tzinfo=UTC)
    return None


def _write_run(folder: Path, pod: Object, part: str, run: Run) -> None:
    container = pod["spec"]["containers"][0]["name"]
    name = {"": container, "previous": f"{container}.previous"}.get(part, part)
    path = folder / pod["metadata"]["name"] / f"{name}.log"
    path.parent.mkdir(exist_ok=True)
    path.write_text(
        "".join(f"{time.astimezone(UTC):%Y-%m-%dT%H:%M:%S.%f}000Z {line}\n" for time, line in run), "utf-8"
    )


def _write_unstamped(folder: Path, pod: Object, lines: list[str]) -> None:
    """In the form of `kubectl cluster-info dump`, which has no times either."""
    name, container = pod["metadata"]["name"], pod["spec"]["containers"][0]["name"]
    about = f"logs for container {container} of pod {folder.name}/{name} ===="
    (folder / name).mkdir(exist_ok=True)
    (folder / name / "logs.txt").write_text(
        "\n".join([f"==== START {about}", *lines, f"==== END {about}", ""]), "utf-8"
    )
