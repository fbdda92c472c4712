"""Parses Helm charts, kustomizations, Grafana dashboards, Jsonnet, Terraform JSON and README pages."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from posixpath import basename, dirname

from pydantic import JsonValue

from interlock.index.code.model import CodeAttribute, CodeBlock, ParsedFile, Ref, flatten_and_truncate
from interlock.index.code.terraform import iter_terraform_references
from interlock.index.code.yaml_attributes import iter_yaml_attributes

_JSONNET_ALERT_PATTERN = re.compile(r"\balert\s*:\s*['\"]([\w.-]+)['\"]")
_JSONNET_RUNBOOK_PATTERN = re.compile(r"\brunbook_url\s*:\s*['\"]([^'\"]+)['\"]")
_HEADING_PATTERN = re.compile(r"#{1,2}\s+(.+)")
_NON_PROSE_PREFIXES = ("<!--", "[!", "![", "---", "```", "|", "#", "<", "tags:", "- ", "* ", ":")
_MAX_JSON_CHARS = 512 * 1024
_LABEL_COUNT_BY_BLOCK_KIND = {
    "resource": 2,
    "data": 2,
    "module": 1,
    "variable": 1,
    "output": 1,
    "provider": 1,
    "locals": 0,
    "terraform": 0,
}


def parse_helm_chart(path: str, text: str) -> ParsedFile:
    """Parse a Chart.yaml file into one block that is named after the chart."""
    return _parse_yaml_as_single_block(path, text, "chart", "name")


def parse_kustomization(path: str, text: str) -> ParsedFile:
    """Parse a kustomization file into one block that is named after its folder."""
    return _parse_yaml_as_single_block(path, text, "kustomization", "")


def _parse_yaml_as_single_block(path: str, text: str, kind: str, name_key: str) -> ParsedFile:
    lines = text.split("\n")
    attributes = tuple(iter_yaml_attributes(lines, 1, len(lines)))
    name = (
        next((attribute.text for attribute in attributes if name_key and attribute.path == name_key), "")
        or dirname(path)
        or basename(path)
    )
    return ParsedFile(path, "yaml", (CodeBlock(kind, name, 1, _find_last_nonblank_line(lines), attributes),))


def parse_jsonnet_alerts(path: str, text: str) -> ParsedFile:
    """Find the alerts in a Jsonnet file by scanning its text, without evaluating it."""
    lines = text.split("\n")
    alert_lines = [
        (line_number, match[1])
        for line_number, line in enumerate(lines, start=1)
        if (match := _JSONNET_ALERT_PATTERN.search(line))
    ]
    alerts = tuple(_parse_jsonnet_alert_block(lines, line_number, name) for line_number, name in alert_lines)
    return ParsedFile(
        path, "jsonnet", (CodeBlock("jsonnet", basename(path), 1, _find_last_nonblank_line(lines)), *alerts)
    )


def _parse_jsonnet_alert_block(lines: Sequence[str], start: int, name: str) -> CodeBlock:
    end = min(start + 30, len(lines))
    for line_number in range(start + 1, end + 1):
        if _JSONNET_ALERT_PATTERN.search(lines[line_number - 1]):
            break
        if match := _JSONNET_RUNBOOK_PATTERN.search(lines[line_number - 1]):
            return CodeBlock(
                "alert",
                name,
                start,
                line_number,
                (CodeAttribute("annotations.runbook_url", match[1], line_number),),
            )
    return CodeBlock("alert", name, start, start)


def parse_markdown_page(path: str, text: str) -> ParsedFile:
    """Parse the title and first line of prose of a Markdown page.

    In a module's README, that line describes the module.
    """
    lines = text.split("\n")
    title = next(
        (
            (line_number, match[1])
            for line_number, line in enumerate(lines[:80], start=1)
            if (match := _HEADING_PATTERN.match(line))
        ),
        None,
    )
    prose_lines = _find_first_prose_line(lines, title[0] if title else 0)
    attributes = (
        [CodeAttribute("title", flatten_and_truncate(title[1].strip("` ")), title[0])] if title else []
    )
    attributes += [
        CodeAttribute("description", flatten_and_truncate(description), description_line_number)
        for description_line_number, description in prose_lines
    ]
    end = max((attribute.line for attribute in attributes), default=1)
    return ParsedFile(
        path,
        "markdown",
        (
            CodeBlock(
                "page",
                attributes[0].text if title else basename(path),
                attributes[0].line if attributes else 1,
                end,
                tuple(attributes),
            ),
        ),
    )


def _find_first_prose_line(lines: Sequence[str], title_line: int) -> list[tuple[int, str]]:
    """Return the first line of prose after the title, with its number, in a list of at most one item.

    Only 60 lines are searched. Markup such as badges, code, comments, lists and tables is skipped, and so are
    lines of fewer than four words.
    """
    in_code_fence = in_comment = False
    for line_number, line in enumerate(lines[title_line : title_line + 60], start=title_line + 1):
        text = line.strip()
        in_code_fence ^= text.startswith("```")
        in_comment = (in_comment or text.startswith("<!--")) and "-->" not in text
        if (
            text
            and not in_code_fence
            and not in_comment
            and not text.startswith(_NON_PROSE_PREFIXES)
            and len(text.split()) > 3
        ):
            return [(line_number, text)]
    return []


def parse_json_code_file(path: str, text: str) -> ParsedFile:
    """Parse a JSON file as a Grafana dashboard or as Terraform.

    The result has no blocks for any other JSON, for invalid JSON, or for text longer than `_MAX_JSON_CHARS`.
    """
    if len(text) > _MAX_JSON_CHARS:
        return ParsedFile(path, "json")
    try:
        document = json.loads(text)
    except ValueError, RecursionError:
        return ParsedFile(path, "json", is_well_formed=False)
    lines = text.split("\n")
    if not isinstance(document, dict):
        return ParsedFile(path, "json")
    if path.endswith((".tf.json", ".tofu.json")):
        return ParsedFile(
            path,
            "json",
            tuple(_iter_terraform_json_blocks(lines, document)),
            tuple(_iter_json_template_references(lines)),
        )
    if "panels" in document and isinstance(title := document.get("title"), str):
        attributes = (
            CodeAttribute("title", flatten_and_truncate(title), _find_json_string_line(lines, title)),
            CodeAttribute("uid", str(document.get("uid") or ""), _find_json_string_line(lines, "uid")),
        )
        return ParsedFile(
            path, "json", (CodeBlock("dashboard", title, 1, _find_last_nonblank_line(lines), attributes),)
        )
    return ParsedFile(path, "json")


def _iter_terraform_json_blocks(
    lines: Sequence[str], document: Mapping[str, JsonValue]
) -> Iterator[CodeBlock]:
    for kind, label_count in _LABEL_COUNT_BY_BLOCK_KIND.items():
        for labels, body in _iter_labelled_block_bodies(document.get(kind), label_count):
            line = _find_json_string_line(lines, labels[-1] if labels else kind)
            attributes = tuple(
                CodeAttribute(
                    key,
                    flatten_and_truncate(value if isinstance(value, str) else json.dumps(value)),
                    _find_json_string_line(lines, key, line),
                )
                for key, value in body.items()
            )
            end = max([line, *(attribute.line for attribute in attributes)])
            yield CodeBlock(kind, ".".join(labels) or kind, line, end, attributes)


def _iter_labelled_block_bodies(
    node: JsonValue, label_count: int
) -> Iterator[tuple[list[str], Mapping[str, JsonValue]]]:
    for element in node if isinstance(node, list) else [node]:
        if isinstance(element, dict) and label_count == 0:
            yield [], element
        elif isinstance(element, dict):
            for label, child in element.items():
                for labels, body in _iter_labelled_block_bodies(child, label_count - 1):
                    yield [label, *labels], body


def _iter_json_template_references(lines: Sequence[str]) -> Iterator[Ref]:
    """Yield the references in Terraform JSON, where every expression is inside a `${...}` string template."""
    expressions = [" ".join(re.findall(r"\$\{([^}]*)\}", line)) for line in lines]
    yield from iter_terraform_references(expressions)


def _find_json_string_line(lines: Sequence[str], text: str, first_line: int = 1) -> int:
    quoted_text = json.dumps(text)
    return next(
        (
            line_number
            for line_number in range(first_line, len(lines) + 1)
            if quoted_text in lines[line_number - 1]
        ),
        first_line,
    )


def _find_last_nonblank_line(lines: Sequence[str]) -> int:
    return max((line_number for line_number, line in enumerate(lines, start=1) if line.strip()), default=1)
