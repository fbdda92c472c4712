"""What people read about the end of a change."""

from datetime import UTC, datetime

import pytest

from interlock.approvals.gate.endings import Ending

END_TIME = datetime(2026, 11, 23, 14, tzinfo=UTC)
BACK = "It has ended, and its fields are back"
HELD = f"{BACK}, but its pods that got the temporary values still run with them"
SKIPPED = "It was to end at 2026-11-23 14:00 UTC, and"
STATES = ("pending", "returning", "returned", "skipped", "kept")


@pytest.mark.parametrize(
    ("fields", "status"),
    [
        ({"reason": "a", "held_rollouts": "b"}, "It goes back by itself at 2026-11-23 14:00 UTC."),
        ({"state": "returning"}, "It is going back now."),
        ({"state": "returned"}, f"{BACK}."),
        ({"state": "returned", "reason": "(web)."}, f"{BACK}. Its pods were not seen to work(web)."),
        ({"state": "returned", "held_rollouts": "(web)"}, f"{HELD}(web)."),
        (
            {"state": "returned", "held_rollouts": "(web)", "reason": "(api)"},
            f"{HELD}(web). Its pods were not seen to work(api).",
        ),
        (
            {"state": "kept", "by": "chg-2"},
            "It no longer ends at 2026-11-23 14:00 UTC, because chg-2 keeps it.",
        ),
        ({"state": "skipped"}, f"{SKIPPED} did not go back."),
        (
            {"state": "skipped", "reason": "(web)", "is_partial": True, "is_paused": True},
            f"{SKIPPED} only a part went back(web). Argo CD or Flux stays paused until somebody resumes it.",
        ),
        (
            {"state": "skipped", "has_foreign_values": True},
            f"{SKIPPED} did not go back. The undo would overwrite what somebody else has set since.",
        ),
    ],
)
def test_a_status_names_objects_only_with_its_reason(fields, status):
    ending = Ending(at=END_TIME, **fields)
    assert ending.format_status() == status.replace("(", ": (")
    assert ending.format_status(shows_reason=False) == status.replace("(web)", "").replace("(api)", "")


def test_only_some_states_are_awaited_need_attention_or_warn_of_the_undo():
    endings = [Ending(at=END_TIME, state=state, has_foreign_values=True) for state in STATES]
    assert [ending.state for ending in endings if ending.is_awaited] == ["pending", "returning"]
    assert [ending.state for ending in endings if ending.needs_attention] == ["skipped"]
    assert [ending.state for ending in endings if ending.undo_warning] == ["skipped"]
    assert Ending(at=END_TIME, state="returned", held_rollouts="web is paused").needs_attention
    ending = Ending(at=END_TIME)
    assert (ending.by, ending.origin, ending.attempt_count) == ("", "", 0)
