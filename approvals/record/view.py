"""Says what a change is called and where it stands. Every surface and the model's tools render this one view.

It is computed from typed fields, and reads no sentence.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Literal, NamedTuple

from pydantic import JsonValue

from interlock.approvals.gate.endings import Ending
from interlock.approvals.gate.states import State
from interlock.approvals.record.changes import Change
from interlock.approvals.record.titles import format_title
from interlock.core.formats.json_view import JsonView

Status = Literal[
    "previewing",
    "needs_approval",
    "approved",
    "running",
    "applied",
    "temporary",
    "going_back",
    "went_back",
    "ended_early",
    "kept",
    "end_moved",
    "superseded",
    "not_back",
    "settled",
    "undone",
    "failed",
    "result_unknown",
    "outcome_unknown",
    "refused",
    "denied",
    "expired",
    "cancelled",
    "outdated",
]
NameFormatter = Callable[[str], str]


class Wording(NamedTuple):
    """`label` stands alone. `phrase` follows the change's id in a sentence."""

    label: str
    phrase: str
    explanation: str = ""
    short_phrase: str = ""
    """Replaces a long `phrase` in a headline."""


WORDING_BY_STATUS: Mapping[Status, Wording] = {
    "previewing": Wording("Previewing", "waits for its preview"),
    "needs_approval": Wording("Needs approval", "waits for approval"),
    "approved": Wording("Approved", "is approved", "It has not started yet."),
    "running": Wording("Running", "is running"),
    "applied": Wording("Applied", "was made"),
    "temporary": Wording("Temporary", "is temporary", "Then it goes back by itself."),
    "going_back": Wording("Going back", "is going back"),
    "went_back": Wording("Went back by itself", "went back by itself"),
    "ended_early": Wording("Ended early", "was ended early", "Its fields are back."),
    "kept": Wording("Kept", "is kept", "It no longer goes back."),
    "end_moved": Wording("End moved", "had its end moved"),
    "superseded": Wording(
        "Superseded", "is superseded", "A later change set its fields, so it does not go back."
    ),
    "not_back": Wording("Did not go back", "did not go back"),
    "settled": Wording("Settled", "was settled"),
    "undone": Wording("Undone", "was undone"),
    "failed": Wording("Failed", "failed"),
    "result_unknown": Wording("Result unknown", "was made, and its result is not known"),
    "outcome_unknown": Wording(
        "Outcome unknown", "was sent, and its outcome is not known yet", "Somebody must look at the object."
    ),
    "refused": Wording("Refused", "was denied"),
    "denied": Wording("Denied", "was denied"),
    "expired": Wording("Expired", "expired, and was not made", short_phrase="expired"),
    "cancelled": Wording("Cancelled", "was cancelled, and was not made", short_phrase="was cancelled"),
    "outdated": Wording(
        "Outdated",
        "was not made, because its preview is outdated",
        "The object is no longer what was previewed.",
        short_phrase="was not made",
    ),
}
STATUS_BY_STATE: Mapping[State, Status] = {
    "REQUESTED": "previewing",
    "PROPOSED": "needs_approval",
    "APPROVED": "approved",
    "CLAIMED": "running",
    "SUCCEEDED": "applied",
    "FAILED": "failed",
    "OUTCOME_UNKNOWN": "outcome_unknown",
    "DENIED": "denied",
    "EXPIRED": "expired",
    "REVOKED": "cancelled",
    "STALE": "outdated",
}
UNFINISHED_STATES: frozenset[State] = frozenset(
    {"REQUESTED", "PROPOSED", "APPROVED", "CLAIMED", "OUTCOME_UNKNOWN"}
)


@dataclass(frozen=True)
class ChangeView:
    """A change in a few words."""

    title: str
    status: Status
    qualifier: str
    """What follows the label, such as ` by Ana`."""
    ends_at: datetime | None
    """The time that completes the qualifier."""
    explanation: str
    """Whole sentences, which may name objects."""
    origin: str
    """Who or what started the change, such as `requested by Ana`."""
    is_open: bool
    """Whether something is still to come: a decision, a write, a return, or a person who settles it.

    `Change.is_open` is narrower: it says whether the change can still be executed.
    """
    needs_attention: bool
    """Whether it went wrong, and stays so until a person acts."""

    @property
    def label(self) -> str:
        return WORDING_BY_STATUS[self.status].label

    @property
    def phrase(self) -> str:
        """The status as part of a sentence. It names no object and no person."""
        return WORDING_BY_STATUS[self.status].phrase

    @property
    def short_phrase(self) -> str:
        return WORDING_BY_STATUS[self.status].short_phrase or self.phrase

    @property
    def standing(self) -> str:
        """Where the change stands, such as `Temporary until 2026-11-23 18:00 UTC`."""
        end_time = f"{self.ends_at:%Y-%m-%d %H:%M} UTC" if self.ends_at else ""
        return f"{self.label}{self.qualifier}{end_time}"

    @property
    def summary(self) -> str:
        """The standing with its explanation."""
        return f"{self.standing}. {self.explanation}".rstrip()

    def to_json(self) -> dict[str, JsonValue]:
        return {
            "title": self.title,
            "status": self.status,
            "standing": self.standing,
            "explanation": self.explanation,
            "origin": self.origin,
            "is_open": self.is_open,
            "needs_attention": self.needs_attention,
        }


def build_change_view(change: Change, format_name: NameFormatter = str) -> ChangeView:
    status = _select_status(change)
    ending = _get_owed_ending(change)
    has_end_time = status in ("temporary", "end_moved")
    last_ending = change.moved_ending or change.ending
    is_return_owed = ending is not None and (ending.is_awaited or status == "not_back")
    return ChangeView(
        title=format_title(change),
        status=status,
        qualifier=_format_qualifier(change, status, format_name),
        ends_at=last_ending.at if last_ending and has_end_time else None,
        explanation=_explain_status(change, status),
        origin=_describe_origin(change, format_name),
        is_open=change.state in UNFINISHED_STATES or is_return_owed,
        needs_attention=status in ("not_back", "outcome_unknown"),
    )


def get_state_phrase(state: State) -> str:
    """Word a state alone, for an event that comes without its change."""
    return WORDING_BY_STATUS[STATUS_BY_STATE[state]].phrase


def _get_owed_ending(change: Change) -> Ending | None:
    """A change that wrote nothing has nothing to take back."""
    has_written = change.outcome is not None and change.outcome.changed is not False
    return change.ending if has_written else None


def _select_status(change: Change) -> Status:
    if change.state == "DENIED" and not change.decisions:
        return "refused"
    if change.state not in ("SUCCEEDED", "FAILED"):
        return STATUS_BY_STATE[change.state]
    if change.undone_by:
        return "undone"
    ending = _get_owed_ending(change)
    if ending and ending.state == "skipped":
        return "settled" if ending.settlement or change.superseded_by else "not_back"
    if change.state == "FAILED":
        return "result_unknown" if change.has_lost_job else "failed"
    if ending is None:
        return "kept" if change.keeps else "applied"
    return _select_end_status(change, ending)


def _select_end_status(change: Change, ending: Ending) -> Status:
    if ending.state == "pending":
        return "temporary"
    if ending.state == "returning":
        return "going_back"
    last_ending = change.moved_ending or ending
    if last_ending.state == "returned":
        return "ended_early" if change.ended_by else "went_back"
    if change.superseded_by:
        return "superseded"
    return "end_moved" if change.moved_ending else "kept"


def _format_qualifier(change: Change, status: Status, format_name: NameFormatter) -> str:
    if status == "needs_approval":
        return format_approval_count(change, ", {}")
    if status == "failed" and change.cause == "not_working":
        return ": made and not working"  # The label alone would hide that the change is in place.
    if status == "ended_early":
        return f" by {format_name(change.ended_by)}"
    if status == "settled" and change.ending and change.ending.settlement:
        return f" by {format_name(change.ending.settlement.principal)}"
    return {"temporary": " until ", "end_moved": " to ", "settled": " by a later change"}.get(status, "")


def format_approval_count(change: Change, template: str) -> str:
    """Fill the template with a text such as `1 of 2 given`. Return '' if the number says nothing."""
    quorum = JsonView(change.card.need).get_int("quorum") if change.card else None
    approval_count = len(change.decisions)
    if change.approvers:
        approval_count -= change.approvers.uncounted_count
    if not quorum or quorum == 1 or approval_count >= quorum:  # A required group may still be missing.
        return ""
    return template.format(f"{approval_count} of {quorum} given")


def _explain_status(change: Change, status: Status) -> str:
    ending = _get_owed_ending(change)
    if status == "settled":
        explanation = "It did not go back by itself."
        if ending and ending.settlement:
            explanation += " It stays as it is." if ending.settlement.stays else " It is back now."
        return explanation
    if ending and status == "not_back":
        return _explain_missed_return(ending)
    has_trouble = ending is not None and (change.state == "FAILED" or ending.needs_attention or ending.reason)
    if ending and has_trouble and status != "undone":
        return ending.format_status()
    if change.redone_by:
        return "It was taken back, and then made again."
    explanation = WORDING_BY_STATUS[status].explanation
    if ending and ending.cancelled_by and status not in ("superseded", "undone"):
        return f"{explanation} The fields that a later change set for good stay as they are.".lstrip()
    return explanation


def _explain_missed_return(ending: Ending) -> str:
    reason = f" The reason: {ending.reason.removesuffix('.')}." if ending.reason else ""
    sentences = [f"It was to end at {ending.at:%Y-%m-%d %H:%M} UTC.{reason}"]
    if ending.is_partial:
        sentences.append("Only a part went back.")
    if ending.is_paused:
        sentences.append("Argo CD or Flux stays paused until somebody resumes it.")
    return " ".join([*sentences, ending.undo_warning]).rstrip()


def _describe_origin(change: Change, format_name: NameFormatter) -> str:
    starter = change.starter
    if starter.kind == "schedule":
        return "started by itself, at the change's end"
    name = format_name(starter.principal)
    if starter.kind != "person":
        return f"requested by {'an alert' if starter.kind == 'alert' else 'automation'} ({name})"
    if change.returns:
        return f"{name} asks to end it early"
    return f"requested by {', '.join(dict.fromkeys(map(format_name, change.requesters)))}"
