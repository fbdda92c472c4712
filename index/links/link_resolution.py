"""Resolves the links of a question to indexed pages.

If the question has none, the links of the alert rules that it names or quotes are used.

Threat: a rule or page in a restricted folder influences, or appears in, the answer to a user who may not read
it.

Mechanism: rules and pages are filtered by the user's folders before they are compared with each other.

Guarantee: a link to a restricted page gets the same answer as a link to a page that is not indexed.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import accumulate
from typing import TYPE_CHECKING

from interlock.core.text.wording import shorten_with_ellipsis
from interlock.index.chunks import Chunk
from interlock.index.links import targets
from interlock.index.links.address import LinkMention, PageAddress, iter_links_in_query, parse_page_address
from interlock.index.links.rulebook import AlertRuleIndex
from interlock.index.links.targets import LinkTargets
from interlock.index.ranking import terms
from interlock.index.ranking.analysis import IndexedPage
from interlock.index.ranking.segment import Segment

if TYPE_CHECKING:
    from interlock.index.ranking.bm25 import Mask

_MAX_LINKS = 32  # per question, or for all rules that match it equally well
_MAX_DISPLAYED_LINK_CHARS = 200
_MAX_FILE_NAME_CHARS = 120
_WORD_START_PATTERN = re.compile(r"(?<![\w/.-])\w")


@dataclass(frozen=True, slots=True)
class ResolvedLinks:
    """The pages that the links of a question, or of the alert rules that it matches, lead to.

    `query` is the question without the links that were used. `pages` maps each page number to the chunks of
    the section that the link's anchor names, if any. `is_certain` is false if the question matches a rule
    only loosely by name, such as `high error rate` for `HighErrorRate`. `unresolved_notes` describe the
    runbook links that lead to no single indexed page, and `other_notes` the other such links.
    """

    query: str
    pages: Mapping[int, Sequence[Chunk]] = field(default_factory=dict)
    is_certain: bool = True
    unresolved_notes: tuple[str, ...] = ()
    other_notes: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class LinkResolver:
    """Resolves links to indexed pages for one user. `visible_mask` marks the `pages` that this user may see."""

    segments: Sequence[Segment]
    pages: Sequence[IndexedPage]
    visible_mask: Mask

    def resolve_query_links(self, query: str) -> ResolvedLinks:
        """Resolve the links in a question.

        If it has no usable link, use the links of the matching alert rules.
        """
        mentions = list(iter_links_in_query(query))[:_MAX_LINKS]
        mentions = [self._widen_file_name(query, mention) for mention in mentions]
        pages_by_mention = {mention: self._find_pages_for_mention(mention) for mention in mentions}
        runbook_mentions = [mention for mention in pages_by_mention if mention.is_runbook]
        links = runbook_mentions or [
            mention for mention, page_numbers in pages_by_mention.items() if len(page_numbers) == 1
        ]
        if links:
            pages_by_link = {link.link: pages_by_mention[link] for link in links}
            resolved_links = self._build_resolved_links(_remove_links_from_query(query, links), pages_by_link)
        else:
            resolved_links = self._resolve_alert_rule_links(query)
        other_notes = tuple(
            f"{_describe_unresolved_link(mention.link, len(page_numbers))}, and links are never fetched"
            for mention, page_numbers in pages_by_mention.items()
            if not mention.is_runbook and len(page_numbers) != 1
        )
        return replace(resolved_links, other_notes=other_notes)

    def _resolve_alert_rule_links(self, query: str) -> ResolvedLinks:
        matches = [
            (match, rule.link)
            for page_offset, segment in self._iter_segments_with_page_offsets()
            for match, page_number, rule in _get_segment_alert_rules(segment).iter_matching_rules(query)
            if self.visible_mask[page_offset + page_number]
        ]
        if not matches:
            return ResolvedLinks(query)
        best_match = max(match for match, _ in matches)
        links = sorted({link for match, link in matches if match == best_match and link})[:_MAX_LINKS]
        resolved_links = self._build_resolved_links(
            query, {link: self._find_pages_for_address(parse_page_address(link)) for link in links}
        )
        unresolved_notes = (
            resolved_links.unresolved_notes[:1] if best_match.name_score and not resolved_links.pages else ()
        )
        return replace(
            resolved_links,
            is_certain=bool(best_match.name_score or best_match.shared_pairs),
            unresolved_notes=unresolved_notes,
        )

    def _build_resolved_links(self, query: str, pages_by_link: Mapping[str, Sequence[int]]) -> ResolvedLinks:
        sections_by_page = {
            page_numbers[0]: targets.find_section_by_anchor(
                self.pages[page_numbers[0]].chunks, parse_page_address(link).anchor
            )
            for link, page_numbers in pages_by_link.items()
            if len(page_numbers) == 1
        }
        unresolved_notes = tuple(
            f"the linked runbook {_describe_unresolved_link(link, len(page_numbers))}: "
            "other pages are shown for their words alone"
            for link, page_numbers in pages_by_link.items()
            if len(page_numbers) != 1
        )
        return ResolvedLinks(query, sections_by_page, unresolved_notes=unresolved_notes)

    def _widen_file_name(self, query: str, mention: LinkMention) -> LinkMention:
        """Include the words before a file name if an indexed page has that longer name, with spaces."""
        if mention.is_runbook or "/" in mention.link:
            return mention
        first_offset = max(mention.start - _MAX_FILE_NAME_CHARS, 0)
        for word in _WORD_START_PATTERN.finditer(query, first_offset, mention.start):
            link = query[word.start() : mention.start] + mention.link
            address = parse_page_address(link)
            if (
                not address.host
                and not (address.anchor or address.query)
                and self._find_pages_for_address(address)
            ):
                return replace(mention, link=link, start=word.start())
        return mention

    def _has_compound_name(self, page_number: int) -> bool:
        name = self.pages[page_number].chunks[0].path.rpartition("/")[2].partition(".")[0]
        return len(terms.split_lowercase_word_parts(name)) > 1

    def _find_pages_for_mention(self, mention: LinkMention) -> Sequence[int]:
        """Return the pages that a link in a question may refer to.

        A link with a generic name needs a longer path match, because pasted errors contain URLs too. For
        example, `http://api/metrics` does not mean the page `metrics.md`.
        """
        link = parse_page_address(mention.link)
        name_word_count = len(terms.split_lowercase_word_parts("".join(link.parts[-1:])))
        is_distinctive = (
            mention.is_runbook or link.is_markup_file or name_word_count > (0 if link.is_index else 1)
        )
        page_numbers = self._find_pages_for_address(link)
        # A site may publish `DiskFull.md` as `diskfull`. A bare file name is no pasted URL.
        if (
            is_distinctive
            or ("/" not in mention.link and not link.is_index)
            or all(map(self._has_compound_name, page_numbers))
        ):
            return page_numbers
        return self._find_pages_for_address(link, min_shared_parts=2)

    def _find_pages_for_address(self, link: PageAddress, min_shared_parts: int = 0) -> Sequence[int]:
        """Return the numbers of the visible pages that match a link best, by URL or else by path.

        A match by path must share at least `min_shared_parts` parts. A link with a wiki page ID matches only
        by URL. Identical copies count as one page.
        """
        for key in link.lookup_keys:
            if page_numbers := self._look_up_visible_pages(lambda link_targets: link_targets.by_url, key):
                return page_numbers[:1]
        if link.page_id or not (link.parts or link.is_index):
            return ()
        same_name_pages = self._look_up_visible_pages(
            lambda link_targets: link_targets.by_name, "".join(link.parts[-1:])
        )
        match_scores = {
            page_number: match_score
            for page_number in same_name_pages
            if (match_score := targets.score_page_path_match(link, self.pages[page_number].chunks[0]))
            and match_score[0] >= min_shared_parts
        }
        best_score = max(match_scores.values(), default=None)
        page_by_text = {
            tuple(chunk.text for chunk in self.pages[page_number].chunks): page_number
            for page_number in reversed(match_scores)
            if match_scores[page_number] == best_score
        }
        return sorted(page_by_text.values())

    def _look_up_visible_pages(
        self, select_table: Callable[[LinkTargets], Mapping[str, Sequence[int]]], key: str
    ) -> list[int]:
        return [
            page_offset + page_number
            for page_offset, segment in self._iter_segments_with_page_offsets()
            for page_number in select_table(_get_segment_link_targets(segment)).get(key, ())
            if self.visible_mask[page_offset + page_number]
        ]

    def _iter_segments_with_page_offsets(self) -> Iterator[tuple[int, Segment]]:
        """Return each segment paired with the number of its first page."""
        page_offsets = accumulate((len(segment.pages) for segment in self.segments), initial=0)
        return zip(page_offsets, self.segments, strict=False)


def _get_segment_link_targets(segment: Segment) -> LinkTargets:
    return segment.get_or_build_table(LinkTargets, lambda: LinkTargets.from_pages(segment.pages))


def _get_segment_alert_rules(segment: Segment) -> AlertRuleIndex:
    rule_files = (
        (
            page_numbers[0],
            [chunk for page_number in page_numbers for chunk in segment.pages[page_number].chunks],
        )
        for page_numbers in segment.rule_files
    )
    return segment.get_or_build_table(AlertRuleIndex, lambda: AlertRuleIndex.from_rule_files(rule_files))


def _remove_links_from_query(query: str, links: Sequence[LinkMention]) -> str:
    """Remove the links from a question, because the words in a URL are not the words of its page.

    If nothing else remains, return the question unchanged.
    """
    starts, ends = [0, *(link.end for link in links)], [*(link.start for link in links), len(query)]
    return " ".join(query[start:end] for start, end in zip(starts, ends, strict=True)).strip() or query


def _describe_unresolved_link(link: str, match_count: int) -> str:
    reason = f"fits {match_count} indexed pages equally well" if match_count else "is not indexed"
    return f"{shorten_with_ellipsis(link, _MAX_DISPLAYED_LINK_CHARS)} {reason}"
