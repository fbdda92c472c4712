"""Parses the Markdown of a runbook into sections and steps."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from interlock.agent.intake.words import parse_word_set, tokenize_text
from interlock.agent.investigation.search import FileLine

_LIST_MARKER_PATTERN = re.compile(r"(?:[-*+]|\d{1,3}[.)])\s+")
_STEP_NUMBER_PATTERN = re.compile(r"(?:Step )?(\d{1,3})[.):]\s+")
_CODE_FENCES = ("```", "~~~")
_REMEDIATION_HEADING_WORDS = parse_word_set(
    "mitigation mitigate remediation resolution resolve solution steps fix recovery procedure"
)


@dataclass(frozen=True)
class RunbookSection:
    """A heading and the lines up to the next heading.

    `heading_path` holds the titles of the parent headings and of this heading.
    """

    heading: FileLine | None
    heading_path: tuple[str, ...]
    lines: tuple[FileLine, ...]

    @property
    def is_remediation(self) -> bool:
        """Whether the section is under a heading such as `Mitigation`."""
        return any(
            not _REMEDIATION_HEADING_WORDS.isdisjoint(tokenize_text(title)) for title in self.heading_path
        )

    @property
    def numbered_title(self) -> str:
        """The outermost heading that starts with a step's number, or ''."""
        return next(filter(_STEP_NUMBER_PATTERN.match, self.heading_path), "")


@dataclass(frozen=True)
class Step:
    """A list item or a paragraph, together with the code that follows it.

    `text` is Markdown without the list marker.
    """

    text: str
    lines: tuple[FileLine, ...]


def split_runbook_sections(lines: Sequence[FileLine]) -> list[RunbookSection]:
    """Split a page into its non-empty sections, and skip its front matter."""
    if lines and lines[0].number == 1 and lines[0].text == "---":
        lines = lines[
            next((index + 1 for index, line in enumerate(lines) if index and line.text == "---"), 0) :
        ]
    sections: list[tuple[FileLine | None, tuple[str, ...], list[FileLine]]] = [(None, (), [])]
    titles_by_level: dict[int, str] = {}
    for line, is_code in _iter_lines_with_code_flag(lines):
        level = len(line.text) - len(line.text.lstrip("#"))
        if level and not is_code:
            titles_by_level = {
                **{depth: title for depth, title in titles_by_level.items() if depth < level},
                level: line.text[level:].strip(),
            }
            sections.append((line, tuple(titles_by_level.values()), []))
        else:
            sections[-1][2].append(line)
    return [
        RunbookSection(heading, titles, tuple(body))
        for heading, titles, body in sections
        if any(line.text.strip() for line in body)
    ]


def join_lines(lines: Sequence[FileLine]) -> str:
    return "\n".join(line.text for line in lines)


def extract_runbook_steps(section: RunbookSection) -> list[Step]:
    """Split a runbook section into its steps."""
    line_groups: list[list[FileLine]] = []
    paragraph_ended = True
    for line, is_code in _iter_lines_with_code_flag(section.lines):
        if not is_code and (not line.text.strip() or line.text.lstrip().startswith("<")):
            paragraph_ended = True
            continue
        starts_step = not is_code and (
            _LIST_MARKER_PATTERN.match(line.text)
            or (paragraph_ended and not line.text.startswith((" ", "\t")))
        )
        if starts_step or not line_groups:
            line_groups.append([])
        line_groups[-1].append(line)
        paragraph_ended = is_code
    return [
        Step(_strip_list_marker("\n".join(line.text.rstrip() for line in group)), tuple(group))
        for group in line_groups
    ]


def split_procedure(sections: Sequence[RunbookSection]) -> tuple[list[str], list[str]]:
    """Return the texts before the author's step 1, and the steps without their numbers.

    Only the next number starts a step. Other text stays in the step above it, with its own numbers.
    """
    numbers_headings = any(read_step_number(section.numbered_title) == 1 for section in sections)
    introduction: list[str] = []
    steps: list[str] = []
    for section in sections:
        heading = f"{section.heading_path[-1]}:\n" if section.heading and sections[1:] else ""
        if numbers_headings and read_step_number(section.numbered_title) == len(steps) + 1:
            steps.append(_STEP_NUMBER_PATTERN.sub("", section.numbered_title, count=1))
            heading = "" if section.heading_path[-1] == section.numbered_title else heading
        previous_number = 0
        for paragraph in extract_runbook_steps(section):
            number = 0 if numbers_headings else read_step_number(paragraph.lines[0].text)
            # Markdown counts on if every item of a list has the number 1.
            if number == len(steps) + 1 or number == previous_number == 1:
                steps.append(heading + paragraph.text)
                previous_number = number
            elif steps:
                steps[-1] += f"\n\n{heading}{join_lines(paragraph.lines)}"
            else:
                introduction.append(heading + join_lines(paragraph.lines))
            heading = ""
    return introduction, steps


def read_step_number(text: str) -> int:
    match = _STEP_NUMBER_PATTERN.match(text)
    return int(match[1]) if match else 0


def drop_blank_and_fence_lines(lines: Sequence[FileLine]) -> list[FileLine]:
    """Return the lines that contain text or code, without blank lines and code fences."""
    return [line for line in lines if line.text.strip() and not line.text.strip().startswith(_CODE_FENCES)]


def _strip_list_marker(text: str) -> str:
    marker = _LIST_MARKER_PATTERN.match(text)
    return text[marker.end() :].replace("\n" + " " * marker.end(), "\n") if marker else text


def _iter_lines_with_code_flag(lines: Sequence[FileLine]) -> Iterator[tuple[FileLine, bool]]:
    """Yield each line with a flag that says whether it is a code fence or is between two fences."""
    in_code_block = False
    for line in lines:
        is_fence = line.text.strip().startswith(_CODE_FENCES)
        yield line, in_code_block or is_fence
        in_code_block ^= is_fence
