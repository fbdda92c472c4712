"""Finds words or runs of signs, of which every match of an RE2 pattern contains one, so that a search can skip other text.

Guarantee: a text that the pattern matches has one of the words, in some letter case.
Syntax: https://github.com/google/re2/wiki/Syntax
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Callable

_TOKEN_PATTERN = re.compile(
    r"\\[pPx]\{[^}]*\}|\\[pP].|\\x..|\\[0-7]{1,3}|\\."  # an escape
    r"|\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]])*+\]"  # a class
    r"|\(\?[^:)>]*[:)>]"  # flags, or the start of a group with flags or a name
    r"|\{[0-9]+(?:,[0-9]*)?\}|.",
    re.DOTALL,
)
_FLAGS_PATTERN = re.compile(r"\(\?[^:)>]*\)")
_WORD_CHARACTER_PATTERN = re.compile(r"[A-Za-z0-9_]")
_MIN_WORD_LENGTH = 2
_MAX_GROUP_COUNT = 100
_ANCHORS = ("^", "$", r"\A", r"\z", r"\b", r"\B")
_REPEAT_PATTERN = re.compile(r"[*+?]|\{[0-9].*")
_OPTIONAL_PATTERN = re.compile(r"[*?]|\{0")
AtomRun = tuple[tuple[str, str], ...]
"""Consecutive parts of a pattern that each match one sign, with their repeats. None is optional."""
_AtomTest = Callable[[str, str], bool]


def find_required_words(regex: str) -> tuple[str, ...]:
    """Return the words for a valid pattern, or none if a match need not contain any."""
    runs = _find_runs(
        regex, lambda atom, repeat: not repeat and bool(_WORD_CHARACTER_PATTERN.fullmatch(atom))
    )
    if _measure_shortest_run(runs) < _MIN_WORD_LENGTH:
        return ()
    return tuple("".join(atom for atom, _ in run) for run in runs)


def find_required_runs(regex: str, accepts_atom: Callable[[str], bool]) -> tuple[AtomRun, ...]:
    """Return runs of accepted atoms, of which every match of a valid pattern has one."""
    return _find_runs(regex, lambda atom, _: accepts_atom(atom))


def _find_runs(regex: str, accepts_atom: _AtomTest) -> tuple[AtomRun, ...]:
    if "\\Q" in regex or regex.count("(") > _MAX_GROUP_COUNT:
        return ()
    tokens = deque(token for token in _TOKEN_PATTERN.findall(regex) if not _FLAGS_PATTERN.fullmatch(token))
    return _read_alternatives(tokens, accepts_atom)


def _read_alternatives(tokens: deque[str], accepts_atom: _AtomTest) -> tuple[AtomRun, ...]:
    """Consume the tokens up to the end of the current group."""
    runs_by_branch = [_read_branch(tokens, accepts_atom)]
    while tokens and tokens.popleft() == "|":
        runs_by_branch.append(_read_branch(tokens, accepts_atom))
    if not all(runs_by_branch):
        return ()
    return tuple(dict.fromkeys(run for runs in runs_by_branch for run in runs))


def _read_branch(tokens: deque[str], accepts_atom: _AtomTest) -> tuple[AtomRun, ...]:
    """Return the most selective of the sets of runs that one alternative requires."""
    run_sets: list[tuple[AtomRun, ...]] = [()]
    run: list[tuple[str, str]] = []
    while tokens and tokens[0] not in ("|", ")"):
        token = tokens.popleft()
        is_group = token.startswith("(")
        group_runs = _read_alternatives(tokens, accepts_atom) if is_group else ()
        repeats = []
        while tokens and _REPEAT_PATTERN.fullmatch(tokens[0]):
            repeats.append(tokens.popleft())
        repeat = "".join(repeats)
        is_required = len(repeats) < 2 and not _OPTIONAL_PATTERN.match(repeat)
        if is_required and not is_group and token not in _ANCHORS and accepts_atom(token, repeat):
            run.append((token, repeat))
            continue
        run_sets += [(tuple(run),), () if repeat else group_runs]
        run = []
    run_sets.append((tuple(run),))
    return max(run_sets, key=_measure_shortest_run)


def _measure_shortest_run(runs: tuple[AtomRun, ...]) -> int:
    return min(map(len, runs), default=0)
