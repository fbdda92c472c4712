"""Renders the home page: the question form, the current problems, and the user's earlier conversations."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from interlock.agent.answers.turns import Turn
from interlock.core.text.wording import format_count
from interlock.surfaces.http.pages.chat.answer_text import AnswerTextRenderer
from interlock.surfaces.http.pages.chat.conversation_list import render_past_conversations
from interlock.surfaces.http.pages.chat.current_problems import MAX_PROBLEMS, CurrentProblems
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag
from interlock.surfaces.http.pages.layout import (
    STREAM_MARKER,
    render_error_alert,
    render_page,
    render_section,
)
from interlock.surfaces.http.pages.navigation import CHAT_NAV, Site
from interlock.surfaces.http.pages.style import ATTACHMENTS_SCRIPT, format_integrity_hash
from interlock.surfaces.http.uploads import MAX_FILES
from interlock.tools.analysis.diagnose.problem import Problem
from interlock.tools.analysis.diagnose.sentences import describe_problem_state
from interlock.tools.analysis.sql.inputs import MAX_FILE_BYTES, TOO_LARGE_REASON

EXAMPLE_QUESTIONS = ("what is broken?", "is there a runbook for OOMKilled?", "what can you do?")
_MAX_QUESTION_LENGTH = 20_000


def render_home_page(
    conversation: str,
    first_turns: Sequence[Turn],
    now: datetime,
    empty_conversation: Html,
    *,
    site: Site,
    user_id: str,
    clusters: Sequence[str] = (),
) -> str:
    """Render the home page with a placeholder for the current problems.

    The script fills `empty_conversation` when a question is asked.
    """
    return render_page(
        "Ask why something is broken",
        render_tag(
            "p", "Everything can be looked at, nothing is changed without a signature.", class_="soft"
        ),
        render_question_dock(conversation, placeholder="why does checkout fail?", clusters=clusters),
        empty_conversation,  # before the slow part, so that the user can ask while that part loads
        STREAM_MARKER,
        render_past_conversations(first_turns, now),
        site=site,
        viewer_id=user_id,
        current_nav_item=CHAT_NAV,
        include_script=True,
        main_class="narrow home",
    )


def render_question_dock(
    conversation: str, questions: Sequence[str] = (), *, placeholder: str, clusters: Sequence[str] = ()
) -> Html:
    """Render the suggested questions and the question form, in a bar that is easy to reach on a phone."""
    suggestions = (
        render_suggestion_buttons(conversation, [SuggestedQuestion(text) for text in questions])
        if questions
        else None
    )
    return render_tag(
        "div",
        suggestions,
        _render_question_form(conversation, placeholder, clusters),
        _render_attachments_script(),
        class_="dock",
    )


def _render_attachments_script() -> Html:
    return render_tag(
        "script",
        src="/attachments.js",
        integrity=format_integrity_hash(ATTACHMENTS_SCRIPT),
        async_=True,
        data_max_bytes=str(MAX_FILE_BYTES),
        data_max_files=str(MAX_FILES),
        data_too_large=TOO_LARGE_REASON,
    )


def _render_question_form(conversation: str, placeholder: str, clusters: Sequence[str]) -> Html:
    textarea = render_tag(
        "textarea",
        id="question",
        name="question",
        rows="1",
        required=True,
        maxlength=str(_MAX_QUESTION_LENGTH),
        placeholder=placeholder,
        autocomplete="off",
    )
    label = render_tag("label", "Your question", for_="question")
    box = render_tag("div", label, textarea, render_tag("button", "Ask", type="submit"), class_="box")
    return render_tag(
        "form",
        _render_conversation_id_input(conversation),
        box,
        _render_cluster_picker(clusters),
        method="post",
        action="/ask",
        class_="composer",
    )


def _render_cluster_picker(clusters: Sequence[str]) -> Html:
    """Render the cluster dropdown. With "automatic", the question or the conversation determines the cluster."""
    if not clusters:
        return EMPTY_HTML
    options = (render_tag("option", name, value=name) for name in clusters)
    dropdown = render_tag(
        "select", render_tag("option", "automatic", value=""), *options, id="cluster", name="cluster"
    )
    return render_tag("p", render_tag("label", "Cluster", for_="cluster"), dropdown, class_="cluster")


@dataclass(frozen=True)
class SuggestedQuestion:
    """A question that the user can ask with one click.

    `label` is the button text. A screen reader reads `aria_suffix` after it.
    """

    text: str
    label: str = ""
    aria_suffix: str = ""


def render_suggestion_buttons(conversation: str, questions: Sequence[SuggestedQuestion]) -> Html:
    """Render a form with one button for each suggested question."""
    buttons = (
        render_tag(
            "button",
            question.label or question.text,
            type="submit",
            name="question",
            value=question.text,
            aria_label=f"{question.label} {question.aria_suffix}" if question.aria_suffix else None,
        )
        for question in questions
    )
    return render_tag(
        "form",
        _render_conversation_id_input(conversation),
        *buttons,
        method="post",
        action="/ask",
        class_="chips",
    )


def render_current_problems(
    overview: CurrentProblems, conversation: str, now: datetime, first_question: str = ""
) -> Html:
    """Render the current problems, each with suggested questions.

    Render example questions if there is none, beginning with `first_question`, or the error if the
    diagnosis failed.
    """
    suggestion = (
        render_suggestion_buttons(conversation, [SuggestedQuestion(first_question)])
        if first_question
        else EMPTY_HTML
    )
    if overview.problem:
        return suggestion + render_error_alert(
            overview.problem, overview.hint or "`interlock doctor` says what can be reached."
        )
    if not overview.troubles:
        all_clear = "" if overview.has_failing_work else "No check finds a fault."
        state = f"{all_clear} {overview.caveat}".strip()
        healthy_note = render_tag("p", f"{state} {overview.coverage} You could ask:")
        return render_section(
            "Current problems",
            healthy_note,
            render_suggestion_buttons(
                conversation,
                [SuggestedQuestion(text) for text in (first_question, *EXAMPLE_QUESTIONS) if text],
            ),
        )
    cards = (_render_problem_card(trouble, conversation, now) for trouble in overview.troubles)
    problems = render_tag("ul", *cards, class_="troubles")
    return suggestion + render_section(
        "Current problems", problems, render_tag("p", f"{overview.caveat} {overview.coverage}")
    )


def render_fleet_problems(overviews: Mapping[str, CurrentProblems], conversation: str, now: datetime) -> Html:
    """Render the current problems of several clusters, followed by the state of each cluster."""
    cards = [
        _render_problem_card(trouble, conversation, now, cluster)
        for cluster, overview in overviews.items()
        for trouble in overview.troubles
    ]
    read_count = sum(not overview.problem for overview in overviews.values())
    if cards:
        problems = render_tag("ul", *cards, class_="troubles")
    elif read_count:
        problems = render_tag(
            "p",
            f"The checks find no problem in the clusters that were read: {read_count} of {len(overviews)}.",
        )
    else:
        problems = render_tag("p", "No cluster could be read.")
    states = (
        render_tag("li", render_tag("b", cluster), f": {_describe_cluster_state(overview)}")
        for cluster, overview in sorted(
            overviews.items(), key=lambda entry: not (entry[1].troubles or entry[1].problem)
        )
    )
    return render_section("Current problems", problems, render_tag("ul", *states, aria_label="Clusters"))


def _describe_cluster_state(overview: CurrentProblems) -> str:
    if overview.problem:
        return f"not read ({overview.problem})"
    if overview.caveat and not overview.troubles:
        return overview.caveat if overview.has_failing_work else f"no check finds a fault. {overview.caveat}"
    state = format_count(len(overview.troubles), "problem") if overview.troubles else "no problem found"
    if len(overview.troubles) == MAX_PROBLEMS:
        state = f"at least {state}"
    return f"{state}; read only in part" if overview.is_partial else state


def _render_problem_card(trouble: Problem, conversation: str, now: datetime, cluster: str = "") -> Html:
    name = trouble.subject.name
    place = f" in cluster {cluster}" if cluster else ""
    questions = (
        SuggestedQuestion(f"why is {name} failing{place}?", "Why", f"is {name} failing{place}"),
        SuggestedQuestion(f"how do I fix {name}{place}?", "How to fix", f"{name}{place}"),
        SuggestedQuestion(f"what changed in {name}{place}?", "What changed", f"in {name}{place}"),
    )
    prefix, _, condition = describe_problem_state(trouble, now).partition(name)
    condition_html = AnswerTextRenderer(now, lambda _: "").render_text(condition)
    return render_tag(
        "li",
        render_tag("p", f"{cluster}: " if cluster else "", prefix, render_tag("b", name), condition_html),
        render_suggestion_buttons(conversation, questions),
    )


def _render_conversation_id_input(conversation: str) -> Html:
    return render_tag("input", type="hidden", name="conversation", value=conversation)
