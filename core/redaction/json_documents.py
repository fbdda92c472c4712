"""Redacts a parsed JSON document.

Secret values are first located by path, from known document structures and from key names. All other strings
and keys are joined and scanned as one text, because one call per string would cost more than the scan itself.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Mapping

from interlock.core.redaction.control import strip_control_characters
from interlock.core.redaction.markers import has_secret_marker
from interlock.core.redaction.model import JsonValue, SecretMatch
from interlock.core.redaction.names import infer_secret_kind, may_name_secret
from interlock.core.redaction.secret_values import should_redact_value
from interlock.core.redaction.structure import JsonPath, find_structural_secrets_in_json, should_redact_copies

MarkerFunction = Callable[[str, str], str]
RedactFunction = Callable[[str, Collection[str]], tuple[str, list[SecretMatch]]]
_TEXT_SEPARATOR = "\n\x00\n"
_MIN_LONG_NUMBER = 10**11


def redact_json_document(
    document: JsonValue, get_marker: MarkerFunction, redact: RedactFunction
) -> tuple[JsonValue, Mapping[str, int]]:
    """Return the document with markers in place of secrets, and the number of redactions per kind."""
    counts: Counter[str] = Counter()
    secret_paths, copy_values = find_structural_secrets_in_json(document)
    _collect_secrets_by_key_name(document, secret_paths, copy_values)
    texts = _collect_document_strings(document, secret_paths, counts)
    redacted_texts = _redact_strings_in_batch(texts, copy_values, redact, counts)
    redacted_document = _rebuild_with_redactions(
        document, (), secret_paths, redacted_texts, get_marker, counts
    )
    return redacted_document, {kind: count for kind, count in sorted(counts.items()) if count}


def _collect_secrets_by_key_name(
    document: JsonValue, secret_paths: dict[JsonPath, str], copy_values: set[str]
) -> None:
    """Add to `secret_paths` the secret scalars, alone or in a list, whose key name indicates a secret.

    Values whose copies elsewhere must also be redacted are added to `copy_values`.
    """
    pending: list[tuple[JsonPath, str, JsonValue]] = [((), "", document)]
    while pending:
        path, name, node = pending.pop()
        if isinstance(node, dict):
            # A redacted key must not count as a name. Otherwise a second redaction would find secrets that
            # the first did not.
            pending.extend(
                ((*path, key), "" if _has_marker(key) else key, child) for key, child in node.items()
            )
        elif isinstance(node, list):
            pending.extend(((*path, index), name, child) for index, child in enumerate(node))
        elif isinstance(node, (str, int)) and not isinstance(node, bool) and may_name_secret(name):
            text = strip_control_characters(str(node)).text.removeprefix("Bearer ").removeprefix("Basic ")
            if (
                path not in secret_paths
                and "\n" not in text.strip()
                and should_redact_value(name, text)
                and not _is_redaction_marker(text)
            ):
                secret_paths[path] = infer_secret_kind(name)
                if should_redact_copies(text, strict=True):
                    copy_values.add(text)


def _has_marker(key: str) -> bool:
    return "<" in key and ("#" in key or has_secret_marker(key))


def _is_redaction_marker(text: str) -> bool:
    return text.startswith("<") and text.rstrip().endswith(">")


def _collect_document_strings(
    document: JsonValue, secret_paths: dict[JsonPath, str], counts: Counter[str]
) -> dict[str, str]:
    """Map each distinct string, key and long number in the document to its text without hidden characters.

    Values at `secret_paths` are skipped. Removed hidden sequences are counted in `counts["control"]`.
    """
    texts: dict[str, str] = {}
    pending: list[tuple[JsonPath, JsonValue]] = [((), document)]
    while pending:
        path, node = pending.pop()
        if isinstance(node, dict):
            for key, child in node.items():
                _add_control_stripped_text(texts, key, counts)
                pending.append(((*path, key), child))
        elif isinstance(node, list):
            pending.extend(((*path, index), child) for index, child in enumerate(node))
        elif path not in secret_paths and (isinstance(node, str) or _is_long_number(node)):
            _add_control_stripped_text(texts, str(node), counts)
    return texts


def _is_long_number(node: JsonValue) -> bool:
    return isinstance(node, int) and abs(node) >= _MIN_LONG_NUMBER


def _add_control_stripped_text(texts: dict[str, str], text: str, counts: Counter[str]) -> None:
    if text not in texts:
        visible_text = strip_control_characters(text)
        texts[text] = visible_text.text
        counts["control"] += visible_text.control_count


def _redact_strings_in_batch(
    texts: dict[str, str], copy_values: set[str], redact: RedactFunction, counts: Counter[str]
) -> dict[str, str]:
    if not texts:
        return {}
    redacted_text, matches = redact(_TEXT_SEPARATOR.join(texts.values()), copy_values)
    counts.update("card" if match.kind.startswith("card-") else match.kind for match in matches)
    return dict(zip(texts, redacted_text.split(_TEXT_SEPARATOR), strict=True))


def _rebuild_with_redactions(
    node: JsonValue,
    path: JsonPath,
    secret_paths: dict[JsonPath, str],
    redacted_texts: dict[str, str],
    get_marker: MarkerFunction,
    counts: Counter[str],
) -> JsonValue:
    if isinstance(node, dict):
        return {
            redacted_texts[key]: _rebuild_with_redactions(
                child, (*path, key), secret_paths, redacted_texts, get_marker, counts
            )
            for key, child in node.items()
        }
    if isinstance(node, list):
        return [
            _rebuild_with_redactions(child, (*path, index), secret_paths, redacted_texts, get_marker, counts)
            for index, child in enumerate(node)
        ]
    if (
        path in secret_paths
        and node is not None
        and not isinstance(node, bool)
        and not _is_blank_or_marker(node)
    ):
        counts[secret_paths[path]] += 1
        return get_marker(secret_paths[path], str(node))
    redacted_text = redacted_texts.get(str(node)) if isinstance(node, str) or _is_long_number(node) else None
    return node if redacted_text is None or redacted_text == str(node) else redacted_text


def _is_blank_or_marker(node: JsonValue) -> bool:
    return isinstance(node, str) and (not node.strip() or _is_redaction_marker(node))
