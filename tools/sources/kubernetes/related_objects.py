"""The `kubernetes_related` tool, which follows owners and references through custom resources of any kind."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from pydantic import Field

from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, Forbidden, NotServed
from interlock.core.evidence.gaps import report_gap
from interlock.core.evidence.model import QueryLocator
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import format_count, truncate_words_with_ellipsis
from interlock.tools.sources.kubernetes.eventlines import KubeEvent, list_events
from interlock.tools.sources.kubernetes.names import (
    find_object,
    require_namespace,
)
from interlock.tools.sources.kubernetes.related.catalogue import Catalogue, is_custom_object
from interlock.tools.sources.kubernetes.related.conditions import (
    GATEWAY_API_GROUP,
    NEGATIVE_CONDITION_TYPES,
    iter_placed_conditions,
)
from interlock.tools.sources.kubernetes.related.walk import Step, walk_related_objects
from interlock.tools.tool import Args, Context
from interlock.tools.typed_tool import ToolData, TypedResult, TypedTool

_MAX_STARTS, _MAX_EVENTS, _MAX_CONDITIONS, _MAX_ANNOTATIONS, _MAX_MESSAGE_LENGTH = 6, 2, 3, 4, 300
_NEGATIVE_CONDITION_WORDS = (
    "Fail",
    "Error",
    "Degraded",
    "Stalled",
    "Suspended",
    "Evicted",
    "Pressure",
    "Denied",
    *NEGATIVE_CONDITION_TYPES,
)
_IDLE_CONDITION_WORDS = (
    "Progressing",
    "Reconciling",
    "Issuing",
    "Running",
    "Paused",
    "Fallback",
    "Restarting",
)
_GENERATED_ANNOTATION_PREFIXES = ("kubectl.kubernetes.io/", "deployment.kubernetes.io/", "meta.helm.sh/")


class RelatedArgs(Args):
    """The object that the walk starts from."""

    kind: str = Field(
        "", description="of any kind; empty: start from the custom resources that report a problem"
    )
    name: str = Field("", max_length=253)
    namespace: str = Field("", description="empty: all namespaces")
    cluster: str = Field("", description="empty: the default cluster")


class RelatedEntry(ToolData):
    """An object, how the walk reached it, and what it reports."""

    object: str = ""
    relation: str = ""
    facts: list[str] = Field(default_factory=list)
    annotations: dict[str, str] = Field(default_factory=dict)


class RelatedReport(ToolData):
    """The data of `kubernetes_related`."""

    title: str = ""
    has_custom_resources: bool = False
    objects: list[RelatedEntry] = Field(default_factory=list)


class RelatedObjects(TypedTool[RelatedArgs, RelatedReport]):
    """The tool that walks from an object to the objects that decide its state."""

    name = "kubernetes_related"
    title = "Follow owners and references"
    description = (
        "Follows owners, owned objects and references from an object through custom resources of any operator, "
        "with the conditions and events of each. Says which references lead nowhere."
    )
    systems = ("kubernetes",)
    cost = "moderate"
    runs_fixed_checks = True
    args = RelatedArgs
    data = RelatedReport

    def read_data(self, args: RelatedArgs, context: Context) -> TypedResult[RelatedReport]:
        """Walk from the named object, or from the custom resources that report a problem."""
        cluster = context.get_cluster_reader(args.cluster)
        if args.name and not args.kind:
            raise BadInput("a name needs its kind", hint="such as kind=certificate")
        start = find_object(cluster, args.kind, args.name, args.namespace) if args.name else None
        kind = cluster.discovery.resolve_resource_type(args.kind) if args.kind else None
        catalogue = Catalogue(cluster, start.namespace if start else args.namespace)
        if not start:
            require_namespace(cluster, args.namespace)
        hints = [kind.full_name if kind else "", *(_iter_kind_hints(start) if start else ())]
        catalogue.load_custom_objects(hints)
        starts = [start] if start else _select_start_objects(catalogue, kind.kind if kind else "")
        steps = walk_related_objects(catalogue, starts)
        events = _index_events(catalogue, steps)
        objects = [
            _describe_step(step, events[str(step.kube_object)]) for step in steps if _is_worth_showing(step)
        ]
        title = (
            f"objects related to {start or 'the custom resources of ' + (args.namespace or 'the cluster')}"
        )
        return TypedResult(
            kind="report",
            subject="",
            data=RelatedReport(
                title=f"{title}: {len(objects)}",
                has_custom_resources=any(is_custom_object(step.kube_object) for step in steps),
                objects=objects,
            ),
            locators=(QueryLocator(system="kubernetes", query=title),),
            limits=tuple(dict.fromkeys(catalogue.limits)),
            summary=format_count(len(objects), "object"),
            says_none_found=not objects,
        )

    def render_data(self, report: RelatedReport) -> str:
        """Render one line for each object."""
        return "\n".join([report.title, *map(render_related_object, report.objects)])


def render_related_object(entry: RelatedEntry) -> str:
    """Render an object, how it is related, and what it reports, as one line."""
    relation = f" ({entry.relation})" if entry.relation else ""
    annotations = [f"annotation {key}={value}" for key, value in entry.annotations.items()]
    # Messages are cut here, after redaction, because half a secret is not recognised.
    facts = [
        truncate_words_with_ellipsis(" ".join(fact.split()), _MAX_MESSAGE_LENGTH)
        for fact in (*entry.facts, *annotations)
    ]
    return f"{entry.object}{relation}: {'; '.join(facts) or 'reports nothing'}"


def _iter_kind_hints(start: KubeObject) -> Iterator[str]:
    """Yield the texts of an object in which operators leave the name of their API group."""
    yield from (*start.labels, *start.annotations, *start.get_string_list("metadata", "finalizers"))
    yield from (owner.get_text("apiVersion") for owner in start.get_children("metadata", "ownerReferences"))


def _select_start_objects(catalogue: Catalogue, kind: str) -> list[KubeObject]:
    """Return the custom resources that report a problem. If there are only a few, return all."""
    candidates = [
        entry
        for entry in catalogue.custom_objects
        if kind in ("", entry.kind) and (entry.namespace or kind or not catalogue.namespace)
    ]
    troubled = [
        entry
        for entry in candidates
        if any(_is_problem_condition(condition) for _, condition in iter_placed_conditions(entry))
    ]
    starts = troubled or (candidates if kind or len(candidates) <= _MAX_STARTS else [])
    if omitted_count := len(candidates) - len(starts[:_MAX_STARTS]):
        catalogue.limits.append(
            f"{omitted_count} more custom resources were not started from, {len(troubled[_MAX_STARTS:])} of them with a problem"
        )
    return starts[:_MAX_STARTS]


def _is_problem_condition(condition: JsonView) -> bool:
    condition_type, status = condition.get_text("type"), condition.get_text("status")
    if any(word in condition_type for word in _NEGATIVE_CONDITION_WORDS):
        return status == "True"
    return status != "True" and not any(word in condition_type for word in _IDLE_CONDITION_WORDS)


def _is_worth_showing(step: Step) -> bool:
    return step.depth == 0 or step.kube_object.kind != "ReplicaSet"


def _index_events(catalogue: Catalogue, steps: Sequence[Step]) -> dict[str, list[KubeEvent]]:
    """Return the events of the reached objects, oldest first. Those of cluster-scoped objects are in `default`."""
    events_by_object: dict[str, list[KubeEvent]] = defaultdict(list)
    for namespace in sorted({step.kube_object.namespace or "default" for step in steps}):
        try:
            _, events = list_events(catalogue.cluster, namespace)
        except Forbidden, NotServed:
            catalogue.limits.append(report_gap("cluster", "failed", f"events in {namespace}"))
            continue
        keys = {
            (step.kube_object.kind, step.kube_object.name): str(step.kube_object)
            for step in steps
            if (step.kube_object.namespace or "default") == namespace
        }
        for event in events:
            if key := keys.get((event.kind, event.name)):
                events_by_object[key].append(event)
    return events_by_object


def _describe_step(step: Step, events: Sequence[KubeEvent]) -> RelatedEntry:
    kube_object = step.kube_object
    conditions = list(iter_placed_conditions(kube_object))
    problems = [(place, condition) for place, condition in conditions if _is_problem_condition(condition)]
    shown_conditions = problems[:_MAX_CONDITIONS] or conditions[-1:]
    if kube_object.get_text("apiVersion").startswith(GATEWAY_API_GROUP):
        shown_conditions = [*problems, *(entry for entry in conditions if entry not in problems)]
    state = list(_iter_container_states(kube_object)) or [
        _describe_condition(*entry) for entry in shown_conditions
    ]
    messages = {condition.get_text("message") for _, condition in shown_conditions}
    is_custom = is_custom_object(kube_object)
    new_events = [
        event for event in events if event.message not in messages and (is_custom or event.type != "Normal")
    ]
    event_texts = [f"event {event.reason}: {event.message}" for event in new_events[-_MAX_EVENTS:]]
    annotations = [
        entry
        for entry in kube_object.annotations.items()
        if not entry[0].startswith(_GENERATED_ANNOTATION_PREFIXES)
    ]
    facts = [*state, *step.dangling_references, *event_texts]
    if kube_object.kind == "Pod" and not annotations:
        facts.append("no annotations")
    return RelatedEntry(
        object=str(kube_object),
        relation=step.relation,
        facts=facts,
        annotations={
            key: value for key, value in annotations[:_MAX_ANNOTATIONS] if len(value) <= _MAX_MESSAGE_LENGTH
        },
    )


def _describe_condition(place: str, condition: JsonView) -> str:
    explanation = ": ".join(filter(None, (condition.get_text("reason"), condition.get_text("message"))))
    text = f"{condition.get_text('type')} is {condition.get_text('status')}"
    if place:
        text += f" for {place}"
    return (
        f"{text} ({explanation})" if explanation and (not place or _is_problem_condition(condition)) else text
    )


def _iter_container_states(pod: KubeObject) -> Iterator[str]:
    for status in pod.get_children("status", "containerStatuses") if pod.kind == "Pod" else ():
        state = "is running"
        if termination := status.get_child("state", "terminated"):
            state = f"ended with exit code {termination.get_int('exitCode')} at {termination.get_text('finishedAt')}"
        elif waiting := status.get_child("state", "waiting"):
            state = f"is waiting ({waiting.get_text('reason')})"
        yield f"container {status.get_text('name')} {state}"


TOOL = RelatedObjects()
