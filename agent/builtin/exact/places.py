"""First parsing pass: finds the names, namespaces, nodes, labels, images and times in a question.

Each is recognised by the words next to it.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field

from interlock.agent.builtin.exact import lexicon as words

_TOKEN_PATTERN = re.compile(r"[a-z0-9](?:[\w./:=-]*[a-z0-9_])?")
_VERSION_PATTERN = re.compile(r"v?\d+(?:\.\d+)+\S*")
_NAME_LIKE_PATTERN = re.compile(r"(?=.*[a-z])[a-z0-9.]+(?:-[a-z0-9.]+)+|[a-z]+\d+")
_ARTICLES = ("the", "a", "an", "my", "our", "this", "that")


@dataclass
class TokenizedQuestion:
    """The words of a question and the values that have been parsed from them so far.

    `is_name_uncertain` is true if the name looks like an ordinary word.
    """

    tokens: list[str]
    parsed_indexes: set[int] = field(default_factory=set)
    namespace: str = ""
    node: str = ""
    labels: list[str] = field(default_factory=list)
    minutes: int | None = None
    older: bool = False
    named_kind: str = ""
    name: str = ""
    is_name_uncertain: bool = False
    image: str = ""
    version: str = ""

    def has_any_word(self, candidates: frozenset[str] | set[str]) -> bool:
        """Return whether the question contains any of these words."""
        return any(token in candidates for token in self.tokens)

    def mark_words_parsed(self, *indexes: int) -> None:
        """Mark the words at these indexes as parsed."""
        self.parsed_indexes.update(indexes)

    def get_word_at(self, index: int) -> str:
        """Return the word at an index, or '' if the index is out of range."""
        return self.tokens[index] if 0 <= index < len(self.tokens) else ""

    def get_previous_word(self, index: int) -> str:
        """Return the word before an index, skipping articles."""
        index -= 1
        while self.get_word_at(index) in _ARTICLES:
            index -= 1
        return self.get_word_at(index)

    def list_unparsed_words(self) -> list[tuple[int, str]]:
        """Return the index and text of each word that is not parsed yet."""
        return [(index, token) for index, token in enumerate(self.tokens) if index not in self.parsed_indexes]

    def list_requested_kinds(self) -> list[str]:
        """Return the resource kinds that the question asks for.

        A kind next to a name is excluded. A kind to group by is excluded unless there is no other kind.
        """
        kind_indexes = [
            index
            for index, token in self.list_unparsed_words()
            if token in words.KINDS and not self._is_all_namespaces_phrase(index)
        ]
        ungrouped_indexes = [
            index for index in kind_indexes if self.get_previous_word(index) not in words.GROUPING_WORDS
        ]
        return list(
            dict.fromkeys(words.KINDS[self.tokens[index]] for index in ungrouped_indexes or kind_indexes)
        )

    def _is_all_namespaces_phrase(self, index: int) -> bool:
        """Return whether the word is part of a phrase such as `across all namespaces`, which asks for no
        kind.
        """
        quantifiers = ("all", "any", "every")
        return (
            words.KINDS[self.tokens[index]] == "namespaces"
            and self.get_word_at(index - 1) in quantifiers
            and index > 2
        )


def parse_question_entities(text: str) -> TokenizedQuestion | None:
    """Parse the names, locations, labels, images and times in a question.

    Return None if the text is not a question, refers to an earlier message, or has a word that cannot be
    classified.
    """
    question = TokenizedQuestion(_TOKEN_PATTERN.findall(words.normalize_spellings(text)))
    if not _is_question(question) or _has_unresolved_pronoun(question):
        return None
    for extract_step in (
        _extract_labels,
        _extract_time_window,
        _extract_namespace,
        _extract_name_next_to_kind,
        _extract_image_and_version,
        _extract_node_name,
    ):
        extract_step(question)
    return question if _take_leftover_word_as_name(question) else None


def speaks_of_change(text: str) -> bool:
    """Return whether any word of the text is about changes. A mention of a time is not enough."""
    return not words.CHANGE_TOPIC_WORDS.isdisjoint(_TOKEN_PATTERN.findall(words.normalize_spellings(text)))


def is_known_word(word: str) -> bool:
    """Return whether a word has a meaning of its own.

    Such a word counts as a name only in a position that requires a name.
    """
    return word in words.KNOWN_WORDS or word.isdigit()


def _is_question(question: TokenizedQuestion) -> bool:
    """Return whether the text is a question and not a request for an action.

    After any polite words, it must start with a question word or a kind, and must contain no modal verb such
    as `can`, `should` or `will`.
    """
    remaining_tokens = list(question.tokens)
    while remaining_tokens and remaining_tokens[0] in words.POLITE_WORDS:
        remaining_tokens.pop(0)
    first_word = remaining_tokens[0] if remaining_tokens else ""
    return (first_word in words.QUESTION_START_WORDS or first_word in words.KINDS) and not set(
        remaining_tokens
    ) & words.MODAL_VERBS


def _has_unresolved_pronoun(question: TokenizedQuestion) -> bool:
    """Return whether a pronoun such as `it` comes before any word that it could refer to."""
    pronoun_index = next(
        (index for index, token in enumerate(question.tokens) if token in words.PRONOUNS), None
    )
    return pronoun_index is not None and all(
        is_known_word(earlier_token) and earlier_token not in words.KINDS
        for earlier_token in question.tokens[:pronoun_index]
    )


def _extract_labels(question: TokenizedQuestion) -> None:
    for index, token in enumerate(question.tokens):
        if "=" in token:
            question.labels.append(token)
            question.mark_words_parsed(index)


def _extract_time_window(question: TokenizedQuestion) -> None:
    """Extract a time window such as `the last 30 minutes`, `2h ago` or `older than 3 days`."""
    for index, token in enumerate(question.tokens):
        compact_match = re.fullmatch(r"(\d+)([a-z]+)", token)
        unit_minutes = words.MINUTES_BY_UNIT.get(compact_match[2] if compact_match else token)
        if unit_minutes is None:
            continue
        previous_word = question.get_word_at(index - 1)
        has_separate_number = previous_word.isdigit() and not compact_match
        start = index - 2 if has_separate_number else index - 1
        window_words = {
            question.get_word_at(start),
            question.get_word_at(index + 1),
        } & words.TIME_WINDOW_WORDS
        if window_words:
            if compact_match:
                unit_count = int(compact_match[1])
            elif has_separate_number:
                unit_count = int(previous_word)
            else:
                unit_count = 1
            question.minutes = unit_count * unit_minutes
            question.older = (
                question.get_word_at(start - 1) in ("older", "more", "over")
                if "than" in window_words
                else False
            )
            question.mark_words_parsed(
                index,
                *([index - 1] if has_separate_number else []),
                *(
                    neighbor_index
                    for neighbor_index in (start, index + 1)
                    if question.get_word_at(neighbor_index) in window_words
                ),
            )


def _extract_namespace(question: TokenizedQuestion) -> None:
    for index, token in question.list_unparsed_words():
        if token.count("/") == 1 and not _is_image_reference(token):
            question.namespace, question.name = token.split("/")
            question.mark_words_parsed(index)
        elif token in ("namespace", "ns"):
            is_grouping = question.get_previous_word(index) in words.GROUPING_WORDS
            name_index = next(
                (
                    neighbor_index
                    for neighbor_index in (index + 1, index - 1)
                    if not is_grouping and _can_word_be_name(question, neighbor_index)
                ),
                None,
            )
            if name_index is not None:
                question.namespace = question.get_word_at(name_index)
                question.mark_words_parsed(index, name_index)
        elif token in ("in", "from", "inside", "within") and not question.namespace:
            name_index = index + 2 if question.get_word_at(index + 1) in _ARTICLES else index + 1
            if (
                _can_word_be_name(question, name_index)
                and question.get_word_at(name_index + 1) not in words.KINDS
            ):
                question.namespace = question.get_word_at(name_index)
                question.mark_words_parsed(name_index)


def _can_word_be_name(question: TokenizedQuestion, index: int) -> bool:
    word = question.get_word_at(index)
    return (
        bool(word) and index not in question.parsed_indexes and (not is_known_word(word) or word == "default")
    )


def _extract_name_next_to_kind(question: TokenizedQuestion) -> None:
    """Extract a name that is next to its kind, as in `deployment X` or `X cronjob`."""
    for index, token in question.list_unparsed_words():
        if words.KINDS.get(token, "namespaces") == "namespaces" or question.name:
            continue
        next_index = index + 2 if question.get_word_at(index + 1) in ("named", "called") else index + 1
        for name_index in (next_index, *([index - 1] if token in words.SINGULAR_KIND_WORDS else [])):
            word = question.get_word_at(name_index)
            is_candidate = (
                name_index >= 0
                and word
                and name_index not in question.parsed_indexes
                and not is_known_word(word)
            )
            if is_candidate and not _is_image_reference(word) and not _VERSION_PATTERN.fullmatch(word):
                question.name, question.named_kind = word, words.KINDS[token]
                question.mark_words_parsed(index, name_index)
                break


def _extract_image_and_version(question: TokenizedQuestion) -> None:
    for index, token in question.list_unparsed_words():
        if _VERSION_PATTERN.fullmatch(token):
            question.version = token
            question.mark_words_parsed(index)
        elif _is_image_reference(token) or _is_image_name_by_context(question, index, token):
            question.image = token
            question.mark_words_parsed(index)


def _is_image_name_by_context(question: TokenizedQuestion, index: int, token: str) -> bool:
    """Return whether the words around a token show that the token names an image.

    Examples: `use the redis image`, `use image redis`, `deployments run nginx`.
    """
    if is_known_word(token) or not question.has_any_word(words.USE_WORDS | words.RUN_WORDS):
        return False
    asks_which_image = question.get_previous_word(index - 1) in ("what", "which")
    if "image" in (question.get_word_at(index + 1), question.get_word_at(index - 1)) and not (
        question.get_word_at(index - 1) == "image" and asks_which_image
    ):
        return True
    follows_use_verb = question.get_previous_word(
        index
    ) in words.USE_WORDS | words.RUN_WORDS and not _NAME_LIKE_PATTERN.fullmatch(token)
    return (
        follows_use_verb
        and bool(set(question.list_requested_kinds()) & words.ROLLOUT_KINDS)
        and not question.named_kind
    )


def _is_image_reference(token: str) -> bool:
    return bool(re.fullmatch(r"[\w.-]+(?:/[\w.-]+)*:[\w.-]+", token)) or token.count("/") > 1


def _extract_node_name(question: TokenizedQuestion) -> None:
    """Extract the node from a phrase such as `on worker-3`.

    A named node also becomes the location if the question asks for other objects.
    """
    if question.named_kind == "nodes" and (
        question.list_requested_kinds()
        or ("on" in question.tokens and question.has_any_word(words.RUN_WORDS | words.PLACEMENT_WORDS))
    ):
        question.node, question.name, question.named_kind = question.name, "", ""
    for index, token in enumerate(question.tokens):
        name_index = index + 2 if question.get_word_at(index + 1) in (*_ARTICLES, "node") else index + 1
        if token == "on" and _can_word_be_name(question, name_index):  # noqa: S105 - a word, no password
            question.node = question.get_word_at(name_index)
            question.mark_words_parsed(name_index)


def _take_leftover_word_as_name(question: TokenizedQuestion) -> bool:
    """Use the one remaining unknown word as the object name, and return whether no unknown word is left.

    Return False if several unknown words remain, or if the word is in a position where no name fits.
    """
    unknown_indexes = [index for index, token in question.list_unparsed_words() if not is_known_word(token)]
    if not unknown_indexes:
        return True
    if len(unknown_indexes) > 1 or question.name:
        return False
    name_index = unknown_indexes[0]
    question.is_name_uncertain = not _NAME_LIKE_PATTERN.fullmatch(question.tokens[name_index])
    previous_word = question.get_previous_word(name_index)
    follows_opening_verb = previous_word in ("is", "was", "has") and question.tokens[0] == previous_word
    if (
        question.is_name_uncertain
        and previous_word not in words.WORDS_BEFORE_NAME
        and not follows_opening_verb
    ):
        return False
    question.name = question.tokens[name_index]
    question.mark_words_parsed(name_index)
    return True
