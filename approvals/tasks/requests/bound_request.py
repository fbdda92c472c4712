"""A declaration together with the team's settings: it builds the call, and judges what the reads return.

Its messages quote no value that was read, because people who may not read the source can see them.
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Annotated, Literal

from pydantic import Field, JsonValue, StringConstraints, ValidationError

from interlock.approvals.tasks.requests.declaration import (
    MAX_FIELDS,
    Case,
    Conditions,
    Read,
    RequestDeclaration,
)
from interlock.approvals.tasks.requests.hidden_fields import FieldDigest
from interlock.approvals.tasks.requests.placeholders import (
    PLACEHOLDER_PATTERN,
    Values,
    fill_address,
    fill_body,
    fill_text,
    find_field,
    format_field_value,
)
from interlock.approvals.tasks.requests.settings import RequestSettings
from interlock.approvals.tasks.template import (
    ParameterName,
    TaskParameter,
    describe_validation_error,
    validate_parameter_values,
)
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.text_file import read_text_file
from interlock.core.own_files.file_format import FileFormat
from interlock.core.own_files.reader import parse_own_yaml
from interlock.core.own_files.task_formats import OPTIONAL_LIMITS, REFUSED_VALUES, REQUIRED_VALUES
from interlock.core.strict_model import StrictModel

SEND_PROGRAM = "send-request"
NOT_MADE_EXIT_CODE = 3
"""The Job sent nothing, or the server refused the call. After any other failure, the outcome is unknown."""
KEYED_SUFFIX = ".keyed"
"""Makes an older image, which would ignore the keyed digest, refuse the request as one of another version."""
_MAX_FIELD_LENGTH = 200
_MAX_FILE_BYTES = 64_000
_DECLARATION_FORMAT = FileFormat(
    load_model=lambda _: RequestDeclaration,
    optional_limits=OPTIONAL_LIMITS,
    required_values=REQUIRED_VALUES,
    refused_values=REFUSED_VALUES,
)

FetchJson = Callable[[str], JsonValue]
"""Reads a path with its query. Raises NotFound for status 404."""
RequestState = Literal["running", "succeeded", "partial", "stopped", "failed"]


class SeenTarget(StrictModel):
    """The target as the requester's side read it. A field that must be hidden is None.

    `declaration` is the request's digest, and `source_address` that of the address at which the target was read.
    `field_digest` is set if a field is hidden or shortened.
    """

    declaration: str = Field(pattern=r"^[0-9a-f]{64}$")
    source_address: str = Field(default="", pattern=r"^([0-9a-f]{64})?$")
    fields: dict[ParameterName, Annotated[str, StringConstraints(max_length=300)] | None] = Field(
        max_length=MAX_FIELDS
    )
    field_digest: FieldDigest | None = Field(default=None, exclude_if=lambda digest: digest is None)


@dataclass(frozen=True)
class OutcomeReading:
    """`text` is the file's sentence for this outcome. While the work is running, it says what is missing."""

    state: RequestState
    text: str = ""
    is_later_attempt: bool = False


@dataclass(frozen=True)
class FilledCall:
    """The call as it is sent. `body` is JSON, or '' if there is none."""

    method: str
    url: str
    body: str


@dataclass(frozen=True)
class BoundRequest:
    """A request that can be used. `parameters` are narrowed to the team's choices."""

    settings: RequestSettings
    declaration: RequestDeclaration
    parameters: Mapping[str, TaskParameter]

    @property
    def digest(self) -> str:
        """Identifies the declaration, the server that gets the call, and the source that reads."""
        declaration = self.declaration.model_dump(mode="json", exclude_unset=True)
        return _compute_digest([declaration, self.settings.url, self.settings.source])

    def format_program_argument(self) -> str:
        """Return the settings as the Job receives them. The chart writes the same text into the admission policy."""
        document = self.settings.model_dump(mode="json", exclude_unset=True, exclude={"file"})
        if self.settings.file:
            document["declaration"] = self.declaration.model_dump(mode="json", exclude_unset=True)
        text = json.dumps(document, ensure_ascii=False, sort_keys=True, separators=(",", ":"))
        return text.replace("$", "\\u0024")  # The kubelet would replace $(NAME) with a variable.

    def validate_parameters(self, given_values: Mapping[str, object]) -> dict[str, str]:
        return validate_parameter_values(self.parameters, given_values)

    def fill_call(self, values: Values) -> FilledCall:
        """Build the call from the parameters and the target's fields. Raises BadInput if a value does not fit."""
        call = self.declaration.call
        address = fill_address(call.path, call.query, values, self._list_chosen_names())
        body = "" if call.body is None else json.dumps(fill_body(call.body, values), sort_keys=True)
        return FilledCall(call.method, self.settings.url.rstrip("/") + address, body)

    def read_target(self, fetch_json: FetchJson, parameters: Mapping[str, str]) -> dict[str, str]:
        """Return the target's whole fields. Raises BadInput if the call must not be sent in this state."""
        target = self.declaration.target
        whole_fields = self._read_fields(target.reads, fetch_json, parameters)
        fields = shorten_fields(whole_fields)
        if refusal := _find_case(target.refuse, fields, parameters):
            raise BadInput(refusal.text)
        if wrong_names := _list_wrong_names(target.require, fields, parameters):
            requirements = [
                f"{name} must be {_describe_values(target.require[name], parameters)}" for name in wrong_names
            ]
            raise BadInput(
                f"the target is not in the state that the request needs: {'; '.join(requirements)}"
            )
        self._require_no_outcome(fetch_json, parameters, fields)
        return whole_fields

    def read_outcome(
        self, fetch_json: FetchJson, parameters: Mapping[str, str], earlier_fields: Values
    ) -> OutcomeReading:
        """Return the state of what the call started. Status 404 and an earlier attempt both count as running."""
        outcome = self.declaration.outcome
        values = {**earlier_fields, **parameters}
        if outcome.changed and earlier_fields.get(outcome.changed) is None:
            raise BadInput(
                f"{outcome.changed} holds a secret or personal data, so it cannot tell attempts apart"
            )
        try:
            fields = shorten_fields(self._read_fields(self.declaration.outcome_reads, fetch_json, values))
        except NotFound:
            return OutcomeReading("running", "a read was answered with status 404")
        is_new = not outcome.changed or fields[outcome.changed] not in ("", earlier_fields[outcome.changed])
        is_later = (
            is_new
            and outcome.counter
            and not _is_next_number(fields[outcome.changed], earlier_fields[outcome.changed])
        )
        if case := _find_case(outcome.stopped, fields, values):  # `read_target` refuses an earlier stop.
            return OutcomeReading("stopped", case.text, is_later)
        if not is_new:
            return OutcomeReading("running", f"{outcome.changed} has no new value")
        wrong_names = _list_wrong_names(outcome.succeeded, fields, values)
        if not wrong_names:
            return OutcomeReading("succeeded", outcome.success_text, is_later)
        if case := _find_case(outcome.partly, fields, values):
            return OutcomeReading("partial", case.text, is_later)
        if any(_has_value(name, outcome.failed, fields, values) for name in outcome.failed):
            return OutcomeReading("failed", "", is_later)
        differences = [
            f"{name} is not {_describe_values(outcome.succeeded[name], parameters)}" for name in wrong_names
        ]
        return OutcomeReading("running", "; ".join(differences))

    def _require_no_outcome(
        self, fetch_json: FetchJson, parameters: Mapping[str, str], fields: Values
    ) -> None:
        state = self.read_outcome(fetch_json, parameters, fields).state
        if state == "succeeded":
            conditions = [
                f"{name} is already {_describe_values(accepted_values, parameters)}"
                for name, accepted_values in self.declaration.outcome.succeeded.items()
            ]
            raise BadInput(f"there is nothing to do, because {' and '.join(conditions)}")
        if state == "stopped":
            raise BadInput("the target has stopped already, which would count as the outcome of this call")
        if state != "running":
            raise BadInput(
                "the target still shows an earlier failure, which would count as the outcome of this call",
                hint="ask the owner of the request to set outcome.changed in its file",
            )

    def _read_fields(self, reads: Sequence[Read], fetch_json: FetchJson, values: Values) -> dict[str, str]:
        fields = {}
        for read in reads:
            document = fetch_json(fill_address(read.path, read.query, values, self._list_chosen_names()))
            for name, field_path in read.fields.items():
                fields[name] = find_field(document, field_path, values)
        return fields

    def _list_chosen_names(self) -> list[str]:
        return [name for name, parameter in self.parameters.items() if parameter.choices]


def bind_request(settings: RequestSettings) -> BoundRequest:
    """Load the declaration, and narrow its parameters. Raises BadInput with the fix if it cannot be used."""
    if settings.uses:
        declaration = _load_shipped_declaration(settings.uses)
    else:
        declaration = settings.declaration or _load_declaration(Path(settings.file))
    parameters = dict(declaration.parameters)
    for name, choices in settings.choices.items():
        parameters[name] = _narrow_parameter(name, declaration, choices)
    if open_names := [name for name in declaration.listed if not parameters[name].choices]:
        example = ", ".join(f"{name}: [...]" for name in open_names)
        raise BadInput(f"list what may be requested: add {{{example}}} to request.choices")
    return BoundRequest(settings, declaration, parameters)


def compute_address_digest(url: str) -> str:
    return _compute_digest(url.rstrip("/"))


def build_seen_values(seen_target: SeenTarget) -> dict[str, str]:
    """Return the variables with which the Job compares the target with the card, without holding its fields."""
    names = sorted(seen_target.fields)
    values = {
        "seen_declaration": seen_target.declaration,
        "seen_mask": "".join("0" if seen_target.fields[name] is None else "1" for name in names) or "0",
        "seen_fields": _compute_digest(dict(seen_target.fields)),
    }
    if seen_target.field_digest:
        values["seen_declaration"] += KEYED_SUFFIX
        values |= seen_target.field_digest.build_job_values()
    return values


def shorten_fields(fields: Mapping[str, str]) -> dict[str, str]:
    return {name: _shorten_field(text) for name, text in fields.items()}


def _narrow_parameter(name: str, declaration: RequestDeclaration, choices: list[str]) -> TaskParameter:
    parameter = declaration.parameters.get(name)
    if parameter is None:
        raise BadInput(f"request.choices names {name}: use one of {', '.join(declaration.parameters)}")
    if not 1 <= len(choices) <= 100 or not all(map(parameter.accepts_value, choices)):
        raise BadInput(f"give request.choices.{name} 1 to 100 values, each {parameter.describe_type()}")
    default = parameter.default if str(parameter.default) in choices else None
    return parameter.model_copy(
        update={"choices": choices, "default": default, "pattern": "", "maximum": None}
    )


@cache
def _load_shipped_declaration(name: str) -> RequestDeclaration:
    return _load_declaration(Path(__file__).with_name("shipped") / f"{name}.yaml")


def _load_declaration(path: Path) -> RequestDeclaration:
    text = read_text_file(path, "the request", max_bytes=_MAX_FILE_BYTES)
    document = parse_own_yaml(text, f"the request {path}", _DECLARATION_FORMAT)
    try:
        return RequestDeclaration.model_validate(document.value)
    except ValidationError as error:
        raise BadInput(
            f"the request {path} is invalid: {describe_validation_error(error)}",
            hint="`interlock manual guides/requests` has an example",
        ) from None


def _has_value(name: str, conditions: Conditions, fields: Mapping[str, str], values: Values) -> bool:
    for accepted_value in conditions[name]:
        text = fill_text(format_field_value(accepted_value), values)  # No filled value holds a *.
        has_prefix = text.endswith("*") and fields[name].startswith(text[:-1])
        if fields[name] == text or (has_prefix and fields[name] != ""):
            return True
    return False


def _list_wrong_names(conditions: Conditions, fields: Mapping[str, str], values: Values) -> list[str]:
    return [name for name in conditions if not _has_value(name, conditions, fields, values)]


def _find_case(cases: Sequence[Case], fields: Mapping[str, str], values: Values) -> Case | None:
    return next((case for case in cases if not _list_wrong_names(case.when, fields, values)), None)


def _describe_values(accepted_values: Sequence[str | bool | int], parameters: Mapping[str, str]) -> str:
    """Fill in the parameters, but only name the target's fields."""

    def describe_placeholder(placeholder: re.Match[str]) -> str:
        return parameters.get(placeholder[1], f"the target's {placeholder[1]}")

    texts = [
        PLACEHOLDER_PATTERN.sub(describe_placeholder, format_field_value(value)) for value in accepted_values
    ]
    return " or ".join(text or "empty" for text in texts)


def _is_next_number(text: str, earlier_text: str | None) -> bool:
    return earlier_text is not None and earlier_text.isdecimal() and text == str(int(earlier_text) + 1)


def _shorten_field(text: str) -> str:
    """Leave out all of a long text, because the redactor would not recognize a secret that is cut."""
    if len(text) <= _MAX_FIELD_LENGTH:
        return text
    return f"({len(text):,} characters are left out)"


def _compute_digest(document: JsonValue) -> str:
    return hashlib.sha256(json.dumps(document, sort_keys=True).encode()).hexdigest()
