"""The rights that `init --team` offers: open namespaces, places that are not production, and the GitOps pause.

New images and reruns have only an option, because an open namespace includes them.

Guarantee: each is written only after its option or an answer. Values that are written again are asked nothing.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace

import click
from pydantic import JsonValue

from interlock.approvals.edit_settings import EditSettings
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView, view_json
from interlock.surfaces.cli.discovery.helm_rollback import validate_writable_namespaces
from interlock.surfaces.cli.discovery.opening import ListAdditions, OpeningLimits

_PLACE_PATTERN = re.compile(r"(?:(?P<cluster>[^=*?\[]+)/)?(?P<namespace>[^/=]+)(?:=(?P<group>.+))?")
_WHOLE_CLUSTER = "*"


@dataclass(frozen=True)
class TeamRights:
    """The options as they were typed. Raises BadInput for a malformed one."""

    places: Sequence[str] = ()
    image_prefixes: Sequence[str] = ()
    reruns_jobs: bool = False
    pauses_gitops: bool = False
    open_names: Sequence[str] = ()
    opening: ListAdditions = field(default_factory=dict)
    """What `open_names` add to the values, once the cluster is read."""

    def __post_init__(self) -> None:
        for place in self.places:
            _parse_place(place, "", ())
        try:
            EditSettings(image_prefixes=[*self.image_prefixes])
        except ValueError:
            raise BadInput(
                "an image prefix ends in /, : or @", hint="write --image-prefix registry.example.com/team/"
            ) from None

    def build_values(
        self, cluster: str, approvers: Sequence[str], old_values: JsonView
    ) -> dict[str, JsonValue]:
        """Return the chart's values for these rights. Their lists extend the old ones."""
        values: dict[str, JsonValue] = {}
        if self.places and old_values.get_value("policyBundle"):
            raise BadInput(
                "with a bundle, only the bundle says who signs",
                hint="leave out --not-production, and add changes.not_production to its policy.yaml",
            )
        if self.places:
            places = [_parse_place(place, cluster, approvers) for place in self.places]
            cluster_names = {
                cluster,
                old_values.get_text("cluster"),
                *old_values.get_child("clusters").raw,
            } - {""}
            for place in places:
                if place.get_text("cluster") not in cluster_names:
                    raise BadInput(
                        f"--not-production: no cluster is named {place.get_text('cluster')}",
                        hint=f"name one of {', '.join(sorted(cluster_names))}",
                    )
            old_places = old_values.get_children("changes", "not_production")
            values["changes"] = {"not_production": _merge_places([*old_places, *places])}
        edits: dict[str, JsonValue] = {}
        for key, entries in self.opening.items():
            edits[key] = [*old_values.get_string_list("approvals", "edits", key), *entries]
        if self.image_prefixes:
            old_prefixes = old_values.get_string_list("approvals", "edits", "image_prefixes")
            edits["image_prefixes"] = [*dict.fromkeys((*old_prefixes, *self.image_prefixes))]
        if self.reruns_jobs:
            edits["rerun_jobs"] = True
        if self.pauses_gitops:
            edits["gitops_pause"] = True
        return values | ({"approvals": {"edits": edits}} if edits else {})


def ask_for_rights(rights: TeamRights, limits: OpeningLimits | None, *, has_gitops: bool) -> TeamRights:
    """Ask for each right that no option gave. An empty answer grants nothing. Without `limits`, nothing can be opened."""
    if limits and not rights.open_names:
        question = (
            "Namespaces to open, where signed changes can do whatever their accounts and operators can do"
        )
        rights = replace(rights, open_names=_ask_for_list(question, limits.resolve_places))
    if not rights.places:
        question = "Namespaces that are not production, where one approver signs alone (NAMESPACE or NAMESPACE=GROUP)"
        rights = replace(rights, places=_ask_for_list(question, lambda words: TeamRights(places=words)))
    if has_gitops and not rights.pauses_gitops:
        question = "Let people approve a pause of Argo CD or Flux that ends by itself?"
        rights = replace(rights, pauses_gitops=click.confirm(question))
    return rights


def describe_rights(values: JsonView, namespaces: Sequence[str]) -> Iterator[str]:
    """Say which options would add a right that the written values lack, and which right cannot work yet."""
    edits = values.get_child("approvals", "edits")
    places = values.get_children("changes", "not_production")
    is_set_by_option = {
        "--open NAMESPACE (any change can be signed there)": edits.get_value("open"),
        "--not-production NAMESPACE (one person signs there)": places or values.get_value("policyBundle"),
        "--gitops-pause": edits.get_value("gitops_pause"),
    }
    if missing_options := [option for option, is_set in is_set_by_option.items() if not is_set]:
        yield f"off, unless you add the option: {', '.join(missing_options)}"
    if edits.get_value("image_prefixes") and not any(map(edits.get_value, ("startingSet", "kinds", "open"))):
        yield "warning: a new image is an edit, so it also needs approvals.edits.startingSet: true"
    for place in places:
        namespace = place.get_text("namespace")
        if (
            namespace
            and place.get_text("cluster") == values.get_text("cluster")
            and namespace not in namespaces
        ):
            yield f"warning: the namespace {namespace} was not found; check its name in changes.not_production"
    access = values.get_child("access")
    known_groups = {*access.get_child("namespaces").raw}
    known_groups.update(*(access.get_string_list(name) for name in ("ask", "request", "approve")))
    for group in sorted(
        {group for place in places for group in place.get_string_list("groups")} - known_groups
    ):
        yield f"warning: {group} signs alone only where it may also request; add --askers {group}"


def _ask_for_list(question: str, validate_words: Callable[[list[str]], object]) -> list[str]:
    while True:
        words: list[str] = click.prompt(
            f"{question}, separated by spaces", default="", show_default=False
        ).split()
        try:
            validate_words(words)
        except BadInput as error:
            click.echo(error.message)
        else:
            return words


def _parse_place(text: str, default_cluster: str, approvers: Sequence[str]) -> JsonView:
    match = _PLACE_PATTERN.fullmatch(text)
    if match is None or (match["namespace"] == _WHOLE_CLUSTER and not match["cluster"]):
        raise BadInput(f"{text!r} names no place", hint="write NAMESPACE, NAMESPACE=GROUP or 'CLUSTER/*'")
    if "," in (match["group"] or ""):
        raise BadInput(f"{text!r} names several groups", hint="name the place once for each group")
    place: dict[str, JsonValue] = {"cluster": match["cluster"] or default_cluster}
    if match["namespace"] != _WHOLE_CLUSTER:
        validate_writable_namespaces([match["namespace"]], "--not-production")
        place["namespace"] = match["namespace"]
    return JsonView(place | {"groups": [*approvers, *filter(None, [match["group"]])]})


def _merge_places(places: Sequence[JsonView]) -> list[JsonValue]:
    """Return one entry for each place, with the groups of all its entries."""
    entries_by_place: dict[tuple[str, str], JsonValue] = {}
    for place in places:
        key = (place.get_text("cluster"), place.get_text("namespace"))
        earlier_groups = view_json(entries_by_place.get(key)).get_string_list("groups")
        groups = dict.fromkeys((*earlier_groups, *place.get_string_list("groups")))
        entries_by_place[key] = {**place.raw, "groups": [*groups]}
    return [*entries_by_place.values()]
