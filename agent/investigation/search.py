"""Typed search results: text passages from the cluster, and excerpts of runbooks and code."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property

from interlock.agent.answers.citations.sentences import quote_evidence_line
from interlock.agent.intake.words import list_synonyms
from interlock.agent.investigation.calls import CompletedCall, Fact
from interlock.agent.investigation.names import parse_object_ref
from interlock.core.clusters.objects import ObjectRef
from interlock.core.formats.json_view import JsonView
from interlock.tools.knowledge.pages import get_excerpt_path, iter_excerpt_lines
from interlock.tools.knowledge.procedures import describe_extent, is_part_of_page
from interlock.tools.sources.kubernetes.relevance import extract_word_stems
from interlock.tools.sources.kubernetes.search import ClusterSearchReport, format_search_statement

_MIN_PREFIX_LENGTH = 4


@dataclass(frozen=True)
class Passage:
    """A setting, label, annotation, event or log line from the cluster.

    `holder` is the object that contains the text. `workload` is the workload that owns `holder`, if it is
    known.
    """

    kind: str
    holder: ObjectRef
    workload: ObjectRef | None
    key: str
    value: str
    fact: Fact
    file: str = ""

    @property
    def owner(self) -> ObjectRef:
        """The workload if it is known, otherwise the object that contains the passage."""
        return self.workload or self.holder

    @cached_property
    def stems(self) -> frozenset[str]:
        """The word stems of the key and the value."""
        return frozenset(extract_word_stems(f"{self.key} {self.value}"))


@dataclass(frozen=True)
class FileLine:
    """One line of a runbook or a source file."""

    path: str
    number: int
    text: str
    display: str
    original_text: str = ""
    """The text in the file, before withdrawn parts were dropped and the rest was converted to Markdown."""

    @property
    def fact(self) -> Fact:
        """A citable fact that quotes the line after its path and line number."""
        return Fact(
            quote_evidence_line(f"{self.path}:{self.number} {self.original_text or self.text}"),
            (self.display,),
        )


@dataclass(frozen=True)
class FileExcerpt:
    """Lines of a file and its includes. `weak` is true if the search has low confidence in the match."""

    path: str
    folder: str
    title: str
    lines: tuple[FileLine, ...]
    weak: bool = False
    anchored_to: int | None = None
    """The last line number of the section, if a link pointed to a section."""
    missing_words: tuple[str, ...] = ()
    """The words of the query that the excerpt lacks."""
    omission_facts: tuple[Fact, ...] = ()
    """Says which lines these are, if they are only a part of a runbook."""
    cut_section: range | None = None
    """The lines of the matching section, if only some of them are here."""


def contains_word_or_synonym(word: str, text_stems: frozenset[str]) -> bool:
    """Return whether a text contains the word or one of its synonyms. The start of a longer word also counts."""
    return any(
        parts and all(_contains_stem(part, text_stems) for part in parts)
        for parts in map(extract_word_stems, list_synonyms(word))
    )


def _contains_stem(stem: str, text_stems: frozenset[str]) -> bool:
    """Return whether a text contains the stem, or a word that starts with it.

    A stem that ends in a doubled letter also matches its form with a single letter, because a suffix can
    double it, as in `quizzes` and `stopped`. A stem that is shorter than `_MIN_PREFIX_LENGTH`, or is not all
    letters, must match exactly.
    """
    if stem in text_stems:
        return True
    return (
        len(stem) >= _MIN_PREFIX_LENGTH
        and stem.isalpha()
        and any(other.startswith(stem) or other == stem[:-1] == stem[:-2] + stem[-1] for other in text_stems)
    )


def parse_search_passages(call: CompletedCall) -> list[Passage]:
    """Parse the result of `kubernetes_search` into passages, best match first."""
    return [
        Passage(
            statement.about,
            parse_object_ref(statement.holder) or ObjectRef("", "", statement.holder),
            parse_object_ref(statement.workload),
            statement.label or "",
            statement.content or statement.text,
            call.build_fact(format_search_statement(statement)),
            statement.file or "",
        )
        for statement in call.parse_data(ClusterSearchReport).texts
    ]


def parse_file_excerpts(call: CompletedCall) -> list[FileExcerpt]:
    """Parse the result of `runbook_search`, `runbook_read` or `iac_search` into file excerpts, best match
    first.
    """
    return [
        FileExcerpt(
            get_excerpt_path(node),
            node.get_text("folder"),
            node.get_text("title"),
            tuple(
                FileLine(line.path, line.number, line.live_text, call.display_id, original_text=line.text)
                for line in iter_excerpt_lines(node, keep_directives=False)
            ),
            bool(node.get_bool("weak")),
            anchored_to=node.get_int("anchored_to"),
            missing_words=tuple(node.get_string_list("missing_words")),
            omission_facts=_list_omission_facts(call, node),
            cut_section=_parse_line_range(node.get_child("cut_section")),
        )
        for node in call.data.get_children("pieces")
    ]


def _parse_line_range(node: JsonView) -> range | None:
    start, end = node.get_int("start"), node.get_int("end")
    return range(start, end + 1) if start and end else None


def _list_omission_facts(call: CompletedCall, excerpt: JsonView) -> tuple[Fact, ...]:
    if not is_part_of_page(excerpt):
        return ()
    return (call.build_fact(quote_evidence_line(describe_extent(excerpt))),)
