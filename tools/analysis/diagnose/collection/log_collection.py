"""Collects the logs for a diagnosis: from target pods, unhealthy pods, the dependencies that their errors
name, and the log store.

The work is limited to a few pods per workload, a few hundred lines per container and a few searches.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import report_error_gap, report_gap
from interlock.core.redaction.control import strip_control_characters
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.checks import dns_failure, pvc_filling
from interlock.tools.analysis.diagnose.collection.ingress_logs import (
    read_ingress_controller_logs,
    read_listen_address_lines,
)
from interlock.tools.analysis.diagnose.collection.pod_logs import read_relevant_pod_logs
from interlock.tools.analysis.diagnose.inputs.container_logs import SYSTEM_NAMESPACE
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.dependencies import iter_referenced_services
from interlock.tools.analysis.diagnose.inputs.missing_target import report_missing_target
from interlock.tools.analysis.diagnose.inputs.names import extract_possible_object_names
from interlock.tools.analysis.diagnose.inputs.neighbours import iter_configured_services
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.log_lines import (
    MAX_LINE_LENGTH,
    WorkloadLogLine,
    drop_duplicate_store_lines,
)
from interlock.tools.analysis.diagnose.stack_traces import iter_informative_line_indexes
from interlock.tools.sources.logs.backend import LogBackend, LogLine, LogQuery
from interlock.tools.sources.logs.budget import ScanBudget
from interlock.tools.sources.logs.names import read_concept_value
from interlock.tools.sources.logs.sources import LogSources, run_log_queries
from interlock.tools.tool import Context

_MAX_LINES_PER_SEARCH = 400
_MAX_DEPENDENCY_ROUNDS = 6
"""Maximum depth to which dependencies are followed, one step per round.

Collection stops after a round that reads nothing new.
"""
_MAX_NAMESPACES = 8
_MAX_SERVICES = 6
_MAX_METERED_SEARCHES = 3
"""Maximum number of searches in a store that charges for each search or allows only three in ten seconds."""


def collect_diagnosis_logs(diagnosis_context: DiagnosisContext, context: Context) -> None:
    """Fill in the log lines of the diagnosis context.

    Each round follows the dependencies that errors and settings name.
    """
    report_missing_target(diagnosis_context)
    lines: dict[tuple[object, ...], WorkloadLogLine] = {}
    read_pods: set[ObjectRef] = set()
    budget = ScanBudget(shortens_window=True)

    def merge_log_lines(new_lines: Iterable[WorkloadLogLine]) -> None:
        for line in new_lines:
            lines.setdefault((line.at, line.text, line.pod, line.container, line.previous), line)
        diagnosis_context.set_log_lines(
            sorted(
                drop_duplicate_store_lines(lines.values()),
                key=lambda line: (line.at is None, line.at or diagnosis_context.now),
            )
        )

    for _ in range(_MAX_DEPENDENCY_ROUNDS):
        counts_before = (len(diagnosis_context.namespaces), len(read_pods))
        merge_log_lines(
            (
                *read_relevant_pod_logs(diagnosis_context, read_pods),
                *_search_log_store(diagnosis_context, context, budget),
            )
        )
        _add_referenced_dependencies(diagnosis_context)
        if (len(diagnosis_context.namespaces), len(read_pods)) == counts_before:
            break
    if _add_broken_dependencies(diagnosis_context):
        merge_log_lines(read_relevant_pod_logs(diagnosis_context, read_pods))
    if ingress_lines := read_ingress_controller_logs(diagnosis_context, read_pods):
        merge_log_lines(ingress_lines)
    if listen_lines := list(read_listen_address_lines(diagnosis_context)):
        merge_log_lines(listen_lines)


def _add_referenced_dependencies(context: DiagnosisContext) -> None:
    """Examine the namespaces of the Services that logs and settings name, and add the Services' workloads as
    dependencies.
    """
    if any(line.warns for _, line, _ in context.search_application_logs(dns_failure.PATTERN)):
        context.add_namespace(SYSTEM_NAMESPACE)
    if context.search_application_logs(pvc_filling.PATTERN):
        # The full disk may belong to a database that the target's settings name.
        context.dependencies |= {
            dependency for ref in context.target_workloads for dependency in context.get_dependencies(ref)
        }
    for namespace, name in dict.fromkeys(iter_referenced_services(context)):
        is_within_limit = len(context.namespaces) < _MAX_NAMESPACES or namespace in context.namespaces
        if is_within_limit and context.add_namespace(namespace):
            context.dependencies |= _resolve_service_workloads(context, namespace, name)


def _add_broken_dependencies(context: DiagnosisContext) -> bool:
    """Examine what the requested namespaces use in others and has pods that are not ready. Return if there is any."""
    if context.targets or context.scope.alert or context.is_target_missing or not context.scope.namespaces:
        return False
    for service in list(iter_configured_services(context)):
        is_broken = service.fault or not all(pod.has_condition("Ready") for pod in service.pods)
        namespace = service.ref.namespace
        if is_broken and namespace not in context.scope.namespaces and context.add_namespace(namespace):
            workloads = _resolve_service_workloads(context, namespace, service.ref.name)
            context.dependencies |= workloads
            context.broken_dependencies |= dict.fromkeys((service.ref, *workloads), service.origin)
    return bool(context.broken_dependencies)


def _resolve_service_workloads(context: DiagnosisContext, namespace: str, name: str) -> set[ObjectRef]:
    service_workloads = set(context.list_service_workloads(ObjectRef("Service", namespace, name)))
    return service_workloads or {
        ref for ref in context.workloads if ref.namespace == namespace and ref.name == name
    }


# -- the log store ------------------------------------------------------------------------------------------


def _search_log_store(
    diagnosis_context: DiagnosisContext, context: Context, budget: ScanBudget
) -> Iterator[WorkloadLogLine]:
    backend = context.get_backend(LogBackend)  # type: ignore[type-abstract]
    if backend is None:
        diagnosis_context.record_limitation(report_gap("logs", "absent", "the log store (none configured)"))
        return
    if isinstance(backend, LogSources) and backend.names and diagnosis_context.scope.namespaces:
        backend = backend.filter_by_namespaces(diagnosis_context.namespaces)
        if not backend.names:
            text = "the log store (it holds only other namespaces)"
            diagnosis_context.record_limitation(report_gap("logs", "absent", text))
            return
    queries = [
        query
        for query in dict.fromkeys(_plan_log_store_queries(diagnosis_context, backend))
        if query not in diagnosis_context.searched_queries
    ]
    diagnosis_context.searched_queries.update(queries)
    for page in run_log_queries(
        backend, [replace(query, budget=budget, searches_fields=False) for query in queries]
    ):
        if isinstance(page, InterlockError):
            diagnosis_context.record_limitation(report_error_gap("logs", page, "the log store"))
            continue
        for note in page.notes if page.searched_stores else ():
            diagnosis_context.record_limitation(report_gap("logs", "budget", f"the log store ({note})"))
        if page.withheld_count:
            diagnosis_context.record_limitation(
                report_gap("logs", "restricted", "lines of the log store that the policy keeps from you")
            )
        if page.has_more:
            diagnosis_context.record_limitation(
                report_gap(
                    "logs",
                    "budget",
                    f"lines of the log store older than the newest {_MAX_LINES_PER_SEARCH} of a search",
                )
            )
        elif page.total > len(page.lines):
            diagnosis_context.record_limitation(
                report_gap("logs", "budget", f"{page.total - len(page.lines)} older lines of the log store")
            )
        yield from (
            _convert_to_workload_log_line(diagnosis_context, row)
            for line in page.lines
            for row in _split_stack_trace_entry(line)
        )


def _plan_log_store_queries(context: DiagnosisContext, backend: LogBackend) -> Iterator[LogQuery]:
    """Yield the log store queries of a diagnosis.

    A metered store, which charges for searches or limits their rate, gets only the few most useful ones.
    """
    if not isinstance(backend, LogSources) or not any(map(backend.is_metered, backend.names)):
        yield from _build_unmetered_store_queries(context)
        return
    for store_name in backend.names:
        if not backend.is_metered(store_name):
            yield from (
                replace(query, source=store_name) for query in _build_unmetered_store_queries(context)
            )
            continue
        previous_queries = [query for query in context.searched_queries if query.source == store_name]
        new_queries = [
            query
            for query in _build_metered_store_queries(context, store_name)
            if query not in previous_queries
        ]
        remaining_searches = _MAX_METERED_SEARCHES - len(previous_queries)
        yield from new_queries[:remaining_searches]
        for query in new_queries[remaining_searches:]:
            context.record_limitation(
                report_gap(
                    "logs",
                    "budget",
                    f"{query.namespace or 'other namespaces'} in {store_name} "
                    f"(a diagnosis makes {_MAX_METERED_SEARCHES} searches of it)",
                )
            )


def _build_metered_store_queries(context: DiagnosisContext, source: str) -> Iterator[LogQuery]:
    """Yield queries for the first namespace's warnings and newest lines, then other namespaces' warnings.

    If the scope names no namespace, yield one query for all warnings.
    """
    base_query = replace(_build_window_query(context), source=source)
    if not context.scope.namespaces:
        yield replace(base_query, level="warn")
        return
    target = min(context.target_workloads, default=None)
    first_namespace = target.namespace if target else context.namespaces[0]
    yield replace(base_query, namespace=first_namespace, level="warn")
    yield replace(
        base_query,
        namespace=first_namespace,
        workload=target.name if target and len(context.target_workloads) == 1 else "",
    )
    other_namespaces = [
        namespace for namespace in context.namespaces[:_MAX_NAMESPACES] if namespace != first_namespace
    ]
    yield from (replace(base_query, namespace=namespace, level="warn") for namespace in other_namespaces)


def _build_unmetered_store_queries(context: DiagnosisContext) -> Iterator[LogQuery]:
    """Yield queries by namespace, by service and by name, because stores tag their lines in different ways."""
    base_query = _build_window_query(context)
    refs = (*sorted(context.target_workloads), *sorted(context.dependencies))
    services = [ref.name for ref in refs[:_MAX_SERVICES]]
    object_names = {*services, *(ref.name for ref in context.targets)}
    if context.scope.alert and (service := context.scope.alert.tags.get("service")):
        services.append(service)
    for namespace in context.namespaces[:_MAX_NAMESPACES]:
        yield replace(base_query, namespace=namespace)
        yield replace(base_query, namespace=namespace, level="warn")
    for name in dict.fromkeys(services):
        yield replace(base_query, service=name)
        yield replace(base_query, service=name, level="error")
        yield replace(base_query, workload=name)
        yield replace(base_query, text=name, has_fixed_text=name in object_names)
    for ref in sorted(context.targets)[:_MAX_SERVICES]:
        if ref.kind in ("Pod", "Node"):
            yield replace(base_query, text=ref.name, has_fixed_text=True)
    if not context.scope.namespaces or not context.targets:
        yield replace(base_query, level="warn")


def _build_window_query(context: DiagnosisContext) -> LogQuery:
    start = context.now - context.window
    return LogQuery(start=start, end=context.now, limit=_MAX_LINES_PER_SEARCH, needs_total=False)


def _split_stack_trace_entry(line: LogLine) -> list[LogLine]:
    """Split a log entry that includes its stack trace into its first line and the informative trace lines.

    A search by level returns such entries, whereas other searches return separate lines.
    """
    if not line.trace_row_count:
        return [line]
    first_row, *rows = line.message.rsplit("\n", line.trace_row_count)
    relevant_rows = [rows[index] for index in iter_informative_line_indexes(rows)]
    return [
        replace(line, message=first_row),
        *(replace(line, message=row, level="", fields={}) for row in relevant_rows),
    ]


def _convert_to_workload_log_line(context: DiagnosisContext, line: LogLine) -> WorkloadLogLine:
    tags, message = (
        _parse_log_tags(line.tags),
        strip_control_characters(line.message_with_reason[:MAX_LINE_LENGTH]).text,
    )
    pod = context.pod_by_name.get(
        tags.get("pod_name") or tags.get("kube_pod") or line.host
    ) or _find_pod_named_in_text(context, message)
    namespace = tags.get("kube_namespace") or tags.get("namespace", "")
    workload = (
        pod.workload if pod else _infer_log_line_workload(context, tags, line.service, namespace, message)
    )
    if line.source:
        return _convert_stream_log_line(context, line, message, pod, workload)
    minutes = int(context.window.total_seconds() // 60)
    return WorkloadLogLine(
        line.at, message, workload, pod.raw.name if pod else "", pod.raw.namespace if pod else namespace,
        line.level.lower(), "store", service=line.service, where=line.host, minutes=minutes,
        probe_paths=pod.probe_paths if pod else frozenset(),
    )  # fmt: skip


def _convert_stream_log_line(
    context: DiagnosisContext, line: LogLine, message: str, pod: Pod | None, workload: ObjectRef | None
) -> WorkloadLogLine:
    """Convert a line from a store that labels its streams.

    If the pod no longer exists, the workload is inferred from the pod's name.
    """
    tags = _parse_log_tags(line.tags)
    namespace = tags.get("namespace", "")
    if pod is None and tags.get("pod"):
        pod_workload = context.resolve_owning_workload(ObjectRef("Pod", namespace, line.host))
        workload = pod_workload if pod_workload.kind != "Pod" else workload
    return WorkloadLogLine(
        line.at,
        message,
        workload,
        line.host,
        namespace,
        line.level.lower(),
        "store",
        container=read_concept_value("container", tags, {}),
        service=line.service,
        where=line.host,
        minutes=int(context.window.total_seconds() // 60),
        store=line.source,
        probe_paths=pod.probe_paths if pod else frozenset(),
    )


def _parse_log_tags(tags: tuple[str, ...]) -> dict[str, str]:
    pairs = (tag.partition(":") for tag in tags)
    return {key: tag_value for key, _, tag_value in pairs if tag_value}


def _find_pod_named_in_text(context: DiagnosisContext, text: str) -> Pod | None:
    return next(
        (
            pod
            for word in sorted(extract_possible_object_names(text), key=len, reverse=True)
            if (pod := context.pod_by_name.get(word))
        ),
        None,
    )


def _infer_log_line_workload(
    context: DiagnosisContext, tags: Mapping[str, str], service: str, tagged_namespace: str, text: str
) -> ObjectRef | None:
    namespaces = [tagged_namespace] if tagged_namespace else context.namespaces
    tagged_names = [
        tags.get(key, "") for key in ("kube_deployment", "kube_stateful_set", "kube_daemon_set", "kube_job")
    ]
    for name in (*tagged_names, service, *_list_mentioned_workload_names(context, text)):
        for namespace in namespaces if name else ():
            for kind in ("Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob"):
                if ObjectRef(kind, namespace, name) in context.workloads:
                    return ObjectRef(kind, namespace, name)
    return None


_NAME_PATTERN = compile_linear(r"[a-z0-9][a-z0-9-]*[a-z0-9]")


def _list_mentioned_workload_names(context: DiagnosisContext, text: str) -> list[str]:
    return [word for word in _NAME_PATTERN.list_matched_strings(text) if word in context.workload_names]
