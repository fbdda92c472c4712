"""Lists the settings that restrict. Their earlier values still apply when a file repeats a key."""

from __future__ import annotations

from collections.abc import Callable, Collection
from functools import partial
from typing import TYPE_CHECKING, Any

from interlock.core.own_files.file_format import FileFormat
from interlock.core.own_files.restrictions import (
    Combine,
    choose_higher,
    intersect_audiences,
    intersect_filters,
    intersect_lists,
    join_lists,
    prefer_value,
    require_list,
)
from interlock.core.own_files.task_formats import (
    REFUSED_VALUES,
    REQUIRED_VALUES,
    TASK_RESTRICTIONS,
    narrow_choices,
)

if TYPE_CHECKING:
    from pydantic import BaseModel

_TEMPLATE_PREFIX = "approvals.tasks.*.template."
_DECLARATION_PREFIX = "approvals.tasks.*.request.declaration."
_SERVICE_PREFIXES = ("user:svc:", "user:cert:")


def _combine_access_list(earlier: object, later: object) -> object:
    if earlier is None or later is not None:
        return intersect_lists(earlier, later)
    # Without a list, only people are admitted.
    return [entry for entry in require_list(earlier) if not str(entry).startswith(_SERVICE_PREFIXES)]


def _combine_access(earlier: Any, later: Any) -> object:  # noqa: ANN401 - values of a document
    earlier_lists = dict(earlier)
    lists = dict(later)
    if lists.get("request") is None and None not in (earlier_lists.get("request"), lists.get("ask")):
        # Requesters may also ask, so an earlier requester must be among those who may ask now.
        lists["request"] = join_lists(lists.get("approve"), lists["ask"])
    for name in ("ask", "request"):
        if earlier_lists.get(name) is not None:
            lists[name] = _combine_access_list(earlier_lists[name], lists.get(name))
    return lists


def _combine_readers(earlier: object, later: object) -> object:
    if isinstance(earlier, dict):  # The readers of metrics map groups to matchers.
        return later or earlier
    return intersect_audiences(earlier, later)


def _combine_matchers(earlier: str, later: str) -> str:
    return ",".join(dict.fromkeys(filter(None, (later, earlier))))


def _combine_editable_fields(earlier: object, later: object) -> object:
    # An empty list allows every field except the finalizers.
    fields = [name for name in require_list(earlier) if later or name != "metadata.finalizers"]
    return intersect_filters(fields, later)


def _combine_choices(earlier: Any, later: Any) -> object:  # noqa: ANN401 - values of a document
    # A request is withheld until it has its choices, so an earlier list adds no parameter.
    earlier_lists = dict(earlier)
    return {name: narrow_choices(earlier_lists.get(name), choices) for name, choices in dict(later).items()}


def _combine_search_rights(earlier: object, later: object) -> object:
    if earlier == "everybody":
        return later
    if later == "everybody":
        return earlier or {}
    if not isinstance(earlier, dict) or not isinstance(later, dict):
        return {}
    return {store: intersect_lists(earlier[store], later[store]) for store in later if store in earlier}


def _combine_word_search(earlier: object, later: object) -> object:
    return earlier if earlier == "nobody" or later == "people_and_triage" else later


_RESTRICTIONS: dict[str, Combine] = {
    "*.readers": _combine_readers,
    "*.exclude": join_lists,
    "approvals.clusters.*.rights": prefer_value("cluster"),
    "approvals.edits.guard_rollbacks": choose_higher,
    "approvals.edits.kinds.*.fields": _combine_editable_fields,
    "approvals.edits.protected_namespaces": join_lists,
    "approvals.tasks.*.clusters": intersect_filters,
    "approvals.tasks.*.request.choices": _combine_choices,
    "approvals.tasks.*.request.choices.*": narrow_choices,
    "cloud.sources.*.resource_groups": intersect_filters,
    "history.clusters": intersect_filters,
    "history.namespaces": intersect_filters,
    "knowledge.sources.*.include": intersect_filters,
    "metrics.*.matchers": _combine_matchers,
    "policy.access": _combine_access,
    "policy.access.ask": _combine_access_list,
    "policy.access.request": lambda earlier, later: later and intersect_lists(earlier, later),
    "redaction.unredacted_search": _combine_search_rights,
    "redaction.word_search": _combine_word_search,
    "slack.channels.*.may_ask": intersect_audiences,
    "slack.channels.*.sources": intersect_filters,
    "upstream.offline": choose_higher,
    **{_TEMPLATE_PREFIX + path: combine for path, combine in TASK_RESTRICTIONS.items()},
    **{_DECLARATION_PREFIX + path: combine for path, combine in TASK_RESTRICTIONS.items()},
}


def build_settings_format(
    sections: Collection[str], import_model: Callable[[str], type[BaseModel]]
) -> FileFormat:
    """Return the format of a settings file. Only the models of `sections` are imported and asked."""
    return FileFormat(
        load_model=partial(_build_file_model, sections, import_model),
        restrictions=_RESTRICTIONS,
        required_values=tuple(_DECLARATION_PREFIX + path for path in REQUIRED_VALUES),
        refused_values=tuple(_DECLARATION_PREFIX + path for path in REFUSED_VALUES),
    )


def _build_file_model(
    sections: Collection[str], import_model: Callable[[str], type[BaseModel]], keys: Collection[object]
) -> type[BaseModel]:
    from pydantic import ConfigDict, create_model

    fields: dict[str, Any] = {name: (import_model(name) | None, None) for name in sections if name in keys}
    model: type[BaseModel] = create_model("SettingsFile", __config__=ConfigDict(defer_build=True), **fields)
    return model
