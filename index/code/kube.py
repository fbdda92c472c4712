"""Parses Kubernetes objects from YAML: documents, items of Lists, Helm templates (as text), and the alerts
inside rules.

An object's name is `Kind namespace/name`. If the name is a template expression, the text of that expression
is the name.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise

from interlock.index.code.model import CodeAttribute, CodeBlock, ParsedFile, Ref, select_nested_attributes
from interlock.index.code.yaml_attributes import iter_yaml_attributes

_DOCUMENT_SEPARATOR_PATTERN = re.compile(r"---(?:\s|$)")
_TAB_INDENT_PATTERN = re.compile(r"^ {0,40}\t{1,40} {0,40}(?:- )?[\w./-]{1,160}:", re.MULTILINE)
_LIST_ITEM_PATTERN = re.compile(r"items\[(\d+)\]\.?")
_ALERT_PATH_PATTERN = re.compile(r"(.*\[\d+\])\.alert$")
_HELM_VALUE_PATTERN = re.compile(r"\.Values\.([A-Za-z_][\w.-]*)")
_HELM_INDEXED_VALUE_PATTERN = re.compile(r"index\s+\.Values((?:\s+\"[^\"]+\")+)")
_CRD_KIND = "CustomResourceDefinition"
_MAX_CRD_INDENT = 5
"""Lines of a CRD that are indented more than this are not read, because its schema contains no settings."""


def parse_kubernetes_yaml(path: str, text: str) -> ParsedFile:
    """Parse a YAML file into blocks for its Kubernetes objects and Prometheus alerts.

    A document without a `kind` becomes a block of plain settings. Uses of Helm's `.Values` become references.
    A file with a tab-indented key is marked as not well formed.
    """
    lines = text.split("\n")
    blocks = tuple(
        block
        for first_line, last_line in iter_yaml_document_ranges(lines)
        for block in _parse_yaml_document_blocks(path, lines, first_line, last_line)
    )
    refs = tuple(_iter_helm_value_references(lines)) if "{{" in text else ()
    return ParsedFile(
        path, "yaml", blocks, refs, is_well_formed="\t" not in text or not _TAB_INDENT_PATTERN.search(text)
    )


def iter_yaml_document_ranges(lines: Sequence[str]) -> Iterator[tuple[int, int]]:
    """Yield the first and last line number of each non-empty YAML document.

    Separators and surrounding blank lines are excluded.
    """
    separator_lines = [
        line_number
        for line_number, line in enumerate(lines, start=1)
        if _DOCUMENT_SEPARATOR_PATTERN.match(line)
    ]
    for before, after in pairwise([0, *separator_lines, len(lines) + 1]):
        first_line, last_line = before + 1, after - 1
        while first_line <= last_line and not lines[first_line - 1].strip():
            first_line += 1
        while last_line >= first_line and not lines[last_line - 1].strip():
            last_line -= 1
        if first_line <= last_line:
            yield first_line, last_line


def format_object_name(attributes: Sequence[CodeAttribute]) -> str:
    """Return `Kind namespace/name` for an object, or '' if it has no kind."""
    text_by_path = {attribute.path: attribute.text for attribute in attributes}
    kind = text_by_path.get("kind", "")
    name_parts = [text_by_path.get("metadata.namespace", ""), text_by_path.get("metadata.name", "")]
    return f"{kind} {'/'.join(part for part in name_parts if part)}".strip() if kind else ""


def _parse_yaml_document_blocks(
    path: str, lines: Sequence[str], first_line: int, last_line: int
) -> Iterator[CodeBlock]:
    is_crd = any(line.startswith(f"kind: {_CRD_KIND}") for line in lines[first_line - 1 : first_line + 40])
    attributes = tuple(
        iter_yaml_attributes(lines, first_line, last_line, max_indent=_MAX_CRD_INDENT if is_crd else 200)
    )
    list_items = _group_attributes_by_list_item(attributes)
    if list_items and not _has_metadata_name(attributes):
        for start, end, item_attributes in _iter_list_item_ranges(lines, list_items, last_line):
            yield from _iter_object_and_alert_blocks(path, start, end, item_attributes)
        return
    yield from _iter_object_and_alert_blocks(path, first_line, last_line, attributes)


def _has_metadata_name(attributes: Sequence[CodeAttribute]) -> bool:
    return any(attribute.path == "metadata.name" for attribute in attributes)


def _group_attributes_by_list_item(attributes: Sequence[CodeAttribute]) -> dict[int, list[CodeAttribute]]:
    attributes_by_item: dict[int, list[CodeAttribute]] = {}
    for attribute in attributes:
        match = _LIST_ITEM_PATTERN.match(attribute.path)
        if match:
            attributes_by_item.setdefault(int(match[1]), []).append(
                CodeAttribute(attribute.path[match.end() :], attribute.text, attribute.line)
            )
    return attributes_by_item


def _iter_list_item_ranges(
    lines: Sequence[str], list_items: dict[int, list[CodeAttribute]], last_line: int
) -> Iterator[tuple[int, int, tuple[CodeAttribute, ...]]]:
    """Yield the first line, last line and attributes of each List item.

    An item starts at its dash. It ends before the next item, or before a key at the left margin.
    """
    starts = [
        _find_list_item_start_line(lines, item_attributes[0].line) for item_attributes in list_items.values()
    ]
    for (start, next_start), item_attributes in zip(
        pairwise([*starts, last_line + 1]), list_items.values(), strict=True
    ):
        end = next(
            (
                line_number - 1
                for line_number in range(start + 1, next_start)
                if _is_line_outside_list(lines[line_number - 1])
            ),
            next_start - 1,
        )
        yield start, end, tuple(item_attributes)


def _find_list_item_start_line(lines: Sequence[str], line: int) -> int:
    while line > 1 and not lines[line - 1].lstrip().startswith("- "):
        line -= 1
    return line


def _is_line_outside_list(line: str) -> bool:
    return bool(line) and line[0] not in " -#"


def _iter_object_and_alert_blocks(
    path: str, start: int, end: int, attributes: tuple[CodeAttribute, ...]
) -> Iterator[CodeBlock]:
    name = format_object_name(attributes)
    yield CodeBlock("object" if name else "settings", name or path.rpartition("/")[2], start, end, attributes)
    yield from iter_prometheus_alert_blocks(attributes)


def iter_prometheus_alert_blocks(attributes: Sequence[CodeAttribute]) -> Iterator[CodeBlock]:
    """Yield a block for each alert in Prometheus rules, with that alert's attributes."""
    for position, attribute in enumerate(attributes):
        if match := _ALERT_PATH_PATTERN.match(attribute.path):
            rule_attributes = select_nested_attributes(attributes[position:], match[1])
            end = max(rule_attribute.line for rule_attribute in rule_attributes)
            yield CodeBlock("alert", attribute.text, attribute.line, end, rule_attributes)


def _iter_helm_value_references(lines: Sequence[str]) -> Iterator[Ref]:
    for line_number, line in enumerate(lines, start=1):
        if ".Values" in line:
            for match in _HELM_VALUE_PATTERN.finditer(line):
                yield Ref("value", match[1].rstrip("."), line_number)
            for match in _HELM_INDEXED_VALUE_PATTERN.finditer(line):
                yield Ref("value", ".".join(re.findall(r'"([^"]+)"', match[1])), line_number)
