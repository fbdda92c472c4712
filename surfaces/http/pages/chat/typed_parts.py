"""Renders the typed parts of an answer as HTML: paragraphs, ordered lists, tables and preformatted text."""

from __future__ import annotations

from interlock.agent.answers.parts import Code, Part, Sentences, Steps, Table, format_part_heading
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.chat.prose import render_markdown_html
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, join_html, render_tag
from interlock.surfaces.log_lines import format_log_line


def render_typed_parts(turn_view: TurnView) -> Html:
    """Render an answer's paragraphs, lists, tables and code, each under its heading if it has one.

    Citations in a heading link to the evidence. Render nothing for a language model's answer, because its
    text already includes these parts.
    """
    if not turn_view.answer.is_built_in:
        return EMPTY_HTML
    return join_html(
        render_tag(
            "figure",
            render_tag("figcaption", turn_view.build_text_renderer().render_text(format_part_heading(part)))
            if format_part_heading(part)
            else None,
            _render_part_body(part, turn_view),
            class_="part",
        )
        for part in turn_view.answer.parts
    )


def _render_part_body(part: Part, turn_view: TurnView) -> Html:
    match part:
        case Sentences():
            return render_markdown_html(
                "\n\n".join(part.sentences), turn_view.build_text_renderer(), turn_view.hosts
            )
        case Steps():
            return render_tag(
                "ol",
                *(
                    render_tag(
                        "li", render_markdown_html(step, turn_view.build_text_renderer(), turn_view.hosts)
                    )
                    for step in part.steps
                ),
            )
        case Table():
            header_row = render_tag("tr", *(render_tag("th", column, scope="col") for column in part.columns))
            rows = (render_tag("tr", *(render_tag("td", cell) for cell in row)) for row in part.rows)
            table = render_tag(
                "div",
                render_tag("table", render_tag("thead", header_row), render_tag("tbody", *rows)),
                tabindex="0",
            )
            return join_html([table, render_tag("p", f"{part.omitted} more rows") if part.omitted else None])
        case Code():
            lines = map(format_log_line, part.text.split("\n"))
            return render_tag("pre", "\n".join(lines), tabindex="0")
