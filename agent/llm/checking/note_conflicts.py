"""Shows the reviewer what was measured beside a statement from a team note, so that live evidence wins."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from heapq import nlargest

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.notes import PAST_INCIDENTS_TOOL, SEARCH_TOOL
from interlock.agent.intake.quotes import CHAT_TOOL
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.index.ranking.terms import extract_query_terms

_LINES_PER_STATEMENT = 8
_MAX_LINE_LENGTH = 400
_INSTRUCTION = (
    "Team notes can be outdated. A statement that repeats a note which other evidence contradicts is `no`, "
    "unless the answer says that the note is outdated. An earlier incident shows nothing about the present. "
    "These lines were also read:"
)


def cites_team_notes(display_ids: Iterable[str], evidence_list: EvidenceList) -> bool:
    cited_evidence = filter(None, map(evidence_list.find_by_display_id, display_ids))
    return any(evidence.tool in (SEARCH_TOOL, PAST_INCIDENTS_TOOL) for evidence in cited_evidence)


def format_competing_evidence(statements: Sequence[str], evidence_list: EvidenceList) -> str:
    """Return the lines, cited or not, that share the most words with each statement."""
    lines = (
        f"{display_id} {evidence.subject}: {shorten_with_ellipsis(line, _MAX_LINE_LENGTH)}"
        for display_id, evidence in evidence_list.list_with_display_ids()
        if evidence.tool not in (SEARCH_TOOL, PAST_INCIDENTS_TOOL, CHAT_TOOL)
        for line in evidence.text.splitlines()
    )
    terms_by_line = {" ".join(line.split()): set(extract_query_terms(line)) for line in lines}
    closest_lines: list[str] = []
    for statement in statements:
        statement_terms = set(extract_query_terms(statement))
        shared_counts = {line: len(terms & statement_terms) for line, terms in terms_by_line.items()}
        related_lines = filter(shared_counts.get, shared_counts)
        closest_lines += nlargest(_LINES_PER_STATEMENT, related_lines, key=shared_counts.__getitem__)
    return "\n| ".join([_INSTRUCTION, *dict.fromkeys(closest_lines)])
