"""The kubernetes_search tool, which searches settings, labels, events and logs for words and returns the best
statement first.

A symptom or a setting is rarely the name of an object, so this tool finds the workload whose text mentions
it. It reads the log of one pod per workload and image, and prefers a failing pod. It reads more pods if one
workload is named or nothing matched. The result's limits name the kinds that could not be listed and count
the pods beyond `MAX_LOG_PODS`.

Threat: The search words could guess a secret, and a hit would confirm the guess. A search could also return a
single line of a private key.

Mechanism: The reader redacts whole objects and logs. Their statements are redacted as text too, because
`NAME = value` can name a further secret. Only then are they compared with the words, without marker numbers.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import zip_longest
from typing import Annotated

from pydantic import Field

from interlock.core.clock import format_time
from interlock.core.clusters.objects import KubeObject, get_owning_workload_name
from interlock.core.clusters.pod_status import compute_pod_status
from interlock.core.clusters.pod_template import get_pod_template
from interlock.core.clusters.prefetch import prefetch_lists
from interlock.core.clusters.reader import ClusterReads, UnreadableLog
from interlock.core.clusters.record_redaction import redact_text_groups
from interlock.core.errors import BadInput, Forbidden, InterlockError, NotServed
from interlock.core.evidence.gaps import GapReason, report_error_gap, report_gap
from interlock.core.evidence.model import QueryLocator
from interlock.core.formats.mappings import group_items
from interlock.core.redaction import Redactor
from interlock.tools.sources.kubernetes.eventlines import list_events
from interlock.tools.sources.kubernetes.lookup import WORKLOAD_RESOURCES, describe_similar_objects
from interlock.tools.sources.kubernetes.marker_search import (
    describe_unsearched_values,
    remove_unsought_numbers,
)
from interlock.tools.sources.kubernetes.names import (
    require_namespace,
)
from interlock.tools.sources.kubernetes.podlogs import (
    PodLogLine,
    is_container_running,
    list_failing_containers,
    parse_log_lines,
)
from interlock.tools.sources.kubernetes.relevance import Relevance, contains_any_word
from interlock.tools.sources.kubernetes.texts import (
    TextStatement,
    build_event_statement,
    extract_config_map_statements,
    extract_container_settings,
    extract_distinct_log_statements,
    extract_labels_and_annotations,
    extract_secret_references,
    iter_referenced_config_maps,
)
from interlock.tools.tool import Args, Context
from interlock.tools.typed_tool import OMIT_NONE, ToolData, TypedResult, TypedTool, WholeSecondTime

SEARCHED_WORKLOAD_RESOURCES = (*WORKLOAD_RESOURCES, "cronjobs.batch")
NOTE_ONLY_RESOURCES = (
    "services",
    "ingresses.networking.k8s.io",
    "networkpolicies.networking.k8s.io",
    "horizontalpodautoscalers.autoscaling",
    "persistentvolumeclaims",
    "resourcequotas",
    "namespaces",
    "nodes",
)
"""Resources of which only the notes in annotations are read.

For example, the reason for lowering a limit is written on the object that sets it.
"""
_PROSE_VALUE_PATTERN = re.compile(r" = (?:\S+ ){3,}")
_HOST_NAME_PATTERN = re.compile(r"[A-Za-z][\w-]*(?:\.[\w-]+)+(?::\d+)?")
"""Matches a host name.

A host name is searched as a whole, because parts such as `svc` and `data` appear everywhere.
"""
_HOST_WEIGHT = 10.0
LOG_TAIL_LINES = 400
MAX_LOG_BYTES = 200_000
MAX_LOG_PODS = 40
"""Maximum number of pods whose logs are read. Each log costs one request."""


class ClusterSearchArgs(Args):
    """The words to search for and the scope of the search."""

    words: tuple[str, ...] = Field(
        (),
        max_length=40,
        description="words to look for; synonyms of one word are separated by `|`; none: all that is said",
    )
    namespace: str = Field("", description="empty: all namespaces")
    name: str = Field("", description="only this workload: its pods, settings and events")
    logs: bool = Field(True, description="also read logs, one pod a workload")
    notes: bool = Field(
        False, description="only what people wrote on objects: notes, owners, reasons of changes"
    )
    settings: bool = Field(
        False, description="only the environment, arguments and ConfigMap values of workloads"
    )
    similar: bool = Field(False, description="also match stems and parts of the words")
    limit: int = Field(40, ge=1, le=400, description="statements at most, the best first")
    cluster: str = Field("", description="empty: the default cluster")


class ScoredStatement(ToolData):
    """A statement that matches. `about` is its category. `times` and `first` are set if it repeats."""

    about: str = ""
    holder: str = ""
    workload: str = ""
    at: WholeSecondTime | None = None
    text: str = ""
    score: float = 0
    label: Annotated[str | None, OMIT_NONE] = None
    content: Annotated[str | None, OMIT_NONE] = None
    file: Annotated[str | None, OMIT_NONE] = None
    times: Annotated[int | None, OMIT_NONE] = None
    first: Annotated[WholeSecondTime | None, OMIT_NONE] = None


class ClusterSearchReport(ToolData):
    """The data of `kubernetes_search`."""

    about: str = ""
    count: int = 0
    texts: list[ScoredStatement] = Field(default_factory=list)


class KubernetesSearch(TypedTool[ClusterSearchArgs, ClusterSearchReport]):
    """Tool that searches a cluster's settings, events and logs for words."""

    name = "kubernetes_search"
    title = "Search settings, events and logs for words"
    description = (
        "What the settings (environment, ConfigMaps), labels, annotations, events and recent logs of workloads say of "
        "some words, the best statement first. Finds the workload behind a symptom or a setting that is no object's name."
    )
    systems = ("kubernetes",)
    argument_uses = (("words", "words"),)
    cost = "moderate"
    args = ClusterSearchArgs
    data = ClusterSearchReport

    def read_data(self, args: ClusterSearchArgs, context: Context) -> TypedResult[ClusterSearchReport]:
        """Collect the cluster's statements and rank them against the search words."""
        search_terms = [word.split("|") for word in args.words if word.strip("| ")]
        cluster = context.get_cluster_reader(args.cluster)
        collector = _ClusterTextCollector(cluster, args)
        texts = [
            text
            for text in collector.iter_searchable_texts()
            if not args.notes or is_human_written_annotation(text)
        ]
        texts = [text for text in texts if not args.settings or text.category in ("setting", "reference")]
        texts = _redact_statements(texts, context.redaction.redactor)
        rank_texts = _rank_texts_by_relevance if args.similar or not search_terms else _rank_literal_matches
        matches = rank_texts(search_terms, texts)
        if not matches and search_terms:
            # A customer name or file name may appear in the log of only one of several pods.
            other_texts = _redact_statements(
                [*collector.iter_unread_pod_log_texts()], context.redaction.redactor
            )
            matches = rank_texts(search_terms, other_texts)
            if (
                not matches
                and not args.similar
                and (matches := _rank_texts_by_relevance(search_terms, texts + other_texts))
            ):
                collector.limits.insert(0, "no statement has one of the words; these are only similar")
            if not matches:
                collector.limits += describe_unsearched_values(text.text for text in (*texts, *other_texts))
        if not matches:
            require_namespace(cluster, args.namespace)
            collector.limits += describe_similar_objects(cluster, args.name, args.namespace)
        top_matches = matches[: args.limit]
        if search_terms and not args.similar and len(matches) > args.limit:
            collector.limits.append(f"{len(matches) - args.limit} more statements match; raise `limit`")
        description = " ".join(args.words) or args.name
        statements = [_build_scored_statement(text, score) for text, score in top_matches]
        namespace_suffix = f" in namespace {args.namespace}" if args.namespace else ""
        return TypedResult(
            kind="report",
            subject="",
            data=ClusterSearchReport(about=description, count=len(top_matches), texts=statements),
            locators=(
                QueryLocator(system="kubernetes", query=f"search {description}".strip() + namespace_suffix),
            ),
            limits=tuple(dict.fromkeys(collector.limits)),
            summary=f"{len(top_matches)} of {len(texts)} statements",
            says_none_found=not top_matches,
        )

    def render_data(self, report: ClusterSearchReport) -> str:
        """Render one statement per line."""
        lines = [format_search_statement(text) for text in report.texts]
        return "\n".join(lines) or f"0 statements speak of {report.about}"


@dataclass
class _ClusterTextCollector:
    """Collects the searchable texts of a cluster.

    Failed listings of workloads, ConfigMaps, pods and events are recorded in `limits`, as are logs that the
    kubelet cannot read. Other failed reads are skipped.
    """

    cluster: ClusterReads
    args: ClusterSearchArgs
    limits: list[str] = field(default_factory=list)
    unread_pods: list[tuple[KubeObject, dict[str, str]]] = field(default_factory=list)

    def iter_searchable_texts(self) -> Iterator[TextStatement]:
        """Yield the statements from the settings, labels, annotations, events and sampled logs in scope.

        With `args.notes`, events and logs are skipped. Without `args.logs`, logs are skipped.
        """
        namespaces = [self.args.namespace or None]
        prefetch_lists(self.cluster, namespaces, (*SEARCHED_WORKLOAD_RESOURCES, "configmaps"))
        workloads = [
            candidate
            for kind in SEARCHED_WORKLOAD_RESOURCES
            for candidate in self._list_readable_objects(kind)
            if self._matches_requested_workload(candidate.name)
        ]
        workload_by_config_map: dict[str, str] = {}
        for workload in workloads:
            template = get_pod_template(workload)
            workload_by_config_map |= {
                f"{workload.namespace}/{name}": str(workload)
                for name in iter_referenced_config_maps(template)
                if name
            }
            yield from extract_container_settings(workload, str(workload))
            yield from extract_labels_and_annotations(workload, str(workload))
            yield from extract_secret_references(workload) if self.args.settings else ()
        config_maps = [
            config_map
            for config_map in self._list_readable_objects("configmaps")
            if config_map.name != "kube-root-ca.crt"
            and (not self.args.name or f"{config_map.namespace}/{config_map.name}" in workload_by_config_map)
        ]
        for config_map in config_maps:
            yield from extract_config_map_statements(config_map, workload_by_config_map)
        if self.args.settings:
            return
        if not self.args.name:
            prefetch_lists(self.cluster, namespaces, NOTE_ONLY_RESOURCES)
            yield from self._iter_non_workload_notes(workloads)
        if self.args.notes:
            return
        pods = [
            pod
            for pod in self._list_readable_objects("pods")
            if self._matches_requested_workload(get_owning_workload_name(pod))
        ]
        workload_by_object = _map_objects_to_workloads(pods, workloads)
        yield from self._iter_event_texts(workload_by_object)
        if self.args.logs:
            yield from self._iter_sampled_pod_log_texts(pods, workload_by_object)

    def _iter_non_workload_notes(self, workloads: Sequence[KubeObject]) -> Iterator[TextStatement]:
        """Yield the notes that people wrote on objects other than workloads.

        A note is attributed to the workload with the same name, if there is one.
        """
        workload_by_name = {f"{workload.namespace}/{workload.name}": str(workload) for workload in workloads}
        for kind in NOTE_ONLY_RESOURCES:
            try:
                objects = self.cluster.list_objects(kind, self.args.namespace or None).objects
            except NotServed, Forbidden, BadInput:
                continue
            for kube_object in objects:
                yield from filter(
                    is_human_written_annotation,
                    extract_labels_and_annotations(
                        kube_object, workload_by_name.get(f"{kube_object.namespace}/{kube_object.name}", "")
                    ),
                )

    def _matches_requested_workload(self, name: str) -> bool:
        requested_name = self.args.name
        return not requested_name or name == requested_name or name.rpartition("-")[0] == requested_name

    def _list_readable_objects(self, kind: str) -> tuple[KubeObject, ...]:
        try:
            return self.cluster.list_objects(kind, self.args.namespace or None).objects
        except (NotServed, Forbidden) as error:
            self.limits.append(report_error_gap("cluster", error, f"{kind.partition('.')[0]}"))
            return ()

    def _iter_event_texts(self, workload_by_object: dict[str, str]) -> Iterator[TextStatement]:
        try:
            _, events = list_events(self.cluster, self.args.namespace or None)
        except (NotServed, Forbidden) as error:
            self.limits.append(report_error_gap("cluster", error, "events"))
            return
        for event in events:
            workload = workload_by_object.get(f"{event.namespace}/{event.name}", "")
            if workload or not self.args.name:
                yield build_event_statement(event, workload)

    def _iter_sampled_pod_log_texts(
        self, pods: Sequence[KubeObject], workload_by_object: dict[str, str]
    ) -> Iterator[TextStatement]:
        sampled_pods = _sample_pods_per_workload(pods, workload_by_object, include_all=bool(self.args.name))
        if len(sampled_pods) > MAX_LOG_PODS:
            self.limits.append(
                f"logs of {len(sampled_pods) - MAX_LOG_PODS} more pods were not read; name a namespace or workload"
            )
        sampled_names = {(pod.namespace, pod.name) for pod in sampled_pods}
        unsampled_pods = [pod for pod in pods if (pod.namespace, pod.name) not in sampled_names]
        self.unread_pods = [(pod, workload_by_object) for pod in unsampled_pods[:MAX_LOG_PODS]]
        yield from self._read_pod_log_texts(sampled_pods[:MAX_LOG_PODS], workload_by_object)

    def iter_unread_pod_log_texts(self) -> Iterator[TextStatement]:
        """Yield the log statements of up to `MAX_LOG_PODS` pods that `iter_searchable_texts` did not sample."""
        for pod, workload_by_object in self.unread_pods:
            yield from self._read_pod_log_texts([pod], workload_by_object)

    def _read_pod_log_texts(
        self, pods: Sequence[KubeObject], workload_by_object: dict[str, str]
    ) -> Iterator[TextStatement]:
        for pod in pods:
            workload = workload_by_object.get(f"{pod.namespace}/{pod.name}", "")
            for container in _pick_containers_to_read(pod):
                try:
                    log = self.cluster.logs(
                        pod.namespace, pod.name, container, tail=LOG_TAIL_LINES, limit_bytes=MAX_LOG_BYTES
                    )
                except UnreadableLog as error:
                    reason: GapReason = "failed" if is_container_running(pod, container) else "absent"
                    text = f"logs of {pod.name}/{container} ({error.message})"
                    self.limits.append(report_gap("pod logs", reason, text))
                    continue
                except InterlockError:
                    continue
                yield from self._fold_log_lines(pod, workload, parse_log_lines(log))

    def _fold_log_lines(
        self, pod: KubeObject, workload: str, lines: list[PodLogLine]
    ) -> Iterator[TextStatement]:
        """Fold similar lines. A line with a search word is never folded into one without it."""
        words = [] if self.args.similar else "|".join(self.args.words).split("|")
        matching_lines = [line for line in lines if _contains_search_word(line.text, words)]
        return extract_distinct_log_statements(
            pod, workload, matching_lines or lines, names_variants=bool(matching_lines)
        )


def is_human_written_annotation(text: TextStatement) -> bool:
    """Return whether a text is an annotation of four or more words, which is taken as a person's note."""
    return text.category == "annotation" and _PROSE_VALUE_PATTERN.search(text.text) is not None


def _redact_statements(statements: Sequence[TextStatement], redactor: Redactor) -> list[TextStatement]:
    """Redact each statement with its value, which is shown in a field of its own."""
    pairs = redact_text_groups([(statement.text, statement.value) for statement in statements], redactor)
    return [
        replace(statement, text=text, value=value)
        for statement, (text, value) in zip(statements, pairs, strict=True)
    ]


def _contains_search_word(redacted_text: str, words: Sequence[str]) -> bool:
    return contains_any_word(remove_unsought_numbers(redacted_text, " ".join(words)), words)


def _map_objects_to_workloads(pods: Iterable[KubeObject], workloads: Sequence[KubeObject]) -> dict[str, str]:
    """Map the `namespace/name` of each pod, job and workload to its workload."""
    workload_by_name = {
        f"{workload_object.namespace}/{workload_object.name}": str(workload_object)
        for workload_object in workloads
    }
    workload_by_object = dict(workload_by_name)
    for pod in pods:
        owner = get_owning_workload_name(pod)
        for name in (owner, owner.rpartition("-")[0]):
            if workload := workload_by_name.get(f"{pod.namespace}/{name}"):
                workload_by_object |= {
                    f"{pod.namespace}/{pod.name}": workload,
                    f"{pod.namespace}/{owner}": workload,
                }
                break
    return workload_by_object


def _sample_pods_per_workload(
    pods: Sequence[KubeObject], workload_by_object: dict[str, str], *, include_all: bool
) -> list[KubeObject]:
    """Return one pod per workload and image, preferring pods that are not ready.

    With `include_all`, which is used when the search is about one workload, all pods are returned.
    """
    sorted_pods = sorted(
        pods, key=lambda pod: (_is_pod_ready(pod), -(pod.created_at.timestamp() if pod.created_at else 0))
    )
    if include_all:
        return sorted_pods
    sampled_pods: dict[tuple[str, str], KubeObject] = {}
    for pod in sorted_pods:
        image = " ".join(container.get_text("image") for container in pod.get_children("spec", "containers"))
        sampled_pods.setdefault((workload_by_object.get(f"{pod.namespace}/{pod.name}", str(pod)), image), pod)
    return list(sampled_pods.values())


def _is_pod_ready(pod: KubeObject) -> bool:
    status = compute_pod_status(pod)
    return status.ready == status.total


def _pick_containers_to_read(pod: KubeObject) -> list[str]:
    """Return the names of the failing containers or, if there are none, of the first two main containers."""
    return (
        list_failing_containers(pod)
        or [container.get_text("name") for container in pod.get_children("spec", "containers")][:2]
    )


def _rank_literal_matches(
    search_terms: Sequence[Sequence[str]], texts: Sequence[TextStatement]
) -> list[tuple[TextStatement, float]]:
    """Return the texts that show a search word, those with the most and the rarest words first."""
    scores: dict[int, float] = {}
    for synonyms in search_terms:
        indexes = [index for index, text in enumerate(texts) if _contains_search_word(text.text, synonyms)]
        for index in indexes:
            scores[index] = scores.get(index, 0) + math.log(1 + len(texts) / len(indexes))
    ranking = sorted(scores, key=lambda index: -scores[index])
    return _move_repeated_events_last([(texts[index], scores[index]) for index in ranking])


def _rank_texts_by_relevance(
    search_terms: Sequence[Sequence[str]], texts: Sequence[TextStatement]
) -> list[tuple[TextStatement, float]]:
    """Return the texts that contain a search word, with their scores, best first.

    Without search words, return all texts.
    """
    if not search_terms:
        return [(text, 0.0) for text in _interleave_by_workload_and_type(texts)]
    holders = [text.workload or text.subject for text in texts]
    search_text = " ".join(word for synonyms in search_terms for word in synonyms)
    lines = [remove_unsought_numbers(f"{text.workload} {text}", search_text) for text in texts]
    hosts = [
        word.lower() for synonyms in search_terms for word in synonyms if _HOST_NAME_PATTERN.fullmatch(word)
    ]
    non_host_terms = [[word for word in synonyms if word.lower() not in hosts] for synonyms in search_terms]
    scores = [
        score + _HOST_WEIGHT * sum(host in line.lower() for host in hosts)
        for score, line in zip(
            Relevance(filter(None, non_host_terms), lines, holders).score_texts(), lines, strict=True
        )
    ]
    scored_texts = [(text, score) for text, score in zip(texts, scores, strict=True) if score > 0]
    return _move_repeated_events_last(sorted(scored_texts, key=lambda scored_text: -scored_text[1]))


def _move_repeated_events_last(
    ranked_texts: Sequence[tuple[TextStatement, float]],
) -> list[tuple[TextStatement, float]]:
    """Move events to the end if they repeat an earlier event of the same workload, apart from numbers and pod
    names.
    """
    first_occurrences: dict[object, tuple[TextStatement, float]] = {}
    repeats = []
    for index, (text, score) in enumerate(ranked_texts):
        key = (
            (text.workload or text.subject, _list_words_without_digits(text.text))
            if text.category == "event"
            else index
        )
        if key in first_occurrences:
            repeats.append((text, score))
        else:
            first_occurrences[key] = (text, score)
    return [*first_occurrences.values(), *repeats]


def _list_words_without_digits(text: str) -> tuple[str, ...]:
    return tuple(word for word in text.split() if not any(map(str.isdigit, word)))


def _interleave_by_workload_and_type(texts: Sequence[TextStatement]) -> Iterator[TextStatement]:
    """Interleave the texts by workload and by type, so that some of each remain after a limit is applied."""
    holders = group_items(texts, lambda text: text.workload or text.subject).values()
    groups_per_holder = (group_items(holder_texts, lambda text: text.category) for holder_texts in holders)
    return _interleave_sequences(
        [list(_interleave_sequences(groups.values())) for groups in groups_per_holder]
    )


def _interleave_sequences(sequences: Iterable[Sequence[TextStatement]]) -> Iterator[TextStatement]:
    for round_texts in zip_longest(*sequences):
        yield from filter(None, round_texts)


def _build_scored_statement(text: TextStatement, score: float) -> ScoredStatement:
    first_at = text.first_at if text.occurrence_count > 1 else None
    return ScoredStatement(
        about=text.category,
        holder=text.subject,
        workload=text.workload,
        at=text.at,
        text=text.text,
        score=round(score, 2),
        label=text.key or None,
        content=text.value or None,
        file=text.file or None,
        times=text.occurrence_count if first_at else None,
        first=first_at,
    )


def format_search_statement(statement: ScoredStatement) -> str:
    """Format one statement of the search result as the evidence shows it."""
    time_suffix = f" at {format_time(statement.at)}" if statement.at else ""
    return f"{statement.holder}{time_suffix}: {statement.text}"


TOOL = KubernetesSearch()
