"""Defines the machine-readable form of an answer (docs/reference/json.md)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal

from pydantic import Field, JsonValue

from interlock.agent.answers.charts.model import Chart
from interlock.agent.answers.citations.sentences import extract_cited_ids
from interlock.agent.answers.claim_support import prepend_omitted_cited_lines
from interlock.agent.answers.drafts import AnswerDraft
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.notes import NoteProposal
from interlock.agent.answers.offers import Command, Offer
from interlock.agent.answers.parts import Part, Sentences
from interlock.agent.answers.tables import ResultTable
from interlock.agent.spend import Usage
from interlock.core.evidence.model import Evidence, Locator
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.strict_model import StrictModel
from interlock.tools.analysis.diagnose.model import Category

UNVERIFIED_PREFIX = "unverified: "
DANGER_PREFIX = "Danger: "
NO_MODEL_TEXT_NOTICE = "the model wrote no answer, so this text is Interlock's own"
CAUTION_PREFIX = "Caution: "
_NO_USAGE = Usage(
    model_calls=0,
    tool_calls=0,
    input_tokens=0,
    output_tokens=0,
    tokens_estimated=False,
    cost_usd=None,
    seconds=0,
)
EMPTY_ANSWER_FIELDS: Mapping[str, object] = {
    "mode": "built-in",
    "answer": "",
    "verdict": None,
    "usage": _NO_USAGE,
    **dict.fromkeys(("claims", "evidence", "limits", "requests"), ()),
}
ClaimKind = Literal["observation", "conclusion", "advice", "general", "code"]


class ClaimOut(StrictModel):
    """One sentence of an answer, the evidence that it cites, and whether that evidence supports it."""

    text: str
    evidence: list[str]
    verified: bool
    # These fields are omitted when they have their default value. A client may validate answers against a
    # released schema, which allows no extra fields.
    kind: ClaimKind = Field(default="observation", exclude_if=lambda kind: kind == "observation")
    checked: bool = Field(default=True, exclude_if=lambda checked: checked)
    rests_on: list[int] = Field(default_factory=list, exclude_if=lambda places: not places)


@dataclass(frozen=True)
class CheckedReply:
    """A model's reply after the citation check.

    `brief` is the short summary at the top of the answer, `limits` says what was not checked, and `subjects`
    names the objects that the reply is about.
    """

    text: str
    claims: list[ClaimOut]
    brief: str
    limits: tuple[str, ...] = ()
    subjects: tuple[str, ...] = ()
    parts: tuple[Part, ...] = ()
    diagnosis_id: str = ""
    """Display id of the diagnosis whose verdict goes with this reply, if any."""
    sections: tuple[Sentences, ...] = ()
    commands: tuple[Command, ...] = ()
    """The fix that the user typed as a fixed phrase."""
    notices: tuple[str, ...] = ()
    suggested_actions: tuple[Command, ...] = ()
    """The catalogue actions that are equivalent to the commands in a language model's answer."""
    suggestion_reason: str = "A language model suggested this fix in its answer."
    needs_cluster: bool = False
    shows_charts: bool = True
    has_fix_command: bool = False
    """Whether a language model's answer contains a command that changes something."""
    agrees_with_diagnosis: bool | None = None
    """Whether the language model reaches the same conclusion as the diagnosis. None if this was not checked.
    """
    rejects_diagnosis: bool = False
    """Whether the remedies of the diagnosis must not be offered under this answer."""
    named_forms: Mapping[str, set[str]] = field(default_factory=dict)
    """The forms in which a language model wants evidence shown, by display id."""


class Omitted(StrictModel):
    """The number of lines and bytes that were truncated from a piece of evidence."""

    lines: int
    bytes: int


class Shown(StrictModel):
    """A piece of evidence as it appears in an answer. `id` is the display id and `ref` is the global id."""

    id: str
    ref: str
    tool: str
    args: dict[str, JsonValue]
    locators: list[Locator]
    text: str
    redactions: dict[str, int]
    omitted: Omitted
    handle: str | None


class TimelineOut(StrictModel):
    """One entry in the timeline of a diagnosis."""

    at: str
    text: str
    evidence: list[str] = Field(default_factory=list)


class DiagnosisOut(StrictModel):
    """The conclusion of the diagnosis. No model writes any of it."""

    category: Category
    state: Literal["active", "recovered", "healthy", "unknown"]
    summary: str
    cause_chain: list[str]
    timeline: list[TimelineOut]
    ruled_out: list[str]
    confidence: Literal["high", "medium", "low"]


class Answer(StrictModel):
    """The output format of `ask` and `triage`, version 1.

    `brief` holds the first sentences, and `about` lists the objects that the answer is about.
    """

    mode: str
    brief: str = ""
    answer: str
    verdict: DiagnosisOut | None
    claims: list[ClaimOut]
    evidence: list[Shown]
    limits: list[str]
    requests: list[dict[str, JsonValue]]
    usage: Usage
    about: list[str] = Field(default_factory=list)
    parts: list[Part] = Field(default_factory=list)
    sections: list[Sentences] = Field(default_factory=list, exclude_if=lambda sections: not sections)
    offers: list[Offer] = Field(default_factory=list, exclude_if=lambda offers: not offers)
    open_requests: list[str] = Field(
        default_factory=list,
        exclude_if=lambda change_ids: not change_ids,
        description="beside offers: the open changes of the same person or target",
    )
    charts: list[Chart] = Field(default_factory=list, exclude_if=lambda charts: not charts)
    tables: list[ResultTable] = Field(default_factory=list, exclude_if=lambda tables: not tables)
    draft: AnswerDraft | None = Field(default=None, exclude_if=lambda draft: draft is None)
    outdated_runbook: str = Field(
        default="",
        exclude_if=lambda path: not path,
        description="a runbook that contradicts the code; a follow-up can draft its correction",
    )
    note: NoteProposal | None = Field(default=None, exclude_if=lambda note: note is None)
    notices: list[str] = Field(
        default_factory=list,
        description="a model failed, or its answer is cut or partial; shown with the brief",
    )
    needs_cluster: bool = Field(
        default=False,
        exclude_if=lambda is_needed: not is_needed,
        description="the fixed report found nothing, and no cluster is configured",
    )

    @property
    def is_built_in(self) -> bool:
        """Whether no language model answered. Otherwise the text is a model's Markdown."""
        return self.mode == "built-in"

    @property
    def first_paragraph(self) -> str:
        """The first paragraph of the answer text: its short summary (the brief), including citations."""
        return self.answer.partition("\n\n")[0]

    def find_evidence(self, display_id: str) -> Shown | None:
        """Return the evidence with the given display id, or None."""
        return next((evidence for evidence in self.evidence if evidence.id == display_id), None)

    def find_last_evidence(self, tool: str) -> Shown | None:
        """Return the newest cited evidence of a tool, or None."""
        return next((evidence for evidence in reversed(self.evidence) if evidence.tool == tool), None)


def build_plain_answer(brief: str = "", text: str = "", mode: str = "built-in") -> Answer:
    """Build an answer that cites nothing and cost nothing."""
    return Answer.model_validate({**EMPTY_ANSWER_FIELDS, "mode": mode, "brief": brief, "answer": text})


def build_shown_evidence(display_id: str, evidence: Evidence) -> Shown:
    """Convert evidence to the form in which it appears in an answer."""
    return Shown(
        id=display_id,
        ref=evidence.id,
        tool=evidence.tool,
        args=evidence.args,
        locators=list(evidence.locators),
        text=evidence.text,
        redactions=dict(evidence.redactions),
        omitted=Omitted(lines=evidence.omitted_lines, bytes=evidence.omitted_bytes),
        handle=evidence.handle,
    )


def list_cited_ids(
    claims: Sequence[ClaimOut],
    verdict: DiagnosisOut | None,
    parts: Sequence[Part | Offer | Chart | AnswerDraft | ResultTable],
) -> set[str]:
    """Return the display ids that the claims, verdict and `parts` cite."""
    cited_ids = {display_id for claim in claims for display_id in claim.evidence}
    cited_ids |= {display_id for part in parts for display_id in part.evidence}
    if verdict:
        cited_ids.update(extract_cited_ids(_join_verdict_text(verdict)))
        cited_ids.update(display_id for entry in verdict.timeline for display_id in entry.evidence)
    return cited_ids


def list_cited_evidence(
    evidence_list: EvidenceList,
    claims: Sequence[ClaimOut],
    verdict: DiagnosisOut | None,
    parts: Sequence[Part | Offer | Chart | AnswerDraft | ResultTable] = (),
) -> list[Shown]:
    """Return the evidence that the claims, verdict and `parts` cite, in the order in which it was read.

    Lines that a claim relies on are added at the top of the evidence if truncation removed them.
    """
    cited_ids = list_cited_ids(claims, verdict, parts)
    return [
        build_shown_evidence(
            display_id,
            prepend_omitted_cited_lines(
                evidence, [claim.text for claim in claims if display_id in claim.evidence]
            ),
        )
        for display_id, evidence in evidence_list.list_with_display_ids()
        if display_id in cited_ids
    ]


def collect_answer_limits(
    evidence_list: EvidenceList,
    turn_limits: Sequence[str],
    reply_limits: Sequence[str],
    cited_evidence: Sequence[Shown],
) -> list[str]:
    """List the things that were not checked, without duplicates.

    The limits of the turn come first, then those of the tools, then those that the reply states.
    """
    unused_ids = evidence_list.unasked_ids - {evidence.id for evidence in cited_evidence}
    tool_limits = (
        limit
        for display_id, evidence in evidence_list.list_with_display_ids()
        if display_id not in unused_ids
        for limit in evidence.limits
    )
    return list(dict.fromkeys([*turn_limits, *tool_limits, *reply_limits]))


def extract_diagnosis_verdict(diagnosis: Evidence, evidence_list: EvidenceList) -> DiagnosisOut:
    """Return the verdict of a diagnosis, with global evidence ids replaced by display ids."""
    report = view_json(diagnosis.data)
    verdict = report.get_child("verdict")
    timeline = [
        {
            "at": timeline_entry.get_text("at"),
            "text": timeline_entry.get_text("text"),
            "evidence": list_claim_display_ids(timeline_entry, diagnosis, evidence_list),
        }
        for timeline_entry in verdict.get_children("timeline")
    ]
    verdict_fields = {key: value for key, value in verdict.raw.items() if key in DiagnosisOut.model_fields}
    return DiagnosisOut.model_validate({**verdict_fields, "timeline": timeline})


def list_claim_display_ids(claim: JsonView, diagnosis: Evidence, evidence_list: EvidenceList) -> list[str]:
    """Return the display ids of the evidence that a claim of a diagnosis cites.

    The id `self` means the diagnosis report itself. If none of the cited evidence is in `evidence_list`,
    return the id of that report.
    """
    evidence_ids = (
        diagnosis.id if evidence_id == "self" else evidence_id
        for evidence_id in claim.get_string_list("evidence")
    )
    display_ids = [
        display_id
        for evidence_id in dict.fromkeys(evidence_ids)
        if (display_id := evidence_list.get_display_id(evidence_id))
    ]
    return display_ids or [evidence_list.get_display_id(diagnosis.id)]


def _join_verdict_text(verdict: DiagnosisOut) -> str:
    return "\n".join([verdict.summary, *verdict.cause_chain, *verdict.ruled_out])
