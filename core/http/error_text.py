"""Extracts a service's own explanation from an error response.

A service may repeat the credential that it received, so that is removed first. The result is still untrusted
text, which callers redact like any other error message.
"""

from __future__ import annotations

import json
from collections.abc import Mapping

from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.text.wording import truncate_words_with_ellipsis

_MAX_EXPLANATION_CHARS = 300
_MIN_CREDENTIAL_CHARS = 8
_CREDENTIAL_HEADER_WORDS = ("auth", "key", "token", "secret", "password", "cookie")
_CODE_PATHS = (("error", "code"), ("error", "type"), ("error_code",), ("error",))
_MESSAGE_PATHS = (
    ("message",),
    ("Message",),
    ("error_description",),
    ("error", "message"),
    ("error", "reason"),
    ("detail",),
)


def remove_echoed_credentials(body: bytes, request_headers: Mapping[str, str]) -> bytes:
    """Return the body without the credentials that the request's headers carried."""
    for name, value in request_headers.items():
        credential = value.rpartition(" ")[2]
        is_credential_header = any(word in name.lower() for word in _CREDENTIAL_HEADER_WORDS)
        if is_credential_header and len(credential) >= _MIN_CREDENTIAL_CHARS:
            body = body.replace(credential.encode(), b"<credential>")
    return body


def extract_error_explanation(headers: Mapping[str, str], body: bytes) -> str:
    """Return the error code and message of a response on one line, or '' if it has neither.

    An HTML or XML body is left out, because it is usually a proxy's page, unless Azure Storage sent it.
    """
    text = body.decode(errors="replace").strip()
    try:
        document = json.loads(text)
    except ValueError, RecursionError:
        document = {} if text.startswith("<") else {"message": text}
        if "x-ms-error-code" in headers:
            document = {
                "message": text.partition("<Message>")[2].partition("<")[0].partition("RequestId:")[0]
            }
    error = view_json(document)
    code = headers.get("x-ms-error-code") or _find_first_string(error, _CODE_PATHS)
    explanation = ": ".join(filter(None, (code, _find_first_string(error, _MESSAGE_PATHS))))
    return truncate_words_with_ellipsis(" ".join(explanation.split()), _MAX_EXPLANATION_CHARS)


def _find_first_string(error: JsonView, paths: tuple[tuple[str, ...], ...]) -> str:
    values = (error.get_value(*path) for path in paths)
    return next((value for value in values if isinstance(value, str) and value), "")
