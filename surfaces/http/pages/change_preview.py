"""Renders what a draft does to each environment, and its files, or the objects of an apply."""

from __future__ import annotations

from interlock.approvals.record.card import Card
from interlock.core.drafts.preview import ChangePreview, FileDiff
from interlock.core.text.wording import capitalize_sentence
from interlock.surfaces.http.pages.html import Html, join_html, render_tag

_TAG_BY_SIGN = {"+": "ins", "-": "del"}


def render_change_preview(preview: ChangePreview, *, open_count: int | None = None) -> Html:
    """Render a section for each effect and file. With `open_count`, the later ones of each kind start closed."""
    effects = [
        (heading, render_tag("ul", *(render_tag("li", line) for line in lines)))
        for heading, lines in preview.group_effects()
    ]
    if preview.packages:
        packages = (render_tag("li", package.format_line()) for package in preview.packages)
        effects.append(("Rendered with these upstream packages", render_tag("ul", *packages)))
    files = [(f"{file.operation} {file.path}", _render_file_diff(file)) for file in preview.files]
    return join_html(
        render_tag(
            "details", render_tag("summary", heading), body, open=open_count is None or index < open_count
        )
        for sections in (effects, files)
        for index, (heading, body) in enumerate(sections)
    )


def render_object_diffs(card: Card) -> Html:
    """Render an open section for each object, and count the unchanged ones."""
    sections = []
    for object_diff in card.objects:
        rows = (render_tag(_TAG_BY_SIGN.get(line[:1], "div"), line[2:]) for line in object_diff.lines)
        heading = render_tag("summary", capitalize_sentence(object_diff.heading))
        sections.append(render_tag("details", heading, render_tag("div", *rows, class_="patch"), open=True))
    if card.unchanged_sentence:
        sections.append(render_tag("p", card.unchanged_sentence, class_="soft"))
    return join_html(sections)


def _render_file_diff(file: FileDiff) -> Html:
    rows = (
        render_tag("span", line)
        if line.startswith("@")
        else render_tag(_TAG_BY_SIGN.get(line[:1], "div"), line[1:])
        for line in file.diff.removesuffix("\n").split("\n")
    )
    return render_tag("div", *rows, class_="patch")
