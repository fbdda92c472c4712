"""Reads the providers' errors and finish reasons as one small set of failures, each with plain words and a fix."""

from __future__ import annotations

import re
import ssl
from collections.abc import Iterator, Mapping
from enum import Enum

from langchain_core.exceptions import ContextOverflowError
from langchain_core.messages import AIMessage


class Failure(Enum):
    """Why a model did not answer: the reason, and what an operator can do."""

    LOGIN = ("its login was refused", "check its key or login, and that it may use this model")
    NOT_FOUND = ("the provider knows no such model or address", "check the model's name and its `url`")
    RATE_LIMIT = ("its rate limit or quota is used up", "raise the quota, or name a fallback")
    BUSY = ("the provider is overloaded or failing", "try again later, or name a fallback")
    TIMEOUT = ("its time ran out", "raise agent.call_seconds and agent.max_seconds, or lower its `effort`")
    TLS = ("the TLS handshake failed", "check `ca_file` and `client_certificate`")
    UNREACHABLE = ("the connection failed", "check its `url`, the network and HTTPS_PROXY")
    BROKEN = ("its answer broke off", "where a gateway cannot stream, set `stream: false`")
    OVERFLOW = ("the question and its evidence do not fit its context", "use a model with a larger context")
    FILTERED = ("the provider's content filter blocked the exchange", "check the filter of the deployment")
    REFUSED = ("it refused the question", "ask in other words, or name a fallback")
    CUT = (
        "it reached its limit of output before it answered",
        "raise `max_output_tokens`, or lower `effort`",
    )
    EMPTY = ("it declined or sent no text", "ask in other words, or name a fallback")
    REJECTED = (
        "the provider rejected the request",
        "check `api`, `effort`, and that the model can call tools",
    )
    OTHER = ("its library failed", "check its entry in agent.models")

    def __init__(self, reason: str, hint: str) -> None:
        self.reason, self.hint = reason, hint

    @property
    def passes(self) -> bool:
        """Whether the same request may succeed a moment later."""
        return self in (Failure.RATE_LIMIT, Failure.BUSY, Failure.UNREACHABLE, Failure.BROKEN)


class ModelFailed(Exception):
    """A failure that no library raised, such as a refusal or our own deadline."""

    def __init__(self, failure: Failure, detail: str = "") -> None:
        super().__init__(detail)
        self.failure = failure


_OVERFLOW = re.compile(
    r"context[ _](?:length|window|size)|(?:prompt|input) is too long|exceeds the maximum number of tokens",
    re.IGNORECASE,
)
_FILTER = re.compile(r"content_filter|content_policy_violation|ResponsibleAIPolicyViolation")
_BAD_KEY = re.compile(r"API_KEY_INVALID|API key not valid")  # Gemini answers 400
_STATUSES = {
    401: Failure.LOGIN,
    403: Failure.LOGIN,
    404: Failure.NOT_FOUND,
    408: Failure.BUSY,
    413: Failure.OVERFLOW,
    429: Failure.RATE_LIMIT,
}
_BY_CLASS = (
    (re.compile(r"Credential|Authentication|Token|RefreshError"), Failure.LOGIN),
    (re.compile(r"ConnectTimeout"), Failure.UNREACHABLE),
    (re.compile(r"Timeout"), Failure.TIMEOUT),
    (re.compile(r"Protocol|IncompleteRead|ReadError|EventStream|^APIError$|^ResponseError$"), Failure.BROKEN),
    (re.compile(r"Connect"), Failure.UNREACHABLE),
)
_FILTERED = frozenset(
    {"content_filter", "content_filtered", "guardrail_intervened"}
    | {"safety", "prohibited_content", "blocklist", "spii", "recitation"}
)
_CUT = frozenset({"length", "max_tokens", "max_output_tokens", "model_context_window_exceeded"})


def failure_of(error: BaseException) -> Failure:
    """Return the kind of a provider's error."""
    if isinstance(error, ModelFailed):
        return error.failure
    causes, status = list(_causes(error)), status_of(error)
    text = " ".join(map(str, causes))
    if status in _STATUSES:
        return _STATUSES[status]
    if isinstance(error, ContextOverflowError) or _OVERFLOW.search(text):
        return Failure.OVERFLOW
    if _FILTER.search(text):
        return Failure.FILTERED
    if status >= 400:
        return Failure.BUSY if status >= 500 else Failure.LOGIN if _BAD_KEY.search(text) else Failure.REJECTED
    if status or "Incomplete Bedrock response stream" in text:  # the stream began well
        return Failure.BROKEN
    if any(isinstance(cause, ssl.SSLError) for cause in causes):
        return Failure.TLS
    names = [type(cause).__name__ for cause in causes]
    return next((kind for name, kind in _BY_CLASS if any(map(name.search, names))), Failure.OTHER)


def status_of(error: BaseException) -> int:
    """Return the HTTP status behind an error; 0 where there is none."""
    for cause in _causes(error):
        statuses = (getattr(cause, "status_code", None), getattr(cause, "code", None))
        for status in (*statuses, _aws_metadata(cause).get("HTTPStatusCode")):
            if isinstance(status, int) and 200 <= status < 600:
                return status
    return 0


def retry_after(error: BaseException) -> float | None:
    """Return the seconds that the provider asks us to wait; None where it names none."""
    for cause in _causes(error):
        headers = getattr(
            getattr(cause, "response", None), "headers", _aws_metadata(cause).get("HTTPHeaders")
        )
        for name, unit in (("retry-after-ms", 0.001), ("retry-after", 1.0)):
            value = str(headers.get(name, "")) if isinstance(headers, Mapping) else ""
            if re.fullmatch(r"\d{1,9}(?:\.\d{1,9})?", value):
                return float(value) * unit
    return None


def finish_reason(message: AIMessage) -> str:
    """Return why the model stopped, in the provider's word and in lower case; '' where it did not say."""
    metadata = message.response_metadata
    names = ("finish_reason", "stop_reason", "stopReason", "done_reason", "status")
    reasons = (
        (metadata.get("incomplete_details") or {}).get("reason"),
        (metadata.get("prompt_feedback") or {}).get("block_reason"),
        *(metadata.get(name) for name in names),
    )
    return str(next(filter(None, reasons), "")).lower()


def is_cut(message: AIMessage) -> bool:
    """Return whether the model stopped at its limit of output."""
    return finish_reason(message) in _CUT


def check_finish(message: AIMessage) -> None:
    """Check that a whole message is the model's answer.

    Raises:
        ModelFailed: when a filter or the model itself withheld it.
    """
    reason = finish_reason(message)
    if reason in _FILTERED:
        raise ModelFailed(Failure.FILTERED)
    blocks = [block.get("type") for block in message.content if isinstance(block, dict)]
    if reason == "refusal" or message.additional_kwargs.get("refusal") or "refusal" in blocks:
        raise ModelFailed(Failure.REFUSED)


def _aws_metadata(error: BaseException) -> Mapping[str, object]:
    response = getattr(error, "response", None)
    return response.get("ResponseMetadata", {}) if isinstance(response, dict) else {}


def _causes(error: BaseException | None) -> Iterator[BaseException]:
    for _ in range(8):  # a chain may be a circle
        if error is None:
            return
        yield error
        error = error.__cause__ or error.__context__
