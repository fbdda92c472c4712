"""Reads the sections and steps of a runbook from its Markdown."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from interlock.agent.context.search import FileLine, holds
from interlock.agent.context.words import tokens, word_set
from interlock.tools.kubernetes.relevance import stems

_MARKER = re.compile(r"(?:[-*+]|\d{1,3}[.)])\s+")
_FENCES = ("```", "~~~")
_TO_DO = word_set("mitigation mitigate remediation resolution resolve solution steps fix recovery procedure")


@dataclass(frozen=True)
class Block:
    """A heading and the lines up to the next one. `trail` holds the headings above it, too."""

    heading: FileLine | None
    trail: tuple[str, ...]
    lines: tuple[FileLine, ...]

    @property
    def says_what_to_do(self) -> bool:
        """Whether it stands under a heading such as `Mitigation`."""
        return any(not _TO_DO.isdisjoint(tokens(title)) for title in self.trail)


@dataclass(frozen=True)
class Step:
    """A list item or a paragraph with the code that follows it, as Markdown without the item's marker."""

    text: str
    lines: tuple[FileLine, ...]


def blocks_of(lines: Sequence[FileLine]) -> list[Block]:
    """Return the parts of a page that have text, without its front matter."""
    if lines and lines[0].number == 1 and lines[0].text == "---":
        lines = lines[next((n + 1 for n, line in enumerate(lines) if n and line.text == "---"), 0) :]
    blocks: list[tuple[FileLine | None, tuple[str, ...], list[FileLine]]] = [(None, (), [])]
    trail: dict[int, str] = {}
    for line, is_code in _with_fences(lines):
        level = len(line.text) - len(line.text.lstrip("#"))
        if level and not is_code:
            trail = {
                **{depth: title for depth, title in trail.items() if depth < level},
                level: line.text[level:].strip(),
            }
            blocks.append((line, tuple(trail.values()), []))
        else:
            blocks[-1][2].append(line)
    return [
        Block(heading, titles, tuple(body))
        for heading, titles, body in blocks
        if any(line.text.strip() for line in body)
    ]


def best_block(blocks: Sequence[Block], words: Sequence[str]) -> Block | None:
    """Return the block whose own heading and text hold the words; of equal ones, the first that says what to do."""

    def score(block: Block) -> float:
        heading = frozenset(stems(block.trail[-1])) if len(block.trail) > 1 else frozenset()
        text = frozenset(stem for line in block.lines for stem in stems(line.text))
        return (
            sum(2 * holds(word, heading) + holds(word, text) for word in words) + 2.5 * block.says_what_to_do
        )

    return max(blocks, key=score, default=None)


def steps_of(block: Block) -> list[Step]:
    """Return the steps of a block."""
    groups: list[list[FileLine]] = []
    ended = True
    for line, is_code in _with_fences(block.lines):
        if not is_code and (not line.text.strip() or line.text.lstrip().startswith("<")):
            ended = True
            continue
        starts = not is_code and (
            _MARKER.match(line.text) or (ended and not line.text.startswith((" ", "\t")))
        )
        if starts or not groups:
            groups.append([])
        groups[-1].append(line)
        ended = is_code
    return [
        Step(_without_marker("\n".join(line.text.rstrip() for line in group)), tuple(group))
        for group in groups
    ]


def text_lines(lines: Sequence[FileLine]) -> list[FileLine]:
    """Return the lines that hold text or code: no empty ones, no fences."""
    return [line for line in lines if line.text.strip() and not line.text.strip().startswith(_FENCES)]


def code_lines(lines: Sequence[FileLine]) -> set[FileLine]:
    """Return the lines between fences."""
    return {line for line, is_code in _with_fences(lines) if is_code}


def words_of(line: FileLine) -> str:
    """Return a line without its list marker."""
    return _without_marker(line.text.strip())


def _without_marker(text: str) -> str:
    marker = _MARKER.match(text)
    return text[marker.end() :].replace("\n" + " " * marker.end(), "\n") if marker else text


def _with_fences(lines: Sequence[FileLine]) -> Iterator[tuple[FileLine, bool]]:
    """Yield each line and whether it is a fence or stands between two."""
    inside = False
    for line in lines:
        fence = line.text.strip().startswith(_FENCES)
        yield line, inside or fence
        inside ^= fence
