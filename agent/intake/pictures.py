"""The formats and limits of pictures that come with a question."""

from __future__ import annotations

import re

MAX_PICTURES = 3
MAX_PICTURE_BYTES = 3_750_000
"""Bedrock's limit. In base64 it is also Anthropic's limit of 5 MB."""
TOO_LARGE_REASON = f"it has more than {MAX_PICTURE_BYTES / 1e6:g} MB"
_SIGNATURE_BY_TYPE = {
    "image/png": rb"\x89PNG\r\n\x1a\n",
    "image/jpeg": rb"\xff\xd8\xff",
    "image/gif": rb"GIF8[79]a",
    "image/webp": rb"RIFF....WEBP",
}
PICTURE_TYPES = tuple(_SIGNATURE_BY_TYPE)


def detect_picture_type(content: bytes) -> str:
    """Return the media type that the first bytes show, or '' if they are no supported picture."""
    for media_type, signature in _SIGNATURE_BY_TYPE.items():
        if re.match(signature, content, re.DOTALL):
            return media_type
    return ""
