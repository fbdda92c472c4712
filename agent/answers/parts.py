"""Defines the typed parts that follow the summary of an answer: sentences, steps, tables and code.

A model produces the parts, and each surface renders a part according to its type. The `evidence` field of a
part holds the display ids that it cites.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import Annotated, Literal

from pydantic import Field

from interlock.core.strict_model import StrictModel

_BACKTICKS_PATTERN = re.compile(r"`+")


class _Part(StrictModel):
    title: str = ""
    evidence: tuple[str, ...] = ()


class Sentences(_Part):
    """A paragraph, stored as a sequence of sentences."""

    kind: Literal["sentences"] = "sentences"
    sentences: tuple[str, ...]


class Steps(_Part):
    """An ordered list of steps, stored without their numbers."""

    kind: Literal["steps"] = "steps"
    steps: tuple[str, ...]


class Table(_Part):
    """A table with named columns. `omitted` is the number of rows that are not included."""

    kind: Literal["table"] = "table"
    columns: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]
    omitted: int = 0


class Code(_Part):
    """Preformatted text, such as code, a command or log lines."""

    kind: Literal["code"] = "code"
    text: str
    language: str = ""


Part = Annotated[Sentences | Steps | Table | Code, Field(discriminator="kind")]


def redact_answer_part(part: Part, redact: Callable[[str], str]) -> Part:
    """Return a copy of a part with its title and body redacted. Column names are left unchanged.

    A table row is redacted as a whole, because the name in one cell can show that the value in the next is a
    secret.
    """
    match part:
        case Sentences():
            redacted_fields: dict[str, object] = {"sentences": tuple(map(redact, part.sentences))}
        case Steps():
            redacted_fields = {"steps": tuple(map(redact, part.steps))}
        case Table():
            redacted_fields = {"rows": tuple(_redact_table_row(row, redact) for row in part.rows)}
        case Code():
            redacted_fields = {"text": redact(part.text)}
    return part.model_copy(update={"title": redact(part.title), **redacted_fields})


def _redact_table_row(row: tuple[str, ...], redact: Callable[[str], str]) -> tuple[str, ...]:
    row_text = " = ".join(row)
    if (redacted_text := redact(row_text)) == row_text:
        return row
    cells = redacted_text.split(" = ", len(row) - 1)
    return (*cells, *[""] * (len(row) - len(cells)))


def format_part_heading(part: Part) -> str:
    """Return the title of a part followed by its citations, or '' if it has neither."""
    return f"{part.title} [{', '.join(part.evidence)}]".strip() if part.evidence else part.title


def render_part_markdown(part: Part) -> str:
    """Render a part and its heading as Markdown."""
    match part:
        case Sentences():
            body = " ".join(part.sentences)
        case Steps():
            body = "\n".join(_format_numbered_steps(part))
        case Table():
            rows = (part.columns, ("---",) * len(part.columns), *part.rows)
            body = "\n".join(
                "| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |" for row in rows
            )
            body += f"\n\n{part.omitted} more rows" if part.omitted else ""
        case Code():
            fence = "`" * max(
                [3, *(len(backticks) + 1 for backticks in _BACKTICKS_PATTERN.findall(part.text))]
            )
            body = f"{fence}{part.language}\n{part.text}\n{fence}"
    return f"{format_part_heading(part)}\n\n{body}".lstrip("\n")


def render_part_lines(part: Part, max_lines: int | None = None) -> list[str]:
    """Render the body of a part as lines for a fixed-width font.

    If a table or code exceeds `max_lines`, the last line says how much was omitted. Steps and sentences are never
    cut, because they can hold a warning.
    """
    match part:
        case Sentences():
            return list(part.sentences)
        case Steps():
            return "\n".join(_format_numbered_steps(part)).split("\n")
        case Table():
            return _render_aligned_table(part, max_lines)
        case Code():
            lines = part.text.split("\n")
    if max_lines is None or len(lines) <= max_lines:
        return lines
    return [*lines[: max_lines - 1], f"… {len(lines) - max_lines + 1} more lines"]


def _format_numbered_steps(part: Steps) -> list[str]:
    return [f"{number}. " + step.replace("\n", "\n   ") for number, step in enumerate(part.steps, 1)]


def align_rows(rows: Sequence[Sequence[str]]) -> list[str]:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return ["  ".join(map(str.ljust, row, widths, strict=False)).rstrip() for row in rows]


def _render_aligned_table(table: Table, max_lines: int | None) -> list[str]:
    all_rows_fit = max_lines is None or len(table.rows) + 1 + bool(table.omitted) <= max_lines
    rows = table.rows if max_lines is None or all_rows_fit else table.rows[: max(max_lines - 2, 1)]
    # If any column name contains a capital letter, keep the header as written.
    is_lowercase_header = all(column == column.lower() for column in table.columns)
    header = tuple(column.upper() if is_lowercase_header else column for column in table.columns)
    lines = align_rows([header, *rows])
    omitted_count = table.omitted + len(table.rows) - len(rows)
    return [*lines, f"… {omitted_count} more rows"] if omitted_count else lines
