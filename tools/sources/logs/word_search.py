"""Continues a cut scan by having the store find one literal as whole words.

Threat: the store matches unredacted lines, so its hits can confirm a guess of a secret.
Mechanism: each hit is redacted and matched again. The others are counted only in the audit log.
Guarantee: no notice depends on the hits. Hidden ones count toward the limit on fetched lines, so the result always
says that matches can be missing.

Each store decides what a word is: letters, digits and underscores in Loki, CloudWatch Logs and VictoriaLogs;
letters and digits in Log Analytics; a term of the index in the others. Loki and CloudWatch Logs also find a
word after a colour code or a JSON escape, and VictoriaLogs does so in the message. A plug-in's store is only
scanned. With `redaction.unredacted_search`, a reader of only some namespaces must name one, or their text is
searched as without that right.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import discard_gaps
from interlock.core.text.regex_literals import find_required_words
from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.budget import ScanBudget
from interlock.tools.sources.logs.logql import list_required_texts
from interlock.tools.sources.logs.match import MaySee
from interlock.tools.sources.logs.store import LogStore, add_notes_to_page, count_up_equal_numbers
from interlock.tools.sources.logs.windows import format_cut_time
from interlock.tools.sources.logs.word_hits import MAX_FETCHED_LINES, HitMatcher, identify_line

MIN_LITERAL_LENGTH = 8
_MAX_LITERAL_LENGTH = 128
_MIN_LETTERS_AND_DIGITS = 6
_LITERAL_PATTERN = re.compile(r"\w++(?:[ .,:/-]{1,3}+\w++){0,11}")
"""None of these signs is a wildcard or ends a quoted string in any store."""
_FIELD_NAME_PATTERN = re.compile(r'[\w.-]{1,200}+(?:=|" ?:)')
"""A store can keep a field's name apart from its value."""
_ADVICE = "to go on, set `end` (--end) to that time, or narrow by workload, level or label"


def choose_literal(query: LogQuery, redaction: ReadRedaction) -> str:
    """Return the longest literal that every match has and that a store may get, or ''."""
    texts = [query.word_text or query.text, *list_required_texts(query.native_query)]
    regex_words = find_required_words(query.regex)
    if len(regex_words) == 1 and redaction.hidden_values.expand_regex(query.regex) == query.regex:
        texts += regex_words
    literals: list[str] = []
    for text in texts:
        candidates = _LITERAL_PATTERN.findall(_FIELD_NAME_PATTERN.sub("=", text))
        if redaction.hidden_values.redactor.clean_texts([text, *candidates]) == [text, *candidates]:
            literals += filter(_has_usable_length, candidates)
    return max(literals, key=len, default="")


def _has_usable_length(literal: str) -> bool:
    is_mostly_signs = sum(map(str.isalnum, literal)) < _MIN_LETTERS_AND_DIGITS
    return MIN_LITERAL_LENGTH <= len(literal) <= _MAX_LITERAL_LENGTH and not is_mostly_signs


@dataclass(frozen=True)
class WordSearch:
    """The search of one store for somebody who may not search it unredacted. `asked_query` has their text."""

    name: str
    store: LogStore
    may_see: MaySee | None
    asked_query: LogQuery
    redaction: ReadRedaction

    def search_store(self, query: LogQuery) -> LogPage:
        """Scan the newest lines. If the scan is cut, add older matches, or say what would find them."""
        page = self.store.search(query, self.may_see)
        capabilities = self.store.capabilities
        if capabilities.is_local or not (page.is_scan_cut and query.hides_criteria):
            return page
        if not (capabilities.finds_whole_words and page.oldest_read) or query.budget.shortens_window:
            remedy = "The store searches by itself only for those under redaction.unredacted_search"
        elif not self.redaction.can_search_words:
            remedy = "With the setting redaction.word_search, the store finds whole words in the whole window"
        elif literal := choose_literal(self.asked_query, self.redaction):
            return self._add_older_matches(page, replace(query, whole_words=literal), page.oldest_read)
        elif len(find_required_words(self.asked_query.regex)) > 1:
            remedy = f"The store finds one whole word of {MIN_LITERAL_LENGTH} or more characters at a time: search for each alternative alone"
        else:
            remedy = f"The store finds only whole words of {MIN_LITERAL_LENGTH} or more characters, and no address or IBAN"
        return add_notes_to_page(page, [f"{_ADVICE}. {remedy}"])

    def _add_older_matches(self, page: LogPage, query: LogQuery, cut_time: datetime) -> LogPage:
        literal = query.whole_words
        try:
            hit_page = self._fetch_hits(query, cut_time)
        except InterlockError as error:
            return add_notes_to_page(
                page, [f"the search for whole words failed ({error.message}): {_ADVICE}"]
            )
        hits = [line for line in hit_page.lines if line.at and line.at <= cut_time]
        matcher = HitMatcher(self.store, query, self.redaction)
        older_lines = _remove_known_lines(matcher.select_matches(hits), page.lines)
        self.redaction.write_audit_event(
            "logs.word_search", {"source": self.name, "dropped": matcher.dropped_count}
        )
        lines = [*count_up_equal_numbers(older_lines), *page.lines][-query.limit :]
        note = (
            f"parts of words were searched back to {format_cut_time(cut_time)}; in older lines, {self.name} looked "
            f"for `{literal}` as whole words, with a limit on its hits, so matches can be missing; {_ADVICE}"
        )
        has_more = len(lines) == query.limit
        return replace(
            add_notes_to_page(page, [note]), lines=tuple(lines), total=len(lines), has_more=has_more
        )

    def _fetch_hits(self, query: LogQuery, cut_time: datetime) -> LogPage:
        hit_query = replace(
            query,
            end=cut_time + timedelta(microseconds=1),  # a store's times can be finer than ours
            limit=MAX_FETCHED_LINES,
            returns_raw_lines=True,
            # The scan has reserved the whole window. Only a store that charges has also read it.
            budget=query.budget if self.store.capabilities.is_metered else ScanBudget(),
        )
        with discard_gaps():  # they count hidden hits
            return self.store.search(hit_query, self.may_see)


def _remove_known_lines(lines: Sequence[LogLine], known_lines: Sequence[LogLine]) -> list[LogLine]:
    """Both searches read the lines at the time of the cut. A store can also hold one line twice."""
    known_counts = Counter(map(identify_line, known_lines))
    known_numbers = {line.line_no for line in known_lines}
    new_lines = []
    for line in lines:
        known_counts[identify_line(line)] -= 1
        if known_counts[identify_line(line)] < 0:
            offset = len(known_lines) if line.line_no in known_numbers else 0
            new_lines.append(replace(line, line_no=line.line_no + offset))
    return new_lines
