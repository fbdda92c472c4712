"""The layout that all pages share: language, title, skip link, navigation and the signed-in user.

A slow page is sent in two parts. Pass `STREAM_MARKER` as a child to `render_page`, then call
`split_at_stream_marker`.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from interlock.surfaces.demo.roles import APPROVER, REQUESTER, build_role_principal
from interlock.surfaces.http.pages.html import EMPTY_HTML, Child, Html, join_html, render_tag
from interlock.surfaces.http.pages.navigation import DEMO_ROLE_PATH, SIGN_OUT_PATH, NavigationItem, Site
from interlock.surfaces.http.pages.style import BASIC_SCRIPT, CHAT_SCRIPT, STYLE

STREAM_MARKER = Html("\0")
"""Marks the position at which streamed content is inserted.

No text can contain this character, because invisible characters are escaped.
"""
_PATH_BOUNDARY_PATTERN = re.compile(r"(?<=\w/)(?=\w)|(?<=[\w\]]\.)(?=[a-z])")
_WORD_BREAK = Html("<wbr>")
_LOGO_SVG = Html(
    '<svg viewBox="0 0 24 24" aria-hidden="true"><path d="M7 22V2M7 16c0-6 10-4 10-11V2"/><circle cx="7" cy="16" r="2.6"/></svg>'
)


def render_page(
    title: str,
    *body: Child,
    site: Site,
    viewer_id: str | None = "",
    current_nav_item: NavigationItem | None = None,
    follow_url: str = "",
    include_script: bool = False,
    include_time_script: bool = False,
    heading: Child = None,
    main_class: str | None = None,
    sidebar: Child = None,
) -> str:
    """Render a complete HTML page.

    `title` is the browser title, and also the heading unless `heading` is given. Pass `EMPTY_HTML` as
    `heading` if `body` has its own. `main_class` holds the CSS classes of the main element.

    `site` is the service that the page belongs to, and `current_nav_item` is the page's navigation entry.
    `viewer_id` is the signed-in user. None means that the user was not checked, and the page then does not
    mention sign-in.

    Pass the page's address as `follow_url` while its subject is unfinished. Either script then keeps it current.

    `include_script` adds the full script, and `include_time_script` adds only the parts that show times and follow.
    Each needs the matching response headers from the `style` module.
    """
    head = render_tag(
        "head",
        render_tag("meta", charset="utf-8"),
        render_tag("meta", name="viewport", content="width=device-width, initial-scale=1"),
        render_tag("meta", name="color-scheme", content="light dark"),
        render_tag("title", f"{title} - Interlock"),
        Html(f"<style>{STYLE}</style>"),
        Html(f"<script>{CHAT_SCRIPT if include_script else BASIC_SCRIPT}</script>")
        if include_script or include_time_script
        else None,
    )
    main_heading = render_tag("h1", title) if heading is None else heading
    body_element = render_tag(
        "body",
        _render_page_header(site, viewer_id, current_nav_item),
        _render_recording_banner(site, viewer_id) if site.recording_label else None,
        sidebar,
        render_tag(
            "main",
            main_heading,
            *body,
            id="main",
            tabindex="-1",
            class_=main_class,
            data_follow=follow_url or None,
            data_pending=bool(follow_url),
        ),
    )
    return "<!doctype html>\n" + (render_tag("html", head, body_element, lang="en")).markup + "\n"


def split_at_stream_marker(page_html: str) -> tuple[str, str]:
    """Split a page into the parts before and after `STREAM_MARKER`."""
    before, _, after = page_html.partition(STREAM_MARKER.markup)
    return before, after


def _render_page_header(site: Site, viewer_id: str | None, current_nav_item: NavigationItem | None) -> Html:
    home_path = site.nav_items[0].path if site.nav_items else "/changes"
    nav_links = (
        render_tag(
            "li",
            render_tag(
                "a",
                nav_item.name,
                href=nav_item.path,
                aria_current="page" if nav_item == current_nav_item else None,
            ),
        )
        for nav_item in site.nav_items
    )
    return render_tag(
        "header",
        render_tag("a", "Skip to the content", href="#main", class_="skip"),
        render_tag("a", _LOGO_SVG, "Interlock", href=home_path, class_="brand"),
        render_tag("nav", render_tag("ul", *nav_links), aria_label="Places") if site.nav_items else None,
        render_tag(
            "p",
            _format_sign_in_status(site.names.format_name(viewer_id)),
            class_="who",
            title=viewer_id or None,
        )
        if viewer_id is not None
        else None,
        render_tag(
            "form",
            render_tag("button", "Sign out", type="submit"),
            method="post",
            action=SIGN_OUT_PATH,
            class_="sign-out",
        )
        if site.can_sign_out
        else None,
        class_="top",
    )


def render_demo_role_switch(viewer_id: str, back: str = "") -> Html:
    """Render the button that takes the demo's other role. It leads to `back`, or to where that role works."""
    is_approver = viewer_id == build_role_principal(APPROVER).id
    other_role = REQUESTER if is_approver else APPROVER
    return render_tag(
        "form",
        render_tag("input", type="hidden", name="role", value=other_role),
        render_tag("input", type="hidden", name="back", value=back),
        render_tag("button", f"Continue as demo {other_role}", type="submit"),
        method="post",
        action=DEMO_ROLE_PATH,
        class_="single",
    )


def _render_recording_banner(site: Site, viewer_id: str | None) -> Html:
    return render_tag(
        "aside",
        site.recording_label,
        render_tag("span", ": nothing here reaches a cluster"),
        render_demo_role_switch(viewer_id) if site.is_demo and viewer_id else None,
        class_="recording",
        aria_label="Recording",
    )


def _format_sign_in_status(viewer_name: str) -> str:
    return f"signed in as {viewer_name}" if viewer_name else "not signed in"


def render_with_path_breaks(text: str) -> Html:
    """Render text so that lines can break between the parts of a path.

    An image name, an address or a field path is too wide for a phone.
    """
    parts: list[Child] = []
    for part in _PATH_BOUNDARY_PATTERN.split(text):
        parts += [part, _WORD_BREAK]
    return join_html(parts[:-1])


def render_backticks_as_code(text: str, render_text: Callable[[str], Child] = str) -> Html:
    """Show the parts between backticks as code, and render the others with `render_text`.

    A text with an odd number of backticks is shown as it is.
    """
    parts = text.split("`")
    if len(parts) % 2 == 0:
        return join_html([render_text(text)])
    return join_html(
        render_tag("code", part) if index % 2 else render_text(part) for index, part in enumerate(parts)
    )


def render_definition_list(*pairs: tuple[str, Child]) -> Html:
    """Render names and values as a definition list. A pair without a value is omitted."""
    return render_tag(
        "dl",
        *(
            render_tag("dt", name) + render_tag("dd", value)
            for name, value in pairs
            if join_html([value]).markup
        ),
    )


def render_bullet_list(lines: tuple[str, ...] | list[str]) -> Html:
    """Render a bullet list, or nothing if there are no lines."""
    return render_tag("ul", *(render_tag("li", line) for line in lines)) if lines else EMPTY_HTML


def render_section(title: str, *children: Child) -> Html:
    """Render content under a heading, or nothing if the content is empty."""
    content = join_html(children)
    return render_tag("h2", title) + content if content.markup else EMPTY_HTML


def omit_command_hint(hint: str | None) -> str:
    """A hint that is a command is for the terminal. A page has links in its place."""
    return "" if not hint or hint.startswith("interlock ") else hint


def link_bracketed_changes(text: str) -> Html:
    """Show a change's id in brackets as a link. A terminal and Slack need the id itself."""
    parts = re.split(r"(?<=\()(chg-[0-9a-f]+)(?=\))", text)
    return join_html(
        render_tag("a", "see it", href=f"/changes/{part}") if index % 2 else part
        for index, part in enumerate(parts)
    )


def render_error_alert(text: str, hint: str | None = None, *extra_children: Child) -> Html:
    """Render an error message that screen readers announce at once."""
    return render_tag(
        "div",
        render_tag("p", link_bracketed_changes(text)),
        render_tag("p", render_backticks_as_code(hint, link_bracketed_changes)) if hint else None,
        *extra_children,
        class_="alert",
        role="alert",
    )
