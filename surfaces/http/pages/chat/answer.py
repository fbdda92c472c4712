"""Prepares an answer for the web pages: its brief (the short summary at the top), its status line, and the
evidence that each statement cites.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from urllib.parse import quote

from interlock.agent.answers.answer import Answer, Shown
from interlock.agent.answers.turns import Turn
from interlock.agent.changes.follow_up.report import TURN_KEY_PREFIX
from interlock.agent.changes.offers.steps import format_offer_steps
from interlock.agent.intake.model import read_stored_question
from interlock.approvals.record.changes import Change
from interlock.core.formats.json_view import JsonView
from interlock.core.identity.display_names import DisplayNames
from interlock.surfaces.answers import split_sentences
from interlock.surfaces.http.pages.chat.answer_text import CITATION_PATTERN, AnswerTextRenderer
from interlock.surfaces.http.pages.chat.prose import render_markdown_html
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag
from interlock.surfaces.http.pages.layout import render_backticks_as_code
from interlock.surfaces.serve_settings import LinkSettings

_NEXT_STEP_PREFIX = "Next:"
_STATE_LABELS = {
    "active": "Ongoing",
    "recovered": "Recovered",
    "healthy": "No fault found",
    "unknown": "Not known",
}
_CATEGORY_LABELS = {"unknown": "", "healthy": ""}


@dataclass(frozen=True)
class TurnView:
    """A conversation turn to display, with the time at which it was asked and the hosts that links may point
    to.
    """

    turn: Turn
    now: datetime
    hosts: Collection[str] = ()
    belongs_to_other_user: bool = False
    """Whether the turn belongs to someone else.

    The reader may then read its text but cannot open its evidence.
    """
    load_data: Callable[[Shown], JsonView] = lambda _: JsonView({})
    """Returns the stored data of evidence. It is empty if the evidence has expired or is somebody else's."""
    links: LinkSettings = field(default_factory=LinkSettings)
    names: DisplayNames = field(default_factory=DisplayNames)
    changes: Sequence[Change] = ()
    routes_by_change: Mapping[str, Sequence[str]] = field(default_factory=dict)
    """The further requests, such as an undo, that the reader may make."""
    note_state: str = ""
    """What became of the proposed note, or '' for a reader who cannot confirm it."""

    @property
    def path(self) -> str:
        """The URL path under which the pages of this turn are served."""
        return f"/conversations/{quote(self.turn.conversation)}/{self.turn.number}"

    @property
    def conversation_url(self) -> str:
        """The address of this turn on the page of its conversation."""
        return f"/conversations/{quote(self.turn.conversation)}#turn-{self.turn.number}"

    @property
    def answer(self) -> Answer:
        return self.turn.answer

    @property
    def question(self) -> str:
        """The question as the user typed it. For an alert, the alert's name comes first."""
        question = read_stored_question(self.turn)
        text = question.text
        if self.turn.key.startswith(TURN_KEY_PREFIX):
            return f"Interlock follows up: {text}"
        alert = question.alert
        return f"Alert {JsonView(alert).get_text('name')}: {text}" if alert else text

    def build_text_renderer(self, statement: int | None = None) -> AnswerTextRenderer:
        """Build the renderer for this turn's text.

        Its citation links open the evidence at the lines that support the statement with the index
        `statement`. If `belongs_to_other_user` is set, citations are left out.
        """
        now = self.now if self.answer.is_built_in else None
        if self.belongs_to_other_user:
            return AnswerTextRenderer(now, lambda _: "")
        query_string = "" if statement is None else f"?statement={statement}"
        return AnswerTextRenderer(
            now,
            lambda evidence_id: f"{self.path}/evidence/{quote(evidence_id)}{query_string}",
            groups_citations=statement is not None,
            locators=[locator for evidence in self.answer.evidence for locator in evidence.locators],
        )


def list_citable_statements(answer: Answer) -> list[str]:
    """List the statements that can cite evidence: the first paragraph's sentences, then the claims.

    Links identify a statement by its index in this list.
    """
    return [*split_sentences(answer.first_paragraph), *(claim.text for claim in answer.claims)]


def list_cited_evidence_ids(answer: Answer, statement_index: int) -> list[str]:
    """Return the display ids of the evidence that the statement at this index cites, in citation order."""
    brief_sentences = split_sentences(answer.first_paragraph)
    if statement_index < len(brief_sentences):
        return [
            evidence_id.strip()
            for citation in CITATION_PATTERN.findall(brief_sentences[statement_index])
            for evidence_id in citation.split(",")
        ]
    return answer.claims[statement_index - len(brief_sentences)].evidence


def render_brief(turn_view: TurnView) -> Html:
    """Render the answer's short summary, with one sentence per line and the next step highlighted.

    If a language model wrote the answer, render its whole text.
    """
    if not turn_view.answer.is_built_in:
        return render_model_text(turn_view, turn_view.answer.answer)
    paragraphs = (
        _render_brief_sentence(turn_view.build_text_renderer(index), text)
        for index, text in enumerate(split_sentences(turn_view.answer.first_paragraph))
    )
    return render_tag("div", *paragraphs, class_="brief")


def render_model_text(turn_view: TurnView, markdown: str) -> Html:
    """Render a part of a language model's text, with links to its evidence."""
    renderer = _build_claim_citation_renderer(turn_view)
    return render_tag("div", render_markdown_html(markdown, renderer, turn_view.hosts), class_="brief prose")


def _build_claim_citation_renderer(turn_view: TurnView) -> AnswerTextRenderer:
    """Build a text renderer whose citation links open the evidence at the first claim that cites it."""
    first_claim_indexes: dict[str, int] = {}
    for index, claim in enumerate(
        turn_view.answer.claims, len(split_sentences(turn_view.answer.first_paragraph))
    ):
        for evidence_id in claim.evidence:
            first_claim_indexes.setdefault(evidence_id, index)
    return AnswerTextRenderer(
        None,
        lambda cited_id: turn_view.build_text_renderer(first_claim_indexes.get(cited_id)).evidence_url(
            cited_id
        ),
        locators=turn_view.build_text_renderer().locators,
    )


def render_offer_buttons(turn_view: TurnView, path: str, indexes: Sequence[int]) -> Html:
    """Render a request button for each offer, which is a change that the answer suggests.

    `path` is the URL path under which this reader sees the turn. Render nothing if there is no offer or the
    turn has no number.
    """
    buttons = [render_offer_button(turn_view, index) for index in indexes]
    if not buttons or not turn_view.turn.number:
        return EMPTY_HTML
    return render_tag("form", *buttons, method="post", action=f"{path}/request", class_="offers")


def render_offer_button(turn_view: TurnView, index: int) -> Html:
    offer = turn_view.answer.offers[index]
    value = f"{index}-{turn_view.turn.digest}"
    button = render_tag("button", f"Request: {offer.label}", type="submit", name="offer", value=value)
    return render_tag("pre", format_offer_steps(offer, turn_view.answer.draft)) + button


def _render_brief_sentence(renderer: AnswerTextRenderer, text: str) -> Html:
    if not text.startswith(_NEXT_STEP_PREFIX):
        return render_tag("p", render_backticks_as_code(text, renderer.render_text))
    return render_tag(
        "p",
        render_tag("b", _NEXT_STEP_PREFIX),
        " ",
        renderer.render_text(text.removeprefix(_NEXT_STEP_PREFIX).lstrip()),
        class_="next",
    )


def render_status_line(answer: Answer, *, is_fixed: bool = False) -> Html:
    """Render the status line of an answer: its state, problem category, confidence, model and notices.

    `is_fixed` says that a change has ended the symptom since the answer was given.
    """
    state_badge, labels = EMPTY_HTML, []
    if verdict := answer.verdict:
        labels.append(_CATEGORY_LABELS.get(verdict.category, verdict.category.replace("_", " ")))
        # The fixed report checks a place, and cannot tell whether that answers the question.
        is_unread_good_news = answer.is_built_in and verdict.state in ("healthy", "recovered")
        if verdict.state != "unknown" and not is_unread_good_news:
            state_badge = render_tag("b", _STATE_LABELS[verdict.state], class_=verdict.state)
            labels.append(f"{verdict.confidence} confidence")
    if is_fixed:
        state_badge = render_tag("b", "Symptom gone since this answer", class_="recovered")
    if not answer.is_built_in:
        labels.append(f"by {answer.mode}")
    label_spans = [
        render_tag("span", render_backticks_as_code(label)) for label in (*labels, *answer.notices) if label
    ]
    return (
        render_tag("p", state_badge, *label_spans, class_="state")
        if state_badge.markup or label_spans
        else EMPTY_HTML
    )


def strip_citations(line: str) -> str:
    """Remove a statement's trailing citations and "unverified" prefix, so that it matches its claim."""
    return re.sub(r"(?: \[E[\d, E]+\])+$", "", line).removeprefix("unverified: ")
