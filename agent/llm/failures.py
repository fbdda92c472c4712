"""Maps the errors and finish reasons of model providers to one small set of failures.

Each failure has a plain description and a suggested fix.
"""

from __future__ import annotations

import re
import ssl
from collections.abc import Iterator, Mapping
from enum import Enum

from langchain_core.exceptions import ContextOverflowError
from langchain_core.messages import AIMessage

from interlock.core.formats.json_view import view_json


class Failure(Enum):
    """The reason why a model did not answer, with a hint for the operator."""

    LOGIN = ("its login was refused", "check its key or login, and that it may use this model")
    NOT_FOUND = ("the provider knows no such model or address", "check the model's name and its `url`")
    RATE_LIMIT = ("its rate limit or quota is used up", "raise the quota, or name a fallback")
    NO_CREDIT = ("its credit or spending limit is used up", "check the account's billing, or name a fallback")
    NO_WORKSPACE = (
        "its key needs a workspace",
        "use a key of one workspace, or set `anthropic-workspace-id` in the model's `headers`",
    )
    BUSY = ("the provider is overloaded or failing", "try again later, or name a fallback")
    OVERLOADED = ("the provider is overloaded or failing", "ask again in a few minutes, or name a fallback")
    TIMEOUT = (
        "its time ran out",
        "raise agent.max_seconds (and agent.call_seconds, if set), or lower its `effort`",
    )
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
    MALFORMED = ("it wrote a malformed tool call", "ask again, or name a fallback")
    EMPTY = ("it declined or sent no text", "ask in other words, or name a fallback")
    REJECTED = ("the provider rejected the request", "correct what the provider names, or name a fallback")
    SIGNATURE = (
        "the provider refused its own earlier reasoning",
        "check that no gateway changes the requests",
    )
    OTHER = ("its library failed", "check its entry in agent.models")

    def __init__(self, reason: str, hint: str) -> None:
        self.reason, self.hint = reason, hint

    @property
    def is_transient(self) -> bool:
        """Whether the same request may succeed a moment later."""
        return self in (
            Failure.RATE_LIMIT,
            Failure.BUSY,
            Failure.OVERLOADED,
            Failure.UNREACHABLE,
            Failure.BROKEN,
        )


class ModelFailed(Exception):
    """A model failure that Interlock detects itself, such as a refusal or a missed deadline."""

    def __init__(self, failure: Failure, detail: str = "") -> None:
        super().__init__(detail)
        self.failure = failure


_CONTEXT_OVERFLOW_PATTERN = re.compile(
    r"context[ _](?:length|window|size)|(?:prompt|input) is too long|exceeds the maximum number of tokens",
    re.IGNORECASE,
)
_CONTENT_FILTER_PATTERN = re.compile(
    r"content.?filter|content.?policy.?violation|ResponsibleAIPolicyViolation|guardrail|invalid_prompt",
    re.IGNORECASE,
)
# Gemini reports an invalid key with HTTP 400.
_INVALID_KEY_PATTERN = re.compile(r"API_KEY_INVALID|API key not valid")
# An empty account also comes as HTTP 429, where waiting does not help. Anthropic's HTTP 400 has no code for it.
_NO_CREDIT_PATTERN = re.compile(
    r"insufficient_quota|billing_error|spend_limit_reached|credit balance|API usage limits"
)
# OpenAI also uses HTTP 429 for one request that exceeds the tokens of a whole minute.
_OVERSIZED_REQUEST_PATTERN = re.compile(r"Request too large for")
_MALFORMED_CALL_PATTERN = re.compile(r"invalid sequence as part of ToolUse")
_REFUSED_REASONING_PATTERN = re.compile(
    r"signature\W+in\W+thinking|thinking\W+blocks.{0,60}cannot be modified|invalid_encrypted_content"
    r"|Corrupted thought signature"
)
"""Matches the errors of Anthropic, OpenAI and Google, also inside a gateway's error."""
_MARKUP_PATTERN = re.compile(r"(?is)<(style|script)\b.*?(?:</\1>|\Z)|<[^<>]*>")
_RETRY_DELAY_PATTERN = re.compile(
    r"(?:retryDelay\W{1,6}|(?:retry|try again) (?:after|in) )(\d{1,9}(?:\.\d{1,9})?) ?s", re.IGNORECASE
)
"""Matches the wait that Gemini, Azure and OpenAI name in the text of an error."""
_RESPONSE_HEADERS_KEY = "interlock_response_headers"
_FAILURE_BY_HTTP_STATUS = {
    401: Failure.LOGIN,
    402: Failure.NO_CREDIT,
    403: Failure.LOGIN,
    404: Failure.NOT_FOUND,
    408: Failure.BUSY,
    413: Failure.OVERFLOW,
    429: Failure.RATE_LIMIT,
    503: Failure.OVERLOADED,
    529: Failure.OVERLOADED,
}
_FAILURE_BY_STREAM_ERROR = (
    (re.compile(r"throttlingException|rate[ _]limit|too_many_requests", re.IGNORECASE), Failure.RATE_LIMIT),
    (re.compile(r"serviceUnavailableException|overloaded_error|no_capacity"), Failure.OVERLOADED),
    (re.compile(r"server_error|\bapi_error|internalServerException|Response \S{1,200} failed"), Failure.BUSY),
    (re.compile(r"validationException"), Failure.REJECTED),
)
"""The error events that Bedrock, Anthropic, OpenAI and Azure send inside a stream that began with HTTP 200."""
_FAILURE_BY_EXCEPTION_NAME = (
    (re.compile(r"Credential|Authentication|Token|RefreshError"), Failure.LOGIN),
    (re.compile(r"ConnectTimeout"), Failure.UNREACHABLE),
    (re.compile(r"Timeout"), Failure.TIMEOUT),
    (re.compile(r"Protocol|IncompleteRead|ReadError|EventStream|^APIError$|^ResponseError$"), Failure.BROKEN),
    (re.compile(r"Connect"), Failure.UNREACHABLE),
)
_FILTERED_FINISH_REASONS = frozenset(
    {"content_filter", "content_filtered", "guardrail_intervened"}
    | {"safety", "prohibited_content", "blocklist", "spii", "recitation"}
)
_MALFORMED_FINISH_REASONS = frozenset(
    {"malformed_function_call", "unexpected_tool_call", "malformed_tool_use", "malformed_model_output"}
)
# Gateways pass on the words of many servers, such as `model_length`, `abort` and `insufficient_system_resource`.
_TRUNCATED_FINISH_PATTERN = re.compile(r"length|max_|limit|exceeded")
_BROKEN_FINISH_PATTERN = re.compile(r"error|abort|cancel|fail|incomplete|insufficient|timeout|^other$")


def classify_provider_error(error: BaseException) -> Failure:
    """Return the `Failure` that matches an exception from a model provider."""
    if isinstance(error, ModelFailed):
        return error.failure
    causes, status = list(_iter_exception_chain(error)), extract_http_status(error)
    text = _join_error_texts(causes)
    if _NO_CREDIT_PATTERN.search(text):
        return Failure.NO_CREDIT
    if "anthropic-workspace-id" in text:
        return Failure.NO_WORKSPACE
    if _OVERSIZED_REQUEST_PATTERN.search(text):
        return Failure.OVERFLOW
    if _MALFORMED_CALL_PATTERN.search(text):
        return Failure.MALFORMED
    if _REFUSED_REASONING_PATTERN.search(text):
        return Failure.SIGNATURE
    return _classify_by_status_and_text(causes, status, text)


def _join_error_texts(causes: list[BaseException]) -> str:
    # OpenAI's library keeps the code of an error from a stream only in its body.
    return " ".join(f"{cause} {getattr(cause, 'body', '')}" for cause in causes)


def _classify_by_status_and_text(causes: list[BaseException], status: int, text: str) -> Failure:
    if status in _FAILURE_BY_HTTP_STATUS:
        return _FAILURE_BY_HTTP_STATUS[status]
    if isinstance(causes[0], ContextOverflowError) or _CONTEXT_OVERFLOW_PATTERN.search(text):
        return Failure.OVERFLOW
    if _CONTENT_FILTER_PATTERN.search(text):
        return Failure.FILTERED
    if status >= 500:
        return Failure.BUSY
    if status >= 400:
        return Failure.LOGIN if _INVALID_KEY_PATTERN.search(text) else Failure.REJECTED
    return _classify_stream_or_connection_error(causes, status, text)


def _classify_stream_or_connection_error(causes: list[BaseException], status: int, text: str) -> Failure:
    # The stream started successfully and failed later. Azure may show a rate limit only by this header.
    if "retry-after" in vars(causes[0]).get(_RESPONSE_HEADERS_KEY, ()):
        return Failure.RATE_LIMIT
    for pattern, stream_failure in _FAILURE_BY_STREAM_ERROR:
        if pattern.search(text):
            return stream_failure
    if status or "Incomplete Bedrock response stream" in text:
        return Failure.BROKEN
    if any(isinstance(cause, ssl.SSLError) for cause in causes):
        return Failure.TLS
    exception_names = [type(cause).__name__ for cause in causes]
    return next(
        (
            failure
            for pattern, failure in _FAILURE_BY_EXCEPTION_NAME
            if any(map(pattern.search, exception_names))
        ),
        Failure.OTHER,
    )


def extract_http_status(error: BaseException) -> int:
    """Return the HTTP status of an error or of one of its causes, or 0 if there is none."""
    for cause in _iter_exception_chain(error):
        statuses = (getattr(cause, "status_code", None), getattr(cause, "code", None))
        for status in (*statuses, _read_aws_response_metadata(cause).get("HTTPStatusCode")):
            if isinstance(status, int) and 200 <= status < 600:
                return status
    return 0


def extract_refusal_reason(error: BaseException) -> str:
    """Return the provider's unredacted words for a refused request, or ''. HTTP 401 can quote a part of the key."""
    status = extract_http_status(error)
    if not 400 <= status < 500 or status == 401:
        return ""
    for cause in _iter_exception_chain(error):
        body = getattr(cause, "body", getattr(cause, "details", None))
        if isinstance(body, str):
            return _MARKUP_PATTERN.sub(" ", body) if body.startswith("<") else body
        if isinstance(body, dict | list):
            document = view_json(body)
            return document.get_text("error", "message") or document.get_text("message") or str(body)
    return str(error)


def attach_response_headers(error: BaseException, headers: Mapping[str, str]) -> None:
    """Keep the headers of a response with its error. The libraries drop them once a stream has begun."""
    vars(error)[_RESPONSE_HEADERS_KEY] = headers


def parse_retry_delay(error: BaseException) -> float | None:
    """Return the number of seconds that the provider asks the client to wait.

    Return None if neither `retry-after-ms`, `retry-after` nor the error's text holds a number.
    """
    causes = list(_iter_exception_chain(error))
    for cause in causes:
        headers = (
            vars(cause).get(_RESPONSE_HEADERS_KEY)
            or getattr(getattr(cause, "response", None), "headers", None)
            or _read_aws_response_metadata(cause).get("HTTPHeaders")
        )
        for name, seconds_per_unit in (("retry-after-ms", 0.001), ("retry-after", 1.0)):
            value = str(headers.get(name, "")) if isinstance(headers, Mapping) else ""
            if re.fullmatch(r"\d{1,9}(?:\.\d{1,9})?", value):
                return float(value) * seconds_per_unit
    delay_match = _RETRY_DELAY_PATTERN.search(_join_error_texts(causes))
    return float(delay_match[1]) if delay_match else None


def read_finish_reason(message: AIMessage) -> str:
    """Return the provider's reason why the model stopped, in lowercase. Return '' if the provider gave none."""
    metadata = message.response_metadata
    metadata_keys = ("finish_reason", "stop_reason", "stopReason", "done_reason", "status")
    reasons = (
        (metadata.get("incomplete_details") or {}).get("reason"),
        (metadata.get("prompt_feedback") or {}).get("block_reason"),
        *(metadata.get(key) for key in metadata_keys),
    )
    return str(next(filter(None, reasons), "")).lower()


def is_output_truncated(message: AIMessage) -> bool:
    """Return whether the model stopped because it reached its output limit."""
    return bool(_TRUNCATED_FINISH_PATTERN.search(read_finish_reason(message)))


def has_broken_off(message: AIMessage) -> bool:
    """Return whether the provider says that something other than the model ended the reply."""
    return bool(_BROKEN_FINISH_PATTERN.search(read_finish_reason(message)))


def has_malformed_call(message: AIMessage) -> bool:
    """Return whether the provider dropped a tool call that it could not parse."""
    return read_finish_reason(message) in _MALFORMED_FINISH_REASONS


def raise_if_filtered_or_refused(message: AIMessage) -> None:
    """Check that a complete message is a real answer from the model.

    Raises ModelFailed if a content filter blocked the answer or the model refused to give it.
    """
    reason = read_finish_reason(message)
    if reason in _FILTERED_FINISH_REASONS:
        raise ModelFailed(Failure.FILTERED)
    block_types = [block.get("type") for block in message.content if isinstance(block, dict)]
    if reason == "refusal" or message.additional_kwargs.get("refusal") or "refusal" in block_types:
        raise ModelFailed(Failure.REFUSED)


def _read_aws_response_metadata(error: BaseException) -> Mapping[str, object]:
    response = getattr(error, "response", None)
    return response.get("ResponseMetadata", {}) if isinstance(response, dict) else {}


def _iter_exception_chain(error: BaseException | None) -> Iterator[BaseException]:
    for _ in range(8):  # bounded, because an exception chain can contain a cycle
        if error is None:
            return
        yield error
        error = error.__cause__ or error.__context__
