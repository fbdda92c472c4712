"""Selects the lines of a piece of evidence that an answer cites, for surfaces that show text."""

from __future__ import annotations

import re
from dataclasses import dataclass

from interlock.agent.answers.answer import Answer, Shown
from interlock.agent.answers.citations.sentences import extract_cited_ids
from interlock.core.evidence.model import ObjectLocator, QueryLocator
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import capitalize_sentence
from interlock.surfaces.cited_lines import find_cited_line_indexes
from interlock.surfaces.evidence_sources import describe_evidence_source

_MAX_STATEMENTS = 8
_UNCITED_PREVIEW_LINES = 6
_LOCATION_PATTERN = re.compile(r"(\S+):(\d+)(?: |$)")
_KIND_BY_TOOL = {
    "rollout_history": "Rollout history of",
    "kubernetes_events": "Events of",
    "diagnose": "Diagnosis of",
}


@dataclass(frozen=True)
class ExcerptLine:
    """A line of evidence. `skipped_before` counts the lines between it and the previous line of the excerpt."""

    text: str
    is_cited: bool
    skipped_before: int = 0


@dataclass(frozen=True)
class Excerpt:
    """The lines of a piece of evidence that a reader needs. Its texts have no control characters."""

    title: str
    lines: tuple[ExcerptLine, ...]
    omitted_count: int


def list_evidence_by_relevance(answer: Answer) -> list[Shown]:
    """Return the evidence of an answer: first what its opening paragraph cites, then the rest."""
    leading_ids = list(dict.fromkeys(extract_cited_ids(answer.first_paragraph)))
    leading_evidence = list(filter(None, map(answer.find_evidence, leading_ids)))
    return [*leading_evidence, *(evidence for evidence in answer.evidence if evidence.id not in leading_ids)]


def format_evidence_title(evidence: Shown) -> str:
    """Say in one line what the evidence is, such as `Rollout history of deployment web in shop`."""
    source = describe_evidence_source(evidence)
    first_locator = next(iter(evidence.locators), None)
    if evidence.tool == "rollout_history":  # its other locators are the ReplicaSets
        source = describe_evidence_source(evidence.model_copy(update={"locators": evidence.locators[:1]}))
    elif evidence.tool == "kubernetes_events":
        source = str(evidence.args.get("name") or evidence.args.get("namespace") or "the cluster")
    elif isinstance(first_locator, QueryLocator) and not evidence.args.get("pod"):
        source = " ".join(map(str.strip, first_locator.query.split("\n")))
        if evidence.tool not in _KIND_BY_TOOL and first_locator.system not in ("chat", "kubernetes"):
            source = f"{first_locator.system}: {source}"
    if evidence.tool in _KIND_BY_TOOL:
        source = f"{_KIND_BY_TOOL[evidence.tool]} {source}"
    elif isinstance(first_locator, ObjectLocator | QueryLocator):
        source = capitalize_sentence(source)
    return escape_invisible_chars(source, multiline=False)


def build_evidence_excerpt(
    answer: Answer, evidence: Shown, *, context_lines: int = 0, full_text: str | None = None
) -> Excerpt:
    """Select the lines that the answer's claims cite, each with `context_lines` before and after it.

    If no line is cited, select the first lines. With `full_text`, select every line of that text.
    """
    lines = (evidence.text if full_text is None else full_text).strip("\n").split("\n")
    cited_indexes = _find_cited_indexes(answer, evidence, lines)
    if full_text is not None:
        selected_indexes = list(range(len(lines)))
    elif cited_indexes:
        if evidence.tool == "kubernetes_get":  # neighbouring fields say nothing about each other
            context_lines = 0
        nearby_indexes = {
            index + offset for index in cited_indexes for offset in range(-context_lines, context_lines + 1)
        }
        selected_indexes = sorted(index for index in nearby_indexes if 0 <= index < len(lines))
    else:
        selected_indexes = list(range(min(len(lines), _UNCITED_PREVIEW_LINES + 2 * context_lines)))
    short_lines = _drop_shared_location(lines)
    excerpt_lines = tuple(
        ExcerptLine(
            escape_invisible_chars(short_lines[index].expandtabs(4), multiline=False),
            index in cited_indexes,
            index - previous_index - 1,
        )
        for previous_index, index in zip([-1, *selected_indexes], selected_indexes, strict=False)
    )
    omitted_count = len(lines) - len(selected_indexes) + (evidence.omitted.lines if full_text is None else 0)
    return Excerpt(format_evidence_title(evidence), excerpt_lines, omitted_count)


def _find_cited_indexes(answer: Answer, evidence: Shown, lines: list[str]) -> set[int]:
    statements = [claim.text for claim in answer.claims if evidence.id in claim.evidence]
    object_names = [
        name
        for locator in evidence.locators
        if isinstance(locator, ObjectLocator)
        for name in (locator.name, locator.namespace)
        if name
    ]
    return {
        index
        for statement in statements[:_MAX_STATEMENTS]
        for index in find_cited_line_indexes(lines, statement, ignored_names=object_names)
    }


def _drop_shared_location(lines: list[str]) -> list[str]:
    """Shorten `path:61 text` to `61 text` if all lines have the same path, which the title names."""
    locations = [_LOCATION_PATTERN.match(line) for line in lines]
    if not all(locations) or len({location[1] for location in locations if location}) != 1:
        return lines
    return [line[location.start(2) :] for line, location in zip(lines, locations, strict=True) if location]
