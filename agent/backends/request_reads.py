"""Reads the target and the outcome of a declared request, with the login of a connected source.

Only a reader of that source may cause a read, and each read is audited. The paths come from the reviewed declaration.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import replace
from typing import Protocol

from pydantic import JsonValue

from interlock.agent.interfaces import HasPolicy, HasSettings, HasStore
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.requests.bound_request import BoundRequest, FetchJson, SeenTarget
from interlock.core.errors import BadInput, InterlockError, NotFound, NotServed, PolicyDenied
from interlock.core.formats.json_view import parse_json_or_none
from interlock.core.http.service_reader import Service, ServiceReader, ServiceRefused
from interlock.core.identity import Principal
from interlock.core.policy.source_access import SourceAccess
from interlock.core.settings import Settings
from interlock.tools.connectors.settings import ConnectorsSettings
from interlock.tools.platforms.settings import PlatformsSettings
from interlock.tools.platforms.sources import Platforms, load_platform_class

_MAX_ANSWER_BYTES = 8_000_000


class RequestReadServices(HasSettings, HasPolicy, HasStore, Protocol):
    """What reading for a declared request needs."""


def read_request_target(
    runtime: RequestReadServices, principal: Principal, task_name: str, parameters: Mapping[str, object]
) -> tuple[SeenTarget, SourceAccess] | None:
    """Return what the card shows, and who may see it. Return None if the task is no declared request."""
    catalogue = runtime.settings.get_section(ApprovalsSettings).task_catalogue
    if not catalogue.is_declared_request(task_name):
        return None
    request = catalogue.load_task(task_name).request
    assert request is not None
    values = request.validate_parameters(parameters)
    with open_request_source(runtime, principal, request) as (fetch_json, access):
        fields = request.read_target(fetch_json, values)
    shown_fields: dict[str, str | None] = {}
    for name, value in fields.items():
        redacted_field, _ = runtime.redactor.clean_value({name: value})
        shown_fields[name] = value if redacted_field == {name: value} else None
    if shown_fields.get(request.declaration.outcome.changed, "") is None:
        raise BadInput("the field in outcome.changed looks like a secret; name another in the request's file")
    return SeenTarget(declaration=request.declaration_digest, fields=shown_fields), access


@contextmanager
def open_request_source(
    runtime: RequestReadServices, principal: Principal, request: BoundRequest
) -> Iterator[tuple[FetchJson, SourceAccess]]:
    """Yield the function that reads, and the rule for its readers. Raises PolicyDenied for anybody else."""
    label = request.settings.source
    if runtime.replay:
        raise NotServed("a replay holds no target of a declared request")
    rules = list_source_rules(runtime.settings, label)
    access = next((rule for rule in rules if rule.allows_reader(runtime.policy, principal)), None)
    audit_fields: dict[str, JsonValue] = {"principal": principal.id, "source": label}
    if access is None:
        runtime.audit.note("request.refused", audit_fields)
        raise PolicyDenied(
            f"you may not read {label}, which holds the request's target", rule="source-readers"
        )

    def fetch_json(address: str) -> JsonValue:
        runtime.audit.note("request.read", audit_fields | {"path": runtime.redactor.clean_text(address)})
        return _fetch_json(reader, address)

    service = replace(_build_service(runtime, label), get_path_pattern="/.*", max_bytes=_MAX_ANSWER_BYTES)
    try:
        with closing(ServiceReader(service)) as reader:
            yield fetch_json, access
    except InterlockError as error:
        error.message = runtime.redactor.clean_text(error.message)
        raise


def list_source_rules(settings: Settings, label: str) -> list[SourceAccess]:
    """Return the rules of which one admits a reader of the source. Raises BadInput if it is not connected."""
    kind, _, name = label.partition(":")
    if kind == "platform":
        platform = settings.get_section(PlatformsSettings).sources.get(name)
        if platform and not platform.mwaa_environment:
            return [SourceAccess(label, tuple(platform.readers), tool=Platforms.tool)]
    elif connector := settings.get_section(ConnectorsSettings).sources.get(name):
        names_by_tool = settings.get_section(ConnectorsSettings).list_tools()
        tools = [tool for tool, names in names_by_tool.items() if name in names]
        return [SourceAccess(label, tuple(connector.readers), tool=tool) for tool in tools]
    raise BadInput(
        f"{label} is not connected by a url",
        hint=f"add {name} to {kind}s.sources, or correct request.source",
    )


def _build_service(runtime: RequestReadServices, label: str) -> Service:
    kind, _, name = label.partition(":")
    if kind == "connector":
        connector = runtime.settings.get_section(ConnectorsSettings).sources[name]
        return connector.build_service(name, runtime.environment)
    settings = runtime.settings.get_section(PlatformsSettings).sources[name]
    platform = load_platform_class(settings.kind)(name, settings, runtime.environment)
    # Some kinds add a prefix to the url. A declared path has it already, because the Job uses the same path.
    return replace(platform.build_service_config(), url=(settings.url or platform.default_url).rstrip("/"))


def _fetch_json(reader: ServiceReader, address: str) -> JsonValue:
    try:
        body = reader.get(address)
    except ServiceRefused as error:  # Its text is the source's data, and others may see this message.
        error_class = NotFound if error.status == 404 else BadInput
        raise error_class(
            f"{reader.name} answered {error.status} to GET {address}",
            hint="check the parameters, and that the source's login may read this",
        ) from None
    document = parse_json_or_none(body)
    if not isinstance(document, dict | list):
        raise BadInput(
            f"{reader.name} answered GET {address} without JSON", hint="check the path of the read"
        )
    return document
