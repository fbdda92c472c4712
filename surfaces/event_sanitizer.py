"""Sanitizes answers for a page or a chat.

The result has links to allowed hosts only, no HTML and no mentions.

A model's text arrives in chunks that may split a link. Text is therefore buffered until a line ends, or until
a sentence ends with no markup left open.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator

from pydantic import JsonValue

from interlock.core.messaging.events import AnswerEvent, Event, ProposalEvent, StatusEvent, TextEvent
from interlock.core.redaction.markdown_safety import sanitize_markdown


def sanitize_events(events: Iterable[Event], allowed_hosts: Collection[str]) -> Iterator[Event]:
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
        yield _sanitize_event(event, allowed_hosts)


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


def _sanitize_event(event: Event, allowed_hosts: Collection[str]) -> Event:
    if isinstance(event, ProposalEvent) or (isinstance(event, StatusEvent) and event.by_model):
        return event.model_copy(update={"text": sanitize_markdown(event.text, allowed_hosts)})
    return (
        AnswerEvent(answer=_sanitize_answer(event.answer, allowed_hosts))
        if isinstance(event, AnswerEvent)
        else event
    )


def _sanitize_answer(answer: dict[str, JsonValue], allowed_hosts: Collection[str]) -> dict[str, JsonValue]:
    """Sanitize an answer's text, brief (its short summary), claims, requests, parts, sections and charts.

    Evidence is data, so it stays unchanged.
    """
    text_fields = {
        name: sanitize_markdown(str(answer[name]), allowed_hosts)
        for name in ("answer", "brief")
        if isinstance(answer.get(name), str)
    }
    list_fields = {
        name: [
            _sanitize_text_field(member, allowed_hosts) if isinstance(member, dict) else member
            for member in members
        ]
        for name in ("claims", "requests")
        if isinstance(members := answer.get(name), list)
    }
    typed_fields: dict[str, JsonValue] = {
        name: _sanitize_nested_strings(answer[name], allowed_hosts)
        for name in ("parts", "sections", "charts")
        if name in answer
    }
    return {**answer, **text_fields, **list_fields, **typed_fields}


def _sanitize_nested_strings(value: JsonValue, allowed_hosts: Collection[str]) -> JsonValue:
    """Sanitize every string in a JSON value, except those under the key `text`.

    In the parts of an answer that key holds code, which is data like evidence and is never read as markup.
    """
    if isinstance(value, list):
        return [_sanitize_nested_strings(element, allowed_hosts) for element in value]
    if isinstance(value, dict):
        return {
            key: field_value if key == "text" else _sanitize_nested_strings(field_value, allowed_hosts)
            for key, field_value in value.items()
        }
    return sanitize_markdown(value, allowed_hosts) if isinstance(value, str) else value


def _sanitize_text_field(claim: dict[str, JsonValue], allowed_hosts: Collection[str]) -> dict[str, JsonValue]:
    text = claim.get("text")
    return {**claim, "text": sanitize_markdown(text, allowed_hosts)} if isinstance(text, str) else claim
