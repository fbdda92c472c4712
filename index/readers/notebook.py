"""Converts a Jupyter notebook (nbformat 4) to Markdown, with its code in fences.

Cell outputs are omitted because they contain data.
"""

from __future__ import annotations

import re

from interlock.core.formats.json_view import JsonView, parse_json_or_none
from interlock.index.readers import ExtractedText, decode_plain_text, wrap_in_code_fence

MAX_BYTES = 32 * 1024 * 1024
_LANGUAGE_NAME_PATTERN = re.compile(r"[\w+-]{1,20}")


def convert_notebook_to_markdown(raw: bytes) -> ExtractedText:
    """Extract the cells of a notebook as Markdown, without their outputs.

    If the file is not a notebook of format 4, the result has only a note with the reason.
    """
    decoded = decode_plain_text(raw)
    if decoded.text is None:
        return decoded
    document = parse_json_or_none(decoded.text)
    if not isinstance(document, dict) or not isinstance(document.get("cells"), list):
        return ExtractedText(None, "not read: no notebook of format 4")
    notebook = JsonView(document)
    language = notebook.get_text("metadata", "language_info", "name")
    blocks = []
    for cell in notebook.get_children("cells"):
        source = cell.get_value("source")
        text = "".join(map(str, source)) if isinstance(source, list) else cell.get_text("source")
        text = (
            text.replace("\r\n", "\n").replace("\0", "\ufffd").encode(errors="replace").decode().strip("\n")
        )
        if text.strip():
            is_markdown = cell.get_text("cell_type") == "markdown"
            blocks.append(
                text
                if is_markdown
                else "\n".join(
                    wrap_in_code_fence(text, language if _LANGUAGE_NAME_PATTERN.fullmatch(language) else "")
                )
            )
    return ExtractedText(
        "\n\n".join(blocks) + "\n", "lines are those of its cells, not of the file; outputs are not read"
    )
