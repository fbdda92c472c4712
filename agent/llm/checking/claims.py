"""Checks a language model's Markdown answer and converts it into a `CheckedReply`.

The result has claims, marks, warnings, typed parts and a brief (the short summary at the top).

Threat: a model makes an unsupported statement and attaches a citation that exists. Mechanism: every sentence,
table row and excerpt line is checked, also in headings and notes, and commands are reviewed. Guarantee: a
factual statement that fails the check gets the mark `unverified:`, and nothing else gets it. Code is never
edited.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import takewhile

from interlock.agent.answers.answer import UNVERIFIED_PREFIX, CheckedReply, ClaimOut
from interlock.agent.answers.citations.sentences import Sentence, extract_cited_ids, split_sentences
from interlock.agent.answers.citations.values import extract_checkable_values
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.parts import Code, Part, Steps, Table
from interlock.agent.llm.checking.blocks import (
    Block,
    blank_out_blocks,
    find_code_and_table_blocks,
    is_code_in_evidence,
    split_prose_into_parts,
)
from interlock.agent.llm.checking.outline import Outline, PlacedStatement, parse_answer_outline
from interlock.agent.llm.checking.statements import Finding, Outcome, StatementChecker
from interlock.agent.llm.commands.review import Argv, CommandReview, CommandWarning
from interlock.agent.llm.commands.snippets import close_open_fences, drop_unfinished_code
from interlock.core.text.wording import format_name_list, shorten_with_ellipsis

MAX_BRIEF_SENTENCES, MAX_BRIEF_CHARACTERS = 3, 400
_MAX_QUOTED_LINE_LENGTH = 80
NO_SECOND_READING_NOTICE = (
    "the statements were not checked by a second reading; only their names and numbers were looked up"
)
UNREADABLE_REVIEW_NOTICE = (
    "the model's review could not be read, so only names and numbers were looked up; "
    "name a stronger model in agent.check_model"
)
_TITLE_LINE_PATTERN = re.compile(r"^(?:#{1,6} .*|\w+:|\*\*\w+(?: \w+)?(?::\*\*|\*\*:))$", re.MULTILINE)
_PARAGRAPH_BREAK_PATTERN = re.compile(r"\n\s*\n")

ReviewCommands = Callable[[Sequence[Argv]], Mapping[Argv, CommandReview]]


@dataclass
class CheckResult:
    """A checked reply, and the failures that the model must correct.

    Each failure is a statement or command with the reason why it failed.
    """

    reply: CheckedReply
    failures: list[tuple[str, str]] = field(default_factory=list)
    passed_count: int = 0


def verify_answer_against_evidence(
    text: str, checker: StatementChecker, review: ReviewCommands = lambda _: {}
) -> CheckResult:
    """Check a model's answer against the evidence that was read for its question."""
    outline = parse_answer_outline(close_open_fences(text), checker.evidence)
    findings = checker.check_statements([placed.statement for placed in outline.statements], outline.text)
    results = list(zip(outline.statements, findings, strict=True))
    reviews = review([command.argv for command in outline.commands]) if outline.commands else {}
    warnings = _locate_command_warnings(outline, reviews)
    marked_text = _insert_texts_at_positions(
        outline.text,
        [*_build_unverified_mark_insertions(results), *_build_warning_insertions(outline, warnings)],
    )
    reply = CheckedReply(
        text=marked_text,
        claims=[
            *_build_statement_claims(results),
            *(
                _build_code_claim(block, outline, checker)
                for block in outline.blocks
                if isinstance(block.part, Code)
            ),
            *map(_build_warning_claim, warnings),
        ],
        brief=extract_brief(marked_text),
        limits=tuple(
            (UNVERIFIED_PREFIX if finding.outcome is Outcome.FAILED else "") + placed.statement.text
            for placed, finding in results
            if placed.role == "note"
        )
        + outline.short_notes,
        parts=_build_answer_parts(marked_text, outline, results, checker),
        notices=_list_review_notices(checker, findings),
        suggested_actions=tuple(
            action for command_review in reviews.values() for action in command_review.actions
        ),
        has_fix_command=any(command_review.is_change for command_review in reviews.values()),
        agrees_with_diagnosis=checker.agrees_with_diagnosis,
    )
    failures = [(placed.statement.text, finding.reason) for placed, finding in results if finding.reason]
    failures += [
        (" ".join(argv), warning.text)
        for argv, command_review in reviews.items()
        for warning in command_review.warnings
        if warning.is_error and not _is_command_in_evidence(warning.unknown_command, checker.evidence)
    ]
    passed_count = sum(finding.outcome in (Outcome.VERIFIED, Outcome.ACCEPTED) for finding in findings)
    return CheckResult(reply, failures, passed_count)


def _is_command_in_evidence(command: str, evidence: EvidenceList) -> bool:
    """Help omits plug-ins, so a command that a page uses gets a warning, but needs no repair."""
    texts = (entry.full_text for _, entry in evidence.list_with_display_ids())
    return bool(command) and any(f"{command} " in text for text in texts)


def _list_review_notices(checker: StatementChecker, findings: Sequence[Finding]) -> tuple[str, ...]:
    if checker.has_unreadable_review:
        return (UNREADABLE_REVIEW_NOTICE,)
    if any(finding.outcome is Outcome.NOT_CHECKED for finding in findings):
        return (NO_SECOND_READING_NOTICE,)
    return ()


def extract_brief(text: str) -> str:
    """Return an answer's short summary: the first sentences of its first paragraph, as plain text.

    Headings, code and tables are omitted, and so are the words that lead from a summary to the details.
    """
    sentences = _list_opening_sentences(text)
    texts = [sentence.text.replace("`", "") for sentence in sentences]
    brief: list[str] = []
    for sentence in texts[:MAX_BRIEF_SENTENCES]:
        if len(" ".join([*brief, sentence])) > MAX_BRIEF_CHARACTERS:
            break
        brief.append(sentence)
    if texts and not brief:
        first_sentence = sentences[0].text
        shortened_text = first_sentence[: MAX_BRIEF_CHARACTERS - 1].rsplit(" ", 1)[0]
        return drop_unfinished_code(shortened_text).replace("`", "") + "…"
    return " ".join(brief)


def _list_opening_sentences(text: str) -> list[Sentence]:
    prose = blank_out_blocks(text, find_code_and_table_blocks(text))
    for paragraph in _PARAGRAPH_BREAK_PATTERN.split(_TITLE_LINE_PATTERN.sub("", prose)):
        if sentences := [sentence for sentence in split_sentences(paragraph) if sentence.role != "note"]:
            later_sentences = takewhile(lambda sentence: not sentence.text.endswith(":"), sentences[1:])
            return [sentences[0], *later_sentences]
    return []


def _build_statement_claims(results: Sequence[tuple[PlacedStatement, Finding]]) -> list[ClaimOut]:
    """Build a claim for each checked statement. A heading or note becomes a claim only if it states a fact."""
    claims = [
        ClaimOut(
            text=placed.statement.text,
            evidence=list(finding.evidence_ids),
            verified=finding.outcome is Outcome.VERIFIED,
            kind=finding.kind,
            checked=finding.outcome is not Outcome.NOT_CHECKED,
        )
        for placed, finding in results
        if placed.role not in ("heading", "note")
        or finding.kind != "advice"
        or extract_checkable_values(placed.statement.text)
    ]
    observations = {index: set(claim.evidence) for index, claim in enumerate(claims) if claim.verified}
    return [
        claim.model_copy(
            update={
                "rests_on": [index for index, cited in observations.items() if cited & set(claim.evidence)]
            }
        )
        if claim.kind == "conclusion"
        else claim
        for claim in claims
    ]


def _find_evidence_containing_code(
    code: Code, outline: Outline, checker: StatementChecker
) -> tuple[str, ...]:
    display_ids = dict.fromkeys(
        [
            *extract_cited_ids(outline.text),
            *(display_id for display_id, _ in checker.evidence.list_with_display_ids()),
        ]
    )
    return next(
        (
            (display_id,)
            for display_id in display_ids
            if (evidence := checker.evidence.find_by_display_id(display_id))
            and is_code_in_evidence(evidence, code.text)
        ),
        (),
    )


def _build_code_claim(block: Block, outline: Outline, checker: StatementChecker) -> ClaimOut:
    assert isinstance(block.part, Code)
    source = _find_evidence_containing_code(block.part, outline, checker)
    return ClaimOut(
        text=block.part.text or " ",
        evidence=list(source),
        verified=bool(source),
        kind="code",
        checked=bool(source),
    )


def _build_warning_claim(warning: CommandWarning) -> ClaimOut:
    evidence = [warning.evidence_id] if warning.evidence_id else []
    return ClaimOut(text=_describe_warning(warning), evidence=evidence, verified=False, kind="advice")


def _describe_warning(warning: CommandWarning) -> str:
    if not warning.is_certain:
        return f"Warning: this command may fail: {warning.text}."
    return f"Warning: {'this command will fail: ' if warning.is_error else ''}{warning.text}."


def _locate_command_warnings(
    outline: Outline, reviews: Mapping[Argv, CommandReview]
) -> dict[CommandWarning, int]:
    """Map each distinct warning to the end position of the first block or paragraph that it applies to."""
    positions: dict[CommandWarning, int] = {}
    for command in outline.commands:
        for warning in reviews.get(command.argv, CommandReview()).warnings:
            positions.setdefault(warning, command.end)
    return positions


def _build_warning_insertions(
    outline: Outline, warnings: Mapping[CommandWarning, int]
) -> list[tuple[int, str]]:
    insertions = []
    for warning, position in warnings.items():
        citation = f" [{warning.evidence_id}]" if warning.evidence_id else ""
        last_line = outline.text[:position].rpartition("\n")[2]
        indent = last_line[: len(last_line) - len(last_line.lstrip())]
        separator = "" if outline.text.startswith("\n\n", position) or position >= len(outline.text) else "\n"
        insertions.append((position, f"\n\n{indent}{_describe_warning(warning)}{citation}{separator}"))
    return insertions


def _build_unverified_mark_insertions(
    results: Sequence[tuple[PlacedStatement, Finding]],
) -> list[tuple[int, str]]:
    """Return the position and text of the `unverified:` mark for each failed statement.

    A sentence or table row gets the mark in front of it. An excerpt gets one line above it, which names its lines.
    """
    marks = {}
    for placed, finding in results:
        if finding.outcome is not Outcome.FAILED:
            continue
        marks[placed.start] = UNVERIFIED_PREFIX
        if placed.role == "excerpt":
            lines = [
                _quote_line(other.statement.text)
                for other, other_finding in results
                if other.block == placed.block and other_finding.outcome is Outcome.FAILED
            ]
            text = f"the evidence does not show {'these lines' if lines[1:] else 'this line'} below: {format_name_list(lines)}."
            marks[placed.start] = f"\n{placed.indent}{UNVERIFIED_PREFIX}{text}\n\n"
    return list(marks.items())


def _quote_line(text: str) -> str:
    """Quote a line as code, so that it is not rendered as a link or a mention."""
    return f"`{shorten_with_ellipsis(text.replace('`', ''), _MAX_QUOTED_LINE_LENGTH)}`"


def _insert_texts_at_positions(text: str, insertions: Sequence[tuple[int, str]]) -> str:
    pieces, start = [], 0
    for position, insertion in sorted(insertions, key=lambda pair: pair[0]):
        pieces += [text[start:position], insertion]
        start = position
    return "".join([*pieces, text[start:]]).strip("\n")


def _build_answer_parts(
    marked_text: str,
    outline: Outline,
    results: Sequence[tuple[PlacedStatement, Finding]],
    checker: StatementChecker,
) -> tuple[Part, ...]:
    """Return the answer after its first paragraph as typed parts. Return no parts if it is only prose."""
    parts: list[Part] = []
    position = 0
    for marked_block, block in zip(find_code_and_table_blocks(marked_text), outline.blocks, strict=False):
        prose = marked_text[position : marked_block.start]
        parts += split_prose_into_parts(prose if position else _drop_first_paragraph(prose))
        if isinstance(block.part, Code):
            source = _find_evidence_containing_code(block.part, outline, checker)
            parts.append(
                block.part.model_copy(update={"title": "Copied from" if source else "", "evidence": source})
            )
        else:
            rows = [finding for placed, finding in results if placed.role == "row" and placed.block == block]
            parts.append(_add_table_caption(block.part, rows))
        position = marked_block.end
    trailing_prose = marked_text[position:]
    parts += split_prose_into_parts(trailing_prose if position else _drop_first_paragraph(trailing_prose))
    return tuple(parts) if any(isinstance(part, Code | Table | Steps) for part in parts) else ()


def _add_table_caption(table: Table, findings: Sequence[Finding]) -> Table:
    failed_row_numbers = [
        str(number) for number, finding in enumerate(findings, 1) if finding.outcome is Outcome.FAILED
    ]
    title = (
        f"{UNVERIFIED_PREFIX}{'row' if len(failed_row_numbers) == 1 else 'rows'} {', '.join(failed_row_numbers)}"
        if failed_row_numbers
        else "From"
    )
    cited = tuple(dict.fromkeys(display_id for finding in findings for display_id in finding.evidence_ids))
    return table.model_copy(update={"title": title, "evidence": cited})


def _drop_first_paragraph(text: str) -> str:
    return "".join(_PARAGRAPH_BREAK_PATTERN.split(text.lstrip(), maxsplit=1)[1:])
