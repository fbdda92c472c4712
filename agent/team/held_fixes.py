"""Finds the fields of an approved fix that a change of code sets back. It compares exact values, without a model.

Replica counts move by themselves, and a hidden value cannot be compared, so both are skipped.

A value that is only close, the same value in another unit, and one line of a longer text do not match.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from pydantic import JsonValue
from sqlalchemy import Connection, Text, cast, false, or_, select

from interlock.approvals.contract.model import Target
from interlock.core.clusters.object_diff import diff_objects, dump_diff_value
from interlock.core.clusters.rules.kinds import pluralize_kind
from interlock.core.drafts.preview import Difference
from interlock.core.redaction.markers import count_markers_by_kind
from interlock.core.store import tables
from interlock.core.text.excerpts import shorten_middle
from interlock.tools.iac.drafts.changed_code import ChangedCode, ChangedObject
from interlock.tools.iac.drafts.preview.hidden_fields import HIDDEN_VALUE

if TYPE_CHECKING:
    from interlock.approvals.record.card import Card
    from interlock.approvals.record.changes import Change
    from interlock.approvals.record.differences import CardDifference

_REPLICA_COUNT = "spec.replicas"
_MAX_VALUE_LENGTH = 120


def list_candidate_ids(connection: Connection, code: ChangedCode) -> Sequence[str]:
    """Return the changes that may have held and may concern the code, newest first, for any reader."""
    columns = tables.change.c
    names = {changed.ref.name for changed in code.objects}
    names_object = (cast(columns.request, Text).contains(name, autoescape=True) for name in names)
    query = (
        select(columns.id)
        .join(tables.follow_up, tables.follow_up.c.change == columns.id)
        .where(cast(tables.follow_up.c.progress, Text).contains('"held"'))
        .where(or_(false(), *names_object))
    )
    return connection.scalars(query.order_by(columns.requested_at.desc())).all()


def describe_undone_fields(fix: Change, targets: Sequence[Target], code: ChangedCode) -> list[str]:
    """Return a phrase for each field that gets the value from before the fix. `targets` are those of its steps."""
    if not (fix.card and fix.follow_up and fix.follow_up.stage == "held"):
        return []
    fields = _iter_object_fields(targets, fix.card, code)
    return [_format_field(field) for field in fields if _is_comparable(field)]


def _iter_object_fields(targets: Sequence[Target], card: Card, code: ChangedCode) -> Iterator[Difference]:
    for target, signed_differences in _iter_signed_differences(targets, card):
        old_values = {(signed.path, signed.old) for signed in signed_differences if signed.is_field}
        for changed in code.objects:
            if not _is_target(changed, target):
                continue
            for reversal in diff_objects(changed.after.raw, changed.before.raw).changes:
                spellings = _list_spellings(reversal.before)
                if any((reversal.dotted_path, spelling) in old_values for spelling in spellings):
                    yield Difference(
                        subject=f"{changed.ref} in {changed.cluster}",
                        key=reversal.dotted_path,
                        before=_format_value(reversal.after),
                        after=_format_value(reversal.before),
                    )


def _iter_signed_differences(
    targets: Sequence[Target], card: Card
) -> Iterator[tuple[Target, Sequence[CardDifference]]]:
    """Yield each written object with its differences on the card, which alone stores the old values."""
    for number, target in enumerate(targets, start=1):
        # A change without steps has the number 0.
        yield target, [difference for difference in card.differences if difference.step in (0, number)]


def _is_target(changed: ChangedObject, target: Target) -> bool:
    group = changed.after.get_text("apiVersion").rpartition("/")[0]
    resource = f"{pluralize_kind(changed.ref.kind)}.{group}".removesuffix(".")
    return target == Target(changed.cluster, resource, changed.ref.namespace, changed.ref.name)


def _list_spellings(value: JsonValue) -> list[str | None]:
    """The server stores the quantity `cpu: 1` as the text "1"."""
    if isinstance(value, int | float):
        return [dump_diff_value(value), dump_diff_value(str(value))]
    return [dump_diff_value(value)]


def _is_comparable(field: Difference) -> bool:
    values = f"{field.before} {field.after}"
    is_hidden = HIDDEN_VALUE in values or bool(count_markers_by_kind(values))
    return field.key not in ("", _REPLICA_COUNT) and not is_hidden


def _format_value(value: JsonValue) -> str | None:
    return None if value is None else str(value)


def _format_field(field: Difference) -> str:
    values = {
        side: shorten_middle(" ".join(value.split()), _MAX_VALUE_LENGTH)
        for side, value in (("before", field.before), ("after", field.after))
        if value
    }
    return field.model_copy(update=values).format_line()
