"""Takes the lines that an answer quotes from their evidence, so that a page can show them as the file has them."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from interlock.agent.answers.answer import CAUTION_PREFIX, DANGER_PREFIX, Answer, Shown
from interlock.agent.answers.finding import QuotedLine
from interlock.agent.investigation.search import FileLine
from interlock.core.formats.json_view import JsonView
from interlock.tools.knowledge.pages import iter_excerpt_lines

CODE_TITLE = "Code"
RUNBOOK_TITLE = "Runbook"


def collect_quoted_lines(
    answer: Answer, load_data: Callable[[Shown], JsonView]
) -> dict[str, list[QuotedLine]]:
    """Return the lines of each section that only quotes files, by its title."""
    sections = [section for section in answer.sections if section.title in (CODE_TITLE, RUNBOOK_TITLE)]
    line_by_sentence = dict(_iter_verified_lines(answer, load_data)) if sections else {}
    lines_by_title = {}
    for section in sections:
        sentences = [
            text for text in section.sentences if not text.startswith((CAUTION_PREFIX, DANGER_PREFIX))
        ]
        if not sentences or not all(sentence in line_by_sentence for sentence in sentences):
            continue
        lines = [line_by_sentence[sentence] for sentence in sentences]
        if section.title == CODE_TITLE:  # A section omits the lines that an earlier one quotes.
            line_by_number = {
                line.number: line for line in line_by_sentence.values() if line.path == lines[0].path
            }
            line_by_number |= {line.number: line for line in lines}
            lines = [line_by_number[number] for number in sorted(line_by_number)]
        lines_by_title[section.title] = lines
    return lines_by_title


def _iter_verified_lines(
    answer: Answer, load_data: Callable[[Shown], JsonView]
) -> Iterator[tuple[str, QuotedLine]]:
    claims = {claim.text for claim in answer.claims if claim.verified}
    for evidence in answer.evidence:
        if evidence.tool not in ("iac_search", "runbook_search", "runbook_read"):
            continue
        for excerpt in load_data(evidence).get_children("pieces"):
            for line in iter_excerpt_lines(excerpt, keep_directives=False):
                claim = FileLine(line.path, line.number, line.text, evidence.id).fact.text
                if claim in claims:
                    quoted_line = QuotedLine(
                        path=line.path, number=line.number, text=line.text, evidence=evidence.id
                    )
                    yield f"{claim} [{evidence.id}]", quoted_line
