"""Defines evidence: the redacted, size-limited result of one tool call, with locators that point to its
source.

Guarantees: evidence is immutable and its text has passed through the redactor. Omitted text is counted and
can be fetched with a handle.
"""

from __future__ import annotations

import secrets
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from typing import Annotated, Literal, NewType

from pydantic import BaseModel, ConfigDict, Field, JsonValue

from interlock.core.evidence.gaps import Gap
from interlock.core.evidence.provenance import (
    CallRecord,
    Provenance,
    reduce_locators_to_access_fields,
    select_text_arguments,
)
from interlock.core.strict_model import LazyModel

EvidenceId = NewType("EvidenceId", str)
EvidenceKind = Literal["object", "table", "log", "event", "document", "report"]


class _Locator(LazyModel):
    model_config = ConfigDict(frozen=True, extra="forbid")


class FileLocator(_Locator):
    """A range of lines in a file, 1-based and inclusive.

    `root` names the configured folder that contains `path`. `commit` is the commit that the lines come from;
    it is empty for the file as it is on disk. `url` opens the page where people read the text, at its
    heading, or the lines at their forge. `repository` is the short name of `root`, which tools put before `path`.
    """

    kind: Literal["file"] = "file"
    path: str
    start_line: int
    end_line: int
    root: str = ""
    commit: str = ""
    url: str = ""
    repository: str = ""

    def __str__(self) -> str:
        line_range = (
            f"{self.start_line}" if self.start_line == self.end_line else f"{self.start_line}-{self.end_line}"
        )
        return f"{self.path}:{line_range}{f'@{self.commit[:12]}' if self.commit else ''}"


class ObjectLocator(_Locator):
    """A reference to a cluster object at one resourceVersion."""

    kind: Literal["object"] = "object"
    cluster: str
    resource: str
    namespace: str | None = None
    name: str
    uid: str = ""
    resource_version: str = ""

    def __str__(self) -> str:
        qualified_name = f"{self.namespace}/{self.name}" if self.namespace else self.name
        return f"{self.resource} {qualified_name}"


class QueryLocator(_Locator):
    """A query and its time window.

    `system` names the target of the query (an API path, a log store or a monitor list).
    """

    kind: Literal["query"] = "query"
    system: str
    query: str
    start: datetime | None = None
    end: datetime | None = None

    def __str__(self) -> str:
        return f"{self.system}: {self.query}"


Locator = Annotated[FileLocator | ObjectLocator | QueryLocator, Field(discriminator="kind")]


@dataclass(frozen=True)
class Evidence:
    """The result of one tool call, in the form that people and models may see."""

    id: EvidenceId
    tool: str
    args: dict[str, JsonValue]
    kind: EvidenceKind
    subject: str
    text: str
    taken_at: datetime
    principal: str
    locators: tuple[FileLocator | ObjectLocator | QueryLocator, ...] = ()
    data: JsonValue = None
    redactions: dict[str, int] = field(default_factory=dict)
    omitted_lines: int = 0
    omitted_bytes: int = 0
    handle: str | None = None
    limits: tuple[str, ...] = ()
    uncut: Annotated[str, Field(exclude=True)] = field(default="", repr=False, compare=False)
    """The redacted text before truncation.

    It is available only while the question that caused the call is being answered. The store holds it under
    `handle`.
    """
    provenance: Provenance | None = field(default=None, repr=False, compare=False)
    """The record of the data that the call read.

    None for evidence that was stored before provenance was recorded.
    """
    gaps: tuple[Gap, ...] = ()
    """What the call and its nested calls did not read. Code decides by these, and people read `limits`."""
    echoes: tuple[str, ...] = ()
    """The pieces of the text that only repeat what the caller typed. They prove nothing."""

    @property
    def full_text(self) -> str:
        """The untruncated text if it is available, otherwise the truncated text."""
        return self.uncut or self.text

    def parse_data[DataT: BaseModel](self, data_type: type[DataT]) -> DataT:
        """Return the data as the model of its tool. Readers share one parsed model and must not change it."""
        model = self._models_by_type.get(data_type)
        if not isinstance(model, data_type):
            model = data_type.model_validate(self.data or {})
            self._models_by_type[data_type] = model
        return model

    @cached_property
    def _models_by_type(self) -> dict[type[BaseModel], BaseModel]:
        return {}

    def list_call_records(self) -> tuple[CallRecord, ...]:
        """Return the record of the tool call that produced this evidence, then those of the calls it made."""
        return self._call_records

    @cached_property
    def _call_records(self) -> tuple[CallRecord, ...]:
        args = select_text_arguments(self.args)
        locators = reduce_locators_to_access_fields(locator.model_dump() for locator in self.locators)
        if self.provenance is None:
            return (CallRecord(self.tool, args, locators, ref=self.id),)
        call_record = CallRecord(
            self.tool, args, locators, self.provenance.reads, self.provenance.permits, self.id
        )
        return (call_record, *self.provenance.nested)


def generate_evidence_id() -> EvidenceId:
    """Generate a globally unique evidence id.

    The answer that cites the evidence assigns its display id, such as `E3`.
    """
    return EvidenceId("ev_" + secrets.token_hex(8))
