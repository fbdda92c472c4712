"""Redacts parsed log lines. A redacted line keeps its fields, so that it can be searched and grouped."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import chain, islice

from pydantic import JsonValue

from interlock.core.redaction import Redactor
from interlock.tools.sources.logs.backend import LogLine, format_logfmt_pair
from interlock.tools.sources.logs.neighbours import needs_neighbours

_TAG_NAME_PATTERN = re.compile(r"^[\w.@/-]+:(?!/)")


def redact_line_runs(runs: Sequence[Sequence[LogLine]], redactor: Redactor) -> list[Sequence[LogLine]]:
    """Redact each run of lines as one text, because a secret such as a private key can span several lines.

    A secret that one line reveals is also hidden in the other lines and in the tags.
    """
    raw_runs = runs
    runs = [_redact_bare_messages(run, redactor) for run in raw_runs]
    texts = [run[0].text if len(run) == 1 else "\n".join(line.text for line in run) for run in runs]
    # These only tell the redactor which copies to hide.
    texts += [
        _join_messages(raw_run) for raw_run, run in zip(raw_runs, runs, strict=True) if run is not raw_run
    ]
    label_texts = list_label_texts(chain.from_iterable(runs))
    labels = label_texts[: len(label_texts) // 2]
    spaced_labels = label_texts[len(labels) :]
    redacted_texts = redactor.clean_texts([*texts, *label_texts])
    label_results = iter(redacted_texts[len(texts) :])
    redacted_labels = {
        label: result for label, result in zip(labels, label_results, strict=False) if result != label
    }
    for label, spaced_label, result in zip(labels, spaced_labels, label_results, strict=True):
        if spaced_label not in (result, label):
            redacted_labels[label] = result.replace(": ", ":", 1)
    redacted_runs = [
        run if redacted_text == text else _apply_redacted_rows(run, redacted_text)
        for run, text, redacted_text in zip(runs, texts, redacted_texts, strict=False)
    ]
    if not redacted_labels:
        return redacted_runs
    return [[_replace_labels(line, redacted_labels) for line in run] for run in redacted_runs]


def list_label_texts(lines: Iterable[LogLine]) -> list[str]:
    """List the labels, and then each with a space after its colon, which the redactor reads as a name and its value."""
    origins = {(line.service, line.host, line.tags) for line in lines}
    labels = sorted({label for service, host, tags in origins for label in (service, host, *tags)})
    return [*labels, *(_TAG_NAME_PATTERN.sub(r"\g<0> ", label) for label in labels)]


def replace_line_text(line: LogLine, new_text: str) -> LogLine:
    """Return the line with a changed copy of its `text`. A field whose name is gone joins the message."""
    message = new_text
    fields: list[tuple[str, JsonValue]] = []
    for name, value in reversed([*line.fields.items()]):
        old_pair = f" {format_logfmt_pair(name, value)}"
        if message.endswith(old_pair):
            message = message.removesuffix(old_pair)
            fields.append((name, value))
            continue
        head, separator, value_text = message.rpartition(f" {name}=")
        if not separator:
            break
        message = head
        fields.append((name, _parse_field_value(value_text)))
    # `replace` takes several times as long, and a search can change a million lines.
    return LogLine(
        line.at, line.level, line.service, line.host, message, line.tags, line.path, line.line_no,
        line.source, line.native_id, dict(reversed(fields)), line.trace_row_count,
    )  # fmt: skip


def _redact_bare_messages(run: Sequence[LogLine], redactor: Redactor) -> Sequence[LogLine]:
    """A shipper can add a field to every row of a document. The redactor knows the document only without it."""
    if len(run) == 1 or not any(line.native_id and line.fields and needs_neighbours(line) for line in run):
        return run
    text = _join_messages(run)
    (redacted_text,) = redactor.clean_texts([text])
    if redacted_text == text:
        return run
    bare_lines = _apply_redacted_rows([replace(line, fields={}) for line in run], redacted_text)
    return [replace(bare_line, fields=line.fields) for bare_line, line in zip(bare_lines, run, strict=True)]


def _join_messages(run: Sequence[LogLine]) -> str:
    return "\n".join(line.message for line in run)


def _apply_redacted_rows(run: Sequence[LogLine], redacted_text: str) -> list[LogLine]:
    if len(run) == 1:
        return [replace_line_text(run[0], redacted_text)]
    rows = iter(redacted_text.split("\n"))
    redacted_lines = []
    for line in run:
        old_text = line.text
        new_text = "\n".join(islice(rows, old_text.count("\n") + 1))
        redacted_lines.append(line if new_text == old_text else replace_line_text(line, new_text))
    return redacted_lines


def _parse_field_value(value_text: str) -> JsonValue:
    if not value_text.startswith(('"', "[", "{")):
        return value_text
    try:
        value: JsonValue = json.loads(value_text)
    except ValueError, RecursionError:
        return value_text
    return value


def _replace_labels(line: LogLine, redacted_labels: Mapping[str, str]) -> LogLine:
    if redacted_labels.keys().isdisjoint((line.service, line.host, *line.tags)):
        return line
    return replace(
        line,
        service=redacted_labels.get(line.service, line.service),
        host=redacted_labels.get(line.host, line.host),
        tags=tuple(redacted_labels.get(tag, tag) for tag in line.tags),
    )
