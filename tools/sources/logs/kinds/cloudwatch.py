"""Searches Amazon CloudWatch Logs with Logs Insights, using boto3 (the `aws` extra) and the credentials that
boto3 finds.

Only the configured log groups are queried. Insights charges for the data that it scans, so the size of a
search is estimated beforehand from the size of the groups. An abandoned search is also stopped at AWS. This
module builds the query from `fields`, `filter`, `sort` and `limit`.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime, timedelta
from functools import cached_property
from typing import Any, NoReturn

from cachetools.func import ttl_cache

from interlock.core.cancellation import Stopped, sleep_unless_stopped
from interlock.core.errors import BadInput, Forbidden, InterlockError, NotFound, Unreachable
from interlock.core.extensions.extras import require_extra_for_import
from interlock.core.formats.json_view import JsonView
from interlock.core.http.rate_limits import get_shared_rate_limiter
from interlock.core.http.service_auth import get_aws_session
from interlock.core.services.aws_client import SESSION_LOCK
from interlock.core.source_outages import ConnectionFailed
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.levels import build_level_prefilter_regex
from interlock.tools.sources.logs.match import MaySee
from interlock.tools.sources.logs.multiline import TRACE_ROW_FILTER_REGEX
from interlock.tools.sources.logs.search_terms import build_whole_words_regex
from interlock.tools.sources.logs.settings import LogSourceSettings
from interlock.tools.sources.logs.store import (
    MAX_SCANNED_LINES,
    METADATA_CACHE_SECONDS,
    Capabilities,
    StoreRecord,
    add_notes_to_page,
    collect_newest_matches,
    convert_record_to_log_line,
)
from interlock.tools.sources.logs.windows import bytes_to_gigabytes, resolve_query_window

MAX_LOG_GROUPS = 50
"""Maximum number of log groups in one Insights query."""
_MAX_LINES = 10_000
_MAX_WINDOW = timedelta(days=30)
_POLL_INTERVAL_SECONDS = 0.5
_FIELD_NAME_PATTERN = compile_linear(r"^[A-Za-z@_][\w.@-]{0,127}$")
_LOG_GROUP_PATTERN = compile_linear(r"^(?:arn:aws[\w-]*:logs:[\w-]+:(\d{12}):log-group:)?([\w./#-]{1,512})$")
"""Matches a log group name, or the ARN that a monitoring account uses for a group in another account."""
_MAX_RATE_LIMIT_WAIT_SECONDS = 10.0
_DEFAULT_NAMESPACE_FIELD, _DEFAULT_POD_FIELD = "kubernetes.namespace_name", "kubernetes.pod_name"
"""The namespace and pod field names that Fluent Bit writes for Container Insights."""


class CloudWatchStore:
    """A log store over the configured CloudWatch log groups of one region."""

    capabilities = Capabilities(estimates_scan_size=True, is_metered=True, finds_whole_words=True)

    def __init__(self, name: str, settings: LogSourceSettings, environment: Mapping[str, str]) -> None:
        self._name = name
        self._settings = settings
        self._environment = environment
        self._rate_limiter = get_shared_rate_limiter(
            name, settings.url or settings.region, settings.requests_per_minute
        )
        self._group_sizes = ttl_cache(ttl=METADATA_CACHE_SECONDS)(lambda: [*self._fetch_log_group_sizes()])
        self._log_groups = [
            group_name.strip().removesuffix(":*")
            for group_name in settings.index.split(",")
            if group_name.strip()
        ]
        if not 0 < len(self._log_groups) <= MAX_LOG_GROUPS or not all(
            map(_LOG_GROUP_PATTERN.match, self._log_groups)
        ):
            raise BadInput(
                f"logs.sources.{name}.index names no log groups, or more than {MAX_LOG_GROUPS}",
                hint="index: /aws/lambda/checkout",
            )

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the newest lines that match the query."""
        start, end = resolve_query_window(query, _MAX_WINDOW)
        notes: list[str] = []
        estimated_gb = bytes_to_gigabytes(
            sum(
                min(stored_bytes, bytes_per_second * (end - start).total_seconds())
                for stored_bytes, bytes_per_second in self._group_sizes()
            )
        )
        refusal_template = "would scan about {} for this, which AWS charges for"
        start = query.budget.reserve_for_search(
            self._name, estimated_gb, self._settings.most_gb, (start, end), refusal_template, notes
        )
        needs_local_filtering = query.has_content_filter or query.level or may_see
        max_lines = min(_MAX_LINES, MAX_SCANNED_LINES) if needs_local_filtering else query.limit
        lines = [*self._run_insights_query(self._build_insights_query(query, max_lines), start, end)]
        max_scanned = max_lines if needs_local_filtering else MAX_SCANNED_LINES
        return add_notes_to_page(
            collect_newest_matches(
                self._name, [lines], query, may_see, max_scanned, search_again=self.search
            ),
            notes,
        )

    def check(self) -> str:
        """Return a status text with the number and total size of the log groups.

        The sizes are cached, so a call does not always reach AWS.
        """
        return f"answers, {len(self._log_groups)} log groups of {bytes_to_gigabytes(sum(stored_bytes for stored_bytes, _ in self._group_sizes())):.1f} GB"

    def close(self) -> None:
        """Close the connections."""
        if "_client" in self.__dict__:
            self._client.close()

    @cached_property
    def _client(self) -> Any:  # noqa: ANN401 - boto3 has no types
        from botocore.config import Config

        settings = self._settings
        certificate, aws = settings.client_certificate, settings.aws
        client_config = Config(
            connect_timeout=settings.seconds,
            read_timeout=settings.seconds,
            retries={"max_attempts": 3, "mode": "standard"},
            # If no proxy is configured, boto3 reads HTTPS_PROXY as usual.
            proxies=dict.fromkeys(("http", "https"), settings.proxy) if settings.proxy else None,
            client_cert=(certificate, settings.client_key or certificate) if certificate else None,
        )
        with SESSION_LOCK:
            client = get_aws_session(
                aws.profile if aws else "", self._environment, aws.role if aws else None
            ).client(
                "logs",
                region_name=settings.region or (aws.region if aws else None),
                endpoint_url=settings.url or None,
                verify=settings.ca_file or None,
                config=client_config,
            )

        def add_headers(params: dict[str, Any], **_: object) -> None:
            params["headers"].update(settings.get_unmasked_headers())

        client.meta.events.register("before-call.*.*", add_headers)
        return client

    def _call_aws_api(self, operation: str, **arguments: object) -> JsonView:
        with require_extra_for_import("boto3"):
            from botocore.exceptions import (
                BotoCoreError,
                ClientError,
                ConnectTimeoutError,
                EndpointConnectionError,
            )

        if (
            wait_seconds := self._rate_limiter.reserve_request_slot(_MAX_RATE_LIMIT_WAIT_SECONDS)
        ) > _MAX_RATE_LIMIT_WAIT_SECONDS:
            raise Unreachable(
                f"{self._name} is busy: its rate limit is used up for {wait_seconds:.0f} more seconds"
            )
        if wait_seconds:
            sleep_unless_stopped(wait_seconds)
        try:
            return JsonView(getattr(self._client, operation)(**arguments))
        except ClientError as error:
            self._raise_translated_aws_error(error.response.get("Error", {}))
        except (ConnectTimeoutError, EndpointConnectionError) as error:
            raise ConnectionFailed(f"{self._name}: {error}", hint="see the region of AWS") from None
        except BotoCoreError as error:
            raise Unreachable(f"{self._name}: {error}", hint="see the region and the login of AWS") from None

    def _raise_translated_aws_error(self, error: Mapping[str, str]) -> NoReturn:
        code, message = error.get("Code", ""), f"{self._name}: {error.get('Message', '')}"
        if code in ("AccessDeniedException", "UnrecognizedClientException", "ExpiredTokenException"):
            raise Forbidden(
                message, hint="logs:StartQuery, GetQueryResults, StopQuery and DescribeLogGroups are needed"
            )
        if code == "ResourceNotFoundException":
            raise NotFound(message, hint=f"see logs.sources.{self._name}.index")
        if code in ("MalformedQueryException", "InvalidParameterException"):
            raise BadInput(message)
        raise Unreachable(message)

    def _fetch_log_group_sizes(self) -> Iterator[tuple[float, float]]:
        """Yield the stored bytes of each log group and its average ingestion rate in bytes per second.

        The average is over the group's age or its retention period, whichever is shorter.
        """
        for account, name in (
            match.groups()
            for configured_group in self._log_groups
            if (match := re.fullmatch(_LOG_GROUP_PATTERN.pattern, configured_group))
        ):
            linked_account_arguments = (
                {"includeLinkedAccounts": True, "accountIdentifiers": [account]} if account else {}
            )
            candidates = self._call_aws_api(
                "describe_log_groups", logGroupNamePrefix=name, limit=50, **linked_account_arguments
            ).get_children("logGroups")
            group = next(
                (candidate for candidate in candidates if candidate.get_text("logGroupName") == name), None
            )
            if group is None:
                raise NotFound(
                    f"{self._name}: there is no log group {name}", hint=f"see logs.sources.{self._name}.index"
                )
            stored_bytes = float(group.get_int("storedBytes") or 0)
            age_seconds = time.time() - (group.get_int("creationTime") or 0) / 1000
            retention_seconds = (group.get_int("retentionInDays") or 3650) * 86_400
            yield stored_bytes, stored_bytes / max(min(age_seconds, retention_seconds), 1)

    def _build_insights_query(self, query: LogQuery, max_lines: int) -> str:
        """Build the Logs Insights query. A line must pass all of its filters."""
        configured_names = self._settings.names
        filters = [
            _build_field_equals_filter(name, value)
            for name, value in (*self._settings.labels.items(), *query.labels)
        ]
        filters += (
            [
                _build_field_equals_filter(
                    configured_names.get("namespace", _DEFAULT_NAMESPACE_FIELD), query.namespace
                )
            ]
            if query.namespace
            else []
        )
        for workload in {query.service, query.workload} - {""}:
            filters.append(
                f"{_validate_and_quote_field_name(configured_names.get('pod', _DEFAULT_POD_FIELD))} like {_format_regex_literal(f'^{re.escape(workload)}(-.+)?$')}"
            )
        filters += (
            [f"@message like {_format_regex_literal(f'(?i){re.escape(query.text)}')}"] if query.text else []
        )
        if query.whole_words:
            word_regex = build_whole_words_regex(query.whole_words).replace("/", r"\x2f")
            filters.append(f"@message like /{word_regex}/")
        if query.level and build_level_prefilter_regex(query.level):
            filters.append(
                f"@message like {_format_regex_literal(f'(?i){build_level_prefilter_regex(query.level)}|{TRACE_ROW_FILTER_REGEX}')}"
            )
        fields_command = f"fields @timestamp, @message, @logStream, @log, @ptr, {_validate_and_quote_field_name(configured_names.get('namespace', _DEFAULT_NAMESPACE_FIELD))} as namespace, {_validate_and_quote_field_name(configured_names.get('pod', _DEFAULT_POD_FIELD))} as pod"
        return " | ".join(
            [
                fields_command,
                *(f"filter {condition}" for condition in filters),
                "sort @timestamp desc",
                f"limit {max_lines}",
            ]
        )

    def _run_insights_query(self, query_text: str, start: datetime, end: datetime) -> Iterator[LogLine]:
        uses_arns = any(group.startswith("arn:") for group in self._log_groups)
        query_id = self._call_aws_api(
            "start_query",
            **{"logGroupIdentifiers" if uses_arns else "logGroupNames": self._log_groups},
            startTime=int(start.timestamp()),
            endTime=int(end.timestamp()) + 1,
            queryString=query_text,
        ).get_text("queryId")
        for row in self._wait_for_query_results(query_id):
            fields = {
                cell.get_text("field"): cell.get_text("value")
                for cell in JsonView({"row": row}).get_children("row")
            }
            record = StoreRecord(
                at=datetime.strptime(fields["@timestamp"], "%Y-%m-%d %H:%M:%S.%f").replace(tzinfo=UTC),
                text=fields.get("@message", ""),
                labels={name: fields[name] for name in ("@log", "@logStream") if name in fields},
                native_id=fields.get("@ptr", ""),
                namespace=fields.get("namespace", ""),
                pod=fields.get("pod", ""),
                service=fields.get("@log", "").rpartition(":")[2],
            )
            yield convert_record_to_log_line(self._name, record)

    def _wait_for_query_results(self, query_id: str) -> list[Any]:
        """Poll until the query is complete and return its rows.

        A query that is cancelled or times out is stopped at AWS.
        """
        deadline = time.monotonic() + 3 * self._settings.seconds
        try:
            while time.monotonic() < deadline:
                response = self._call_aws_api("get_query_results", queryId=query_id)
                status = response.get_text("status")
                if status == "Complete":
                    rows = response.get_value("results")
                    return rows if isinstance(rows, list) else []
                if status not in ("Scheduled", "Running"):
                    raise InterlockError(f"{self._name}: the query ended as {status}")
                sleep_unless_stopped(_POLL_INTERVAL_SECONDS)
        except Stopped:
            self._call_aws_api("stop_query", queryId=query_id)
            raise
        self._call_aws_api("stop_query", queryId=query_id)
        raise Unreachable(
            f"{self._name} did not finish within {3 * self._settings.seconds:g} seconds",
            hint="ask for a shorter window",
        )


open_store = CloudWatchStore


def _validate_and_quote_field_name(name: str) -> str:
    if not _FIELD_NAME_PATTERN.match(name):
        raise BadInput(f"{name!r} is no field of CloudWatch Logs")
    return name if "-" not in name else f"`{name}`"


def _build_field_equals_filter(name: str, value: str) -> str:
    return f"{_validate_and_quote_field_name(name)} like {_format_regex_literal(f'^{re.escape(value)}$')}"


def _format_regex_literal(pattern: str) -> str:
    """Wrap a regex in slashes for an Insights query.

    Slashes and backticks, which could end the literal, become `.`, and so do line breaks and tabs.
    """
    single_line_pattern = re.sub(r"\\?[\n\r\t]", ".", pattern)
    return f"/{re.sub('[/`]', '.', single_line_pattern)}/"
