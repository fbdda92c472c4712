"""Lets tool calls use the personal data that the asker typed, while the model sees only its markers.

Threat: a search for a marker finds nothing, which reads as good news. Or a search confirms a guessed secret,
or its result repeats a typed value in a form that the redactor does not recognise.

Mechanism: a marker in an argument becomes the value that the asker typed, and the result gets the marker back.
A call that cannot look for a value is refused.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from functools import partial
from textwrap import wrap
from urllib.parse import quote, unquote

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.redaction import Redactor
from interlock.core.redaction.marker_numbers import (
    PERSONAL_KINDS,
    PERSONAL_MARKER_PATTERN,
    normalize_personal_value,
)
from interlock.core.redaction.markers import MARKER_TEXT_PATTERN
from interlock.core.redaction.rules.payment import find_card_numbers
from interlock.core.text.untrusted import Untrusted
from interlock.tools.argument_uses import ArgumentUse

HIDDEN_SIGN = "\ufffc"
_EXACT_SEARCH_USES = ("text", "regex", "filter", "redacted")
_REGEX_SIGN_PATTERN = re.compile(r"[\\*\[(|]")
_ESCAPED_ADDRESS_SIGN_PATTERN = re.compile(r"\\([.+@-])|\[([.+@ A-Za-z])\]")
_REGEX_OPERAND_PATTERN = re.compile(r"""~ *(?:"(?:[^"\\]|\\.)*"|`[^`]*`|'[^']*')""")
"""The string after a regular expression's operator in LogQL, LogsQL and PromQL."""
_SECRET_HINT = "search for its name, or for other text on the same line"  # noqa: S105 - advice
_RECORDING_LIMIT = "a recording made by Interlock holds no e-mail address or IBAN, so none can be found in it"


class HiddenValues:
    """The values behind markers, as far as the asker of one question may use them."""

    def __init__(
        self,
        redactor: Redactor,
        find_typed_value: Callable[[str], str | None] = lambda _marker: None,
        *,
        reads_recording: bool = False,
    ) -> None:
        self.redactor = redactor
        self._find_stored_value = find_typed_value
        self._reads_recording = reads_recording
        self._typed_values: dict[str, str] = {}
        self._markers_by_spelling: dict[str, str] = {}

    @property
    def has_used_typed_value(self) -> bool:
        """Whether a call has been given a value that only this asker typed."""
        return bool(self._markers_by_spelling)

    def add_typed_text(self, text: str) -> dict[str, str]:
        """Note the personal values that the asker typed. Return them by marker, with one spelling a line."""
        spellings_by_marker: dict[str, dict[str, None]] = {}
        for marker, value in self.redactor.iter_personal_values(text):
            spelling = unquote(value) if "%40" in value else value
            spellings_by_marker.setdefault(marker, {})[spelling] = None
        values_by_marker = {marker: "\n".join(spellings) for marker, spellings in spellings_by_marker.items()}
        self._typed_values.update(values_by_marker)
        return values_by_marker

    def list_typed_spellings(self, marker: str) -> list[str]:
        """Return how the asker last typed the value, if they did. From then on, `conceal_text` hides it."""
        if not PERSONAL_MARKER_PATTERN.fullmatch(marker):
            return []
        spellings = (self._typed_values.get(marker) or self._find_stored_value(marker) or "").splitlines()
        for spelling in spellings:
            self._markers_by_spelling[spelling.lower()] = marker
        return spellings

    def mark_personal_values(self, text: str) -> str:
        """Replace e-mail addresses and IBANs by their markers, and leave all other text."""
        for span, value in reversed(list(self.redactor.locate_personal_values(text))):
            text = text[: span.start] + self.redactor.build_marker(span.kind, value) + text[span.end :]
        return text

    def list_spellings(self, pattern: str, *, is_regex: bool = False) -> list[str]:
        """List a search text with its personal values as markers and as themselves. Redacted text can have either."""
        plain_pattern = _unescape_address_signs(pattern) if is_regex else pattern
        marked_pattern = self.mark_personal_values(plain_pattern)
        spellings = [pattern, self._insert_typed_values(pattern, is_regex=is_regex)]
        if marked_pattern != plain_pattern:
            spellings.append(marked_pattern)
        return list(dict.fromkeys(spellings))

    def list_source_spellings(self, text: str) -> list[str]:
        """List a search text as logs write it: an address also as in a URL, an IBAN with and without spaces."""
        plain_text = other_text = json_text = text
        for marker, value in self.redactor.iter_personal_values(text):
            plain_value = normalize_personal_value(value)
            other_value = quote(plain_value) if "@" in plain_value else " ".join(wrap(plain_value, 4))
            plain_text = plain_text.replace(value, plain_value)
            json_text = json_text.replace(value, json.dumps(plain_value)[1:-1])
            other_text = other_text.replace(value, other_value)
            self._markers_by_spelling[other_value.lower()] = marker
            self._markers_by_spelling[plain_value.lower()] = marker
        return list(
            {spelling.lower(): spelling for spelling in (text, plain_text, other_text, json_text)}.values()
        )

    def build_marker_mask(self, *search_texts: str) -> Callable[[str], str]:
        """Return a function that prepares redacted text for a search by these texts or regular expressions.

        An address in them takes its marker's place, in their spelling. Any other marker becomes `HIDDEN_SIGN`, so that
        its own letters and digits match nothing. What it shows of a card or of a connection string stays.
        """
        known_values: dict[str, str] = {}
        for search_text in filter(None, search_texts):
            for marker, value in self.redactor.iter_personal_values(_unescape_address_signs(search_text)):
                known_values.setdefault(marker, value)

        def mask_marker(marker: re.Match[str]) -> str:
            if marker[0] in known_values:
                return omit_visible_host(known_values[marker[0]], marker)
            label, _, address = marker[0][1:-1].partition(" ")
            if label.startswith("card:"):
                return HIDDEN_SIGN + label.partition("#")[0][-4:] + HIDDEN_SIGN
            shown_target = address.partition(" ")[2]
            return f"{HIDDEN_SIGN}{shown_target}{HIDDEN_SIGN}" if shown_target else HIDDEN_SIGN

        return lambda text: MARKER_TEXT_PATTERN.sub(mask_marker, text) if "<" in text else text

    def expand_regex(self, pattern: str) -> str:
        """Return a regular expression that matches all spellings of `pattern`."""
        spellings = self.list_spellings(pattern, is_regex=True)
        return pattern if len(spellings) == 1 else "|".join(f"(?:{spelling})" for spelling in spellings)

    def resolve_argument(self, argument: JsonValue, use: ArgumentUse) -> JsonValue:
        """Return an argument as its tool needs it. Raises BadInput if the tool cannot look for a value in it."""
        if use == "unchanged":
            return argument
        return _map_strings(argument, partial(self._resolve_text, use=use))

    def iter_search_limits(self, redacted_argument: JsonValue, use: ArgumentUse) -> Iterator[str]:
        has_personal_value = PERSONAL_MARKER_PATTERN.search(str(redacted_argument))
        if self._reads_recording and has_personal_value and use in ("value", "text", "regex", "filter"):
            yield _RECORDING_LIMIT

    def conceal_text(self, redacted_text: str) -> str:
        """Put the markers back where redaction left a value that a tool was given."""
        for spelling in sorted(self._markers_by_spelling, key=len, reverse=True):
            marker = self._markers_by_spelling[spelling]
            redacted_text = re.sub(re.escape(spelling), marker, redacted_text, flags=re.IGNORECASE)
        return redacted_text

    def conceal_value(self, redacted_value: JsonValue) -> JsonValue:
        return (
            _map_strings(redacted_value, self.conceal_text) if self._markers_by_spelling else redacted_value
        )

    def _resolve_text(self, text: str, use: ArgumentUse) -> str:
        if use == "words":
            return self.mark_personal_values(text)
        is_card_name = use == "value" and self._has_card_number(text)
        if is_card_name or (use in _EXACT_SEARCH_USES and self._has_secret(text)):
            raise BadInput("a secret or a card number cannot be searched for", hint=_SECRET_HINT)
        if use == "regex":
            text = self._widen_written_values(text)
        if use in ("query", "filter"):
            text = _REGEX_OPERAND_PATTERN.sub(
                lambda operand: self._insert_typed_values(operand[0], is_regex=True), text
            )
        if use not in ("redacted", "outside"):
            text = self._insert_typed_values(text, is_regex=use == "regex")
        for marker in MARKER_TEXT_PATTERN.findall(text):
            self._require_searchable_marker(marker, use)
        return text

    def _widen_written_values(self, pattern: str) -> str:
        """Let each address or IBAN that a regular expression spells out match its other spellings too."""
        for marker, value in self.redactor.iter_personal_values(_unescape_address_signs(pattern)):
            written_value = "".join(rf"(?:\\?{re.escape(sign)}|\[{re.escape(sign)}\])" for sign in value)
            value_regex = self._build_value_regex(marker, value)
            pattern = re.sub(written_value, value_regex.replace("\\", "\\\\"), pattern)
        return pattern

    def _has_card_number(self, text: str) -> bool:
        return any(find_card_numbers(text.encode(errors="replace")))

    def _has_secret(self, text: str) -> bool:
        """Return whether a text has a whole secret. A pattern such as `password=\\S+` names none."""
        return any(
            span.kind not in PERSONAL_KINDS
            and not _REGEX_SIGN_PATTERN.search(text, max(0, span.start - 1), span.end + 1)
            for span in self.redactor.clean(Untrusted(text)).spans
        )

    def _insert_typed_values(self, text: str, *, is_regex: bool) -> str:
        def find_replacement(marker: re.Match[str]) -> str:
            value = next(iter(self.list_typed_spellings(marker[0])), None)
            if value is None:
                return marker[0]
            replacement = omit_visible_host(value, marker)
            if not is_regex:
                return replacement
            if replacement == value:
                return self._build_value_regex(marker[0], value)
            user_regex = _escape_for_regex(replacement)
            self._markers_by_spelling[f"{user_regex.lower()}@"] = f"{marker[0]}@"
            return user_regex

        return PERSONAL_MARKER_PATTERN.sub(find_replacement, text)

    def _build_value_regex(self, marker: str, value: str) -> str:
        alternatives = [
            _escape_for_regex(spelling)
            for spelling in self.list_source_spellings(value)
            if "\\" not in spelling
        ]
        alternatives = alternatives or [re.escape(value)]
        regex = f"(?i:{'|'.join(alternatives)})"
        for spelling in (regex, *alternatives):
            self._markers_by_spelling[spelling.lower()] = marker
        return regex

    def _require_searchable_marker(self, marker: str, use: ArgumentUse) -> None:
        if use == "redacted" and PERSONAL_MARKER_PATTERN.fullmatch(marker):
            return
        if self._reads_recording and re.search(r"#[1-9][0-9]{0,6}[> ]", marker):  # it has its own markers
            return
        hint = "the person who asks must type the whole address or IBAN"
        if use == "outside":
            hint = "this tool takes no hidden value; iac_grep and log_search find addresses"
        elif not marker.removeprefix("<").startswith(PERSONAL_KINDS):
            hint = _SECRET_HINT
        raise BadInput(f"{marker} stands for a hidden value, which cannot be searched for here", hint=hint)


def omit_visible_host(value: str, marker: re.Match[str]) -> str:
    """Return what replaces a marker: its value, or only the user if the login's host follows the marker."""
    user, at_sign, host = value.partition("@")
    following_text = marker.string[marker.end() :].replace("\\.", ".")
    if at_sign and following_text.lower().startswith(f"@{host.lower()}"):
        return user
    return value


def _unescape_address_signs(pattern: str) -> str:
    return _ESCAPED_ADDRESS_SIGN_PATTERN.sub(lambda sign: sign[1] or sign[2], pattern)


def _escape_for_regex(value: str) -> str:
    """Escape without backslashes, so that quoting changes nothing, and so that no redaction rule matches a part."""
    return re.sub(r"[.+ ]|^[A-Za-z]", r"[\g<0>]", value)


def _map_strings(document: JsonValue, convert: Callable[[str], str]) -> JsonValue:
    if isinstance(document, dict):
        return {convert(key): _map_strings(child, convert) for key, child in document.items()}
    if isinstance(document, list):
        return [_map_strings(child, convert) for child in document]
    return convert(document) if isinstance(document, str) else document
