"""Defines the tool whose data has a model. The tool, its text and the agent's readers share that model.

The data is still redacted and stored as JSON. Text and readers get the model parsed from the redacted JSON.
"""

from __future__ import annotations

from abc import abstractmethod
from dataclasses import dataclass
from datetime import datetime
from typing import Annotated

from pydantic import BaseModel, ConfigDict, Field, JsonValue, PlainSerializer, ValidationError

from interlock.core.clock import format_time
from interlock.core.errors import NotServed
from interlock.core.evidence.gaps import Gap
from interlock.core.evidence.model import EvidenceKind, Locator
from interlock.core.strict_model import LazyModel
from interlock.tools.tool import Args, Context, Result, Tool

OMIT_NONE = Field(exclude_if=lambda value: value is None)
OMIT_DEFAULTS = PlainSerializer(
    lambda model: model.model_dump(mode="json", exclude_defaults=True), when_used="unless-none"
)
WholeSecondTime = Annotated[datetime, PlainSerializer(format_time)]


class ToolData(LazyModel):
    """The data of a result, or a part of it.

    Give each top-level field a default: a failed call has no data, and an earlier release stored fewer fields.
    Put no pattern or length on a text, because redaction changes both.
    """

    model_config = ConfigDict(frozen=True)


@dataclass(frozen=True)
class TypedResult[DataT: BaseModel]:
    """A `Result` whose data is a model."""

    kind: EvidenceKind
    subject: str
    data: DataT
    locators: tuple[Locator, ...] = ()
    limits: tuple[str, ...] = ()
    summary: str = ""
    gaps: tuple[Gap, ...] = ()
    says_none_found: bool = False
    echoes: tuple[str, ...] | None = None


class TypedTool[ArgsT: Args, DataT: BaseModel](Tool[ArgsT]):
    """A read-only operation with typed arguments and typed data."""

    data: type[DataT]

    @abstractmethod
    def read_data(self, args: ArgsT, context: Context) -> TypedResult[DataT]:
        """Read the data and return it. Raises only errors from `core.errors`."""

    @abstractmethod
    def render_data(self, report: DataT) -> str:
        """Render the redacted data as plain text, one record per line."""

    def run(self, args: ArgsT, context: Context) -> Result:
        result = self.read_data(args, context)
        return Result(
            kind=result.kind,
            subject=result.subject,
            data=result.data.model_dump(mode="json"),
            locators=result.locators,
            limits=result.limits,
            summary=result.summary,
            gaps=result.gaps,
            says_none_found=result.says_none_found,
            echoes=result.echoes,
        )

    def render_text(self, data: JsonValue) -> str:
        try:
            report = self.data.model_validate(data)
        except ValidationError as error:
            raise NotServed(
                f"the result of {self.name} cannot be read after redaction",
                hint="a secret in Interlock's settings may be a plain word or a short number: replace it",
            ) from error
        return self.render_data(report)
