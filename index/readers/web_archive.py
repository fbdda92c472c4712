"""Reads a page that is saved as a MIME message (RFC 2557). Confluence's "Export to Word" writes one, named `.doc`."""

from __future__ import annotations

import re

from interlock.index.readers import REFLOW_NOTE, ExtractedText, decode_plain_text, html

MAX_BYTES = 32 * 1024 * 1024
_MAX_PAGE_BYTES = 2 * 1024 * 1024
_MAX_PARSED_BYTES = 4 * _MAX_PAGE_BYTES
"""The page comes before its pictures, and its encoding can triple its size."""
_MULTIPART_PATTERN = re.compile(rb"(?i)content-type:\s*multipart/")
_MAX_MULTIPARTS = 20
"""The parser compares each line with the boundary of every enclosing part."""
_UNREADABLE = ExtractedText(None, "not read: save it as .docx")


def extract_archived_page(raw: bytes) -> ExtractedText:
    """Convert the archive's first page. A `.doc` may also be bare HTML or text, but not Word's binary format or RTF."""
    from email import message_from_bytes

    head = raw[:_MAX_PARSED_BYTES]
    if len(_MULTIPART_PATTERN.findall(head)) > _MAX_MULTIPARTS:
        return _UNREADABLE
    try:
        message = message_from_bytes(head)
        if "content-type" not in message:
            return _extract_bare_page(raw)
        page = next((part for part in message.walk() if part.get_content_type() == "text/html"), None)
        content = page.get_payload(decode=True) if page else None
        if page is None or not isinstance(content, bytes):
            return _UNREADABLE
        if len(content) > _MAX_PAGE_BYTES:
            return ExtractedText(None, "not read: more than 2 MB of HTML; split the page")
        text = content.decode(page.get_content_charset("utf-8"), errors="replace")
        return ExtractedText(html.convert_html_to_markdown(text), REFLOW_NOTE)
    except LookupError, OverflowError, RecursionError, ValueError:
        return _UNREADABLE


def _extract_bare_page(raw: bytes) -> ExtractedText:
    if len(raw) > _MAX_PAGE_BYTES:
        return _UNREADABLE
    decoded = decode_plain_text(raw)
    if decoded.text is None or decoded.text.startswith("{\\rtf"):
        return _UNREADABLE
    return html.extract_html_text(raw) if decoded.text.lstrip().startswith("<") else decoded
