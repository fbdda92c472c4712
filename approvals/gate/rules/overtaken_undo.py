"""Refuses the undo of a temporary change that would write a field which Interlock has set since.

Threat: an approver signs "the undo" in good faith, and it takes back a later change, a drain or a return.
Mechanism: the preview and the executor both compare what the undo changes with the later writes.
Guarantee: this only refuses. The same values can be requested as a change of their own.
"""

from __future__ import annotations

from itertools import product

from interlock.approvals.contract.model import Preview
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.approvals.gate.proposal import ChangeRequest, End
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.record.end_links import find_origin, find_row
from interlock.approvals.record.later_writes import CardField, is_within_field, iter_later_writes
from interlock.core.clusters.object_diff import diff_objects, escape_invisible_chars
from interlock.core.clusters.objects import KubeObject, build_ref
from interlock.core.errors import BadInput


def reject_overtaken_undo(request: ChangeRequest, preview: Preview, change_store: ChangeStore) -> None:
    """Raise BadInput. The request need not equal the stored undo, which may have been narrowed since."""
    undone_row = find_row(change_store, request.undoes)
    if undone_row is None:
        return
    origin = find_origin(change_store, undone_row)
    end = origin.load_proposal().end if origin.ending else None
    if end is None:
        return
    changed_fields = _list_changed_fields(end, origin.cluster, preview)
    for write in reversed([*iter_later_writes(change_store, origin)]):
        for field, later_field in product(changed_fields, write.fields):
            if is_within_field(field, later_field) or is_within_field(later_field, field):
                target, path = field
                hint = "request the values that you want"
                if undone_row.ending and undone_row.ending.state == "skipped":
                    hint += f", or run: interlock settle {undone_row.id}"
                raise BadInput(
                    f"the undo would overwrite {path} of {target.name}, which {write.row.id} has set since",
                    hint=hint,
                )


def _list_changed_fields(end: End, cluster: str, preview: Preview) -> list[CardField]:
    """An undo can change more than the return would, as when it removes a list that has grown since."""
    changed_fields = []
    for reversal, (before, after) in product(end.reversals, preview.versions):
        subject = build_ref(KubeObject(before or after))
        if (subject.namespace, subject.name) != (reversal.write.namespace, reversal.write.name):
            continue
        paths = [field.dotted_path for field in reversal.fields if field.differs_between(before, after)]
        for change in diff_objects(before, after).changes:
            if change.path[-1] != RESTARTED_AT_ANNOTATION:  # A new restart takes no earlier one back.
                paths.append(change.dotted_path)
        changed_fields += [(reversal.build_target(cluster), escape_invisible_chars(path)) for path in paths]
    return changed_fields
