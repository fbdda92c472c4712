"""Tells probes and metric scrapes from the requests of users.

A pod declares most of its probes. A load balancer's are only guessed from their paths, so a guess can discount a
success, but hides no path that only fails.
"""

from collections.abc import Callable, Collection, Sequence

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.sources.logs.access_lines import find_request_path

type Response = tuple[WorkloadLogLine, str]
"""A log line and the status that it reports."""

_PROBER_PATTERN = compile_linear(r"kube-probe|prometheus/\d|grpc\.health\.v1\.Health", ignore_case=True)
_HEALTH_PATH_PATTERN = compile_linear(
    r"/(?:healthz?|readyz?|livez?|metrics|ping|status)\b|prometheus", ignore_case=True
)
_MAX_HEALTH_PATHS = 4
"""Probes repeat a few paths. More paths, such as `/orders/7/status` and `/orders/8/status`, are those of users."""


def is_known_probe(text: str, declared_paths: Collection[str]) -> bool:
    """Return whether a log line names the prober, or reads a path that its pod declares for one."""
    if _PROBER_PATTERN.search(text):
        return True
    mentions_path = any(path in text for path in declared_paths)
    return mentions_path and find_request_path(text, methods=("GET", "HEAD")) in declared_paths


def may_be_probe(text: str, declared_paths: Collection[str]) -> bool:
    """Return whether a log line is no proof that the workload serves its users."""
    return bool(_HEALTH_PATH_PATTERN.search(text)) or is_known_probe(text, declared_paths)


def drop_probes(responses: Sequence[Response], is_failure: Callable[[str], bool]) -> list[Response]:
    """Return the responses without known probes, and without the few health paths that ever succeed."""
    other_responses = [
        (line, status) for line, status in responses if not is_known_probe(line.text, line.probe_paths)
    ]
    paths = [_find_health_path(line) for line, _ in other_responses]
    health_paths = {
        path
        for path, (_, status) in zip(paths, other_responses, strict=True)
        if path and not is_failure(status)
    }
    if len(health_paths) > _MAX_HEALTH_PATHS:
        return other_responses
    return [
        response for path, response in zip(paths, other_responses, strict=True) if path not in health_paths
    ]


def _find_health_path(line: WorkloadLogLine) -> str:
    """Return the requested path if it reads like that of a probe, and otherwise ''."""
    if not _HEALTH_PATH_PATTERN.search(line.text):
        return ""
    path = find_request_path(line.text)
    return path if _HEALTH_PATH_PATTERN.search(path) else ""
