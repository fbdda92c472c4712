"""Quotes unchanged text beside a change, without its values.

Threat: a command line or a configuration file holds a secret that no redaction rule knows. Mechanism: text is left
out unless it is a match, a key, a flag or an absolute path that leads to the match, or a word of a fixed list.
Guarantee: what is shown does not depend on recognising a secret.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import groupby

from interlock.core.assessment.size_settings import is_whole_flag

_GAP = "…"
_EFFECT_WORDS = frozenset(
    (
        "all",
        "allow",
        "backup",
        "delete",
        "deny",
        "destroy",
        "drop",
        "kill",
        "prune",
        "purge",
        "rm",
        "truncate",
    )
)
"""They say what a command or rule does with the match."""
_LEAD_PATTERN = re.compile(
    r"""["']?(?:-{0,2}[A-Za-z][\w./-]{0,60}=){0,2}["']?(?:/[\w./-]{0,120})?(?:\$[{(]?)?"""
)
"""What may stand before a match in its word: keys, an absolute path, and the start of an expansion."""
_LONG_FLAG_PATTERN = re.compile(r"--[A-Za-z][\w.-]{0,60}=")
_EXPANSION_STARTS = ("${", "$(", "$")
_CLOSING_CHARACTERS = "})\"';"
_KEY_PATTERN = re.compile(r'(?:- )?"?[A-Za-z_][\w.-]{0,60}"?(?: {0,40}=(?= {0,40}[^= ])|:(?= |$))')
_STRUCTURE_PATTERN = re.compile(r"\[[\w.-]{1,60}\]|[a-z_]{1,40}(?: /[\w./-]{0,120})? \{|[\]{}),;]{1,4}")
"""The heading of a section, or the start or end of a block."""


def has_mention(text: str, term: str) -> bool:
    """Return whether the text has the term as a whole word."""
    return _find_mention(text, term) is not None


def quote_mentions(text: str, term: str) -> str:
    """Quote the uses of a term in the first line that has one. `…` stands for the rest of that line."""
    line = next((line.strip() for line in text.splitlines() if has_mention(line, term)), "")
    if not line or len(term.split()) > 1:
        return term if line == term else f"{_GAP} {term} {_GAP}"
    key = _find_key(line)
    if not line.startswith(f"{key} ") or has_mention(key, term):
        key = ""
    words = line.removeprefix(key).split()
    quotes = [key] if key else []
    for word, next_word in zip(words, [*words[1:], ""], strict=False):
        if mention := _find_mention(word, term):
            quotes.append(_quote_lead(word[: mention.start()]) + term + _quote_tail(word[mention.end() :]))
        elif is_whole_flag(word) and has_mention(next_word, term):
            quotes.append(word)
        else:
            quotes.append(_quote_effect_word(word))
    return join_quotes(quotes, separator=" ")


def outline_line(line: str) -> str:
    """Return the key or the structure of a line of configuration, without its value."""
    line = line.strip()
    if _STRUCTURE_PATTERN.fullmatch(line):
        return line
    if key := _find_key(line):
        return key if key == line else f"{key} {_GAP}"
    outline = join_quotes(map(_quote_effect_word, line.split()), separator=" ")
    return f"{outline} {{" if line.endswith("{") else outline


def join_quotes(quotes: Iterable[str], *, separator: str) -> str:
    """Join quotes, with one `…` for each run of omissions."""
    parts: list[str] = []
    for quote, repetitions in groupby(quotes):
        parts += [quote] if quote == _GAP else list(repetitions)
    return separator.join(parts)


def _find_mention(text: str, term: str) -> re.Match[str] | None:
    if term not in text:
        return None
    name = re.escape(term)
    # A hyphen continues a Kubernetes name, but not a shell variable, as in `${NAME-default}`.
    return re.search(rf"(?<![\w.-]){name}(?![\w-]|\.\w|://)|(?:(?<=\$)|(?<=\$\{{)){name}(?!\w)", text)


def _find_key(line: str) -> str:
    key = _KEY_PATTERN.match(line)
    return key[0] if key else ""


def _quote_lead(lead: str) -> str:
    if _LEAD_PATTERN.fullmatch(lead):
        return lead
    flag = _LONG_FLAG_PATTERN.match(lead)
    expansion_start = next(filter(lead.endswith, _EXPANSION_STARTS), "")
    return f"{flag[0] if flag else ''}{_GAP}{expansion_start}"


def _quote_tail(tail: str) -> str:
    content = tail.rstrip(_CLOSING_CHARACTERS)
    if not content:
        return tail
    operator = next(filter(content.startswith, (":-", "-", "}")), "")
    return operator + _GAP + tail.removeprefix(content)


def _quote_effect_word(word: str) -> str:
    return word if word.strip("-;").lower() in _EFFECT_WORDS else _GAP
