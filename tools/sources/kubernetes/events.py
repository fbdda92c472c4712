"""The kubernetes_events tool, which lists the events of a namespace or of one object, oldest first."""

from __future__ import annotations

from pydantic import Field, JsonValue

from interlock.core.clusters.reader import ClusterReads, Listing
from interlock.core.errors import Forbidden, NotServed
from interlock.core.evidence.model import QueryLocator
from interlock.tools.sources.kubernetes.eventlines import KubeEvent, list_events, render_events
from interlock.tools.sources.kubernetes.list import describe_incomplete_listing
from interlock.tools.sources.kubernetes.lookup import describe_similar_objects
from interlock.tools.sources.kubernetes.names import (
    find_object,
    require_namespace,
)
from interlock.tools.sources.kubernetes.objects import build_object_locator
from interlock.tools.tool import Args, Context, Result, Tool

MAX_LOCATORS = 50


class EventsArgs(Args):
    """Filters for the events to list."""

    namespace: str = Field("", description="empty: all namespaces")
    kind: str = Field("", description="only about objects of this kind")
    name: str = Field("", description="only about the object of this name")
    warnings_only: bool = Field(False, description="leave out those of type Normal")
    limit: int = Field(50, ge=1, le=1000, description="the newest ones, at most so many")
    cluster: str = Field("", description="empty: the default cluster")


class KubernetesEvents(Tool[EventsArgs]):
    """Tool that lists Kubernetes events."""

    name = "kubernetes_events"
    title = "Read Kubernetes events"
    description = (
        "Events in the order of when they were last seen, newest last: `TIME TYPE REASON Kind/name xCOUNT: message`. "
        "Clusters keep events for about an hour only, so none is no proof that nothing happened."
    )
    systems = ("kubernetes",)
    args = EventsArgs

    def run(self, args: EventsArgs, context: Context) -> Result:
        """List the newest events that match the filters."""
        cluster = context.get_cluster_reader(args.cluster)
        kind = _resolve_lowercase_kind(cluster, args.kind)
        listing, events = list_events(cluster, args.namespace or None, name=args.name, with_expired=True)
        redacted_name = context.redaction.hidden_values.mark_personal_values(args.name)
        matching_events = [
            event for event in events if _matches_event_filters(event, args, kind, redacted_name)
        ]
        name_notes: tuple[str, ...] = ()
        if not matching_events:
            _require_namespace_and_object_exist(cluster, args)
            if not args.kind:
                name_notes = describe_similar_objects(cluster, args.name, args.namespace)
        newest_events = matching_events[-args.limit :]
        description = _describe_event_filters(args)
        data: dict[str, JsonValue] = {
            "about": description,
            "found": len(matching_events),
            "events": [event.to_json() for event in newest_events],
        }
        query_locator = QueryLocator(system="kubernetes", query=f"events {description}")
        locators = dict.fromkeys(
            build_object_locator(cluster.name, event.raw) for event in newest_events[-MAX_LOCATORS:]
        )
        return Result(
            kind="event",
            subject=_format_common_event_subject(newest_events),
            data=data,
            locators=tuple(locators) or (query_locator,),
            limits=(
                *name_notes,
                *_describe_omitted_events(listing, len(matching_events), len(newest_events)),
            ),
            summary=f"{len(newest_events)} events",
            says_none_found=not newest_events,
        )

    def render_text(self, data: JsonValue) -> str:
        """Render one event per line."""
        return render_events(data)


def _resolve_lowercase_kind(cluster: ClusterReads, kind: str) -> str:
    try:
        return cluster.discovery.resolve_resource_type(kind).kind.lower() if kind else ""
    except NotServed:
        # Events may be about kinds that were not recorded.
        return kind.lower()


def _matches_event_filters(event: KubeEvent, args: EventsArgs, kind: str, redacted_name: str) -> bool:
    if args.warnings_only and event.type == "Normal":
        return False
    if redacted_name and event.name != redacted_name:
        return False
    return not kind or event.kind.lower() == kind


def _require_namespace_and_object_exist(cluster: ClusterReads, args: EventsArgs) -> None:
    """Raise an error if the requested namespace or object does not exist.

    This explains an empty list of events. The object is checked only if both its kind and name were given and
    it can be read.
    """
    require_namespace(cluster, args.namespace)
    if args.kind and args.name:
        try:
            find_object(cluster, args.kind, args.name, args.namespace)
        except NotServed, Forbidden:
            return


def _describe_omitted_events(listing: Listing, matching_count: int, returned_count: int) -> tuple[str, ...]:
    omitted_notes = (
        (f"{matching_count - returned_count} older events left out by the limit",)
        if matching_count > returned_count
        else ()
    )
    return (*describe_incomplete_listing(listing), *omitted_notes)


def _format_common_event_subject(events: list[KubeEvent]) -> str:
    involved_objects = {(event.kind, event.namespace, event.name) for event in events}
    if len(involved_objects) != 1:
        return ""
    kind, namespace, name = involved_objects.pop()
    return f"{kind} {namespace}/{name}" if namespace else f"{kind} {name}"


def _describe_event_filters(args: EventsArgs) -> str:
    warnings_prefix = "warnings " if args.warnings_only else ""
    object_phrase = (
        f"about {args.kind or 'objects'} {args.name}".rstrip() if args.kind or args.name else "about anything"
    )
    return f"{warnings_prefix}{object_phrase} in {f'namespace {args.namespace}' if args.namespace else 'all namespaces'}"


TOOL = KubernetesEvents()
