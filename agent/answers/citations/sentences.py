"""Splits prose into sentences, each with the evidence that it cites.

Every line is included, even headings and notes, so that formatting cannot hide a statement from the check.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

_CITATION_REGEX = r"[\[(](?:E\d{1,4})(?:\s*[,;]\s*(?:and\s+)?E\d{1,4})*[\])]"
_CITATION_PATTERN = re.compile(_CITATION_REGEX)
_EVIDENCE_ID_PATTERN = re.compile(r"E\d{1,4}")
_SENTENCE_END_PATTERN = re.compile(
    rf"(?P<certain>(?:{_CITATION_REGEX}\s*[.!?][*_]*(?:\s*{_CITATION_REGEX})*|[.!?][*_]*(?:\s*{_CITATION_REGEX})+\.?)[*_]*)(?=\s|$)"
    r"|(?<!\.)[.!?][\"'”’)*_]*(?=\s+\S)"
)
"""Matches the end of a sentence. The group `certain` matches an end that is next to a citation."""
_ABBREVIATION_PATTERN = re.compile(
    r"(?:\b(?:e\.g|i\.e|[ap]\.m|vs|approx|resp|cf|etc|no|yes|incl|max|min)|(?<!\d )\b[A-Za-z])\.$",
    re.IGNORECASE,
)
_LITERAL_PATTERN = re.compile(r"`[^`]*`|\"[^\"]*\"|“[^”]*”")
_EMPHASIS_PATTERN = re.compile(r"(`[^`]*`)|\*\*|(?<![\w*])\*(?=\w)|(?<=[\w.!?:`])\*(?![\w*])")
_LINE_MARKER_PATTERN = re.compile(r"\s*(?:[-*+>•]\s+|\d{1,3}[.)]\s+|>\s*)*(?P<heading>#{1,6}\s+)?")
_STEP_NUMBER_PATTERN = re.compile(r"[*_]{0,2}(?:Step )?(\d\d?)[.)][*_]{0,2} +(?=\S)")
_NOTE_PREFIX_PATTERN = re.compile(r"[*_]{0,2}note(?::[*_]{0,2}|[*_]{1,2}:)\s*", re.IGNORECASE)
_QUOTED_LINE_PATTERN = re.compile(
    rf"^(?:(\S+:\d+):?\s+)?(?:\"(.+)\"|“(.+)”|«(.+)»)\s*(?:{_CITATION_REGEX})?\s*\.?$"
)

Role = Literal["text", "heading", "note"]


@dataclass(frozen=True)
class Sentence:
    """A sentence without citations and emphasis, with its position in the text."""

    start: int
    end: int
    text: str
    cited_ids: tuple[str, ...]
    role: Role = "text"


def split_sentences(text: str) -> list[Sentence]:
    """Split a text into sentences. Step numbers, and fragments without a letter or digit, are dropped.

    A line that begins with `Note:` gets the role "note". A Markdown heading, or a line that ends with a
    colon, gets the role "heading".
    """
    sentences: list[Sentence] = []
    line_start = 0
    lines = text.split("\n")
    markers = [marker for line in lines if (marker := _LINE_MARKER_PATTERN.match(line))]
    steps = [_STEP_NUMBER_PATTERN.match(marker.string, marker.end()) for marker in markers]
    step_numbers = {0, *(int(step[1]) for step in steps if step)}
    for line, marker, step in zip(lines, markers, steps, strict=True):
        offset = marker.end()
        # A bold number that belongs to no sequence may be the answer itself.
        if step and step_numbers & {int(step[1]) - 1, int(step[1]) + 1}:
            offset = step.end()
        if note := _NOTE_PREFIX_PATTERN.match(line, offset):
            offset = note.end()
        body = line[offset:].rstrip()
        role: Role = "text"
        if note:
            role = "note"
        elif marker["heading"] or body.rstrip("*_").endswith(":"):
            role = "heading"
        for start, end in _iter_sentence_spans(body):
            raw_sentence, position = body[start:end], line_start + offset
            plain_text = strip_citations_and_emphasis(raw_sentence)
            if any(character.isalnum() for character in plain_text):
                indent = len(raw_sentence) - len(raw_sentence.lstrip())
                sentences.append(
                    Sentence(
                        position + start + indent,
                        position + end,
                        plain_text,
                        extract_cited_ids(raw_sentence),
                        role,
                    )
                )
        line_start += len(line) + 1
    return sentences


def strip_citations_and_emphasis(text: str) -> str:
    """Return the text as one line, without citations and emphasis. Code spans are kept."""
    plain_text = _EMPHASIS_PATTERN.sub(lambda match: match[1] or "", strip_citations(text))
    return " ".join(plain_text.split())


def extract_cited_ids(text: str) -> tuple[str, ...]:
    """Return the display ids that a text cites, in order and without duplicates."""
    ids = (
        evidence_id
        for citation in _CITATION_PATTERN.findall(text)
        for evidence_id in _EVIDENCE_ID_PATTERN.findall(citation)
    )
    return tuple(dict.fromkeys(ids))


def strip_citations(text: str) -> str:
    """Remove the citation marks from a text, for use where the evidence is not available."""
    return re.sub(rf" *{_CITATION_REGEX}", "", text)


def quote_evidence_line(line: str) -> str:
    """Format a line of evidence as a quotation, with its location in front.

    The quotation uses a kind of quotation mark that the line does not contain. If the line contains all
    kinds, it is returned without marks.
    """
    normalized_line = " ".join(line.split())
    first_word, _, rest = normalized_line.partition(" ")
    location, content = (
        (f"{first_word} ", rest) if rest and re.fullmatch(r"\S+:\d+", first_word) else ("", normalized_line)
    )
    quotation_marks = next(
        (mark_pair for mark_pair in ('""', "“”", "«»") if not set(mark_pair) & set(content)), ""
    )
    return (
        f"{location}{quotation_marks[0]}{content}{quotation_marks[1]}" if quotation_marks else normalized_line
    )


def unquote_evidence_line(text: str) -> str | None:
    """Return the line of evidence that `text` quotes. Return None unless the whole text is such a quotation."""
    match = _QUOTED_LINE_PATTERN.match(text)
    if match is None:
        return None
    return " ".join(part for part in match.groups() if part)


def _iter_sentence_spans(line: str) -> Iterator[tuple[int, int]]:
    start = 0
    if not _QUOTED_LINE_PATTERN.match(line):
        literal_spans = [match.span() for match in _LITERAL_PATTERN.finditer(line)]
        for match in _SENTENCE_END_PATTERN.finditer(line):
            if any(
                literal_start < match.start() and match.end() < literal_end
                for literal_start, literal_end in literal_spans
            ):
                continue
            is_abbreviation = _ABBREVIATION_PATTERN.search(line, max(match.start() - 8, 0), match.start() + 1)
            ends_quotation = match[0][-1] in '"”' and line[match.end() :].lstrip()[:1].islower()
            if match["certain"] or not (is_abbreviation or ends_quotation):
                yield start, match.end()
                start = match.end()
    yield start, len(line)
