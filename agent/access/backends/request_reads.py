"""Reads the target and the outcome of a declared request, with the login of a connected source.

Only a reader of that source may cause a read, and each read is audited. The paths come from the reviewed declaration.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import replace
from typing import Protocol

from pydantic import JsonValue

from interlock.agent.access.interfaces import HasPolicy, HasSettings, HasStore
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.requests.bound_request import (
    BoundRequest,
    FetchJson,
    SeenTarget,
    compute_address_digest,
    shorten_fields,
)
from interlock.approvals.tasks.requests.hidden_fields import FieldDigest
from interlock.approvals.tasks.settings import TYPED_VALUE_HINT
from interlock.core.errors import BadInput, InterlockError, NotFound, NotServed, PolicyDenied
from interlock.core.formats.json_view import parse_json_or_none
from interlock.core.http.service_reader import Service, ServiceReader, ServiceRefused
from interlock.core.identity import Principal
from interlock.core.policy.source_access import KNOWLEDGE_TOOL, SourceAccess
from interlock.core.redaction import Redactor
from interlock.core.redaction.markers import MARKER_TEXT_PATTERN
from interlock.core.settings import Settings
from interlock.tools.knowledge.factory import build_knowledge_sources
from interlock.tools.knowledge.settings import KnowledgeSettings
from interlock.tools.sources.connectors.settings import ConnectorsSettings
from interlock.tools.sources.platforms.settings import PlatformsSettings
from interlock.tools.sources.platforms.sources import Platforms, load_platform_class

_MAX_ANSWER_BYTES = 8_000_000
_MANUAL_CALL_HINT = "ask the owner of the system to make this change there"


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
    _require_unmasked_parameters(request, parameters)
    values = request.validate_parameters(parameters)
    with open_request_source(runtime, principal, request) as (fetch_json, access):
        fields = request.read_target(fetch_json, values)
    shown_fields = _select_shown_fields(runtime.redactor, request, shorten_fields(fields))
    field_digest = None
    if shown_fields != fields:
        field_digest = FieldDigest.from_fields(fields, runtime.environment)
    seen_target = SeenTarget(
        declaration=request.digest,
        source_address=compute_source_address_digest(runtime, request),
        fields=shown_fields,
        field_digest=field_digest,
    )
    _require_identified_target(runtime.redactor, request, values, seen_target)
    return seen_target, access


def compute_source_address_digest(runtime: RequestReadServices, request: BoundRequest) -> str:
    """Identify the address at which the source reads now. Raises BadInput if it is not connected."""
    list_source_rules(runtime.settings, request.settings.source)
    return compute_address_digest(_build_service(runtime, request.settings.source).url)


def find_current_rule(settings: Settings, stored_rule: SourceAccess) -> SourceAccess:
    """Return a card's rule with the readers that its source has now, if the settings still list that source."""
    if stored_rule.tool == KNOWLEDGE_TOOL:
        sources = build_knowledge_sources(settings.get_section(KnowledgeSettings))
        readers_by_label = {source.label: source.readers for source in sources}
        return replace(stored_rule, readers=readers_by_label.get(stored_rule.label, stored_rule.readers))
    try:
        rules = list_source_rules(settings, stored_rule.label)
    except BadInput:
        return stored_rule
    return replace(stored_rule, readers=rules[0].readers) if rules else stored_rule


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


def _require_unmasked_parameters(request: BoundRequest, parameters: Mapping[str, object]) -> None:
    """Refuse a marker. Putting its value back would let a model send a real card number to the server."""
    for name in request.parameters:
        if MARKER_TEXT_PATTERN.search(str(parameters.get(name))):
            raise BadInput(
                f"{name} is masked, because it looks like a card number, a secret or personal data",
                hint=TYPED_VALUE_HINT,
            )


def _select_shown_fields(
    redactor: Redactor, request: BoundRequest, fields: Mapping[str, str]
) -> dict[str, str | None]:
    identity_redactor = redactor.copy_with_pii(["iban"])
    shown_fields: dict[str, str | None] = {}
    for name, value in fields.items():
        field_redactor = identity_redactor if name in request.declaration.target.identity else redactor
        shown_fields[name] = None if _is_hidden(field_redactor, name, value) else value
    changed_name = request.declaration.outcome.changed
    if changed_name and shown_fields[changed_name] is None:
        raise BadInput(
            f"the target's {changed_name} looks like a secret or a card number, so Interlock cannot store it "
            "to tell the new attempt from the last one",
            hint=_MANUAL_CALL_HINT,
        )
    return shown_fields


def _require_identified_target(
    redactor: Redactor, request: BoundRequest, parameters: Mapping[str, str], seen_target: SeenTarget
) -> None:
    """Refuse a request whose card would not tell the source's readers who or what it concerns."""
    identity_names = request.declaration.target.identity
    hint = _MANUAL_CALL_HINT
    if identity_names:
        hidden_names = [name for name in identity_names if not seen_target.fields[name]]
    else:
        hint += ", or the owner of the request to set target.identity in its file"
        identity_redactor = redactor.copy_with_pii(["iban"])
        hidden_names = [
            name for name, value in parameters.items() if _is_hidden(identity_redactor, name, value)
        ]
    if hidden_names:
        raise BadInput(
            f"approvers could not tell who or what this concerns: {hidden_names[0]} is empty, or looks like a "
            "secret or a card number",
            hint=hint,
        )


def _is_hidden(redactor: Redactor, name: str, value: str) -> bool:
    redacted_field, _ = redactor.clean_value({name: value})
    return redacted_field != {name: value}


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
