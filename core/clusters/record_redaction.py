"""Redacts many cluster records at little more than the cost of one for each workload.

Guarantee: each record gets what `Redactor.clean_value` gives for it alone, whichever records come with it.

Mechanism: the pods of a workload differ in names, times and states. Kubernetes fixes the schema of these *text
fields*, so no key or structure marks their values as secrets. The rest of a record is its *template*. One pass
over all texts and one over all templates find what is suspect. Only that is redacted, one template at a time.
A field with a suspect text belongs to the template.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from pydantic import JsonValue

from interlock.core.clusters.objects import KubeObject, cache_on_object
from interlock.core.clusters.sanitize import SECRET_PLACEHOLDER
from interlock.core.content_cache import ContentCache, compute_content_key
from interlock.core.formats.large_json import encode_compact_json
from interlock.core.gc_pause import pause_garbage_collection
from interlock.core.redaction import Redactor
from interlock.core.redaction.names import may_name_secret

type Record = Mapping[str, JsonValue]
type TextFields = Mapping[str, TextFields | Callable[[str, JsonValue], bool] | None]
"""By key: None for a text field, the text fields of a mapping or of each list entry, or a test for a map's entries."""
type _Scalar = str | int | float | None
_GENERATED_VALUE_PATTERN = re.compile(
    r"[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}Z|[0-9]{1,11}|(?:[0-9]{1,3}\.){3}[0-9]{1,3}"
    r"|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|containerd://[0-9a-f]{64}"
)
"""Times, versions, IP addresses and ids. They are most of the texts, and none is a secret by its form."""
_CLEAN_RECORDS: ContentCache[bool] = ContentCache(max_bytes=16 << 20)
"""The records in which nothing was found. Others are redacted each time, so that each call learns their secrets."""
_MIN_COPIED_LENGTH = 6
"""In a built-in kind's cell, such as `1/1`, a shorter text is equal to a secret only by chance."""


def _is_text_tag(key: str, value: JsonValue) -> bool:
    """Return whether a label or annotation is mere text. No known document has a key with a prefix."""
    is_plain_key = "/" in key and not may_name_secret(key)
    return is_plain_key and isinstance(value, str) and "{" not in value


_METADATA_FIELDS: TextFields = {
    **dict.fromkeys(("name", "generateName", "namespace", "uid", "resourceVersion", "generation")),
    **dict.fromkeys(("creationTimestamp", "deletionTimestamp", "ownerReferences", "managedFields")),
    **dict.fromkeys(("labels", "annotations"), _is_text_tag),
}
_POD_SPEC_FIELDS: TextFields = {
    "nodeName": None,
    "hostname": None,
    "containers": {"volumeMounts": None},
    "initContainers": {"volumeMounts": None},
    "volumes": {"name": None},
}
_EVENT_FIELDS: TextFields = {
    **dict.fromkeys(("involvedObject", "regarding", "related", "reason", "message", "note", "source")),
    **dict.fromkeys(("firstTimestamp", "lastTimestamp", "eventTime", "count", "series", "reportingInstance")),
}
_FIELDS_BY_RESOURCE: Mapping[str, TextFields] = {
    "pods": {"spec": _POD_SPEC_FIELDS, "status": None},
    "events": _EVENT_FIELDS,
    "events.events.k8s.io": _EVENT_FIELDS,
}


@dataclass
class _RecordGroup:
    """Records with one template. `fields` holds the values of their text fields."""

    template: Any
    has_line_break: bool
    indexes: list[int] = field(default_factory=list)
    fields: list[JsonValue] = field(default_factory=list)


def get_text_fields(resource: str) -> TextFields:
    return {"metadata": _METADATA_FIELDS, **_FIELDS_BY_RESOURCE.get(resource, {})}


def redact_records(records: Sequence[Record], text_fields: TextFields, redactor: Redactor) -> list[Record]:
    """Return the redacted records, which share their unchanged parts with the given ones."""
    return _redact_keyed_records(records, map(_compute_record_key, records), text_fields, redactor)


def redact_objects(objects: Sequence[KubeObject], redactor: Redactor) -> list[KubeObject]:
    """Return the redacted objects, which must be of one resource. An object without a secret is returned itself."""
    records = [kube_object.raw for kube_object in objects]
    text_fields = get_text_fields(objects[0].resource)
    redacted_records = _redact_keyed_records(
        records, map(_compute_object_key, objects), text_fields, redactor
    )
    return [
        kube_object if record is kube_object.raw else KubeObject(record, kube_object.resource)
        for kube_object, record in zip(objects, redacted_records, strict=True)
    ]


def _compute_record_key(record: Record) -> bytes:
    return compute_content_key(encode_compact_json(dict(record)))


@cache_on_object
def _compute_object_key(kube_object: KubeObject) -> bytes:
    return _compute_record_key(kube_object.raw)


def _redact_keyed_records(
    records: Sequence[Record], record_keys: Iterable[bytes], text_fields: TextFields, redactor: Redactor
) -> list[Record]:
    detection_key = redactor.detection_key
    keys = [detection_key + record_key for record_key in record_keys]
    new_indexes = [index for index, key in enumerate(keys) if not _CLEAN_RECORDS.get_value(key)]
    new_records = _redact_by_template([records[index] for index in new_indexes], text_fields, redactor)
    redacted_records = list(records)
    for index, redacted_record in zip(new_indexes, new_records, strict=True):
        redacted_records[index] = redacted_record
        if redacted_record is records[index]:
            _CLEAN_RECORDS.store_value(keys[index], value=True, estimated_bytes=0)
    return redacted_records


def _redact_by_template(
    records: Sequence[Record], text_fields: TextFields, redactor: Redactor
) -> list[Record]:
    if not records:
        return []
    with pause_garbage_collection():
        groups = _group_by_template(records, text_fields, set())
        scalars = _list_scalars([group.fields for group in groups])
        texts = [scalar for scalar in scalars if not _GENERATED_VALUE_PATTERN.fullmatch(str(scalar))]
        if suspect_texts := _find_suspect_texts(texts, redactor):
            groups = _group_by_template(records, text_fields, suspect_texts)
        redacted_records = list(records)
        pending_groups = _find_suspect_groups(groups, redactor)
        while pending_groups:
            group = pending_groups.pop()
            texts = _list_scalars(group.fields)
            redacted_parts: Any = redactor.clean_value([group.template, [*texts]])[0]
            redacted_template, redacted_texts = redacted_parts
            if copies := _select_changed_texts(texts, redacted_texts):
                suspect_texts |= copies
                pending_groups += _group_by_template(records, text_fields, suspect_texts, group.indexes)
                continue
            for index in group.indexes:
                redacted_records[index] = _apply_changes(records[index], group.template, redacted_template)
        return redacted_records


def may_be_custom_resource(resource: str) -> bool:
    """Return whether the API group has a dot, which that of a custom resource must have."""
    return resource.count(".") > 1


def hide_copied_cells(kube_object: KubeObject, redacted_record: Record, redacted_cells: Record) -> Record:
    """Hide the cells that show what redaction hid in their object. A column can point at any field."""
    shown_texts = set(map(str, _list_scalars([dict(redacted_record)])))
    hidden_texts = set(map(str, _list_scalars([dict(kube_object.raw)]))) - shown_texts
    min_length = 1 if may_be_custom_resource(kube_object.resource) else _MIN_COPIED_LENGTH
    cells = dict(redacted_cells)
    for name, redacted_cell in redacted_cells.items():
        cell = str(kube_object.cells.get(name))
        has_copy = any(len(text) >= min_length and text in cell for text in hidden_texts)
        # The server prints a mapping or a list as JSON.
        may_have_escaped_copy = bool(hidden_texts) and "\\" in cell
        if (has_copy or may_have_escaped_copy) and str(redacted_cell) not in shown_texts:
            cells[name] = SECRET_PLACEHOLDER
    return cells


def redact_text_groups(text_groups: Sequence[Sequence[str]], redactor: Redactor) -> list[Sequence[str]]:
    """Redact each group of texts as `clean_value` does for it alone. It is fast if few groups hold a secret."""
    texts = list(dict.fromkeys(text for text_group in text_groups for text in text_group))
    suspect_texts = _find_suspect_texts(texts, redactor)
    suspect_groups = dict.fromkeys(
        tuple(group) for group in text_groups if not suspect_texts.isdisjoint(group)
    )
    redacted_groups: dict[tuple[str, ...], Any] = {
        group: redactor.clean_value([*group])[0] for group in suspect_groups
    }
    return [redacted_groups.get(tuple(group), group) for group in text_groups]


def _find_suspect_texts(texts: Sequence[_Scalar], redactor: Redactor) -> set[_Scalar]:
    """Find the texts that one pass changes, and those of several lines, whose structure others could disturb."""
    long_texts: set[_Scalar] = {text for text in texts if isinstance(text, str) and "\n" in text}
    lines = [text for text in texts if text not in long_texts]
    redacted_lines: Any = redactor.clean_value([*lines])[0]
    return long_texts | _select_changed_texts(lines, redacted_lines)


def _find_suspect_groups(groups: Sequence[_RecordGroup], redactor: Redactor) -> list[_RecordGroup]:
    """Find the groups whose template one pass changes, or whose template has a text of several lines."""
    plain_groups = [group for group in groups if not group.has_line_break]
    templates: Any = redactor.clean_value([group.template for group in plain_groups])[0]
    changed_groups = [
        group for group, template in zip(plain_groups, templates, strict=True) if template != group.template
    ]
    return changed_groups + [group for group in groups if group.has_line_break]


def _select_changed_texts(texts: Sequence[_Scalar], redacted_texts: Sequence[_Scalar]) -> set[_Scalar]:
    return {text for text, redacted_text in zip(texts, redacted_texts, strict=True) if text != redacted_text}


def _group_by_template(
    records: Sequence[Record],
    text_fields: TextFields,
    suspect_texts: set[_Scalar],
    indexes: Iterable[int] | None = None,
) -> list[_RecordGroup]:
    groups: dict[bytes, _RecordGroup] = {}
    field_values: list[JsonValue] = []

    def take_field(value: JsonValue) -> JsonValue:
        if suspect_texts and not suspect_texts.isdisjoint(_list_scalars([value])):
            return value
        field_values.append(value)
        return None

    for index in range(len(records)) if indexes is None else indexes:
        template = _build_template(dict(records[index]), text_fields, take_field)
        template_json = encode_compact_json(template)
        if template_json not in groups:
            groups[template_json] = _RecordGroup(template, has_line_break=b"\\n" in template_json)
        group = groups[template_json]
        group.indexes.append(index)
        group.fields += field_values
        field_values.clear()
    return list(groups.values())


def _build_template(
    node: JsonValue, text_fields: TextFields, take_field: Callable[[JsonValue], JsonValue]
) -> JsonValue:
    """Return a copy in which `take_field` has replaced each text field."""
    if isinstance(node, list):
        return [_build_template(element, text_fields, take_field) for element in node]
    if not isinstance(node, dict):
        return node
    template = node.copy()
    for key, inner_fields in text_fields.items():
        child = node.get(key)
        if child is None:
            continue
        if inner_fields is None:
            template[key] = take_field(child)
        elif not callable(inner_fields):
            template[key] = _build_template(child, inner_fields, take_field)
        elif isinstance(child, dict):
            template[key] = _build_map_template(child, inner_fields, take_field)
    return template


def _build_map_template(
    entries: dict[str, JsonValue],
    is_text: Callable[[str, JsonValue], bool],
    take_field: Callable[[JsonValue], JsonValue],
) -> JsonValue:
    """The key is taken with its value, so that the entry stays whole if the key is hidden."""
    return {
        key: None if is_text(key, value) and take_field([key, value]) is None else value
        for key, value in entries.items()
    }


def _list_scalars(nodes: list[JsonValue]) -> list[_Scalar]:
    """List the distinct keys and scalars. A subtree that several records share is read once."""
    scalars: dict[Any, Any] = {}
    seen_ids: set[int] = set()
    pending: list[Any] = [nodes]
    for container in pending:
        children = container
        if type(container) is dict:
            scalars.update(container)
            children = container.values()
        for child in children:
            if type(child) is not dict and type(child) is not list:
                scalars[child] = None
            elif id(child) not in seen_ids:
                seen_ids.add(id(child))
                pending.append(child)
    return list(scalars)


def _apply_changes(node: Any, template: Any, redacted: Any) -> Any:  # noqa: ANN401 - JSON of any shape
    """Return `node` with the changes that redaction made to its template."""
    if redacted == template:
        return node
    if isinstance(template, dict) and isinstance(redacted, dict):
        return {
            key: _apply_changes(node[key], template[key], child) if key in template else child
            for key, child in redacted.items()
        }
    if isinstance(template, list) and isinstance(redacted, list) and len(template) == len(redacted):
        return list(map(_apply_changes, node, template, redacted, strict=False))
    return redacted
