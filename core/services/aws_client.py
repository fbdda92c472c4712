"""A boto3 client that sends only listed read operations, through Interlock's own HTTP transport.

Threat: a read changes something, or a signed request goes to a host that the operator did not name.
Mechanism: an event hook refuses every operation that is not listed, before the request is built. boto3
serializes, signs and parses. `ServiceReader` sends, so its limits on TLS, proxies, size and time apply.
"""

from __future__ import annotations

import io
import json
import threading
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from functools import cached_property
from typing import Any
from urllib.parse import urlsplit

from pydantic import JsonValue

from interlock.core.cancellation import sleep_unless_stopped
from interlock.core.clock import format_time
from interlock.core.errors import BadInput, Forbidden, InterlockError, Unreachable
from interlock.core.evidence.gaps import track_read
from interlock.core.formats.json_view import JsonView
from interlock.core.http.aws_role import AwsRole
from interlock.core.http.pagination import Listing
from interlock.core.http.rate_limits import compute_retry_delay
from interlock.core.http.response_shape import build_shape_error
from interlock.core.http.service_auth import get_aws_credentials, get_aws_session
from interlock.core.http.service_reader import ServiceReader, ServiceRefused
from interlock.core.services.settings import ServiceAccess
from interlock.core.text.wording import truncate_words_with_ellipsis

SESSION_LOCK = threading.Lock()
"""Held while a client is created, because only one thread at a time may use a boto3 session."""
_AUTH_ERROR_CODES = ("ExpiredToken", "UnrecognizedClient", "InvalidClientTokenId", "Signature", "AccessDenied", "Unauthorized", "AuthFailure")  # fmt: skip
_THROTTLING_ERROR_CODES = ("Throttl", "LimitExceeded", "TooManyRequests")
_BUSY_STATUSES = frozenset({429, 500, 502, 503, 504})
_MAX_ATTEMPTS, _MAX_WAIT_SECONDS, _MAX_PAGES, _MAX_ERROR_CHARS = 4, 10.0, 20, 300


@dataclass(frozen=True)
class AwsService:
    """An AWS service in one region. `operations` holds the API names of the permitted reads."""

    name: str
    """The name that messages use."""
    service_id: str
    """The name that boto3 uses, such as `sagemaker`."""
    operations: Collection[str]
    region: str
    profile: str = ""
    role: AwsRole | None = None


class AwsClient:
    """Calls the read operations of one AWS service. It connects on the first call."""

    def __init__(self, service: AwsService, access: ServiceAccess, environment: Mapping[str, str]) -> None:
        self._service, self._access, self._environment = service, access, environment
        self._readers_by_origin: dict[str, ServiceReader] = {}

    def call_operation(self, operation: str, arguments: Mapping[str, object]) -> JsonView:
        """Call an operation and return its response, with times as text. Retry if AWS throttles the call.

        Raises ServiceRefused without sending if the operation is not listed. Raises Forbidden if AWS rejects
        the credentials, Unreachable if it stays busy, and ServiceRefused for its other errors.
        """
        self._require_listed_operation(operation)
        with track_read(self._access.source_kind, self._service.name, (operation, repr(arguments))):
            return self._call_with_retries(operation, arguments)

    def _call_with_retries(self, operation: str, arguments: Mapping[str, object]) -> JsonView:
        client = self._client
        from botocore import xform_name
        from botocore.exceptions import BotoCoreError, ClientError, ParamValidationError
        from botocore.parsers import ResponseParserError

        attempt = 0
        while True:
            try:
                response = getattr(client, xform_name(operation))(**arguments)
            except ClientError as error:
                translated_error = self._translate_error(operation, error.response)
                if not isinstance(translated_error, Unreachable) or attempt + 1 == _MAX_ATTEMPTS:
                    raise translated_error from None
                headers = error.response["ResponseMetadata"].get("HTTPHeaders", {})
                sleep_unless_stopped(compute_retry_delay(headers, attempt, _MAX_WAIT_SECONDS))
                attempt += 1
            except ParamValidationError as error:
                raise BadInput(f"{self._service.name}: {' '.join(str(error).split())}") from None
            except (BotoCoreError, ResponseParserError) as error:
                message = f"{self._service.name} gave no usable answer ({type(error).__name__})"
                raise Unreachable(message, hint="check its region and url in the settings") from None
            else:
                response.pop("ResponseMetadata", None)
                return JsonView({key: _convert_to_json(value) for key, value in response.items()})

    def list_items(
        self,
        operation: str,
        arguments: Mapping[str, object],
        key: str,
        max_items: int,
        token_field: str = "NextToken",  # noqa: S107 - the name of a field
    ) -> Listing:
        """Read the pages of a list operation, and return at most `max_items` of the items under `key`."""
        items: list[JsonView] = []
        token = ""
        for _ in range(_MAX_PAGES):
            page = self.call_operation(operation, {**arguments, **({token_field: token} if token else {})})
            items += page.get_children(key)
            token = page.get_text(token_field)
            if not token or len(items) >= max_items:
                break
        return Listing(tuple(items[:max_items]), bool(token) or len(items) > max_items)

    def close(self) -> None:
        """Close the connections."""
        for reader in self._readers_by_origin.values():
            reader.close()

    @cached_property
    def _client(self) -> Any:  # noqa: ANN401 - boto3 has no types
        service, url = self._service, self._access.url
        get_aws_credentials(
            service.profile, self._environment, service.role
        )  # reports a missing extra or login
        from botocore.config import Config

        config = Config(
            # The retries of boto3 cannot be stopped, so `call_operation` retries instead.
            retries={"total_max_attempts": 1},
            ignore_configured_endpoint_urls=True,
            inject_host_prefix=not url,
        )
        with SESSION_LOCK:
            client = get_aws_session(service.profile, self._environment, service.role).client(
                service.service_id, region_name=service.region, endpoint_url=url or None, config=config
            )
        client.meta.events.register(
            "before-parameter-build", lambda model, **_: self._require_listed_operation(model.name)
        )
        client.meta.events.register("before-send", self._send_signed_request)
        client.meta.events.register("before-parse", self._require_known_shape)
        return client

    def _require_known_shape(self, operation_model: Any, response_dict: Any, **_: object) -> None:  # noqa: ANN401
        """Refuse a JSON document without any field of the operation, which boto3 would read as an empty result."""
        output_shape = operation_model.output_shape
        if response_dict["status_code"] != 200 or output_shape is None:
            return
        try:
            document = json.loads(response_dict["body"])
        except ValueError, TypeError, RecursionError:  # XML, CBOR or a stream
            return
        names = {shape.serialization.get("name", name) for name, shape in output_shape.members.items()}
        may_be_empty = not output_shape.required_members
        if (document or not may_be_empty) and not (isinstance(document, dict) and names & document.keys()):
            raise build_shape_error(self._service.name)

    def _require_listed_operation(self, operation: str) -> None:
        if operation not in self._service.operations:
            raise ServiceRefused(f"{operation} is no read of {self._service.name}: it was not sent", 0, "")

    def _send_signed_request(self, request: Any, **_: object) -> Any:  # noqa: ANN401 - boto3 has no types
        from botocore.awsrequest import AWSResponse

        url = urlsplit(request.url)
        reader = self._get_reader(f"{url.scheme}://{url.netloc}")
        headers = {
            name.lower(): value.decode() if isinstance(value, bytes) else value
            for name, value in {**self._access.get_unmasked_headers(), **request.headers}.items()
        }
        body = request.body.encode() if isinstance(request.body, str) else request.body or b""
        target = f"{url.path or '/'}?{url.query}" if url.query else url.path or "/"
        response = reader.send_prepared_request(request.method, target, headers, body)
        if response.status == 200 and "json" in headers.get("content-type", "") and response.body:
            reader.parse_json_object(response.body)  # boto3 would read a login page as an empty result
        return AWSResponse(request.url, response.status, response.headers, _ResponseBody(response.body))

    def _get_reader(self, origin: str) -> ServiceReader:
        if origin not in self._readers_by_origin:
            service = self._access.build_service(self._service.name, self._environment, dict)
            self._readers_by_origin.setdefault(origin, ServiceReader(replace(service, url=origin)))
        return self._readers_by_origin[origin]

    def _translate_error(self, operation: str, response: Mapping[str, Any]) -> InterlockError:
        name, status = self._service.name, response["ResponseMetadata"].get("HTTPStatusCode", 0)
        code, message = (str(response.get("Error", {}).get(key) or "") for key in ("Code", "Message"))
        reason = code if code and not code.isdigit() else f"HTTP {status}"
        if message:
            reason += f": {truncate_words_with_ellipsis(' '.join(message.split()), _MAX_ERROR_CHARS)}"
        if status in _BUSY_STATUSES or any(part in code for part in _THROTTLING_ERROR_CODES):
            return Unreachable(f"{name} is busy ({reason})", hint="ask again in a minute")
        if status in (401, 403) or any(part in code for part in _AUTH_ERROR_CODES):
            return Forbidden(f"{name} refuses our credential ({reason})", hint=f"it needs {operation}")
        return ServiceRefused(f"{name} answered {reason}", status, f"{code} {message}")


class _ResponseBody(io.BytesIO):
    """A response body in the form that botocore reads."""

    def stream(self) -> Iterator[bytes]:
        yield self.getvalue()


def _convert_to_json(value: object) -> JsonValue:
    if isinstance(value, dict):
        return {str(key): _convert_to_json(member) for key, member in value.items()}
    if isinstance(value, list):
        return [_convert_to_json(member) for member in value]
    if isinstance(value, datetime):
        return format_time(value)
    return value if isinstance(value, str | int | float) else None
