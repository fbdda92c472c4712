"""Defines how a reader hides values from the tool that it serves.

Threat: a filter, order, count or hash over real values tells a secret that the result itself hides.
Mechanism: the runner gives every reader the call's `ReadRedaction`. The reader redacts each record before the
tool gets it, and sends its source only what cannot test a hidden value.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol, Self, runtime_checkable

if TYPE_CHECKING:
    from pydantic import JsonValue

    from interlock.core.redaction import Redactor
    from interlock.tools.hidden_values import HiddenValues


@dataclass(frozen=True)
class ReadRedaction:
    """What the readers of one tool call need to hide values."""

    redactor: Redactor
    """Gives the markers that the call's result gets."""
    hidden_values: HiddenValues
    can_search_unredacted: Callable[[str], bool] = lambda _source_label: False
    """Whether the asker has that right for a store, such as `logs:prod`."""
    serves_fixed_checks: bool = False
    """Whether the tool may get real values; see `Tool.runs_fixed_checks`."""
    can_search_words: bool = False
    """Whether a log store may get the asker's whole words; see `tools.sources.logs.word_search`."""
    write_audit_event: Callable[[str, Mapping[str, JsonValue]], bool] = lambda _kind, _body: False
    learn_pod_secrets: Callable[[str], None] = lambda _namespace: None
    """Makes `redactor` hide the secrets of a namespace's pods, or of all. Call it before reading what pods wrote."""


@runtime_checkable
class RedactingBackend(Protocol):
    """A backend whose records can hold hidden values. A tool gets only the view that this method returns."""

    def apply_redaction(self, redaction: ReadRedaction) -> Self:
        """Return a view of the backend for one tool call."""
