"""Reads the words of a command whose program is unknown: whether they are a command at all, and what they suggest."""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.llm.commands.effects.model import Effect, Judgement, quote_name
from interlock.agent.llm.commands.effects.programs import VERB_PATTERN_BY_EFFECT, is_rehearsal

_DESTRUCTIVE_VERB_PATTERN = re.compile(
    rf"{VERB_PATTERN_BY_EFFECT[Effect.DESTROYS]}|(?:drop|flush)(?:all|db)|reset|nuke|teardown|expunge|unlink|shred|rmtree|rmdir"
)
_READING_VERB_PATTERN = re.compile(rf"{VERB_PATTERN_BY_EFFECT[Effect.READS]}|validate|plan|tests?|no")
_WORD_PART_PATTERN = re.compile(r"[A-Z]?[a-z]+|[A-Z]+")
_NOUN_VERBS = frozenset({"reset", "drop", "flush"})
_TASK_RUNNERS = frozenset({"make", "just", "task", "npm", "npx", "yarn", "python", "bundle", "rake", "rails"})
_HARMLESS_FLAGS = ("--rm", "--cap-drop")
_HELP_WORDS = frozenset({"help", "man", "tldr"})
_PROGRAM_PATTERN = re.compile(r"[a-z][\w./-]*|\$\{?\w+\}?")
_PROSE_OPENING_PATTERN = re.compile(r"[a-z]{2,}(?:ed|ing)|\w+:|error|warn|info|debug|fatal|resource|on")
_PROSE_WORDS = frozenset(
    {"the", "an", "to", "of", "is", "are", "was", "were", "not", "cannot", "will", "must", "and", "or", "with"}
    | {"then", "never", "before", "after", "for", "by", "=", "{"}
)  # fmt: skip


def is_destructive_verb(word: str) -> bool:
    return _DESTRUCTIVE_VERB_PATTERN.fullmatch(word.lower()) is not None


def could_be_command(words: Sequence[str]) -> bool:
    """Tell `make destroy` from a log line, a setting or a phrase, in code that names no language."""
    return (
        bool(_PROGRAM_PATTERN.fullmatch(words[0]))
        and not is_destructive_verb(words[0])
        and not _PROSE_OPENING_PATTERN.fullmatch(words[0])
        and _PROSE_WORDS.isdisjoint(words)
    )


def select_plain_verbs(words: Sequence[str]) -> list[str]:
    """Drop the words that are more often names or nouns, as in `job purge-cache` or `connection reset`."""
    if words[0] in _TASK_RUNNERS:
        return list(words)
    return [word for word in words[1:] if word.isalpha() and word.islower() and word not in _NOUN_VERBS]


def judge_unknown_code(code: str, name: str) -> Judgement:
    """Judge code that no rule covers: a possible loss if it has a destructive verb, or else unknown."""
    for part in _WORD_PART_PATTERN.findall(code):
        if is_destructive_verb(part):
            return _build_possible_loss(part)
    return Judgement(Effect.UNKNOWN, name)


def _build_possible_loss(verb: str) -> Judgement:
    consequence = f"may delete data: it says {quote_name(verb)}, and its effect was not checked"
    return Judgement(Effect.MAY_DESTROY, consequence)


def judge_by_destructive_verb(words: Sequence[str]) -> list[Judgement]:
    """Return a possible loss if a word, or a part of one as in `db:drop`, is a destructive verb.

    A part does not count after a verb that reads, because it then belongs to a name: `describe purge-job`.
    """
    if not words or is_rehearsal(words[0], words[1:]) or _HELP_WORDS.intersection(words[:2]):
        return []
    is_reading = False
    for word in words:
        if " " in word or word.partition("=")[0] in _HARMLESS_FLAGS:
            continue
        file_name = word.rstrip("/").rpartition("/")[2]
        for part in _WORD_PART_PATTERN.findall(file_name):
            if is_destructive_verb(part) and (part == word or not is_reading):
                return [_build_possible_loss(part)]
            is_reading = is_reading or bool(_READING_VERB_PATTERN.fullmatch(part))
    return []
