"""A change as data: what `recent_changes` and `rollout_history` return, and what a diagnosis names as a cause."""

from __future__ import annotations

from datetime import datetime
from typing import Literal

from pydantic import JsonValue

from interlock.core.clusters.objects import ObjectRef
from interlock.core.strict_model import StrictModel

ChangeKind = Literal["rollout", "rollback", "edit", "scaling", "creation", "node"]


class FieldChange(StrictModel):
    """One field with its value before and after; None means that it is not set."""

    path: str
    old: str | None = None
    new: str | None = None
    name: str = ""
    """The field as people say it: `memory limit`, `image`, `MAIL_HOST`."""
    known: bool = True
    """False where the cluster does not record the earlier value: then `old` says nothing."""


class Change(StrictModel):
    """Something that was rolled out, rolled back, edited, scaled or created, or a node whose condition turned."""

    kind: ChangeKind
    subject: ObjectRef
    at: datetime | None = None
    actor: str = ""
    """The field manager, such as `kubectl-edit`, or the autoscaler. Kubernetes does not record a person."""
    automatic: bool = False
    """Whether a controller did it: an autoscaler, or a rollout that scales its ReplicaSets."""
    revision: int | None = None
    previous_revision: int | None = None
    fields: tuple[FieldChange, ...] = ()
    note: str = ""
    """The change-cause annotation."""
    lines: tuple[str, ...] = ()
    """The lines of the tool's text that show it, for citations."""


def changes_in(data: JsonValue) -> tuple[Change, ...]:
    """The changes in the data of `recent_changes` or `rollout_history`; none in evidence stored without them."""
    listed = data.get("changes") if isinstance(data, dict) else None
    return tuple(map(Change.model_validate, listed)) if isinstance(listed, list) else ()
