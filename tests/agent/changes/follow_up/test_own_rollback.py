"""The rollback that a fix's own sync starts is not another change."""

from datetime import UTC, datetime, timedelta

import pytest

from interlock.agent.changes.follow_up.other_changes import had_rollback_begun
from interlock.tools.analysis.changes.model import Change

SYNCED_AT = datetime(2026, 5, 4, 10, 0, tzinfo=UTC)


def build_change(kind, seconds, name="scoring"):
    return Change(
        kind=kind,
        subject={"kind": "Deployment", "namespace": "shop", "name": name},
        at=SYNCED_AT + timedelta(seconds=seconds),
        automatic=kind == "scaling",
        fields=[{"path": "spec.replicas", "old": "0", "new": "1", "name": "replicas"}],
    )


@pytest.mark.parametrize(
    ("other_changes", "is_own"),
    [
        ([("scaling", -2)], True),
        ([], False),
        ([("scaling", -2, "api")], False),
        ([("scaling", -2), ("scaling", 25)], False),
        ([("scaling", -2), ("rollout", -2)], False),
    ],
)
def test_only_a_rollback_that_had_begun_at_the_sync_belongs_to_the_fix(other_changes, is_own):
    rollback = build_change("rollback", 30)
    changes = [rollback, *(build_change(*arguments) for arguments in other_changes)]
    assert had_rollback_begun(rollback, changes, SYNCED_AT) is is_own
