"""Renders a model's text as HTML while the model writes it, so that the page needs no Markdown parser."""

from __future__ import annotations

from collections.abc import Collection

from interlock.agent.answers.events import TurnEvent
from interlock.core.messaging.events import TextEvent
from interlock.surfaces.answers import DRAFT_HEADING
from interlock.surfaces.http.pages.chat.answer_text import AnswerTextRenderer
from interlock.surfaces.http.pages.chat.prose import render_markdown_html
from interlock.surfaces.http.pages.html import render_tag
from interlock.surfaces.markdown import close_unfinished_markdown


class DraftRenderer:
    """Collects the text events of one question and renders them as a draft."""

    def __init__(self, hosts: Collection[str]) -> None:
        self._hosts = hosts
        self._text = ""

    def render_draft(self, event: TurnEvent) -> str:
        """Return the HTML of the whole draft so far after a text event.

        Any other event resets the draft and returns ''.
        """
        if not isinstance(event, TextEvent):
            self._text = ""
            return ""
        self._text += event.text
        # Evidence cannot be opened before the answer is stored.
        draft_html = render_markdown_html(
            close_unfinished_markdown(self._text),
            AnswerTextRenderer(None, lambda _: ""),
            self._hosts,
        )
        return (render_tag("small", DRAFT_HEADING, class_="soft") + draft_html).markup
