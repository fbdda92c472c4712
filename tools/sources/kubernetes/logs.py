"""The pod_logs tool, which reads the newest log lines of one container, with line numbers."""

from __future__ import annotations

from datetime import timedelta

from pydantic import Field

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import BadInput, Forbidden, NotFound, NotServed
from interlock.core.evidence.model import QueryLocator
from interlock.core.text.wording import format_name_list
from interlock.tools.sources.kubernetes.names import find_object
from interlock.tools.sources.kubernetes.podlogs import (
    LogExcerpt,
    PodLogQuery,
    filter_log_lines,
    parse_log_lines,
    pick_container,
    read_container_log,
)
from interlock.tools.sources.kubernetes.retained_logs import list_retained_logs
from interlock.tools.sources.kubernetes.workload_pods import find_workload_pods, sort_pods_failing_first
from interlock.tools.tool import HIDDEN_TEXT_NOTE, MAX_LOOKBACK_MINUTES, Args, Context
from interlock.tools.typed_tool import ToolData, TypedResult, TypedTool

_MAX_NAMED_PODS = 6


class LogsArgs(Args):
    """The container log to read and the filters for its lines."""

    namespace: str = Field(description="the pod's namespace")
    pod: str = Field(description="the name of a pod or workload")
    container: str = Field("", description="empty: the failing container, or the only one")
    previous: bool = Field(False, description="the run before, for a container that crashed")
    tail: int = Field(200, ge=1, le=10_000, description="newest lines at most")
    since_minutes: float | None = Field(
        None, gt=0, le=MAX_LOOKBACK_MINUTES, description="only lines of the last so many minutes"
    )
    contains: str = Field("", description="only lines that contain this text, in any case")
    cluster: str = Field("", description="empty: the default cluster")


class LineHeader(ToolData):
    """The number of a log line, and its time as the cluster wrote it."""

    line: int = 0
    time: str = ""


class PodLogReport(ToolData):
    """The data of `pod_logs`. `text` holds the text of all lines."""

    about: str = ""
    namespace: str = ""
    pod: str = ""
    container: str = ""
    previous: bool = False
    lines: list[LineHeader] = Field(default_factory=list)
    text: str = ""


class PodLogs(TypedTool[LogsArgs, PodLogReport]):
    """Tool that reads a container's log."""

    name = "pod_logs"
    title = "Read a container's log"
    description = "The newest log lines of one container of a pod, each as `pod/container:LINE text`."
    systems = ("kubernetes",)
    argument_uses = (("contains", "text"),)
    cost = "moderate"
    args = LogsArgs
    data = PodLogReport

    def read_data(self, args: LogsArgs, context: Context) -> TypedResult[PodLogReport]:
        """Read the log. If the name is a workload, read one of its pods and prefer a failing pod."""
        if not args.pod or not args.namespace:
            raise BadInput("pod_logs: name both the pod and its namespace")
        cluster = context.get_cluster_reader(args.cluster)
        other_pods_notes: tuple[str, ...] = ()
        try:
            container = _resolve_container_name(cluster, args)
        except NotFound:
            if not (pods := _list_workload_pods_failing_first(cluster, args)):
                if retained_result := _read_retained_log(cluster, args, context):
                    return retained_result
                raise
            other_pods_notes = _describe_deleted_pods(cluster, args, pods)
            args, container = (
                args.model_copy(update={"pod": pods[0].name}),
                pick_container(pods[0], args.container),
            )
            if other_pod_names := [pod.name for pod in pods[1:]]:
                other_pods_notes += (
                    f"the logs of {format_name_list(other_pod_names, _MAX_NAMED_PODS)} were not read; log_search reads all pods",
                )
        log_query = _build_pod_log_query(args, container, context)
        try:
            log = read_container_log(cluster, log_query, context.clock.now())
        except NotFound as error:
            if retained_result := _read_retained_log(
                cluster, args.model_copy(update={"container": container}), context
            ):
                return retained_result
            if not error.hint:
                find_object(cluster, "pods", args.pod, args.namespace)
            raise
        return _build_pod_log_result(
            log_query, LogExcerpt(log.lines, (*other_pods_notes, *log.limits)), context
        )

    def render_data(self, report: PodLogReport) -> str:
        """Render each log line as `pod/container:LINE text`."""
        container_label = f"{report.pod}/{report.container}"
        line_headers = report.lines
        texts = report.text.split("\n") if line_headers else []
        lines = [
            _format_log_line(container_label, line_header, text)
            for line_header, text in zip(line_headers, texts, strict=False)
        ]
        return "\n".join(lines) or f"0 log lines found: {report.about}"


def _format_log_line(container_label: str, line_header: LineHeader, text: str) -> str:
    timestamp = line_header.time
    return f"{container_label}:{line_header.line} {f'{timestamp} ' if timestamp else ''}{text}"


def _read_retained_log(
    cluster: ClusterReads, args: LogsArgs, context: Context
) -> TypedResult[PodLogReport] | None:
    """Return the newest log that the history has of the pod or workload, or None. A failed run is preferred."""
    logs, _ = list_retained_logs(cluster, args.namespace, args.pod)
    logs = [log for log in logs if args.container in ("", log.container) and log.pod == logs[0].pod]
    if not logs:
        return None
    log = max(logs, key=lambda candidate: (bool(candidate.exit_code), candidate.run))
    log_query = _build_pod_log_query(args.model_copy(update={"pod": log.pod}), log.container, context)
    lines, limits = parse_log_lines(log.text), [log.describe_origin()]
    if args.contains:
        limits.append("stored lines hold no e-mail address or IBAN, so none can be found in them")
    if not args.contains and len(lines) > args.tail:
        limits.append(f"only the last {args.tail} of its {len(lines)} stored lines are shown")
        lines = lines[-args.tail :]
    return _build_pod_log_result(
        log_query, filter_log_lines(lines, log_query, context.clock.now(), limits), context
    )


def _describe_deleted_pods(
    cluster: ClusterReads, args: LogsArgs, live_pods: list[KubeObject]
) -> tuple[str, ...]:
    logs, _ = list_retained_logs(cluster, args.namespace, args.pod)
    live_names = {pod.name for pod in live_pods}
    if deleted_names := list(dict.fromkeys(log.pod for log in logs if log.pod not in live_names)):
        return (
            f"the history has the last lines of the deleted pods {format_name_list(deleted_names, _MAX_NAMED_PODS)}; name one",
        )
    return ()


def _list_workload_pods_failing_first(cluster: ClusterReads, args: LogsArgs) -> list[KubeObject]:
    try:
        return sort_pods_failing_first(find_workload_pods(cluster, args.pod, args.namespace) or ())
    except Forbidden:
        return []


def _resolve_container_name(cluster: ClusterReads, args: LogsArgs) -> str:
    try:
        pod: KubeObject = find_object(cluster, "pods", args.pod, args.namespace)
    except Forbidden, NotServed:
        # The log may be permitted or recorded even if the pod object is not.
        return args.container
    return pick_container(pod, args.container)


def _build_pod_log_query(args: LogsArgs, container: str, context: Context) -> PodLogQuery:
    since = timedelta(minutes=args.since_minutes) if args.since_minutes else None
    mask_markers = context.redaction.hidden_values.build_marker_mask(args.contains)
    search_text = args.contains.casefold()
    return PodLogQuery(
        args.namespace,
        args.pod,
        container,
        args.previous,
        args.tail,
        since,
        args.contains,
        matches_line=lambda line: search_text in mask_markers(line).casefold(),
    )


def _build_pod_log_result(
    log_query: PodLogQuery, log: LogExcerpt, context: Context
) -> TypedResult[PodLogReport]:
    now = context.clock.now()
    container_path = f"{log_query.namespace}/{log_query.pod}/{log_query.container}"
    query = f"logs {container_path} previous={str(log_query.previous).lower()} tail={log_query.tail}"
    query += f" contains={log_query.contains}" if log_query.contains else ""
    lines = [LineHeader(line=line.number, time=line.timestamp) for line in log.lines]
    data = PodLogReport(
        about=query,
        namespace=log_query.namespace,
        pod=log_query.pod,
        container=log_query.container or "-",
        previous=log_query.previous,
        lines=lines,
        text="\n".join(line.text for line in log.lines),
    )
    remarks = (HIDDEN_TEXT_NOTE,) if log_query.contains and not lines else ()
    start = now - log_query.since if log_query.since else None
    return TypedResult(
        kind="log",
        subject=f"Pod {log_query.namespace}/{log_query.pod}",
        data=data,
        locators=(QueryLocator(system="kubernetes", query=query, start=start, end=now),),
        limits=(*log.limits, *remarks),
        summary=f"{len(lines)} log lines",
        says_none_found=not lines,
    )


TOOL = PodLogs()
