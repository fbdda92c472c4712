"""Defines the offers that an answer carries."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from pydantic import Field, JsonValue

from interlock.approvals.record.symptoms import MeasuredSymptom
from interlock.core.clusters.objects import ObjectRef
from interlock.core.strict_model import StrictModel


@dataclass(frozen=True)
class Command:
    """A catalogue action on one object. `arguments` holds the action's arguments, without the cluster."""

    action: str
    target: ObjectRef
    arguments: Mapping[str, JsonValue]


class Offer(StrictModel):
    """A change that an answer offers to request.

    `action`, `args` and `reason` form the complete request. `symptom` is the kind of problem that the change
    should end for `subjects`. `measured` is the number by which its success is judged.
    """

    label: str
    action: str
    args: dict[str, JsonValue]
    reason: str
    evidence: tuple[str, ...] = ()
    symptom: str = ""
    subjects: tuple[str, ...] = ()
    measured: MeasuredSymptom | None = Field(default=None, exclude_if=lambda measured: measured is None)
    is_fix: bool | None = Field(default=None, exclude_if=lambda is_fix: is_fix is None)
    """Whether the change is meant to end a fault. None if nobody has said so."""
