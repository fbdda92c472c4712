"""Converts errors to HTTP responses.

Each InterlockError maps to a status code, and all errors have the same JSON format. A response contains no
traceback and no credential that the client presented.
"""

from __future__ import annotations

from fastapi import Request
from fastapi.responses import JSONResponse

from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.core.errors import (
    Forbidden,
    InterlockError,
    NotFound,
    NotServed,
    PolicyDenied,
    StoreAway,
    Unauthenticated,
)

_STATUS_BY_EXIT_CODE = {2: 400, 3: 403, 4: 503, 5: 409}
FAILURE_SCOPE_KEY = "interlock.failure"
RETRY_SECONDS = 5


class TooMany(InterlockError):
    """The limit on concurrent questions, or on one principal's questions per minute, is exceeded."""

    def __init__(self, message: str, retry_after_seconds: int) -> None:
        super().__init__(message, hint=f"try again in {retry_after_seconds} s")
        self.retry_after_seconds = retry_after_seconds


class StatusError(InterlockError):
    """An error that names its own HTTP status, such as one that another replica has stored."""

    def __init__(self, message: str, *, hint: str | None, status: int) -> None:
        super().__init__(message, hint=hint)
        self.status = status


_STATUS_BY_ERROR_TYPE = {
    Unauthenticated: 401,
    TooMany: 429,
    StoreAway: 503,
    NotFound: 404,
    NotServed: 404,
    Forbidden: 403,
    TransitionNotAllowed: 409,
}


def get_http_status(error: InterlockError) -> int:
    """Return the HTTP status code for an error."""
    if isinstance(error, StatusError):
        return error.status
    for error_type, status in _STATUS_BY_ERROR_TYPE.items():
        if isinstance(error, error_type):
            return status
    return _STATUS_BY_EXIT_CODE.get(error.exit_code, 500)


def build_error_body(error: InterlockError) -> dict[str, str | None]:
    """Build the JSON body of an error response, with the message and the hint."""
    return {"error": error.message, "hint": error.hint}


def build_retry_after_header(error: InterlockError) -> dict[str, str]:
    """Build the `Retry-After` header for a temporary error. Return an empty dict for other errors."""
    if isinstance(error, TooMany):
        return {"retry-after": str(error.retry_after_seconds)}
    return {"retry-after": str(RETRY_SECONDS)} if isinstance(error, StoreAway) else {}


def format_error_for_log(error: BaseException) -> str:
    """Format an error for the service log.

    For PolicyDenied, return only the rule. Its message names the refused user, and that belongs in the audit
    log. For an error that is not an InterlockError, return only the name of its type.
    """
    if isinstance(error, PolicyDenied):
        return f"refused (rule: {error.rule})"
    return error.message if isinstance(error, InterlockError) else type(error).__name__


def attach_error_to_request(request: Request, error: Exception) -> None:
    """Store the error in the request's scope, so that the request's log line can include it."""
    request.scope[FAILURE_SCOPE_KEY] = error


async def build_error_response(request: Request, error: Exception) -> JSONResponse:
    """Build the JSON response for an error. An error that is not an InterlockError gets a generic message."""
    attach_error_to_request(request, error)
    if not isinstance(error, InterlockError):
        return JSONResponse({"error": "something failed inside", "hint": "see the server's log"}, 500)
    headers = build_retry_after_header(error)
    if isinstance(error, Unauthenticated):
        headers["www-authenticate"] = "Bearer"
    return JSONResponse(build_error_body(error), get_http_status(error), headers)
