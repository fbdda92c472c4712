"""The CSS and scripts of the web pages, and the headers that allow a browser to use only these.

Colours have a contrast of at least 4.5:1 against their background (WCAG 2.2, 1.4.3) in the light and dark
themes. Colour is never the only signal. Text has two weights and few sizes, because a browser must load each
one from the system before it can paint.

Styles and scripts are inline, so one response is enough to paint a page. Only the script for attachments loads
later. The content security policy allows only their hashes.
"""

from __future__ import annotations

import base64
import hashlib
import re
from pathlib import Path

_ASSETS_DIR = Path(__file__).parent / "assets"
_SCRIPT_PART_PATTERN = re.compile(
    r""""[^"\\]*"|`(?:[^`\\{]|\{[^`{}]*\})*`|["'`/].*| ?(?P<sign>=>|!==|(?<=[^+-] )[+-](?= [^+-])|&&|\|\||\?\?|[=,(){}:;?<>*\[\]]) ?"""
)


def _read_assets(*names: str) -> str:
    """Join asset files without their indentation and comment lines, because every page carries them."""
    texts = ((_ASSETS_DIR / name).read_text(encoding="utf-8") for name in names)
    lines = (line.strip() for text in texts for line in text.splitlines())
    if all(name.endswith(".js") for name in names):  # in CSS, a space after a bracket can select descendants
        lines = (_remove_optional_spaces(line) for line in lines)
    code_lines = [line for line in lines if line and not line.startswith("//")]
    return "".join(map(_end_line, code_lines, [*code_lines[1:], ""], strict=False))


def _remove_optional_spaces(line: str) -> str:
    """Remove spaces around punctuation outside strings, up to where a nested template, pattern or comment may start.

    No string in an asset may span lines.
    """
    return _SCRIPT_PART_PATTERN.sub(lambda part: part["sign"] or part[0], line)


def _end_line(line: str, next_line: str) -> str:
    """Keep the line break only where it may end a statement or a comment."""
    if "//" in line:
        return f"{line}\n"
    if next_line.startswith("}"):
        return line.removesuffix(";")
    return line if line.endswith((";", "{", ",")) else f"{line}\n"


STYLE = re.sub(r"\s?([;{}>])\s?|(?<=[:,]) ", r"\1", _read_assets("style.css", "chat.css", "instruments.css"))
BASIC_SCRIPT = _read_assets("times.js", "follow.js")
CHAT_SCRIPT = _read_assets("times.js", "follow.js", "chat.js", "plots.js", "forms.js")
ATTACHMENTS_SCRIPT = _read_assets("pictures.js", "files.js")


def format_integrity_hash(text: str) -> str:
    return f"sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}"


def _format_csp_hash_source(text: str) -> str:
    return f"'{format_integrity_hash(text)}'"


def _build_security_headers(*extra_directives: str) -> dict[str, str]:
    directives = (
        "default-src 'none'",
        f"style-src {_format_csp_hash_source(STYLE)}",
        *extra_directives,
        "form-action 'self'",
        "frame-ancestors 'none'",
        "base-uri 'none'",
    )
    return {
        "content-security-policy": "; ".join(directives),
        # With no-referrer, a browser sends `Origin: null` with a form, and the middleware rejects that as
        # cross-origin.
        "referrer-policy": "same-origin",
    }


STATIC_PAGE_HEADERS = _build_security_headers()
TIMES_SCRIPT_HEADERS = _build_security_headers(
    f"script-src {_format_csp_hash_source(BASIC_SCRIPT)}", "connect-src 'self'"
)
"""Headers for a page whose script only shows local times and loads the page again."""
CHAT_SCRIPT_HEADERS = _build_security_headers(
    f"script-src {_format_csp_hash_source(CHAT_SCRIPT)} {_format_csp_hash_source(ATTACHMENTS_SCRIPT)}",
    "connect-src 'self'",
)
"""Headers for a page with the chat script, which may send requests only to this service."""
