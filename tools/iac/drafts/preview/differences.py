"""Compares the evaluations of one target before and after a change."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Sequence

from pydantic import JsonValue

from interlock.core.drafts.preview import Difference
from interlock.core.formats.file_tree import Files
from interlock.core.formats.mappings import group_items
from interlock.core.hcl.blocks import Block, parse_hcl_file
from interlock.core.hcl.parser import read_code_lines
from interlock.core.text.wording import truncate_words_with_ellipsis
from interlock.tools.iac.drafts.editing.lines import count_common_start, list_line_changes
from interlock.tools.iac.drafts.preview.hidden_fields import iter_hidden_differences, iter_unknown_checksums
from interlock.tools.iac.drafts.preview.list_shifts import align_entry_keys, drop_shifted_entries
from interlock.tools.iac.rendering.basis.model import Evaluation, Setting
from interlock.tools.iac.rendering.basis.unknowns import format_placeholders

NO_LINES = "(no lines)"
_MAX_VALUE_CHARS = 240
_LEAD_CHARS = 40
_INDEX_PATTERN = re.compile(r"\[[^\[\]]*\]")
_MODULE_PREFIX_PATTERN = re.compile(r"^(?:module\.[\w-]+\.)+")
_INPUT_SUBJECTS = ("values", "state values", "var", "local")


def is_input(subject: str) -> bool:
    """Return whether a subject holds Helm values or Terraform variables, from which the rest is computed."""
    return get_block_address(subject) in _INPUT_SUBJECTS


def compare_evaluations(before: Evaluation, after: Evaluation) -> list[Difference]:
    """Return removed and added subjects first, then changed fields, the fields of added subjects, and hidden ones."""
    old_values = _map_values(before)
    new_values = _map_values(after)
    old_subjects = {subject for subject, _ in old_values}
    new_subjects = {subject for subject, _ in new_values}
    removed_subjects = {subject for subject in old_subjects - new_subjects if not is_input(subject)}
    added_subjects = {subject for subject in new_subjects - old_subjects if not is_input(subject)}
    align_entry_keys(old_values, new_values)
    drop_shifted_entries(old_values, new_values)
    differences = [
        Difference(subject=subject, key="", before="exists") for subject in sorted(removed_subjects)
    ]
    differences += [Difference(subject=subject, key="", after="exists") for subject in sorted(added_subjects)]
    for field in sorted({**old_values, **new_values}, key=lambda field: field[0] in added_subjects):
        if field[0] in removed_subjects or repr(old_values.get(field, ())) == repr(new_values.get(field, ())):
            continue
        old_text = _format_value(old_values[field]) if field in old_values else None
        new_text = _format_value(new_values[field]) if field in new_values else None
        if old_text == "{}" and new_text is None and _has_entries(new_values, field):
            continue  # The mapping is still there, and its new entries are listed.
        if old_text != new_text:
            differences += _iter_text_differences(*field, old_text, new_text)
    differences += iter_hidden_differences(before, after)
    return [*differences, *iter_unknown_checksums(differences, before, after)]


def _has_entries(fields: Iterable[tuple[str, str]], mapping: tuple[str, str]) -> bool:
    return any(subject == mapping[0] and key.startswith(f"{mapping[1]}.") for subject, key in fields)


def list_renamed_fields(
    before: Evaluation, after: Evaluation
) -> list[tuple[tuple[str, str], tuple[str, str]]]:
    """Return the fields that `compare_evaluations` shows under another key."""
    return align_entry_keys(_map_values(before), _map_values(after))


def compare_expressions(path: str, before: Files, after: Files) -> list[Difference]:
    """Return the arguments of a Terraform file whose code differs. Code that does not parse is not absent."""
    if any(path in files and parse_hcl_file(files[path], path) is None for files in (before, after)):
        return []
    old_code = map_expressions(path, before)
    new_code = map_expressions(path, after)
    return [
        difference
        for field in {**old_code, **new_code}
        for difference in compare_code(*field, old_code.get(field), new_code.get(field))
    ]


def compare_code(subject: str, key: str, before: str | None, after: str | None) -> Iterator[Difference]:
    """Yield a short expression as a whole, and of a long one each changed place."""
    old_text = before and format_placeholders(" ".join(before.split()))
    new_text = after and format_placeholders(" ".join(after.split()))
    if old_text == new_text:
        return
    if (
        after is None
        or "\n" not in after
        or max(len(old_text or ""), len(new_text or "")) <= _MAX_VALUE_CHARS
    ):
        yield _build_difference(subject, key, old_text, new_text)
    else:
        yield from compare_lines(subject, key, format_placeholders(before or ""), format_placeholders(after))


def compare_lines(subject: str, key: str, before: str, after: str, path: str = "") -> Iterator[Difference]:
    """Yield the changed places of a text, or of the file at `path`. Many new lines take several differences."""
    old_lines = before.split("\n") if before else []
    new_lines = after.split("\n")
    no_text = NO_LINES if before else None
    for change in list_line_changes(old_lines, new_lines):
        old_text = "\n".join(old_lines[change.start : change.end]).strip() or no_text
        for start, end in _split_line_range(new_lines, change.new_start, change.new_end):
            new_text = "\n".join(new_lines[start:end]).strip() or no_text
            place = f"line {start + 1} of {path}" if path else f"line {start + 1}"
            if old_text != new_text:
                yield _build_difference(subject, f"{key} ({place})", old_text, new_text)
            old_text = no_text


def _split_line_range(lines: Sequence[str], start: int, end: int) -> Iterator[tuple[int, int]]:
    length = 0
    for index in range(start, end):
        line_length = len(lines[index].strip()) + 1
        if length and length + line_length > _MAX_VALUE_CHARS:
            yield start, index
            start = index
            length = 0
        length += line_length
    yield start, end


def select_unevaluated_code(
    code_differences: Sequence[Difference], settings: Sequence[Setting]
) -> list[Difference]:
    """Keep what values do not show, such as a reference to another resource, `lifecycle` or a provider."""
    settings_by_block = group_items(
        settings if code_differences else (), lambda setting: get_block_address(setting.subject)
    )

    def is_evaluated(difference: Difference) -> bool:
        block_settings = settings_by_block.get(difference.subject, [])
        prefix = _INDEX_PATTERN.sub("", difference.key.partition(" ")[0]) + "."
        # A block without instances has no other settings.
        if any(setting.key not in ("count", "for_each") for setting in block_settings):
            block_settings = [
                setting
                for setting in block_settings
                if _INDEX_PATTERN.sub("", f"{setting.key}.").startswith(prefix)
            ]
        return bool(block_settings) and all(setting.is_known for setting in block_settings)

    return [difference for difference in code_differences if not is_evaluated(difference)]


def get_block_address(subject: str) -> str:
    return _MODULE_PREFIX_PATTERN.sub("", remove_indexes(subject))


def remove_indexes(path: str) -> str:
    return _INDEX_PATTERN.sub("", path)


def _map_values(evaluation: Evaluation) -> dict[tuple[str, str], JsonValue]:
    values = {
        (format_placeholders(setting.subject), format_placeholders(setting.key)): setting.value
        for setting in evaluation.settings
    }
    for subject, manifest in evaluation.manifests.items():
        values[format_placeholders(subject), "apiVersion"] = manifest.get_string("apiVersion")
    return values


def _format_value(value: JsonValue) -> str:
    if isinstance(value, str) and "\n" in value.strip():
        return format_placeholders(value)
    return format_placeholders(json.dumps(value, ensure_ascii=False, default=str))


def _iter_text_differences(
    subject: str, key: str, before: str | None, after: str | None
) -> Iterator[Difference]:
    """Yield one difference, or one for each changed place of a text with several lines."""
    if before is None or after is None or "\n" not in before:
        yield _build_difference(subject, key, before, after)
        return
    old_lines = before.split("\n")
    new_lines = after.split("\n")
    for change in list_line_changes(old_lines, new_lines):
        old_text = "\n".join(old_lines[change.start : change.end]).strip()
        new_text = "\n".join(new_lines[change.new_start : change.new_end]).strip()
        yield _build_difference(subject, f"{key} (line {change.new_start + 1})", old_text, new_text)


def _build_difference(subject: str, key: str, before: str | None, after: str | None) -> Difference:
    """Shorten long values so that the place where they differ stays visible."""
    common_length = count_common_start(before or "", after or "")

    def shorten_value(text: str | None) -> str | None:
        if text is None:
            return None
        if common_length > _MAX_VALUE_CHARS // 2:
            text = "…" + text[common_length - _LEAD_CHARS :]
        return truncate_words_with_ellipsis(re.sub(r"\n\s*", " ", text), _MAX_VALUE_CHARS)

    return Difference(subject=subject, key=key, before=shorten_value(before), after=shorten_value(after))


def map_expressions(path: str, files: Files) -> dict[tuple[str, str], str]:
    file = parse_hcl_file(files[path], path) if path in files else None
    expressions: dict[tuple[str, str], list[str]] = {}
    for block in file.blocks if file else ():
        if block.kind == "variable":
            continue
        address = f"{block.kind}.{block.name}".removeprefix("resource.").rstrip(".")
        for key, code in _iter_block_code(block, ""):
            expressions.setdefault(("local" if address == "locals" else address, key), []).append(code)
    return {field: "; ".join(codes) for field, codes in expressions.items()}


def _iter_block_code(block: Block, prefix: str) -> Iterator[tuple[str, str]]:
    for name, attribute in block.attributes.items():
        yield prefix + name, format_placeholders("\n".join(read_code_lines(attribute.expression)))
    for child in block.blocks:
        step = "" if block.kind == "dynamic" else f"{child.name or child.kind}."
        yield from _iter_block_code(child, prefix + step)
