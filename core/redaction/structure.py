"""Finds secrets from the structure of a document, in text or in parsed form.

It returns the positions to redact, and the values whose copies must also be redacted.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from urllib.parse import quote

from interlock.core.redaction import guards
from interlock.core.redaction.engine import BytePattern, compile_re2_pattern
from interlock.core.redaction.json_positions import PositionedScalar, parse_embedded_json
from interlock.core.redaction.literals import build_literals_pattern
from interlock.core.redaction.manifests import find_yaml_secret_values
from interlock.core.redaction.model import RANK_STRUCTURE, JsonValue, SecretMatch
from interlock.core.redaction.references import is_reference_span
from interlock.core.redaction.scan import decode_base64_text
from interlock.core.redaction.shapes import Shape, load_all_document_shapes
from interlock.core.redaction.templates import find_template_actions, iter_spans_without_code
from interlock.core.redaction.terraform_code import find_terraform_secret_literals
from interlock.core.redaction.yaml_lists import find_flow_argument_credentials, find_generator_literals

JsonPath = tuple[str | int, ...]
_MAX_NESTING_DEPTH = 3
_TERRAFORM_KEYWORDS = ('resource "', "set_sensitive", "_wo ")
_DECLARATION_KEYWORDS = ("ata:", "secretGenerator:", ": [", *_TERRAFORM_KEYWORDS)
"""`find_declared_secrets` finds nothing in a text without one of these."""


@dataclass(slots=True)
class StructuralSecrets:
    """Secret matches by character offset, and the values to search for elsewhere in the same text."""

    matches: list[SecretMatch] = field(default_factory=list)
    copy_values: set[str] = field(default_factory=set)


def find_structural_secrets_in_text(text: str) -> StructuralSecrets:
    """Find the secrets in any JSON and YAML that the text contains."""
    secrets = StructuralSecrets()
    if not _compile_keyword_pattern().search(text.encode(errors="replace")):
        return secrets
    for start, end, kind in find_declared_secrets(text):
        _record_structural_secret(
            secrets, text[start:end], SecretMatch(start, end, kind, RANK_STRUCTURE), strict=True
        )
    shapes = tuple(
        shape for shape in load_all_document_shapes() if any(keyword in text for keyword in shape.keywords)
    )
    if shapes:
        _collect_embedded_json_secrets(secrets, text, shapes, (), _MAX_NESTING_DEPTH)
    return secrets


@cache
def _compile_keyword_pattern() -> BytePattern:
    shape_keywords = [keyword for shape in load_all_document_shapes() for keyword in shape.keywords]
    return compile_re2_pattern(build_literals_pattern([*_DECLARATION_KEYWORDS, *shape_keywords]))


def find_declared_secrets(text: str) -> Iterator[tuple[int, int, str]]:
    """Yield (start, end, marker kind) for the values that YAML or Terraform code declares as secrets."""
    yield from find_yaml_secret_values(text)
    spans: list[tuple[int, int, str]] = []
    if "secretGenerator:" in text:
        spans += find_generator_literals(text)
    if ": [" in text:
        spans += find_flow_argument_credentials(text)
    if any(keyword in text for keyword in _TERRAFORM_KEYWORDS):
        spans += find_terraform_secret_literals(text)
    actions = find_template_actions(text) if spans else []
    for start, end, kind in spans:
        if not is_reference_span(text, start, end):
            yield from ((*span, kind) for span in iter_spans_without_code(text, actions, start, end))


def _collect_embedded_json_secrets(
    secrets: StructuralSecrets,
    text: str,
    shapes: tuple[Shape, ...],
    enclosing_strings: tuple[PositionedScalar, ...],
    depth: int,
) -> None:
    """Add the secrets of each JSON document in the text to `secrets`.

    A nested document is a string in the outer document. Its offsets are converted through the offset maps of
    `enclosing_strings`.
    """
    for root in parse_embedded_json(text):
        for _, scalar, kind, shape in iter_secret_scalars(root, shapes):
            if isinstance(scalar, PositionedScalar):
                start, end = _map_span_to_outermost_text(scalar, enclosing_strings)
                strict = not shape.id.startswith("terraform")
                _record_structural_secret(
                    secrets,
                    str(scalar),
                    SecretMatch(start, end, kind, RANK_STRUCTURE),
                    strict=strict,
                    redact_copies=shape.redact_copies,
                )
        for scalar in _iter_positioned_scalars(root) if depth else ():
            if "{" in scalar and any(
                keyword in scalar for candidate_shape in shapes for keyword in candidate_shape.keywords
            ):
                _collect_embedded_json_secrets(
                    secrets, str(scalar), shapes, (*enclosing_strings, scalar), depth - 1
                )


def _map_span_to_outermost_text(
    scalar: PositionedScalar, enclosing_strings: tuple[PositionedScalar, ...]
) -> tuple[int, int]:
    start, end = scalar.start, scalar.end
    for enclosing_string in reversed(enclosing_strings):
        start, end = enclosing_string.to_source_span(start, end)
    return start, end


def _record_structural_secret(
    secrets: StructuralSecrets, value: str, match: SecretMatch, *, strict: bool, redact_copies: bool = True
) -> None:
    if match.end > match.start and value not in ("null", "true", "false", "{}", "[]"):
        secrets.matches.append(match)
    if redact_copies:
        secrets.copy_values |= {
            candidate
            for candidate in _list_plain_and_base64_decoded(value)
            if should_redact_copies(candidate, strict=strict)
        }


def _list_plain_and_base64_decoded(value: str) -> tuple[str, ...]:
    decoded_bytes = decode_base64_text(value.encode()) if len(value) < 4_096 and value.isascii() else None
    return (value,) if decoded_bytes is None else (value, decoded_bytes.decode("utf-8"))


def should_redact_copies(value: str, *, strict: bool) -> bool:
    """Return whether the value is distinctive enough to be redacted wherever it appears.

    With `strict`, it must also have at least eight characters and look like a secret, which excludes plain
    words.
    """
    if not 6 <= len(value) <= 4_096 or guards.is_placeholder(value) or guards.is_common_word(value):
        return False
    if (
        guards.is_file_path(value)
        or guards.is_quantity_or_date(value)
        or (guards.is_number(value) and len(value) < 10)
    ):
        return False
    return not strict or (len(value) >= 8 and guards.is_secret_looking(value))


def list_copy_encodings(value: str) -> set[str]:
    """Return the forms in which the value may appear elsewhere: plain, JSON-escaped, URL-encoded and base64.

    For a value with several lines, each line of at least 16 characters is included too.
    """
    encodings = {
        value,
        json.dumps(value)[1:-1],
        json.dumps(value, ensure_ascii=False)[1:-1],
        quote(value, safe=""),
    }
    encodings |= {
        base64.b64encode(value.encode()).decode(),
        base64.urlsafe_b64encode(value.encode()).decode(),
    }
    encodings |= (
        {line.strip() for line in value.splitlines() if len(line.strip()) >= 16} if "\n" in value else set()
    )
    return encodings


def iter_secret_scalars(
    root: object, shapes: tuple[Shape, ...]
) -> Iterator[tuple[JsonPath, object, str, Shape]]:
    """Yield each secret scalar in a parsed document, as (path from the root, scalar, marker kind, shape).

    Each of `shapes` describes where one type of document, such as a Secret, holds its secrets. Nulls and
    booleans are skipped.
    """
    pending: list[tuple[JsonPath, object]] = [((), root)]
    while pending:
        path, node = pending.pop()
        if isinstance(node, Mapping):
            for shape in shapes:
                for relative_path, kind in shape.find(node):
                    yield from (
                        (scalar_path, scalar, kind, shape)
                        for scalar_path, scalar in _iter_scalars_with_paths(
                            (*path, *relative_path), _get_node_at_path(node, relative_path)
                        )
                    )
            pending.extend(
                ((*path, key), child) for key, child in node.items() if isinstance(child, (Mapping, list))
            )
        elif isinstance(node, list):
            pending.extend(
                ((*path, index), child)
                for index, child in enumerate(node)
                if isinstance(child, (Mapping, list))
            )


def _get_node_at_path(node: object, path: JsonPath) -> object:
    for step in path:
        if isinstance(node, Mapping):
            node = node.get(step)
        elif isinstance(node, list) and isinstance(step, int) and step < len(node):
            node = node[step]
        else:
            return None
    return node


def _iter_scalars_with_paths(path: JsonPath, node: object) -> Iterator[tuple[JsonPath, object]]:
    pending: list[tuple[JsonPath, object]] = [(path, node)]
    while pending:
        current_path, current_node = pending.pop()
        if isinstance(current_node, Mapping):
            pending.extend(((*current_path, key), child) for key, child in current_node.items())
        elif isinstance(current_node, list):
            pending.extend(((*current_path, index), child) for index, child in enumerate(current_node))
        elif current_node is not None and not isinstance(current_node, bool):
            yield current_path, current_node


def _iter_positioned_scalars(root: object) -> Iterator[PositionedScalar]:
    return (
        scalar for _, scalar in _iter_scalars_with_paths((), root) if isinstance(scalar, PositionedScalar)
    )


def find_structural_secrets_in_json(document: JsonValue) -> tuple[dict[JsonPath, str], set[str]]:
    """Return the marker kind for the path of each secret scalar, and the values to search for elsewhere."""
    kinds_by_path: dict[JsonPath, str] = {}
    secrets = StructuralSecrets()
    for path, scalar, kind, shape in iter_secret_scalars(document, load_all_document_shapes()):
        kinds_by_path.setdefault(path, kind)
        if isinstance(scalar, str):
            _record_structural_secret(
                secrets,
                scalar,
                SecretMatch(0, 0, kind),
                strict=not shape.id.startswith("terraform"),
                redact_copies=shape.redact_copies,
            )
    return kinds_by_path, secrets.copy_values
