"""Tokenizes claims and evidence in the same way.

The tokens are words, names and quantities, each with a sign that shows negation.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from interlock.agent.builtin.grammar.model import Token
from interlock.agent.citations import lexicon
from interlock.agent.citations.quantities import QUANTITY_PATTERN, parse_quantity

_PHRASE_REPLACEMENTS = tuple(
    (re.compile(pattern, re.IGNORECASE), replacement)
    for pattern, replacement in (
        (r"\bout[ -]of[ -]memory\b|\boom[- ]?kill(?:ed|s|ing)?\b|\boom\b", "OOMKilled"),
        (r"\bcrash[- ]?loop(?:ing|s|ed)?(?:[- ]?back-?off)?\b", "CrashLoopBackOff"),
        (r"\bback(?:ing|ed)?[- ]off\b", "BackOff"),
        (r"\b(?:does not|doesn't|do not|did not|not) exist\b|\bno such\b|\bnot found\b", "missing"),
        (r"\bscal(?:ed?|ing)[- ]up\b", "scaled scaleup"),
        (r"\bscal(?:ed?|ing)[- ]down\b", "scaled scaledown"),
        (r"\btim(?:ed|ing)?e?[ -]out\b|\bdeadline exceeded\b", "timeout"),
        (r"\bno longer\b|\brather than\b|\binstead of\b", "not"),
        (
            r"\bfail(?:ed|s|ing) to\b|\bunable to\b|\bcould(?: not|n't)\b|\bcan(?: not|not|'t)\b",
            "failed cannot",
        ),
        (r"\brul(?:ed|es|ing) out\b|\bexcluded\b", "ruledout"),
        (r"\bexit(?:ed with)?(?: status)?(?: code)\b|\bexit status\b|\bexitcode\b", "exit code"),
        (r"\brolled[ -]back\b|\broll[ -]back\b", "rollback"),
        (r"\b(\w+)n't\b", r"\1 not"),
        (r"(?<=\w)['’]s?\b", ""),
        (r"\bunder (?=(?:\w+[ -])?pressure)", ""),
        (r"\bfail(?:s|ed|ing)? scheduling\b|\bscheduling fail(?:s|ed|ures?)\b", "failed unschedulable"),
        (r"\bat least\b", "least"),
        (r"\bat most\b", "below"),
        (r"\bas well as\b|&", "and"),
    )
)
_ARROW_PATTERN = re.compile(r"\s*(?:->|=>|→|⇒)\s*")
_NAME_PATTERN = re.compile(r"[A-Za-z0-9_](?:[\w./:@\[\]#%*~-]*[\w\]])?")
_BREAK_PATTERN = re.compile(r"[,;:()|!?—–]|\.(?=\s|$)|\s-\s|\n")
_SKIP_PATTERN = re.compile(r"[\s`\"'“”‘’=\[\]{}<>.*_#^/-]|.", re.DOTALL)
_CAMEL_CASE_WORD_PATTERN = re.compile(r"[A-Z]+(?=[A-Z][a-z])|[A-Z]?[a-z]+|[A-Z]+|\d+")
_MAX_NEGATION_SCOPE = 5
# The key of a negation that applies to no word that the check can look up.
DANGLING_NEGATION_KEY = "\x00denial"


def normalize_phrases(text: str) -> str:
    """Replace different spellings of the same phrase with one form, so that texts can be compared."""
    for pattern, replacement in _PHRASE_REPLACEMENTS:
        text = pattern.sub(replacement, text)
    return text


def split_identifier_into_words(name: str) -> list[str]:
    """Split a path or a camelCase name into words."""
    return _CAMEL_CASE_WORD_PATTERN.findall(name)


def is_identifier_like(text: str) -> bool:
    """Return whether a word is written like an identifier and not like prose."""
    stripped_text = text.strip("_./:-")
    has_letters_and_digits = any(character.isdigit() for character in stripped_text) and any(
        character.isalpha() for character in stripped_text
    )
    camel_case_match = re.search(r"[a-z][A-Z]|[A-Z]{2}[a-z]", stripped_text)
    return bool(
        has_letters_and_digits
        or camel_case_match
        or (stripped_text.isupper() and len(stripped_text) > 1)
        or re.search(r"[\w][-_./:@][\w]", stripped_text)
    )


def _split_name_into_signed_keys(text: str) -> tuple[tuple[str, int], ...]:
    signed_keys: list[tuple[str, int]] = []
    sign = 1
    words = [word for word in split_identifier_into_words(text) if not word.isdigit()]
    for word in words if len(words) > 1 else []:
        if word.lower() in ("not", "no"):
            sign = -1
            continue
        key, word_sign, _ = lexicon.look_up_word_concept(word)
        signed_keys.append((key, word_sign * sign))
        sign = -1 if key == "fail" else sign
    return tuple(signed_keys)


def _build_word_or_name_token(text: str) -> Token:
    if text.lower() in lexicon.PREDICATES or not is_identifier_like(text):
        key, sign, is_predicate = lexicon.look_up_word_concept(text)
        return Token("word", text, key, sign, is_predicate)
    lower_text = text.lower()
    if text.isalpha() and lexicon.look_up_word_concept(lower_text)[2]:
        key, sign, _ = lexicon.look_up_word_concept(lower_text)
        return Token("word", text, key, sign, True)
    return Token(
        "name",
        text,
        lower_text,
        1,
        text.isalpha(),
        None,
        _split_name_into_signed_keys(text) if text.isalpha() else (),
    )


def _scan_tokens(text: str) -> Iterator[Token]:
    position = 0
    while position < len(text):
        arrow_match = _ARROW_PATTERN.match(text, position)
        number_match = None if arrow_match else QUANTITY_PATTERN.match(text, position)
        quantity = parse_quantity(number_match) if number_match else None
        if arrow_match:
            yield Token("arrow", arrow_match.group(), "->")
            position = arrow_match.end()
        elif number_match and quantity:
            yield Token("quantity", quantity.text, quantity.text, quantity=quantity)
            position = number_match.end()
        elif break_match := _BREAK_PATTERN.match(text, position):
            yield Token("break", break_match.group(), break_match.group())
            position = break_match.end()
        elif name_match := _NAME_PATTERN.match(text, position):
            yield from _iter_word_or_break_token(name_match.group())
            position = name_match.end()
        else:
            skip_match = _SKIP_PATTERN.match(text, position)
            position = skip_match.end() if skip_match else position + 1


def _iter_word_or_break_token(text: str) -> Iterator[Token]:
    if text.isalpha() and text.lower() in lexicon.CLAUSE_BREAK_WORDS:
        yield Token("break", text, text.lower())
        return
    yield _build_word_or_name_token(text)


def _is_negation_target(token: Token, distance: int) -> bool:
    return token.is_predicate or (distance < 2 and token.kind == "word")


def _apply_negations(tokens: list[Token]) -> list[Token]:
    signed_tokens = list(tokens)
    for position, token in enumerate(tokens):
        if _is_negating_token(token) and not _is_exit_code(tokens, position):
            _negate_tokens_in_scope(signed_tokens, tokens, position)
        elif token.kind == "word" and token.text.lower() == "false":
            _flip_token_signs(signed_tokens, _list_content_positions(tokens, position, step=-1)[:3])
    return signed_tokens


def _is_negating_token(token: Token) -> bool:
    if token.quantity is not None:
        return token.quantity.to_number() == 0
    return token.kind == "word" and token.text.lower() in lexicon.NEGATORS


def _is_exit_code(tokens: list[Token], position: int) -> bool:
    """Return whether the token is the number in `exit code N`.

    The zero in `exit code 0` is not a count, so it negates nothing.
    """
    return tokens[position].quantity is not None and [
        token.text.lower() for token in tokens[max(0, position - 2) : position]
    ] == [
        "exit",
        "code",
    ]


def _negate_tokens_in_scope(signed_tokens: list[Token], tokens: list[Token], position: int) -> None:
    following_positions = _list_content_positions(tokens, position, step=1)
    is_ruled_out = tokens[position].text.lower() == "ruledout"
    if _flip_token_signs(signed_tokens, following_positions, include_kinds=is_ruled_out):
        return
    preceding_predicate_positions = [
        token_position
        for token_position in _list_content_positions(tokens, position, step=-1)
        if tokens[token_position].is_predicate
    ]
    if not _flip_token_signs(
        signed_tokens,
        _list_content_positions(tokens, position, step=-1)
        if is_ruled_out
        else preceding_predicate_positions[:1],
        include_kinds=is_ruled_out,
    ):
        signed_tokens[position] = replace(tokens[position], key=DANGLING_NEGATION_KEY)


def _flip_token_signs(
    signed_tokens: list[Token], positions: list[int], *, include_kinds: bool = False
) -> bool:
    """Apply a negation in place to the tokens at `positions`, and return whether any sign was flipped.

    Predicates and the words in the first two positions are flipped, but object kinds only with
    `include_kinds`. Other content words and names get the sign 0, which means unclear.
    """
    has_negated = False
    for distance, token_position in enumerate(positions):
        token = signed_tokens[token_position]
        if token.kind in ("word", "name") and not lexicon.is_filler_word(token.text):
            is_target = _is_negation_target(token, distance) and (
                include_kinds or token.key not in lexicon.KIND_KEYS
            )
            signed_tokens[token_position] = replace(token, sign=-token.sign if is_target else 0)
            has_negated = has_negated or is_target
    return has_negated


def _list_content_positions(tokens: list[Token], position: int, *, step: int) -> list[int]:
    end = len(tokens) if step > 0 else -1
    positions: list[int] = []
    for token_position in range(position + step, end, step):
        if tokens[token_position].kind in ("break", "arrow") or len(positions) == _MAX_NEGATION_SCOPE:
            break
        if not lexicon.is_filler_word(tokens[token_position].text):
            positions.append(token_position)
    return positions


def tokenize_text(text: str) -> tuple[Token, ...]:
    """Split a text into tokens. The sign of each token shows whether the text negates it."""
    return tuple(_apply_negations(list(_scan_tokens(normalize_phrases(text)))))
