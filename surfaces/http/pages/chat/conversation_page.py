"""Renders a conversation with its turns and follow-up form, and the page that shows progress without
JavaScript.
"""

from __future__ import annotations

import json
import math
from collections.abc import Iterator, Sequence
from functools import cache
from urllib.parse import quote

from interlock.agent.answers.events import TurnEvent
from interlock.agent.changes.offers.runbook_update import RUNBOOK_CORRECTION_QUESTION
from interlock.agent.intake.model import ALERT_QUESTION
from interlock.core.messaging.events import ProposalEvent, StatusEvent, ToolFinished, ToolStarted
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.surfaces.http.pages.change_progress import can_still_move
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.chat.home import render_question_dock
from interlock.surfaces.http.pages.chat.incident_data import IncidentData
from interlock.surfaces.http.pages.chat.turn import render_file_names, render_turn_article
from interlock.surfaces.http.pages.filters import ListFilter
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag
from interlock.surfaces.http.pages.layout import STREAM_MARKER, render_error_alert, render_page
from interlock.surfaces.http.pages.navigation import CHAT_NAV, Site
from interlock.surfaces.questions.unanswered import UnansweredQuestion
from interlock.tools.registry import load_all_tools

_MAX_TITLE_LENGTH = 80
_DISPLAYED_TOOL_ARGS = ("name", "pod", "namespace", "kind", "query", "path", "text", "service")


def render_conversation_page(
    conversation: str,
    turns: Sequence[TurnView],
    *,
    site: Site,
    user_id: str,
    sidebar: Html,
    unanswered: Sequence[UnansweredQuestion] = (),
    page_links: Html = EMPTY_HTML,
    sharing_form: Html = EMPTY_HTML,
    clusters: Sequence[str] = (),
) -> str:
    """Render the newest turns of a conversation, oldest first, with a form for the next question."""
    title = turns[0].question if turns else _get_question_text(unanswered[0])
    return render_page(
        shorten_with_ellipsis(title, _MAX_TITLE_LENGTH),
        render_turn_list(conversation, turns, unanswered, page_links, sharing_form),
        render_tag("p", render_tag("a", "Ask something new", href="/"), class_="hint"),
        render_question_dock(
            conversation,
            _suggest_follow_up_questions(turns[-1]) if turns and not unanswered else (),
            placeholder="Ask further",
            clusters=clusters,
        ),
        render_pending_turn_template(),
        site=site,
        viewer_id=user_id,
        current_nav_item=CHAT_NAV,
        include_script=True,
        heading=EMPTY_HTML,
        main_class="narrow",
        sidebar=sidebar,
    )


def select_turn_page(
    conversation: str, turns: Sequence[TurnView], list_filter: ListFilter
) -> tuple[list[TurnView], Html]:
    """Return one page of turns, oldest first. A conversation of several pages also gets its search and links."""
    path = f"/conversations/{quote(conversation)}"
    matches = (
        turn_view
        for turn_view in reversed(turns)
        if turn_view.turn.number < (list_filter.before_number or math.inf)
        and list_filter.matches(turn_view.question, turn_view.answer.answer)
    )
    page, links = list_filter.take_page(path, matches, lambda turn_view: turn_view.turn.number)
    if links.markup or list_filter.text:
        links = list_filter.render_form(path, "this conversation") + links
    if turns and not page:
        links += list_filter.render_no_match_note(path, "answers")
    return page[::-1], links


def render_turn_list(
    conversation: str,
    turns: Sequence[TurnView] = (),
    unanswered: Sequence[UnansweredQuestion] = (),
    page_links: Html = EMPTY_HTML,
    sharing_form: Html = EMPTY_HTML,
) -> Html:
    """Render the part of the owner's page that follows the conversation."""
    rows = (
        render_tag(
            "div",
            render_turn_article(turn_view, is_first=turn_view is turns[0]),
            sharing_form if turn_view is turns[-1] else None,
            id="newest" if turn_view is turns[-1] else None,
            data_key=f"turn-{turn_view.turn.number}",
        )
        for turn_view in turns
    )
    has_moving_change = any(can_still_move(change) for turn_view in turns for change in turn_view.changes)
    return render_tag(
        "div",
        page_links,
        *rows,
        *(
            _render_unanswered_question(question, is_first=not turns and question is unanswered[0])
            for question in unanswered
        ),
        id="turns",
        data_follow=f"/conversations/{quote(conversation)}",
        data_pending=has_moving_change or any(question.queued for question in unanswered),
    )


def _get_question_text(question: UnansweredQuestion) -> str:
    return (question.queued.text or ALERT_QUESTION) if question.queued else "Your last question"


def _render_unanswered_question(question: UnansweredQuestion, *, is_first: bool) -> Html:
    receipt = question.receipt
    if receipt.error:
        status = render_error_alert(f"No answer: {receipt.error.message}.", receipt.error.hint)
    else:
        progress = f"Waiting: number {question.place} in the queue…" if question.place else "Being answered…"
        stop_button = render_tag("button", "Stop", type="submit", name="id", value=receipt.id)
        status = render_tag("p", progress, class_="status soft", role="status")
        status += render_tag("form", stop_button, method="post", action="/ask/stop", class_="offers stop")
    return render_tag(
        "article",
        render_tag("h1" if is_first else "h2", _get_question_text(question)),
        render_file_names(question.queued.file_names_by_key.values()) if question.queued else None,
        status,
        class_="turn",
        id=receipt.id,
    )


def render_read_only_conversation_page(
    turns: Sequence[TurnView], page_links: Html, note: Html, *, site: Site, user_id: str, sidebar: Html
) -> str:
    """Render another user's conversation, or the older or matching turns of one's own."""
    articles = (render_turn_article(turn_view, is_first=not index) for index, turn_view in enumerate(turns))
    return render_page(
        shorten_with_ellipsis(turns[0].question, _MAX_TITLE_LENGTH) if turns else "Conversation",
        page_links,
        render_tag("div", *articles, id="turns"),
        note,
        site=site,
        viewer_id=user_id,
        current_nav_item=CHAT_NAV,
        include_script=True,
        heading=EMPTY_HTML,
        main_class="narrow",
        sidebar=sidebar,
    )


def _suggest_follow_up_questions(last_turn: TurnView) -> tuple[str, ...]:
    """Suggest next questions if the answer describes an ongoing problem or an outdated runbook, or else none.

    They refer to the suspect rollout, or to the last object in the answer, which is the origin of the problem.
    """
    if last_turn.answer.outdated_runbook:
        return (RUNBOOK_CORRECTION_QUESTION,)
    subjects, verdict = last_turn.answer.about, last_turn.answer.verdict
    if verdict and verdict.state in ("healthy", "recovered"):
        return ()
    suspect = IncidentData(last_turn).suspect
    if suspect and suspect.kind == "rollout":
        return (f"what changed in {suspect.workload.name}?", f"roll back {suspect.workload.name}")
    if not verdict or verdict.state != "active" or not subjects:
        return ()
    name = subjects[-1].rpartition("/")[2]
    return (f"how do I fix {name}?", f"what changed in {name}?")


@cache
def render_pending_turn_template() -> Html:
    """Render the template that the script shows while a question is being answered."""
    titles = json.dumps({name: tool.title for name, tool in load_all_tools().items()}, separators=(",", ":"))
    steps = render_tag(
        "details",
        render_tag("summary", "What is being looked at", render_tag("small")),
        render_tag("ol", class_="steps"),
        class_="working",
    )
    status = render_tag("p", "Looking…", class_="status soft", role="status")
    turn = render_tag(
        "article",
        render_tag("h2"),
        render_tag("p", class_="files", hidden=True),
        render_tag("div", class_="brief", hidden=True),
        status,
        steps,
        class_="turn",
        data_working="",
    )
    return render_tag("template", turn, id="pending", data_titles=titles)


def render_waiting_page(question: str, *, site: Site, user_id: str) -> str:
    """Render the page for a question that is being answered.

    It has placeholders for the progress steps and for the result.
    """
    steps = render_tag("ol", STREAM_MARKER, class_="steps")
    turn = render_tag("article", render_tag("h1", question), steps, STREAM_MARKER, class_="turn")
    stop_link = render_tag("p", render_tag("a", "Stop", href="/", class_="button"))
    return render_page(
        shorten_with_ellipsis(question, _MAX_TITLE_LENGTH),
        stop_link,
        turn,
        site=site,
        viewer_id=user_id,
        current_nav_item=CHAT_NAV,
        heading=EMPTY_HTML,
        main_class="narrow",
    )


def render_progress_event(event: TurnEvent) -> Iterator[Html]:
    """Yield a list item that describes the event, or nothing if the event is not displayed."""
    if isinstance(event, StatusEvent):
        yield render_tag("li", event.text)
    elif isinstance(event, ToolStarted):
        tool = load_all_tools().get(event.tool)
        args_summary = " ".join(
            str(event.args[name]) for name in _DISPLAYED_TOOL_ARGS if event.args.get(name)
        )
        yield render_tag(
            "li", f"{tool.title if tool else event.tool}{f': {args_summary}' if args_summary else ''}"
        )
    elif isinstance(event, ToolFinished) and (event.error or event.tool == "diagnose"):
        yield render_tag(
            "li", render_tag("strong", event.error or event.summary), class_="failed" if event.error else None
        )
    elif isinstance(event, ProposalEvent):
        yield render_tag("li", event.text)
