"""After a return of some steps, the undo covers the others."""

from dataclasses import replace

import pytest

from interlock.approvals.gate.cancelled_fields import Cancellations
from interlock.approvals.gate.review.remaining_undo import build_undo_columns
from tests.support.gate.ends import build_scale, build_steps, open_end_gate

gate = pytest.fixture(open_end_gate)


def test_only_a_finished_sequence_with_steps_that_are_back_gets_a_narrower_undo(gate):
    change = gate.make_until(build_steps(build_scale("ranker", 3), build_scale("web", 25)))
    row = gate.change_store.get(change.id)[0]
    inverse = row.outcome["inverse"]
    inverse = inverse | {"args": inverse["args"] | {"steps": inverse["args"]["steps"][:1]}}
    assert build_undo_columns(row, row, {1}, Cancellations()) == {
        "intent": row.intent | {"inverse": inverse},
        "outcome": row.outcome | {"inverse": inverse},
    }
    single_row = gate.change_store.get(gate.request_action(build_scale("web", 26)).id)[0]
    for arguments in (
        (row, row, ()),
        (row, replace(single_row, plan=row.plan), {1}),
        (row, replace(row, plan=None), {1}),
        (replace(row, intent=None), row, {1}),
        (replace(row, outcome=None), row, {1}),
    ):
        assert build_undo_columns(*arguments, Cancellations()) == {}
