"""Finds the values that a piece of HCL, YAML or JSON sets, and ranks them by the words of a question."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from interlock.agent.context.search import FileLine, Piece, holds
from interlock.tools.kubernetes.relevance import stems

_ASSIGNMENT = re.compile(r'(?:- )?"?([\w./-]{1,100})"?\s{0,60}(?:=|:(?= |$))\s{0,60}(.*)')
_BLOCK = re.compile(r'([\w-]{1,60})((?: "[^"]{1,100}"){0,2}) ?\{')
_OPENERS = frozenset({"", "{", "[", "|", ">", "|-", ">-", "({", "[{"})
_ABOUT = frozenset({"description", "type", "sensitive", "apiVersion", "kind", "nullable", "operator"})
"""Keys that describe a block and set nothing."""
_COVERED, _CLOSE = 0.75, 0.8
_KEY, _PARENT, _PLACE, _VALUE = 1.0, 0.8, 0.6, 0.4
"""The weight of a word by where it is found: `_PLACE` is the path of the file, the title and the description."""


@dataclass(frozen=True)
class Assignment:
    """A key and its value. `parents` are the keys and block names around it, outermost first."""

    parents: tuple[str, ...]
    key: str
    value: str
    line: FileLine
    piece: Piece

    @property
    def name(self) -> str:
        """The key as people say it; of a variable's default, the variable."""
        return self.parents[-1] if self.key in ("default", "value", "values") and self.parents else self.key


def assignments_of(piece: Piece) -> Iterator[Assignment]:
    """Yield what a piece sets; indentation tells what a line belongs to."""
    around: list[tuple[int, str]] = []
    for line in piece.lines:
        text = line.text.strip()
        if not text or text.startswith(("#", "//")):
            continue
        depth = len(line.text) - len(line.text.lstrip(" -"))
        around = [entry for entry in around if entry[0] < depth]
        if block := _BLOCK.fullmatch(text):
            around.append((depth, block[2].replace('"', "").strip().replace(" ", ".") or block[1]))
        elif match := _ASSIGNMENT.fullmatch(text):
            key, value = match[1], match[2].partition(" #")[0].strip().rstrip(",")
            if value in _OPENERS:
                around.append((depth, key))
            elif key in ("name", "key") and text.startswith("- "):  # an entry of a list, such as `env`
                around.append((depth - 1, value.strip("\"'")))
            elif key not in _ABOUT:
                yield Assignment(tuple(name for _, name in around), key, value, line, piece)


def best_assignments(words: Sequence[str], pieces: Sequence[Piece]) -> list[Assignment]:
    """Return the assignments that hold a word in their key and most of the words nearby; best first."""
    every = [each for piece in pieces for each in assignments_of(piece)]
    weights = [_weights(each, words) for each in every]
    rarity = [math.log(2 + len(every) / (1 + sum(row[n] > 0 for row in weights))) for n in range(len(words))]
    ranks = {piece: place for place, piece in enumerate(pieces)}
    # A word that no piece holds is mostly a verb of the question; of the others a line has to cover nearly all.
    present = sum(any(row[n] for row in weights) for n in range(len(words)))
    least = max(_COVERED * present, len(words) / 2)
    scored = [
        (
            sum(map(math.prod, zip(row, rarity, strict=True)))
            * _fitness(each, words)
            / (1 + 0.02 * ranks[each.piece]),
            each,
        )
        for each, row in zip(every, weights, strict=True)
        if max(row, default=0) >= _PARENT and sum(map(bool, row)) >= least
    ]
    if not scored:
        return []
    top, first = max(scored, key=lambda pair: pair[0])
    # The same key in another file is mostly the value of another stage.
    namesakes = [
        each
        for each in every
        if each.name == first.name and each.value != first.value and _is_near(each, first)
    ]
    close = [each for score, each in sorted(scored, key=lambda pair: -pair[0]) if score >= _CLOSE * top]
    defaults = [each for each in every if each.key == "default" and f"var.{each.name}" == first.value]
    return list(dict.fromkeys([first, *defaults, *close, *namesakes]))


def _is_near(one: Assignment, other: Assignment) -> bool:
    """Return whether two assignments stand in blocks of the same names, and the one file's name is in the other's path."""
    shared = set(stems(one.piece.path.rpartition("/")[2].partition(".")[0])) & set(stems(other.piece.path))
    return one.parents == other.parents and bool(shared)


def _weights(each: Assignment, words: Sequence[str]) -> list[float]:
    piece = each.piece
    places = (
        (_KEY, each.name),
        (_PARENT, " ".join(each.parents[-2:])),
        (_PLACE, f"{piece.path} {piece.title} {' '.join(each.parents)}"),
        (_VALUE, each.value),
    )
    held = [(weight, frozenset(stems(text))) for weight, text in places]
    return [max((weight for weight, text in held if holds(word, text)), default=0.0) for word in words]


def _fitness(each: Assignment, words: Sequence[str]) -> float:
    """Prefer a literal to a reference, and a key that has few words beside those of the question."""
    is_reference = each.value.startswith(("var.", "local.", "module.", "data.", "dependency.", "${"))
    asked = {stem for word in words for stem in stems(word)}
    extra = sum(stem not in asked for stem in stems(each.name))
    return (0.8 if is_reference else 1.0) / (1 + 0.05 * extra)
