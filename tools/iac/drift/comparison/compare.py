"""Compares an object in the code with the live object, field by field.

Fields that the code does not set are ignored, with two exceptions. An extra list entry in the cluster is
drift, because the code sets the whole list. An extra map key in the cluster is drift in maps that the
object's author fully controls (data, selectors, resources).

List entries are paired by the keys that the API server uses (name, port and protocol, mountPath). Other
entries are paired by content.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from difflib import SequenceMatcher
from typing import Literal

from pydantic import JsonValue

from interlock.core.formats.yaml_dialects import FieldPath
from interlock.core.text.wording import split_into_word_set
from interlock.tools.iac.drift.comparison.equality import is_same_field_value
from interlock.tools.iac.drift.comparison.unset_fields import is_equivalent_to_unset

DriftType = Literal["changed", "not in the cluster", "not in the code"]
Json = Mapping[str, JsonValue]


@dataclass(frozen=True)
class FieldDrift:
    """A field that differs between code and cluster.

    `path` is its human-readable path. `code_location` and `live_location` give its exact location on each
    side.
    """

    path: str
    drift_type: DriftType
    code: JsonValue
    live: JsonValue
    code_location: FieldPath
    live_location: FieldPath


@dataclass(frozen=True)
class _FieldPosition:
    path: str
    keys: tuple[str, ...]
    code: FieldPath
    live: FieldPath
    kind: str = ""

    def descend_into_key(self, name: str) -> _FieldPosition:
        path = f"{self.path}[{name}]" if "." in name or "/" in name else f"{self.path}.{name}".lstrip(".")
        return _FieldPosition(path, (*self.keys, name), (*self.code, name), (*self.live, name), self.kind)

    def descend_into_list_entry(self, label: str, code_index: int, live_index: int) -> _FieldPosition:
        return _FieldPosition(
            f"{self.path}[{label}]", self.keys, (*self.code, code_index), (*self.live, live_index), self.kind
        )

    def build_drift(self, drift_type: DriftType, code: JsonValue, live: JsonValue) -> FieldDrift:
        return FieldDrift(self.path, drift_type, code, live, self.code, self.live)


IGNORED_TOP_LEVEL_FIELDS = frozenset({"status", "apiVersion", "kind"})
IGNORED_METADATA_FIELDS = split_into_word_set(
    "namespace name uid resourceVersion generation creationTimestamp managedFields selfLink ownerReferences "
    "finalizers generateName deletionTimestamp"
)
_EXACT_MAP_FIELDS = split_into_word_set("nodeSelector matchLabels")
_EXACT_MAP_PATHS = (("data",), ("binaryData",), ("spec", "selector"))
_UNORDERED_LIST_FIELDS = split_into_word_set(
    "verbs resources apiGroups resourceNames nonResourceURLs accessModes policyTypes add drop finalizers categories "
    "shortNames sourceRanges loadBalancerSourceRanges externalIPs hostnames"
)
_LIST_MERGE_KEYS: dict[str, tuple[str, ...]] = {
    "containers": ("name",),
    "initContainers": ("name",),
    "volumes": ("name",),
    "env": ("name",),
    "imagePullSecrets": ("name",),
    "secrets": ("name",),
    "versions": ("name",),
    "webhooks": ("name",),
    "volumeMounts": ("mountPath",),
    "volumeDevices": ("devicePath",),
    "hostAliases": ("ip",),
}
SERVER_ASSIGNED_FIELDS = split_into_word_set(
    "clusterIP clusterIPs ipFamilies ipFamilyPolicy nodePort healthCheckNodePort externalTrafficPolicy volumeName "
    "allocateLoadBalancerNodePorts caBundle serviceAccount apiGroup"
)
_EXACT_ENTRY_LIST_FIELDS = split_into_word_set(
    "tolerations rules from to matchExpressions nodeSelectorTerms items podSelector namespaceSelector"
)
"""Lists whose entries the author fully controls. An entry with an extra field counts as a different entry."""
_INJECTED_NAME_PREFIXES = ("kube-api-access-", "default-token-")


def find_field_drift(code: Json, live: Json) -> list[FieldDrift]:
    """Return the differences between the fields that the code sets and the live object."""
    differences: list[FieldDrift] = []
    root_position = _FieldPosition("", (), (), (), str(code.get("kind", "")))
    for key, value in code.items():
        if key == "metadata" and isinstance(value, dict):
            differences += _compare_metadata(
                value, live.get("metadata"), root_position.descend_into_key("metadata")
            )
        elif key not in IGNORED_TOP_LEVEL_FIELDS and not (key == "rules" and code.get("aggregationRule")):
            differences += _compare_field(value, live, key, root_position)
    return differences


def _compare_metadata(code: Json, live: JsonValue, position: _FieldPosition) -> Iterator[FieldDrift]:
    live_metadata = live if isinstance(live, dict) else {}
    for key, value in code.items():
        if key not in IGNORED_METADATA_FIELDS:
            yield from _compare_field(value, live_metadata, key, position)


def _compare_field(code: JsonValue, live: Json, key: str, position: _FieldPosition) -> Iterator[FieldDrift]:
    child_position = position.descend_into_key(key)
    if key in live and live[key] is not None:
        yield from _compare_values(code, live[key], child_position)
    elif not is_equivalent_to_unset(code, child_position.keys, position.kind):
        yield child_position.build_drift("not in the cluster", code, None)


def _compare_values(code: JsonValue, live: JsonValue, position: _FieldPosition) -> Iterator[FieldDrift]:
    if code is None or (position.keys[-1] in SERVER_ASSIGNED_FIELDS and code in ("", 0)):
        return
    if isinstance(code, dict) and isinstance(live, dict):
        yield from _compare_mappings(code, live, position)
    elif isinstance(code, list) and isinstance(live, list):
        yield from _compare_lists(code, live, position)
    elif (
        isinstance(code, dict | list)
        or isinstance(live, dict | list)
        or not is_same_field_value(code, live, position.keys)
    ):
        yield position.build_drift("changed", code, live)


def _compare_mappings(code: Json, live: Json, position: _FieldPosition) -> Iterator[FieldDrift]:
    for key, value in code.items():
        yield from _compare_field(value, live, key, position)
    if _should_report_extra_keys(position.keys):
        yield from _find_extra_live_keys(code, live, position)


def _should_report_extra_keys(keys: tuple[str, ...]) -> bool:
    is_resource_map = keys[-2:-1] == ("resources",) and keys[-1] in ("limits", "requests")
    return is_resource_map or keys[-1] in _EXACT_MAP_FIELDS or keys in _EXACT_MAP_PATHS


def _find_extra_live_keys(code: Json, live: Json, position: _FieldPosition) -> Iterator[FieldDrift]:
    for key, value in live.items():
        # A Service's selector is a map; a Deployment's holds matchLabels.
        child_position = position.descend_into_key(key)
        if (
            key in code
            or key in ("matchLabels", "matchExpressions")
            or is_equivalent_to_unset(value, child_position.keys, position.kind)
        ):
            continue
        yield child_position.build_drift("not in the code", None, value)


def _compare_lists(
    code: list[JsonValue], live: list[JsonValue], position: _FieldPosition
) -> Iterator[FieldDrift]:
    if any(isinstance(element, dict) for element in (*code, *live)):
        yield from _compare_object_lists(code, live, position)
    elif position.keys[-1] in _UNORDERED_LIST_FIELDS:
        yield from _compare_unordered_lists(code, live, position)
    else:
        yield from _compare_ordered_lists(code, live, position)


def _compare_unordered_lists(
    code: Sequence[JsonValue], live: Sequence[JsonValue], position: _FieldPosition
) -> Iterator[FieldDrift]:
    for index, element in enumerate(code):
        if element not in live:
            yield position.descend_into_list_entry(str(element), index, 0).build_drift(
                "not in the cluster", element, None
            )
    for index, element in enumerate(live):
        if element not in code:
            yield position.descend_into_list_entry(str(element), 0, index).build_drift(
                "not in the code", None, element
            )


def _compare_ordered_lists(
    code: Sequence[JsonValue], live: Sequence[JsonValue], position: _FieldPosition
) -> Iterator[FieldDrift]:
    code_texts, live_texts = [str(element) for element in code], [str(element) for element in live]
    for tag, code_start, code_end, live_start, live_end in SequenceMatcher(
        None, code_texts, live_texts, autojunk=False
    ).get_opcodes():
        if tag == "equal":
            continue
        paired_count = min(code_end - code_start, live_end - live_start)
        for index in range(paired_count):
            yield position.descend_into_list_entry(
                str(code_start + index), code_start + index, live_start + index
            ).build_drift("changed", code[code_start + index], live[live_start + index])
        for index in range(code_start + paired_count, code_end):
            yield position.descend_into_list_entry(str(index), index, live_start).build_drift(
                "not in the cluster", code[index], None
            )
        for index in range(live_start + paired_count, live_end):
            yield position.descend_into_list_entry(str(index), code_start, index).build_drift(
                "not in the code", None, live[index]
            )


def _compare_object_lists(
    code: list[JsonValue], live: list[JsonValue], position: _FieldPosition
) -> Iterator[FieldDrift]:
    entry_key = _choose_entry_key_function(code, live, position.keys[-1])
    pairs = (
        _pair_entries_by_key(code, live, entry_key)
        if entry_key
        else _pair_entries_by_content(code, live, position)
    )
    for code_index, live_index in pairs:
        child_position = position.descend_into_list_entry(
            _format_entry_label(entry_key, code, live, code_index, live_index),
            max(code_index, 0),
            max(live_index, 0),
        )
        if code_index < 0:
            if not _is_injected_token_entry(live[live_index]):
                yield child_position.build_drift("not in the code", None, live[live_index])
        elif live_index < 0:
            yield child_position.build_drift("not in the cluster", code[code_index], None)
        else:
            yield from _compare_list_entry(
                code[code_index], live[live_index], child_position, report_extra_keys=not entry_key
            )
    if position.keys[-1] == "initContainers" and entry_key:
        yield from _detect_reordered_entries(code, live, entry_key, position)


EntryKeyFunction = Callable[[JsonValue], str]


def _choose_entry_key_function(
    code: list[JsonValue], live: list[JsonValue], list_field: str
) -> EntryKeyFunction | None:
    """Return a function that gives the identifying key of a list entry, or None if no key identifies the
    entries.
    """
    key_candidates = (
        [_LIST_MERGE_KEYS[list_field]]
        if list_field in _LIST_MERGE_KEYS
        else [("name",), ("containerPort", "protocol"), ("port", "protocol")]
    )
    for candidate_fields in key_candidates if list_field in (*_LIST_MERGE_KEYS, "ports") else []:

        def format_entry_key(entry: JsonValue, key_fields: tuple[str, ...] = candidate_fields) -> str:
            entry_fields = entry if isinstance(entry, dict) else {}
            parts = [str(entry_fields.get(name, "TCP" if name == "protocol" else "")) for name in key_fields]
            return "/".join(parts) if parts[0] else ""

        if all(
            len({*map(format_entry_key, side)}) == len(side) and all(map(format_entry_key, side))
            for side in (code, live)
        ):
            return format_entry_key
        if list_field == "env" and all(map(format_entry_key, (*code, *live))):
            return format_entry_key
    return None


def _compare_list_entry(
    code: JsonValue, live: JsonValue, position: _FieldPosition, *, report_extra_keys: bool
) -> Iterator[FieldDrift]:
    yield from _compare_values(code, live, position)
    if (
        report_extra_keys
        and position.keys[-1] in _EXACT_ENTRY_LIST_FIELDS
        and isinstance(code, dict)
        and isinstance(live, dict)
    ):
        yield from _find_extra_live_keys(code, live, position)


def _pair_entries_by_key(
    code: list[JsonValue], live: list[JsonValue], entry_key: EntryKeyFunction
) -> list[tuple[int, int]]:
    # If two environment variables have the same name, the last one wins.
    code_indexes = {entry_key(entry): index for index, entry in enumerate(code)}
    live_indexes = {entry_key(entry): index for index, entry in enumerate(live)}
    pairs = [(index, live_indexes.get(key, -1)) for key, index in code_indexes.items()]
    pairs += [(-1, index) for key, index in live_indexes.items() if key not in code_indexes]
    code_only, live_only = (
        [code_index for code_index, live_index in pairs if live_index < 0],
        [live_index for code_index, live_index in pairs if code_index < 0],
    )
    if len(code_only) == len(live_only) == 1:  # treat this as one entry whose key was changed
        return [
            (code_index, live_index)
            for code_index, live_index in pairs
            if code_index >= 0 and live_index >= 0
        ] + [(code_only[0], live_only[0])]
    return pairs


def _pair_entries_by_content(
    code: list[JsonValue], live: list[JsonValue], position: _FieldPosition
) -> list[tuple[int, int]]:
    """Return pairs of code and live indexes, with -1 for a missing side.

    Equal entries are paired first, in any order. The remaining entries are paired in list order.
    """
    unmatched_live = list(range(len(live)))
    pairs: list[tuple[int, int]] = []
    unmatched_code: list[int] = []
    for code_index, entry in enumerate(code):
        equal_index = next(
            (
                live_index
                for live_index in unmatched_live
                if not any(
                    _compare_list_entry(
                        entry,
                        live[live_index],
                        position.descend_into_list_entry("", code_index, live_index),
                        report_extra_keys=True,
                    )
                )
            ),
            None,
        )
        if equal_index is None:
            unmatched_code.append(code_index)
        else:
            unmatched_live.remove(equal_index)
            pairs.append((code_index, equal_index))
    paired_count = min(len(unmatched_code), len(unmatched_live))
    pairs += list(zip(unmatched_code[:paired_count], unmatched_live[:paired_count], strict=True))
    return [
        *pairs,
        *((code_index, -1) for code_index in unmatched_code[paired_count:]),
        *((-1, live_index) for live_index in unmatched_live[paired_count:]),
    ]


def _format_entry_label(
    entry_key: EntryKeyFunction | None,
    code: list[JsonValue],
    live: list[JsonValue],
    code_index: int,
    live_index: int,
) -> str:
    if entry_key:
        return entry_key(code[code_index] if code_index >= 0 else live[live_index])
    return str(code_index if code_index >= 0 else live_index)


def _detect_reordered_entries(
    code: list[JsonValue], live: list[JsonValue], entry_key: EntryKeyFunction, position: _FieldPosition
) -> Iterator[FieldDrift]:
    code_keys, live_keys = [entry_key(entry) for entry in code], [entry_key(entry) for entry in live]
    if code_keys != live_keys and sorted(code_keys) == sorted(live_keys):
        yield position.build_drift("changed", ", ".join(code_keys), ", ".join(live_keys))


def _is_injected_token_entry(entry: JsonValue) -> bool:
    return isinstance(entry, dict) and str(entry.get("name", "")).startswith(_INJECTED_NAME_PREFIXES)
