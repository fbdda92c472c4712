"""Splits a source into records: lines, table rows, one record per container of an object, or paragraphs of a
document.

A single record must contain all facts of a clause. The split therefore decides which facts a clause may
combine.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import lru_cache

from interlock.agent.builtin.grammar.events import EVENT_COUNT_PATTERN, FIRST_SEEN_PATTERN
from interlock.agent.builtin.grammar.model import CitedText, EvidenceRecord, Field, Token
from interlock.agent.builtin.grammar.tokenizer import split_identifier_into_words, tokenize_text
from interlock.agent.citations import lexicon

_PATH_VALUE_PATTERN = re.compile(
    r"^\s*(?P<path>[A-Za-z_][\w./@-]*(?:\[[^\]\n]*\][\w./@-]*)*)\s*(?::|=)\s+(?P<value>\S.*)$"
)
_CONTAINER_NAME_PATTERN = re.compile(
    r"(?:container|containers|initContainers|containerStatuses|initContainerStatuses)\[([^\]]+)\]"
)
_CONFIG_ENTRY_PATTERN = re.compile(
    r"^(?P<indent>\s*)(?:-\s+)?\"?(?P<key>[A-Za-z_][\w./-]*)\"?\s*[:=]\s*(?P<value>.*)$"
)
_BLOCK_START_PATTERN = re.compile(r"^(?P<indent>\s*)(?:-\s+)?(?P<key>[\w\"./ -]+?)\s*(?:\{|:)\s*$")
_LINE_NUMBER_PATTERN = re.compile(r"^\s*\d+\s*[|:](?:\s|$)")
_CELL_SEPARATOR_PATTERN = re.compile(r"\s{2,}|\t+|\s*\|\s*")
# This line only repeats the name of a condition. It does not say that the condition is true.
_CONDITION_TYPE_LINE_PATTERN = re.compile(r"^\S*conditions\[(?P<type>[^\]]+)\]\.type: (?P=type)$")
_TRUNCATION_PATTERN = re.compile(r"^\[?\.\.\. .*left out")
_IMPERATIVE_PATTERN = re.compile(
    r"^\s*(?:[-*]|\d+[.)])?\s*(?:check|run|raise|lower|increase|decrease|reduce|restart|scale|delete|remove|add|verify|"
    r"set|look|use|make|roll|wait|inspect|confirm|ensure|drain|cordon|rotate|renew|change|find|compare)\b",
    re.IGNORECASE,
)


def _tokenize_label(text: str) -> tuple[Token, ...]:
    tokens: list[Token] = []
    for segment in re.findall(r"[^\s.\[\]:/,()]+", text):
        for word in {segment.lower(), *(word.lower() for word in split_identifier_into_words(segment))}:
            key, sign, is_predicate = lexicon.look_up_word_concept(word)
            tokens.append(Token("word", word, key, sign, is_predicate))
    return tuple(tokens)


def _extract_path_leaf(path: str) -> str:
    segments = re.split(r"\.(?![^\[]*\])", path)
    leaf = segments[-1]
    if leaf in ("status", "value") and len(segments) > 1:
        leaf = segments[-2]
    condition_match = re.search(r"conditions?\[([^\]]+)\]$", leaf)
    return condition_match.group(1) if condition_match else re.sub(r"\[[^\]]*\]", "", leaf)


def build_path_field(path: str, value: str) -> Field:
    """Build the field for a `path: value` line. The last segment of the path says what the value describes."""
    container_match = _CONTAINER_NAME_PATTERN.search(path)
    label = (*_tokenize_label(path), *_build_path_suffix_tokens(path))
    return Field(
        value,
        tokenize_text(value),
        label,
        _tokenize_label(_extract_path_leaf(path)),
        container_match.group(1) if container_match else None,
    )


def _build_path_suffix_tokens(path: str) -> tuple[Token, ...]:
    """Return a token for each suffix of the path that has two or more segments, because a claim may quote any
    of them.
    """
    segments = re.split(r"\.(?![^\[]*\])", path.lower())
    return tuple(
        Token("name", suffix, suffix)
        for start in range(len(segments) - 1)
        for suffix in (".".join(segments[start:]),)
    )


def _build_prose_field(text: str, *, is_subject: bool = False, is_modal: bool = False) -> Field:
    return Field(text, tokenize_text(text), is_subject=is_subject, is_modal=is_modal)


def _parse_line_as_field(line: str) -> Field:
    match = _PATH_VALUE_PATTERN.match(line)
    return build_path_field(match["path"], match["value"]) if match else _build_prose_field(line.strip())


def _build_subject_fields(source: CitedText) -> tuple[Field, ...]:
    return (_build_prose_field(source.subject, is_subject=True),) if source.subject else ()


def _split_object_into_records(source: CitedText, lines: list[str]) -> Iterator[EvidenceRecord]:
    content_lines = (line for line in lines if not _CONDITION_TYPE_LINE_PATTERN.match(line))
    fields = tuple(_parse_line_as_field(line) for line in (*content_lines, *_iter_omitted_zero_fields(lines)))
    containers: list[str | None] = [*dict.fromkeys(field.container for field in fields if field.container)]
    for container in containers or [None]:
        container_fields = tuple(field for field in fields if field.container in (None, container))
        yield EvidenceRecord(source, (*_build_subject_fields(source), *container_fields))


def _iter_omitted_zero_fields(lines: list[str]) -> Iterator[str]:
    """Yield `status.readyReplicas: 0` if the API omitted that field from the status of a workload
    (omitempty).

    Yield nothing if the lines were truncated.
    """
    paths = {line.partition(":")[0] for line in lines}
    is_complete = not any(_TRUNCATION_PATTERN.search(line) for line in lines)
    if is_complete and "status.observedGeneration" in paths and {"spec.replicas", "status.replicas"} <= paths:
        yield from ["status.readyReplicas: 0"] if "status.readyReplicas" not in paths else []


def _split_row_into_cells(line: str) -> list[str]:
    return [cell.strip() for cell in _CELL_SEPARATOR_PATTERN.split(line.strip().strip("|")) if cell.strip()]


def _slice_row_at_column_offsets(line: str, starts: list[int]) -> list[str]:
    ends = [*starts[1:], len(line)]
    return [line[start:end].strip() for start, end in zip(starts, ends, strict=True)]


def _split_table_into_records(source: CitedText, lines: list[str]) -> Iterator[EvidenceRecord]:
    header_index = next(
        (line_index for line_index, line in enumerate(lines) if len(_split_row_into_cells(line)) > 1), None
    )
    columns: list[str] = _split_row_into_cells(lines[header_index]) if header_index is not None else []
    column_offsets = _find_column_offsets(lines[header_index], columns) if header_index is not None else []
    for line_index, line in enumerate(lines):
        if line_index == header_index or not line.strip("|-+: "):
            continue
        cells = _split_row_into_cells(line)
        if (
            len(cells) != len(columns)
            and header_index is not None
            and line_index > header_index
            and len(cells) > 1
        ):
            cells = _slice_row_at_column_offsets(line, column_offsets)
        if len(cells) != len(columns) or header_index is None or line_index < header_index:
            yield EvidenceRecord(
                source, (*_build_subject_fields(source), _build_prose_field(line.strip())), line_index
            )
            continue
        fields = (
            Field(cell, tokenize_text(cell), _tokenize_label(column), _tokenize_label(column))
            for column, cell in zip(columns, cells, strict=True)
        )
        yield EvidenceRecord(source, (*_build_subject_fields(source), *fields), line_index)


def _find_column_offsets(header: str, columns: list[str]) -> list[int]:
    offsets: list[int] = []
    offset = 0
    for column in columns:
        offset = header.index(column, offset)
        offsets.append(offset)
        offset += len(column)
    return offsets


def _contains_modal_word(text: str) -> bool:
    words = (word.lower() for word in re.findall(r"[A-Za-z]+", text))
    return any(word in lexicon.MODAL_WORDS for word in words)


def _split_lines_into_records(source: CitedText, lines: list[str]) -> Iterator[EvidenceRecord]:
    for line_index, line in enumerate(lines):
        if not line.strip():
            continue
        diff_match = _PATH_VALUE_PATTERN.match(line) if " -> " in line or " → " in line else None
        field = (
            build_path_field(diff_match["path"], diff_match["value"])
            if diff_match
            else _build_prose_field(line.strip(), is_modal=_is_conditional_line(line))
        )
        yield EvidenceRecord(source, (*_build_subject_fields(source), field), line_index)


def _split_events_into_records(source: CitedText, lines: list[str]) -> Iterator[EvidenceRecord]:
    """Yield the records of event lines.

    A repeated event gives two records: its last time with its count, and its first time.
    """
    for line_index, line in enumerate(lines):
        first_seen_match = FIRST_SEEN_PATTERN.search(line)
        if not first_seen_match:
            yield from (
                replace(record, line=line_index) for record in _split_lines_into_records(source, [line])
            )
            continue
        last_seen_line, uncounted_line = (
            FIRST_SEEN_PATTERN.sub("", line),
            EVENT_COUNT_PATTERN.sub(":", FIRST_SEEN_PATTERN.sub("", line), count=1),
        )
        yield EvidenceRecord(
            source, (*_build_subject_fields(source), _build_prose_field(last_seen_line.strip())), line_index
        )
        yield EvidenceRecord(
            source,
            (
                *_build_subject_fields(source),
                _build_prose_field(f"first seen {first_seen_match['at']} {uncounted_line.partition(' ')[2]}"),
            ),
            line_index,
        )


def _is_conditional_line(line: str) -> bool:
    return bool(
        re.search(r"\b(?:if|when|whenever|unless|may|might|should|would|whether)\b", line, re.IGNORECASE)
    )


def _split_document_into_records(source: CitedText, lines: list[str]) -> Iterator[EvidenceRecord]:
    block: list[str] = []
    heading_fields: list[Field] = []
    for raw_line in [*lines, ""]:
        line = _LINE_NUMBER_PATTERN.sub("", raw_line, count=1)
        if line.strip():
            block.append(line)
        elif block:
            fields = (
                tuple(_parse_nested_config_fields(block))
                if _is_config_block(block)
                else _split_paragraph_into_fields(block)
            )
            if all(block_line.lstrip().startswith("#") for block_line in block):
                fields = tuple(replace(field, is_modal=True) for field in fields)
                heading_fields = list(fields)
            yield EvidenceRecord(source, (*_build_subject_fields(source), *heading_fields, *fields))
            block = []


def _is_config_block(block: list[str]) -> bool:
    return sum(
        bool(_CONFIG_ENTRY_PATTERN.match(line) or line.strip() in ("}", "{", "---", "```")) for line in block
    ) * 2 > len(block)


def _split_paragraph_into_fields(block: list[str]) -> tuple[Field, ...]:
    text = "\n".join(block)
    sentences = re.split(r"(?<=[.!?])\s+|\n(?=\s*(?:[-*#]|\d+[.)]))", text)
    return tuple(
        _build_prose_field(
            sentence.strip(),
            is_modal=_contains_modal_word(sentence) or bool(_IMPERATIVE_PATTERN.match(sentence)),
        )
        for sentence in sentences
        if sentence.strip()
    )


def _parse_nested_config_fields(block: list[str]) -> Iterator[Field]:
    parent_keys: list[tuple[int, str]] = []
    for line in block:
        match = _BLOCK_START_PATTERN.match(line) or _CONFIG_ENTRY_PATTERN.match(line)
        if match is None:
            yield _build_prose_field(line.strip())
            continue
        indent = len(match["indent"])
        parent_keys = [parent for parent in parent_keys if parent[0] < indent]
        value = match.groupdict().get("value")
        path = ".".join([*(key for _, key in parent_keys), match["key"].strip()])
        if not value:
            parent_keys.append((indent, match["key"].replace('"', " ").strip()))
        yield build_path_field(path, value) if value else _build_prose_field(line.strip())


@lru_cache(maxsize=64)
def split_source_into_records(source: CitedText) -> tuple[EvidenceRecord, ...]:
    """Return the records of a source, in line order."""
    lines = source.text.splitlines()
    splitter = {
        "object": _split_object_into_records,
        "table": _split_table_into_records,
        "document": _split_document_into_records,
        "event": _split_events_into_records,
    }.get(source.kind, _split_lines_into_records)
    return tuple(splitter(source, lines))


def merge_evidence_records(records: Iterable[EvidenceRecord]) -> EvidenceRecord:
    """Merge the records of several objects into one record, for a clause that names each of the objects."""
    record_list = list(records)
    return EvidenceRecord(
        record_list[0].source, tuple(field for record in record_list for field in record.fields)
    )
