"""Defines the tool interface. The agent, MCP, the CLI and the evals all use the same tool objects.

A tool only reads and returns data. `ToolRunner.call_tool` redacts, truncates, stores and audits the result,
in the same way for all tools. Its readers give it redacted records, unless it only runs fixed checks.
"""

from __future__ import annotations

import json
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import ClassVar, Literal, Protocol, Self, TypeVar, runtime_checkable

from pydantic import ConfigDict, JsonValue

from interlock.core.clock import Clock
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import Gap
from interlock.core.evidence.model import Evidence, EvidenceKind, FileLocator, ObjectLocator, QueryLocator
from interlock.core.formats.json_view import view_json
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, Policy
from interlock.core.strict_model import LazyModel
from interlock.core.text.truncation import DEFAULT_MAX_RESULT_BYTES
from interlock.tools.argument_uses import ArgumentUse
from interlock.tools.read_redaction import ReadRedaction

Cost = Literal["cheap", "moderate", "expensive"]
_FIXED_CHECK_USES = ("value", "unchanged")


class Args(LazyModel):
    """The base class of all tool argument models. It rejects unknown arguments."""

    model_config = ConfigDict(extra="forbid", frozen=True)


ArgsT = TypeVar("ArgsT", bound=Args)
HIDDEN_TEXT_NOTE = (
    "secrets and card numbers are not searched, and an e-mail address or IBAN is found only as a whole"
)
MAX_LOOKBACK_MINUTES = 60 * 24 * 36_500
"""The longest time window, 100 years. A limit is needed because a date cannot be earlier than year 1."""


@dataclass(frozen=True)
class ToolCall:
    """A tool name with its arguments."""

    tool: str
    args: Mapping[str, JsonValue]

    def __hash__(self) -> int:
        # Argument values can be lists, which are not hashable. The names distinguish calls well enough.
        return hash((self.tool, frozenset(self.args)))

    @property
    def key(self) -> str:
        """A string that identifies the call. Two calls with the same key are the same call."""
        return json.dumps([self.tool, dict(self.args)], sort_keys=True)

    @classmethod
    def from_arguments(cls, tool: str, **args: JsonValue) -> ToolCall:
        """Create a call. Empty arguments are dropped, so that the tool's defaults apply."""
        return cls(tool, {name: value for name, value in args.items() if value not in ("", None)})


@dataclass(frozen=True)
class Result:
    """The data that a tool read, before redaction and truncation.

    `subject` names what the whole result is about (`Pod payments/api-1`), or is '' if it covers many things.
    `limits` lists what could not be read. `summary` is a few words for the progress view, and contains no
    untrusted text. The gate adds the reported gaps to `gaps`, and gives each of `gaps` a line in `limits`.
    A tool that searches or lists sets `says_none_found` for an empty result. If a needed read is missing,
    the gate then opens the text with that gap. `echoes` are the pieces of the text that only repeat what the
    caller typed. By default, they are all words of the arguments if nothing was found.
    With `error`, the gate stores the evidence and then raises that error.
    """

    kind: EvidenceKind
    subject: str
    data: JsonValue
    locators: tuple[FileLocator | ObjectLocator | QueryLocator, ...] = ()
    limits: tuple[str, ...] = ()
    summary: str = ""
    gaps: tuple[Gap, ...] = ()
    says_none_found: bool = False
    echoes: tuple[str, ...] | None = None
    error: InterlockError | None = None
    text: str = ""
    """The text of a result that has no data to render."""


@runtime_checkable
class RestrictedBackend(Protocol):
    """A backend whose visible content depends on the principal."""

    def seen_by(self, policy: Policy, principal: Principal) -> Self:
        """Return a view of the backend with only what the principal may see."""


@runtime_checkable
class WorkspaceResolver(Protocol):
    """A backend that resolves a tool's `workspace` argument. The policy is then checked for that workspace."""

    def resolve_workspace_name(self, name: str) -> str:
        """Return the name of the workspace that `name` refers to.

        Raises UnknownName if there is no such workspace, and NotServed if none is configured.
        """


@runtime_checkable
class UnredactedLogs(Protocol):
    """A `Context` for a tool that takes fixed, typed values from long logs, and redacts whatever else it uses."""

    def get_unredacted_log_reader(self, cluster: str) -> Callable[..., str]:
        """Return `ClusterReads.logs`, with the policy and the record of reads, but without redaction."""


class Context(Protocol):
    """Gives a running tool access to the backends, the clock and other tools.

    Nested tool calls pass the same checks.
    """

    clock: Clock
    redaction: ReadRedaction
    needs_totals: bool
    """False for a model's own call. A search may then stop counting, and say that more may match."""

    def get_cluster_reader(self, name: str = "") -> ClusterReads:
        """Return the reader for the named cluster, or for the default cluster.

        Raises UnknownName if there is no such cluster, and BadInput if none is configured.
        """

    def resolve_cluster_name(self, name: str = "") -> str:
        """Return the given or the default cluster name, without contacting the cluster.

        Returns '' if no cluster is configured. Raises UnknownName if there is no such cluster.
        """

    def get_backend[BackendT](self, backend_type: type[BackendT]) -> BackendT | None:
        """Return the configured backend of this type (logs, monitors, knowledge), or None."""

    def redact_value(self, value: JsonValue) -> JsonValue:
        """Return the value with its secrets redacted.

        Call this before matching search words, so that a match cannot confirm a guessed secret.
        """

    def require_permission(self, request: AuthzRequest) -> None:
        """Check a permission that the tool needs beyond the call itself.

        Raises PolicyDenied if the policy refuses. The refusal is written to the audit log.
        """

    def write_audit_event(self, kind: str, body: Mapping[str, JsonValue]) -> bool:
        """Write a step of the running tool to the audit log, and return whether that succeeded."""

    def call_tool(self, name: str, args: Mapping[str, JsonValue]) -> Evidence:
        """Call another tool as the same principal.

        The call is authorized, redacted and audited like any other.
        """


class Tool[ArgsT: Args](ABC):
    """A read-only operation with typed arguments."""

    name: ClassVar[str]
    title: ClassVar[str]
    description: ClassVar[str]
    systems: ClassVar[tuple[str, ...]]
    cost: ClassVar[Cost] = "cheap"
    spans_clusters: ClassVar[bool] = False
    """Whether the tool asks the policy for each cluster itself. A call then needs the grant for any one cluster."""
    argument_uses: ClassVar[tuple[tuple[str, ArgumentUse], ...]] = ()
    """The uses by argument name, or `*` for the rest. The default is `value`, or `unchanged` for the agent's own tools."""
    runs_fixed_checks: ClassVar[bool] = False
    """Whether the tool's readers give it real values. Its arguments then only name objects and times: nothing
    that a person or a model chooses may filter, order or group what it reads."""
    args: type[ArgsT]

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        if cls.runs_fixed_checks and any(use not in _FIXED_CHECK_USES for _, use in cls.argument_uses):
            raise TypeError(f"{cls.__name__} searches by an argument, so it cannot get real values")

    @abstractmethod
    def run(self, args: ArgsT, context: Context) -> Result:
        """Read the data and return it. Raises only errors from `core.errors`."""

    def compute_text_limit(self, text: str) -> int:
        """Return the size in bytes to which the rendered text is cut."""
        return DEFAULT_MAX_RESULT_BYTES

    def render_text(self, data: JsonValue) -> str:
        """Render the redacted `data` as plain text, one record per line.

        Add no decoration and nothing that is not in `data`. The default is the list in its field `lines`.
        """
        return "\n".join(view_json(data).get_string_list("lines"))
