"""Finds one object by the name that a user gave.

If the object does not exist, the error suggests similar names, all of which exist.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress

from interlock.core.clusters.discovery import ResourceType
from interlock.core.clusters.label_requirements import parse_label_selector
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.record_redaction import redact_text_groups
from interlock.core.clusters.transport import build_name_field_selector
from interlock.core.errors import BadInput, Forbidden, InterlockError, NotFound, NotServed, find_similar_names
from interlock.core.evidence.gaps import format_unread
from interlock.core.redaction import Redactor
from interlock.core.redaction.marker_numbers import remove_marker_numbers
from interlock.core.text.wording import format_name_list

_MAX_LISTED_NAMES = 2000
_MAX_SUGGESTIONS = 3
_MAX_CHOICES = 12


def find_object(cluster: ClusterReads, kind: str, name: str, namespace: str) -> KubeObject:
    """Fetch an object by kind and name.

    Without a namespace, all namespaces are searched and exactly one object must match.

    Raises NotFound with the most similar names and the namespaces that do have this name. Raises BadInput if
    several namespaces have the name. Raises UnknownName, NotServed, Forbidden or Unreachable as the cluster
    responded.
    """
    resource_type = cluster.discovery.resolve_resource_type(kind)
    try:
        return _fetch_object(cluster, resource_type, name, namespace)
    except NotFound as error:
        if other_kinds := cluster.discovery.describe_other_kinds(kind):
            error.hint = "; ".join(filter(None, [error.hint, format_unread(other_kinds)]))
        raise


def _fetch_object(
    cluster: ClusterReads, resource_type: ResourceType, name: str, namespace: str
) -> KubeObject:
    if resource_type.namespaced and not namespace:
        return _find_object_in_any_namespace(cluster, resource_type, name)
    try:
        return cluster.get(resource_type.full_name, name, namespace or None)
    except NotFound:
        error = build_object_not_found_error(cluster, resource_type, name, namespace)
        if not isinstance(error, NoNamespace):
            error.proves_absence = True
        raise error from None


class NoNamespace(NotFound):
    """Raised for a namespace that certainly does not exist.

    `similar_names` lists existing namespaces with similar names.
    """

    def __init__(self, namespace: str, similar_names: list[str]) -> None:
        hint = (
            f"did you mean {' or '.join(repr(similar_name) for similar_name in similar_names)}?"
            if similar_names
            else None
        )
        super().__init__(f"no namespace {namespace!r}", hint=hint)
        self.similar_names = similar_names


def build_object_not_found_error(
    cluster: ClusterReads, resource_type: ResourceType, name: str, namespace: str
) -> NotFound:
    """Build the error for a missing object, with hints about similar names and other namespaces."""
    if namespace and (namespace_error := find_missing_namespace_error(cluster, namespace)):
        return namespace_error
    scope = namespace if resource_type.namespaced else None
    known_names = [known.name for known in list_readable_metadata(cluster, resource_type.full_name, scope)]
    hints = [
        f"{namespace_label} has a {resource_type.kind} {name!r}"
        for namespace_label in _list_other_namespaces_with_name(cluster, resource_type, name, namespace)
    ]
    similar_names = suggest_similar_object_names(name, known_names)
    if similar_names:
        hints.insert(0, f"did you mean {' or '.join(repr(similar_name) for similar_name in similar_names)}?")
    namespace_suffix = f" in namespace {namespace!r}" if scope else ""
    return NotFound(f"no {resource_type.kind} {name!r}{namespace_suffix}", hint="; ".join(hints) or None)


def find_missing_namespace_error(cluster: ClusterReads, namespace: str) -> NoNamespace | None:
    """Return the error to raise if a namespace certainly does not exist.

    Return None if it exists or if that cannot be determined.
    """
    try:
        listing = cluster.list_metadata("namespaces", limit=_MAX_LISTED_NAMES)
        if (
            not listing.complete
            and cluster.list_metadata(
                "namespaces", field_selector=build_name_field_selector(namespace)
            ).objects
        ):
            return None
    except InterlockError:
        return None
    known_names = [kube_object.name for kube_object in listing.objects]
    if namespace in known_names or not known_names:
        return None
    error = NoNamespace(namespace, suggest_similar_object_names(namespace, known_names))
    error.proves_absence = not listing.warnings
    return error


def require_namespace(cluster: ClusterReads, namespace: str) -> None:
    """Raise NoNamespace if a namespace is given that certainly does not exist."""
    if namespace and (error := find_missing_namespace_error(cluster, namespace)):
        raise error


def require_one_namespace(namesakes: Sequence[KubeObject], name: str) -> None:
    """Raise BadInput with the choices if the objects of this name are in several namespaces."""
    namespaces = sorted({namesake.namespace for namesake in namesakes})
    if len(namespaces) > 1:
        kinds = " or ".join(dict.fromkeys(namesake.kind for namesake in namesakes))
        raise BadInput(
            f"several namespaces have a {kinds} {name!r}", hint=f"name one of: {', '.join(namespaces)}"
        )


def describe_unknown_name(noun: str, field: str, name: str, redacted_names: Iterable[str]) -> tuple[str, ...]:
    """Return a limit with the choices, similar ones first, if a filter asks for a name that no record has."""
    known_names = sorted(set(filter(None, redacted_names)), key=remove_marker_numbers)
    if not name or not known_names or name in known_names:
        return ()
    choices = list(dict.fromkeys([*suggest_similar_object_names(name, known_names), *known_names]))
    return (f"no {noun} has the {field} {name}, only {format_name_list(choices, _MAX_CHOICES)}",)


def describe_unknown_labels(
    cluster: ClusterReads, kinds: Iterable[str], namespace: str, selector: str
) -> list[str]:
    """Explain an empty list by the keys and values of its label selector that no object has."""
    labels: list[tuple[str, str]] = []
    for kind in kinds if selector else ():
        with suppress(Forbidden, NotServed):
            listing = cluster.list_metadata(kind, namespace or None, limit=_MAX_LISTED_NAMES)
            if not listing.complete:
                return []
            labels += [label for kube_object in listing.objects for label in kube_object.labels.items()]
    limits: list[str] = []
    for term in parse_label_selector(selector):
        limits += describe_unknown_name("such object", "label", term.key, dict(labels))
        known_values = [value for key, value in labels if key == term.key]
        for value in sorted(term.values):
            limits += describe_unknown_name("such object", term.key, value, known_values)
    return limits


def suggest_similar_object_names(name: str, known_names: Iterable[str]) -> list[str]:
    """Return the known names that are spelled almost like `name`, or that differ only by a generated suffix
    (`api` and `api-6c4ab5d9c-x7gr9`).

    A name with a hidden value is never similar, whichever reader gave it. It would confirm a near guess.
    """
    redacted_names = redact_text_groups(
        [(known_name,) for known_name in dict.fromkeys(known_names)], Redactor()
    )
    names = [redacted_name for (redacted_name,) in redacted_names if "<" not in redacted_name]
    spelling_matches = find_similar_names(name, names, limit=_MAX_SUGGESTIONS)
    suffix_matches = [
        candidate
        for candidate in names
        if candidate.startswith(f"{name}-") or (len(candidate) > 3 and name.startswith(f"{candidate}-"))
    ]
    return list(dict.fromkeys([*spelling_matches, *suffix_matches]))[:_MAX_SUGGESTIONS]


def _find_object_in_any_namespace(
    cluster: ClusterReads, resource_type: ResourceType, name: str
) -> KubeObject:
    try:
        listing = cluster.list_objects(
            resource_type.full_name, field_selector=build_name_field_selector(name)
        )
    except Forbidden as error:
        raise Forbidden(error.message, hint="name a namespace: you may not look into all of them") from None
    if not listing.objects:
        missing_error = build_object_not_found_error(cluster, resource_type, name, "")
        missing_error.proves_absence = listing.complete and not listing.warnings
        raise missing_error
    require_one_namespace(listing.objects, name)
    return listing.objects[0]


def list_readable_metadata(
    cluster: ClusterReads, kind: str, namespace: str | None = None
) -> tuple[KubeObject, ...]:
    """Return the objects whose names may serve as suggestions, or none if they cannot be listed."""
    try:
        return cluster.list_metadata(kind, namespace or None, limit=_MAX_LISTED_NAMES).objects
    except Forbidden, NotServed:
        return ()


def _list_other_namespaces_with_name(
    cluster: ClusterReads, resource_type: ResourceType, name: str, namespace: str
) -> list[str]:
    if not resource_type.namespaced or not namespace:
        return []
    try:
        objects = cluster.list_metadata(
            resource_type.full_name, field_selector=build_name_field_selector(name), limit=50
        ).objects
    except InterlockError:
        return []
    return sorted(
        f"namespace {kube_object.namespace!r}"
        for kube_object in objects
        if kube_object.namespace != namespace
    )[:_MAX_SUGGESTIONS]
