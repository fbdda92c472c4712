"""Connects `iac_draft` to a conversation: what people asked for, what the model read, and the earlier draft."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from itertools import chain

from interlock.agent.access.visibility.audience import VisibilityServices, can_all_see_call_results
from interlock.agent.access.visibility.copied_text import Passage, iter_copied_terms
from interlock.agent.access.visibility.places import omit_place_calls
from interlock.agent.answers.answer import Answer
from interlock.agent.answers.drafts import AnswerDraft
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import read_stored_question
from interlock.agent.intake.quotes import CHAT_TOOL
from interlock.core.drafts.model import Draft
from interlock.core.errors import PolicyDenied
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.text.wording import format_name_list
from interlock.tools.iac.drafts.report import DRAFT_TOOL, DraftConversation, DraftReport
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import shipped_folder

_ALL_ENVIRONMENTS_PATTERN = re.compile(
    r"(?i)\beverywhere\b|\b(?:all|every|each|both) (?:\w+ ){0,2}(?:env|envs|environments?|clusters?)\b"
)


class TurnDrafts(DraftConversation):
    """Keeps the last draft of a turn."""

    def __init__(
        self,
        runtime: VisibilityServices,
        question_text: str,
        previous_turns: Sequence[Turn],
        evidence: EvidenceList,
    ) -> None:
        self._runtime = runtime
        self._question_text = question_text
        self._previous_turns = previous_turns
        self._evidence = evidence
        self._latest: tuple[Draft, AnswerDraft] | None = None

    def select_named_environments(self, environments: Sequence[str]) -> list[str]:
        from interlock.tools.iac.rendering.basis.environments import select_mentioned_environments

        names_all = _ALL_ENVIRONMENTS_PATTERN.search(self._people_text)
        return (
            list(environments)
            if names_all
            else select_mentioned_environments(self._people_text, environments)
        )

    def check_new_text(
        self,
        text: str,
        repository: str,
        source: KnowledgeSource,
        files: Mapping[str, bytes],
        *,
        commit_message: str,
    ) -> set[str]:
        known_texts = [self._people_text, commit_message, *files]
        origins: set[str] = set()
        earlier_draft = self._earlier_answer.draft if self._earlier_answer else None
        if earlier_draft and earlier_draft.repository == repository:
            known_texts += [earlier_draft.title, "\n".join(earlier_draft.iter_diff_lines())]
            origins.update(earlier_draft.origins)
        group_choices: list[tuple[str, ...]] = [(group,) for group in source.readers] or [()]
        readers = [Principal("repository:reader", groups=groups) for groups in group_choices]
        passages = [passage for passage in self._iter_passages() if any(_iter_origins(passage.calls, source))]
        for passage, terms in iter_copied_terms(
            text, passages, chain(known_texts, map(bytes.decode, files.values()))
        ):
            # A plain word of a live system is nearly always the name of a field.
            has_specific_term = not all(map(str.isalpha, terms))
            if has_specific_term:
                origins.update(_iter_origins(passage.calls, source))
            if (has_specific_term or passage.is_document) and not can_all_see_call_results(
                self._runtime, readers, passage.calls
            ):
                raise PolicyDenied(
                    f"the draft repeats {format_name_list(sorted(map(repr, terms)))} from a source that not all readers of {repository} may see",
                    rule="draft-audience",
                    hint="leave it out; the person can publish a value by writing it in the request",
                )
        return origins

    def keep_draft(self, draft: Draft, report: DraftReport, origins: set[str]) -> None:
        self._latest = (draft, AnswerDraft(**dict(report), origins=tuple(sorted(origins))))

    def find_latest_draft(self) -> tuple[Draft, AnswerDraft] | None:
        if self._latest is None:
            return None
        draft, answer_draft = self._latest
        display_ids = [
            display_id
            for display_id, evidence in self._evidence.list_with_display_ids()
            if evidence.tool == DRAFT_TOOL
            and evidence.parse_data(DraftReport).repository == answer_draft.repository
        ]
        if not display_ids:  # without evidence, nothing would decide who may see it
            return None
        return draft, answer_draft.model_copy(update={"evidence": (display_ids[-1],)})

    def describe_earlier_draft(self) -> str:
        """Return the call behind the thread's draft, so that the model can refine it, or ''."""
        answer = self._earlier_answer
        evidence = answer.find_evidence(answer.draft.evidence[0]) if answer and answer.draft else None
        if evidence is None:
            return ""
        return (
            f"\n\nThe draft so far; to refine it, repeat what stays: {DRAFT_TOOL} {json.dumps(evidence.args)}"
        )

    @cached_property
    def _people_text(self) -> str:
        return "\n".join(
            [*(read_stored_question(turn).text for turn in self._previous_turns), self._question_text]
        )

    @cached_property
    def _earlier_answer(self) -> Answer | None:
        turns = [turn for turn in self._previous_turns if turn.answer.draft]
        return turns[-1].answer if turns else None

    def _iter_passages(self) -> Iterator[Passage]:
        for _, evidence in self._evidence.list_with_display_ids():
            text = evidence.full_text
            if evidence.tool == DRAFT_TOOL:  # only its findings come from the cluster that it read
                findings = evidence.parse_data(DraftReport).checks.findings
                text = "\n".join(f"{finding.subject} {finding.text}" for finding in findings)
            yield Passage(text, evidence.list_call_records(), evidence.kind == "document")
        for turn in self._previous_turns:
            answer = turn.answer
            draft_lines = answer.draft.iter_lines() if answer.draft else ()
            calls = omit_place_calls(turn.answer.calls)  # People may publish their own words.
            yield Passage("\n".join([answer.answer, *draft_lines]), calls)


def _iter_origins(calls: Sequence[CallRecord], source: KnowledgeSource) -> Iterator[str]:
    """Yield what the calls read besides `source`, in the form that a forge's `readers_may_see` lists."""
    for call in calls:
        yield from (f"{read.source}/{read.namespace}".rstrip("/") for read in call.reads or ())
        roots = {locator["root"] for locator in call.locators if "root" in locator}
        if any(not source.was_cited_as(root) for root in roots - {str(shipped_folder())}):
            yield "knowledge"
        if not roots and not call.reads and not call.has_failed and call.tool != CHAT_TOOL:
            yield f"tool:{call.tool}"
