"""Tells probes and metric scrapes from the requests of users.

A pod declares most of its probes. A load balancer's are only guessed from their paths, so a guess can discount a
success, but hides no path that only fails.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Sequence
from itertools import pairwise

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.sources.logs.access_lines import HTTP_METHOD_PATTERN, find_request_target

type Response = tuple[WorkloadLogLine, str]
"""A log line and the status that it reports."""

_PROBER_PATTERN = compile_linear(r"kube-probe|(?:prometheus|healthchecker|googlehc)/\d", ignore_case=True)
_GRPC_HEALTH_SERVICE = "grpc.health.v1.Health"
_HEALTH_PATH_PATTERN = compile_linear(
    r"/_?(?:health|(?:readyz?|livez?|metrics|ping|status)\b)|prometheus", ignore_case=True
)
_MAX_HEALTH_PATHS = 4
"""Probes repeat a few paths. More paths, such as `/orders/7/status` and `/orders/8/status`, are those of users."""
_MAX_FAILURE_SPELLS = 2
_MAX_FAILURE_SHARE = 0.2


def names_prober(text: str) -> bool:
    """Return whether a log line says that a prober or Prometheus made the request."""
    return _GRPC_HEALTH_SERVICE in text or (bool(_PROBER_PATTERN.search(text)) and _may_be_read(text))


def may_be_probe(text: str, declared_paths: Collection[str]) -> bool:
    """Return whether a log line is no proof that the workload serves its users."""
    if _HEALTH_PATH_PATTERN.search(text) or names_prober(text):
        return True
    return bool(_find_declared_path(text, declared_paths))


def drop_probes(responses: Sequence[Response], is_failure: Callable[[str], bool]) -> list[Response]:
    """Return the responses to users. `responses` are in time order."""
    other_responses = [(line, status) for line, status in responses if not names_prober(line.text)]
    declared_paths = [_find_declared_path(line.text, line.probe_paths) for line, _ in other_responses]
    paths = [
        declared_path or _find_health_path(line.text)
        for declared_path, (line, _) in zip(declared_paths, other_responses, strict=True)
    ]
    failures_by_pod_and_path: dict[tuple[str, str], list[bool]] = defaultdict(list)
    for path, (line, status) in zip(paths, other_responses, strict=True):
        failures_by_pod_and_path[line.pod, path].append(is_failure(status))

    answered_paths = set()
    shared_paths = {""}
    for (_, path), failures in failures_by_pod_and_path.items():
        if _is_shared_with_users(failures):
            shared_paths.add(path)
        if not all(failures):
            answered_paths.add(path)
    probe_paths = set(declared_paths)
    guessed_paths = answered_paths - probe_paths - shared_paths
    if len(guessed_paths) <= _MAX_HEALTH_PATHS:
        probe_paths |= guessed_paths
    probe_paths -= shared_paths
    return [
        response for path, response in zip(paths, other_responses, strict=True) if path not in probe_paths
    ]


def _is_shared_with_users(failures: Sequence[bool]) -> bool:
    """A ready pod's probe fails in a few spells or seldom. Many failures between its successes are of users."""
    spell_count = sum(has_failed and not had_failed for had_failed, has_failed in pairwise(failures))
    return spell_count > _MAX_FAILURE_SPELLS and sum(failures) > _MAX_FAILURE_SHARE * len(failures)


def _may_be_read(text: str) -> bool:
    method_match = HTTP_METHOD_PATTERN.search(text)
    return method_match is None or method_match["method"] in ("GET", "HEAD")


def _find_declared_path(text: str, declared_paths: Collection[str]) -> str:
    """Return the declared path that the line reads, or ''."""
    if not any(path in text for path in declared_paths):
        return ""
    target = find_request_target(text)
    return target if target in declared_paths and _may_be_read(text) else ""


def _find_health_path(text: str) -> str:
    """Return the requested path if it reads like that of a probe, and otherwise ''."""
    if not _HEALTH_PATH_PATTERN.search(text):
        return ""
    path, _, _ = find_request_target(text).partition("?")
    return path if _HEALTH_PATH_PATTERN.search(path) else ""
