"""CSRF tokens for Interlock's forms. Each token is bound to the session and to the form's subject.

Threat: another page makes a signed-in browser post a decision, or the form for one proposal is reused for the
next.

Mechanism: the token is an HMAC-SHA256 of the session cookie and the subject (such as a digest) under the
server's key. SameSite cookies and the security middleware's Origin check also apply.

Guarantee: there is no token without a session, and a new login invalidates older tokens.
"""

from __future__ import annotations

import hashlib
import hmac

from fastapi import Request

from interlock.core.errors import PolicyDenied
from interlock.surfaces.auth.sessions import SESSION_COOKIE

CSRF_RULE = "csrf"


class Csrf:
    """Creates and verifies CSRF tokens."""

    def __init__(self, key: bytes) -> None:
        self._key = hmac.digest(key, b"interlock-csrf", "sha256")

    def read_session(self, request: Request) -> str:
        """Return the text that identifies the request's session, or '' if it has none."""
        return request.cookies.get(SESSION_COOKIE, "")

    def create_token(self, request: Request, subject: str) -> str:
        """Create this session's token for one subject. Return '' if there is no session."""
        cookie = self.read_session(request)
        if not cookie:
            return ""
        message = hashlib.sha256(cookie.encode()).digest() + subject.encode()
        return hmac.digest(self._key, message, "sha256").hex()

    def verify_token(self, request: Request, subject: str, submitted_token: str) -> None:
        """Verify that the submitted token matches the session and the subject.

        Raises PolicyDenied, with a hint to reload the page, if it does not match.
        """
        expected_token = self.create_token(request, subject)
        if not expected_token or not hmac.compare_digest(expected_token.encode(), submitted_token.encode()):
            raise PolicyDenied(
                "this form is not of your present session, or not of this proposal",
                rule=CSRF_RULE,
                hint="load the page again and read it before you decide",
            )
