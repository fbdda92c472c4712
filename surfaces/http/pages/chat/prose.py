"""Converts a language model's Markdown to HTML elements, such as lists, code and emphasis.

Guarantee: HTML in the input stays plain text. A link stays a link only if it points to an allowed host. Any other
link, and an image, becomes its label and its defanged address.
"""

from __future__ import annotations

from collections.abc import Collection

from markdown_it.tree import SyntaxTreeNode

from interlock.agent.answers.answer import CAUTION_PREFIX, DANGER_PREFIX
from interlock.core.redaction.markdown_safety import sanitize_markdown
from interlock.surfaces.http.pages.chat.answer_text import AnswerTextRenderer
from interlock.surfaces.http.pages.html import Html, join_html, render_tag
from interlock.surfaces.markdown import build_markdown_parser, get_hidden_address

_TAG_BY_NODE_TYPE = {
    "paragraph": "p",
    "bullet_list": "ul",
    "list_item": "li",
    "strong": "strong",
    "em": "em",
    "thead": "thead",
    "tbody": "tbody",
    "tr": "tr",
    "th": "th",
    "td": "td",
    "heading": "h3",
}


def render_markdown_html(text: str, renderer: AnswerTextRenderer, hosts: Collection[str] = ()) -> Html:
    """Render a model's Markdown text as HTML."""
    return _render_child_nodes(SyntaxTreeNode(build_markdown_parser().parse(text)), renderer, hosts)


def render_inline_markdown(text: str, renderer: AnswerTextRenderer) -> Html:
    """Render one line of Markdown as HTML, with code and emphasis but no block elements."""
    return _render_child_nodes(SyntaxTreeNode(build_markdown_parser().parseInline(text)), renderer, hosts=())


def select_warning_class(text: str) -> str | None:
    """Return the CSS class for a text that carries the mark of a warning, or None."""
    if text.startswith(DANGER_PREFIX):
        return "alert"
    return "warning" if text.startswith(CAUTION_PREFIX) else None


def _render_child_nodes(node: SyntaxTreeNode, renderer: AnswerTextRenderer, hosts: Collection[str]) -> Html:
    return join_html(_render_markdown_node(child, renderer, hosts) for child in node.children)


def _render_markdown_node(node: SyntaxTreeNode, renderer: AnswerTextRenderer, hosts: Collection[str]) -> Html:
    node_type = node.type
    if node_type == "text":
        return renderer.render_text(node.content)
    if node_type == "blockquote":
        text = next((child.content for child in node.walk() if child.type == "inline"), "")
        return render_tag(
            "blockquote", _render_child_nodes(node, renderer, hosts), class_=select_warning_class(text)
        )
    if node_type in _TAG_BY_NODE_TYPE:
        return render_tag(_TAG_BY_NODE_TYPE[node_type], _render_child_nodes(node, renderer, hosts))
    if node_type == "ordered_list":
        start = node.attrs.get("start")
        return render_tag(
            "ol", _render_child_nodes(node, renderer, hosts), start=str(start) if start is not None else None
        )
    if node_type == "table":
        return render_tag(
            "div",
            render_tag("table", _render_child_nodes(node, renderer, hosts)),
            class_="table",
            tabindex="0",
        )
    if node_type in ("fence", "code_block"):
        return render_tag("pre", node.content.removesuffix("\n"), tabindex="0")
    if node_type == "code_inline":
        return renderer.render_code(node.content)
    if node_type in ("softbreak", "hardbreak", "hr"):
        return render_tag("hr" if node_type == "hr" else "br")
    target = str(node.attrs.get("href", "")) if node_type == "link" else ""
    if target.startswith(("https://", "http://")) and sanitize_markdown(target, hosts) == target:
        return render_tag(
            "a", _render_child_nodes(node, renderer, hosts), href=target, rel="noreferrer noopener"
        )
    label = _render_child_nodes(node, renderer, hosts) if node.children else node.content
    address = get_hidden_address(node)
    return join_html([label, f" ({sanitize_markdown(address)})" if address else ""])
