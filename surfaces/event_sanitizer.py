"""Sanitizes answers for a page or a chat.

The result has links to allowed hosts only, no HTML and no mentions.

A model's text arrives in chunks that may split a link. Text is therefore buffered until a line ends, or until
a sentence ends with no markup left open.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator

from pydantic import BaseModel

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.events import AnswerEvent, TurnEvent
from interlock.core.messaging.events import ProposalEvent, StatusEvent, TextEvent
from interlock.core.redaction.markdown_safety import sanitize_markdown


def sanitize_events(events: Iterable[TurnEvent], allowed_hosts: Collection[str]) -> Iterator[TurnEvent]:
    """Yield the events, sanitizing streamed text, answers, proposals and a model's status messages.

    Text events are regrouped into whole lines or sentences. Events of other types pass unchanged.
    """
    pending_text = ""
    for event in events:
        if isinstance(event, TextEvent):
            complete_lines, newline, pending_text = (pending_text + event.text).rpartition("\n")
            if newline:
                yield TextEvent(text=sanitize_markdown(complete_lines, allowed_hosts) + newline)
            if _is_complete_sentence(pending_text):
                yield TextEvent(text=sanitize_markdown(pending_text.rstrip(), allowed_hosts) + " ")
                pending_text = ""
            continue
        if pending_text:
            yield TextEvent(text=sanitize_markdown(pending_text, allowed_hosts))
            pending_text = ""
        yield sanitize_event(event, allowed_hosts)


def _is_complete_sentence(text: str) -> bool:
    """Return whether the text ends a sentence outside brackets and code, so that no markup continues after
    it.
    """
    brackets_closed = all(
        text.rfind(opening_bracket) <= text.rfind(closing_bracket)
        and text.count(opening_bracket) == text.count(closing_bracket)
        for opening_bracket, closing_bracket in ("[]", "()", "<>")
    )
    return text.endswith((". ", "! ", "? ")) and brackets_closed and text.count("`") % 2 == 0


def sanitize_event(event: TurnEvent, allowed_hosts: Collection[str]) -> TurnEvent:
    if isinstance(event, ProposalEvent) or (isinstance(event, StatusEvent) and event.by_model):
        return event.model_copy(update={"text": sanitize_markdown(event.text, allowed_hosts)})
    return (
        AnswerEvent(answer=sanitize_answer(event.answer, allowed_hosts))
        if isinstance(event, AnswerEvent)
        else event
    )


def sanitize_answer(answer: Answer, allowed_hosts: Collection[str]) -> Answer:
    """Sanitize an answer's text, brief (its short summary), claims, requests, parts, sections and charts.

    Evidence is data, so it stays unchanged.
    """

    def sanitize(text: str) -> str:
        return sanitize_markdown(text, allowed_hosts)

    fields = {
        name: _sanitize_nested_strings(value, sanitize)
        for name, value in answer
        if name in ("answer", "brief", "parts", "sections", "charts")
    }
    fields["claims"] = [claim.model_copy(update={"text": sanitize(claim.text)}) for claim in answer.claims]
    fields["requests"] = [
        {**request, "text": sanitize(text)} if isinstance(text := request.get("text"), str) else request
        for request in answer.requests
    ]
    return answer.model_copy(update=fields)


def _sanitize_nested_strings(value: object, sanitize: Callable[[str], str]) -> object:
    """Sanitize every string, except in a field `text`. That holds a part's code, which is never read as markup."""
    if isinstance(value, list | tuple):
        return type(value)(_sanitize_nested_strings(element, sanitize) for element in value)
    if isinstance(value, BaseModel):
        fields = {name: _sanitize_nested_strings(field, sanitize) for name, field in value if name != "text"}
        return value.model_copy(update=fields)
    return sanitize(value) if isinstance(value, str) else value
