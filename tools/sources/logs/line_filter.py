"""Applies a search's text, regular expression and labels to redacted lines.

Threat: a line is found, counted or left out because of a part of a secret.
Mechanism: a line is redacted before it is matched, and its markers match nothing. Only lines that pass a
prefilter are redacted at all. The readers pass on the secrets that the skipped lines name.
Guarantee: the matches are the same as from redacting every line.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from itertools import chain

from interlock.core.redaction.control import strip_control_characters
from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.guards import is_random_looking
from interlock.core.redaction.marker_numbers import PERSONAL_MARKER_PATTERN
from interlock.core.text.linear_regex import compile_linear, compile_user_pattern
from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.logs.backend import LogLine, LogQuery
from interlock.tools.sources.logs.line_redaction import list_label_texts, redact_line_runs, replace_line_text
from interlock.tools.sources.logs.lines import parse_log_line
from interlock.tools.sources.logs.match import match_line_against_query
from interlock.tools.sources.logs.neighbours import KEY_LINE_PATTERN, NARROW_GAP, can_be_row, iter_index_runs
from interlock.tools.sources.logs.prefilters import build_run_prefilter, build_word_prefilter

KEY_LINE_WIDTHS = (64, 70)
"""The widths of PEM and of OpenSSH."""
_MIXED_WORD_PATTERN = re.compile(r"(?<!\S)(?![A-Z]?[a-z]++[:,.]?(?!\S))\S{8,}+")
_RESPELLED_RECORD_REGEX = r"\\[ubfr]|<(?:email|iban)"
LineCondition = Callable[[LogLine], bool]


class RedactedLineFilter:
    """The `LineFilter` of one search. `conditions` are further tests, which get the same lines as the criteria."""

    def __init__(
        self,
        query: LogQuery,
        redaction: ReadRedaction,
        *,
        conditions: Sequence[LineCondition] = (),
        store_gets_criteria: bool = False,
    ) -> None:
        self.criteria = LogQuery(text=query.text, regex=query.regex, searches_fields=query.searches_fields)
        self.has_criteria = bool(
            query.text or query.regex or query.labels or conditions or query.redacts_every_line
        )
        self.learns_from_skipped_lines = self.has_criteria or not (query.take_line or query.is_only_counted)
        self.store_gets_criteria = store_gets_criteria
        text_regex = build_word_prefilter(query)
        self.learn_secrets: Callable[[str], set[str]] = redaction.redactor.learn_secrets
        self.has_plain_secret: Callable[[str], bool] = redaction.redactor.has_plain_secret
        self.learns_without_hit = query.redacts_every_line or bool(query.regex and not text_regex)
        if (
            query.regex
            and not text_regex
            and redaction.hidden_values.expand_regex(query.regex) == query.regex
        ):
            text_regex = build_run_prefilter(
                query.regex
            )  # it names no address, which a line can spell otherwise
        # In raw bytes, JSON can write any sign as an escape.
        self.prefilter_regex = rf"{text_regex}|\\[ubfr]" if text_regex else ""
        self._label_queries = [LogQuery(labels=(label,)) for label in query.labels]
        self._conditions = conditions
        self._redactor = redaction.redactor
        label_values = (value for _, value in query.labels)
        self.mask_markers = redaction.hidden_values.build_marker_mask(
            query.text, query.regex, query.native_query, *label_values
        )
        # A piece of JSON can name the message's own key, which a parsed line no longer has.
        is_prefiltered = self.prefilter_regex and '"' not in query.text
        self._prefilter = compile_linear(text_regex, ignore_case=True) if is_prefiltered else None
        line_break_regex = r"|\\n" if query.regex else ""
        self._record_regex = f"{text_regex}|{_RESPELLED_RECORD_REGEX}{line_break_regex}"

    def hide_seen_secrets(self) -> None:
        self._redactor = self._redactor.copy_with_seen_secrets()

    def hides_only_addresses(self, raw_lines: Sequence[LogLine]) -> bool:
        distinct_lines = {(line.message, line.level, not line.fields): line for line in raw_lines}
        if any(map(can_be_row, distinct_lines.values())):
            return False
        if not self.has_criteria:
            return True
        texts = [*(line.text for line in raw_lines), *list_label_texts(raw_lines)]
        return self._redactor.copy_with_pii(["iban"]).clean_texts(texts) == texts

    def is_decided_by_plain_words(self, raw_line: LogLine) -> bool:
        if self._label_queries or self._conditions:
            return False
        visible_text = strip_control_characters(raw_line.message).text
        plain_text = _MIXED_WORD_PATTERN.sub("\0", visible_text)
        if "\0" in self.criteria.text or self.criteria.text.casefold() not in plain_text.casefold():
            return False
        match = compile_user_pattern(self.criteria.regex).search(plain_text)
        return match is not None and "\0" not in match[0]

    def may_match(self, raw_line: LogLine) -> bool:
        if self._prefilter is None:
            return True
        if PERSONAL_MARKER_PATTERN.search(raw_line.message):  # a cluster's reader has already redacted it
            return True
        if self.criteria.regex and "\n" in raw_line.message:  # a marker's line breaks follow it
            return True
        visible_text = strip_control_characters(raw_line.text).text
        return self._prefilter.search(visible_text.casefold()) is not None

    def may_match_record(self, record_json: bytes) -> bool:
        if self._prefilter is None or self.learns_without_hit:
            return True
        if not record_json.isascii():
            visible_text = strip_control_characters(record_json.decode(errors="replace")).text
            record_json = visible_text.casefold().encode()
        pattern = compile_re2_pattern(self._record_regex, ignore_case=True, utf8=True)
        return pattern.search(record_json) is not None

    def select_lines(
        self,
        raw_lines: Sequence[LogLine],
        indexes: Sequence[int],
        gap: int = NARROW_GAP,
        secrets: Collection[str] = (),
    ) -> dict[int, LogLine]:
        index_runs = list(iter_index_runs(raw_lines, indexes, gap))
        line_runs = [[self._mask_key_line(raw_lines[index]) for index in run] for run in index_runs]
        redacted_runs = redact_line_runs(line_runs, self._redactor.copy_with_known_secrets(secrets))
        redacted_lines = dict(
            zip(chain.from_iterable(index_runs), chain.from_iterable(redacted_runs), strict=True)
        )
        return {
            index: redacted_lines[index]
            for index in indexes
            if self._matches_line(raw_lines[index], redacted_lines[index])
        }

    def _mask_key_line(self, line: LogLine) -> LogLine:
        """Hide what may be one line of a private key whose BEGIN line was not read."""
        head, space, last_word = line.message.rpartition(" ")
        if not (self.has_criteria and KEY_LINE_PATTERN.fullmatch(last_word)):
            return line
        stands_alone = not any(map(str.islower, head))  # only a level or a time comes before it
        is_full_line = len(last_word) in KEY_LINE_WIDTHS and (stands_alone or is_random_looking(last_word))
        # Without padding, a last line looks like many a name. Only a store's own filter drops its neighbours.
        is_unpadded_end = self.store_gets_criteria and len(last_word) > 16 and is_random_looking(last_word)
        is_last_line = (
            stands_alone and len(last_word) % 4 == 0 and (last_word.endswith("=") or is_unpadded_end)
        )
        if not (is_full_line or is_last_line):
            return line
        return replace(line, message=f"{head}{space}<secret:base64>")

    def _matches_line(self, raw_line: LogLine, redacted_line: LogLine) -> bool:
        if not (self.criteria.text or self.criteria.regex or self._label_queries or self._conditions):
            return True
        masked_line = self._mask_line(redacted_line)
        if match_line_against_query(masked_line, self.criteria) != "yes" and not self._matches_json_field(
            redacted_line
        ):
            return False
        # The labels have already selected the line. A store can match one that the parsed line lacks.
        for label_query in self._label_queries:
            is_hidden = match_line_against_query(masked_line, label_query) != "yes"
            if is_hidden and match_line_against_query(raw_line, label_query) == "yes":
                return False
        return not self._conditions or all(condition(masked_line) for condition in self._conditions)

    def _mask_line(self, line: LogLine) -> LogLine:
        text = line.text
        if "<" in text:
            line = replace_line_text(line, self.mask_markers(text))
        if self._label_queries or self._conditions:
            return replace(line, tags=tuple(map(self.mask_markers, line.tags)))
        return line

    def _matches_json_field(self, line: LogLine) -> bool:
        """A field of a JSON line also matches as `key=value`, because counts show it in that form."""
        if "=" not in self.criteria.text + self.criteria.regex or not line.message.startswith("{"):
            return False
        parsed_line = parse_log_line(line.message)
        line = replace(line, message=parsed_line.message, fields=parsed_line.fields)
        return match_line_against_query(self._mask_line(line), self.criteria) == "yes"
