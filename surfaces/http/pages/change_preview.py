"""Renders what a draft does to each environment, and its files."""

from __future__ import annotations

from interlock.core.drafts.preview import ChangePreview, FileDiff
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


def _render_file_diff(file: FileDiff) -> Html:
    rows = (
        render_tag("span", line)
        if line.startswith("@")
        else render_tag(_TAG_BY_SIGN.get(line[:1], "div"), line[1:])
        for line in file.diff.removesuffix("\n").split("\n")
    )
    return render_tag("div", *rows, class_="patch")
