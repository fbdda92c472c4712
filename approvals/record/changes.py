"""Defines the public view of a change. People, `--json`, HTTP and MCP all get this same structure."""

from __future__ import annotations

import secrets
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from datetime import datetime
from hashlib import sha256

from pydantic import JsonValue

from interlock.approvals.clusters.ownership import PAUSE_ACTION
from interlock.approvals.gate.decisions import Decision
from interlock.approvals.gate.endings import Ending
from interlock.approvals.gate.states import OPEN_STATES, State
from interlock.approvals.record.cap_delay import CapDelay
from interlock.approvals.record.card import Card
from interlock.approvals.record.follow_ups import FollowUp
from interlock.approvals.record.night_approvals import NightApproval
from interlock.approvals.record.outcome import Cause, Outcome
from interlock.approvals.record.relations import EarlierRequest, Rerun, Starter
from interlock.approvals.record.remaining_approvers import RemainingApprovers
from interlock.approvals.record.sent_writes import SentWrite
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.authorization import NO_NAMESPACE, TRIAGE_SURFACE
from interlock.core.clock import format_stored_time
from interlock.core.clusters.namespace_labels import list_silence_namespaces
from interlock.core.formats.json_view import JsonView
from interlock.core.policy.restricted_text import RestrictedText

HIDDEN_REASON_NOTICE = "The reason is hidden here, because it may repeat data that not every reader may see."


def generate_change_id(key: str = "") -> str:
    """Return the same id for the same key, and a random one without a key."""
    return f"chg-{sha256(key.encode()).hexdigest()[:12] if key else secrets.token_hex(6)}"


@dataclass(frozen=True)
class Change:
    """One change with everything known about it, from its request to its final state."""

    id: str
    state: State
    action: str
    args: Mapping[str, JsonValue]
    cluster: str
    namespace: str
    target: str
    requesters: tuple[str, ...]
    automated: bool
    surface: str
    conversation: str
    reason: str
    break_glass: bool
    requested_at: datetime
    digest: str
    expires_at: datetime
    card: Card | None
    decisions: tuple[Decision, ...]
    note: str
    outcome: Outcome | None
    cause: Cause = "other"
    writes: tuple[SentWrite, ...] = ()
    """When each write was sent, oldest first. An earlier release did not store all of them."""
    written_at: datetime | None = None
    """When its first write was sent, or None if it wrote nothing. For a row of an earlier release, when it started."""
    follow_up: FollowUp | None = None
    night_approval: NightApproval | None = None
    """Set if its requester approved it alone, under the night rule."""
    approvers: RemainingApprovers | None = None
    """Who can still approve, if the change waits for that and somebody looked."""
    owner_notice: str = ""
    """Says that no owner can approve, if that is so and somebody looked."""
    cap_delay: CapDelay | None = None
    """Set if the change is open, a cap keeps it from starting now, and somebody looked."""
    restricted_reason: RestrictedText | None = None
    is_reason_hidden: bool = False
    """If true, `reason` only says so. `ChangeReader.reveal_reason` checks the readers of `restricted_reason`."""
    stopped_by: str = ""
    """Who stopped the run of a change that is FAILED."""
    cancelled_by: str = ""
    """Who cancelled a change before its start, if a person did. The worker may have yet to close it."""
    is_held: bool = False
    """True if it waits until an author's message is read, and somebody looked."""
    ending: Ending | None = None
    """Set once a change with an end has started."""
    left_by: tuple[str, ...] = ()
    """Those who joined it and then left. They stay among the requesters."""
    undoes: str = ""
    undone_by: str = ""
    """The ids of the change that this one takes back, and of the one that took this one back."""
    redone_by: str = ""
    """The id of the change that took its undo back. `undone_by` is then ''."""
    returns: str = ""
    returned_by: str = ""
    """The ids of the change whose signed return this one is, and of this one's return."""
    keeps: str = ""
    kept_by: str = ""
    """The ids of the change whose end this one removes or moves, and of the one that did that to this one."""
    reruns: tuple[Rerun, ...] = ()
    rerun_by: tuple[str, ...] = ()
    superseded_by: str = ""
    """The id of the later lasting change that made this one's return needless."""
    earlier_request: EarlierRequest | None = None
    moved_ending: Ending | None = None
    """The end that stands now, if a keep has moved this change's own."""
    ended_by: str = ""
    """Who asked for its return, if the schedule did not."""
    is_scheduled: bool = False
    """Whether it is the return that started by itself at another change's end."""

    @property
    def starter(self) -> Starter:
        """A scheduled return has the requesters of its change, but none of them started it."""
        if self.is_scheduled:
            return Starter("schedule")
        principal = "".join(self.requesters[:1])
        if not self.automated:
            return Starter("person", principal)
        return Starter("alert" if self.surface == TRIAGE_SURFACE else "automation", principal)

    @property
    def awaits_settling(self) -> bool:
        """Whether its outcome is unknown, or it did not go back and nothing has made up for that."""
        if self.state == "OUTCOME_UNKNOWN":
            return True
        if self.ending is None or self.ending.state != "skipped":
            return False
        return not (self.ending.settlement or self.superseded_by or self.undone_by)

    @property
    def was_undone(self) -> bool:
        """Whether it was ever taken back. Its undo and its follow-up then belong to the past."""
        return bool(self.undone_by or self.redone_by)

    @property
    def awaits_end(self) -> bool:
        """Whether it was made, and can now be ended early or kept."""
        is_made = self.outcome is not None and bool(self.outcome.changed)
        return is_made and self.ending is not None and self.ending.state == "pending"

    @property
    def can_be_kept_for_good(self) -> bool:
        actions = [action for action, _ in list_request_steps(self.action, self.args)]
        return self.awaits_end and PAUSE_ACTION not in actions

    @property
    def _is_undone(self) -> bool:
        ending = self.moved_ending or self.ending
        is_undone_by_end = ending is not None and ending.state not in ("skipped", "kept")
        return is_undone_by_end or self.was_undone or bool(self.superseded_by)

    @property
    def can_be_requested_again(self) -> bool:
        """Whether it went stale, or a halt cancelled it. A draft names its files' old content, and must be drafted again."""
        return (self.state == "STALE" or self.cause == "halted") and "draft" not in self.args

    @property
    def namespaces(self) -> list[str]:
        """The namespaces that a viewer must be allowed to read."""
        ended_namespaces = self.card.ended_namespaces if self.card else ()
        return list_shown_namespaces(self.action, self.namespace, self.args, ended_namespaces)

    @property
    def can_request_undo(self) -> bool:
        """Whether it has an undo, and no later fix has overwritten it."""
        is_replaced = self.follow_up is not None and bool(self.follow_up.replaced_by)
        can_undo = self.outcome is not None and self.outcome.can_be_undone
        return can_undo and not is_replaced and not self._is_undone

    @property
    def should_offer_undo(self) -> bool:
        """Whether to suggest undoing the change.

        True if it changed something and can be undone, and it either failed or its follow-up found a
        problem or could not measure the symptom. False while no symptom is found, because the undo could bring it back.
        """
        if self.is_undo_outdated:
            return False
        is_ineffective = self.follow_up is not None and self.follow_up.has_bad_verdict
        can_undo = self.outcome is not None and self.outcome.can_be_undone
        return can_undo and (is_ineffective or self.state == "FAILED")

    @property
    def is_undo_outdated(self) -> bool:
        follow_up = self.follow_up
        if follow_up is None or self._is_undone:
            return self._is_undone
        return follow_up.is_symptom_gone or follow_up.is_last_check_clean or bool(follow_up.replaced_by)

    @property
    def has_command_output(self) -> bool:
        """Whether a command ran. `CommandOutputs` decides who sees what it printed."""
        return self.cause == "command_ran"

    @property
    def has_lost_job(self) -> bool:
        """Whether it counts as failed only because its Job was deleted before anybody saw how it ended."""
        if self.state != "FAILED" or self.cause != "job_ended" or self.outcome is None:
            return False
        return any(job.ending.outcome == "unknown" for job in self.outcome.jobs)

    def matches_request(self, action: str, args: Mapping[str, JsonValue]) -> bool:
        """Return whether this is that request, apart from the arguments that requesting adds."""
        # An undo that an earlier release stored is bound to its object only when it is requested.
        added_names = ("replaces",) if "bound_to" in args else ("replaces", "bound_to")
        requested_args = {name: value for name, value in self.args.items() if name not in added_names}
        return (self.action, requested_args) == (action, args)

    def hide_decision_reasons(self) -> Change:
        """Return the change without what its deciders and its reviewer wrote."""
        decisions = tuple(replace(decision, reason="") for decision in self.decisions)
        approval = self.night_approval
        if approval and approval.review:
            approval = replace(approval, review=approval.review.model_copy(update={"reason": ""}))
        is_denied = any(decision.verdict == "deny" for decision in decisions)
        return replace(
            self, decisions=decisions, night_approval=approval, note="" if is_denied else self.note
        )

    def format_outcome_lines(self) -> list[str]:
        """Return what a short message must show: a failure, a task's output, or the result of each step."""
        if self.outcome and (self.state == "FAILED" or self.action in ("run-task", "steps", "apply")):
            texts = self.outcome.format_lines(with_undo=not self.is_undo_outdated)
            return [line for text in texts for line in text.splitlines()]
        return []

    @property
    def is_open(self) -> bool:
        """Whether the change can still be executed."""
        return self.state in OPEN_STATES

    @property
    def lifetime_days(self) -> int:
        """The whole days between the request and its expiry."""
        return (self.expires_at - self.requested_at).days

    @property
    def awaits_review(self) -> bool:
        """Whether its requester approved it alone, and nobody has reviewed that yet."""
        return self.night_approval is not None and self.night_approval.awaits_review

    @property
    def is_running(self) -> bool:
        """Whether an executor is executing the change now."""
        return self.state == "CLAIMED"

    def format_cap_warning(self) -> str:
        """Warn approvers of a cap's delay, or return ''. After the approval, the note says it."""
        if self.cap_delay is None or self.state != "PROPOSED":
            return ""
        return f"Even if approved, it must wait: {self.cap_delay.text}."

    def list_relations(self) -> dict[str, str]:
        """Return the id of each related change by the name of the relation."""
        id_by_relation = {
            "undoes": self.undoes,
            "undone_by": self.undone_by,
            "redone_by": self.redone_by,
            "returns": self.returns,
            "returned_by": self.returned_by,
            "keeps": self.keeps,
            "kept_by": self.kept_by,
            "superseded_by": self.superseded_by,
        }
        return {relation: change_id for relation, change_id in id_by_relation.items() if change_id}

    def to_json(self) -> dict[str, JsonValue]:
        """Return the change in the JSON form that docs/reference/json.md documents."""
        return {
            "id": self.id,
            "state": self.state,
            "action": self.action,
            "args": dict(self.args),
            "cluster": self.cluster,
            "namespace": self.namespace,
            "target": self.target,
            "requesters": list(self.requesters),
            "automated": self.automated,
            "surface": self.surface,
            "conversation": self.conversation,
            "reason": self.reason,
            **({"reason_hidden": True} if self.is_reason_hidden else {}),
            "break_glass": self.break_glass,
            "requested_at": format_stored_time(self.requested_at),
            "digest": self.digest,
            "expires_at": format_stored_time(self.expires_at),
            "card": self.card.to_json() if self.card else None,
            "decisions": [
                {
                    "principal": decision.principal,
                    "verdict": decision.verdict,
                    "reason": decision.reason,
                    "at": format_stored_time(decision.at),
                    "channel": decision.channel,
                    **({"night_alert": decision.night_alert} if decision.night_alert else {}),
                }
                for decision in self.decisions
            ],
            "note": self.note,
            "outcome": self.outcome.to_json() if self.outcome else None,
            **({"left_by": [*self.left_by]} if self.left_by else {}),
            "started_by": asdict(self.starter),
            **self.list_relations(),
            **({"reruns": [asdict(rerun) for rerun in self.reruns]} if self.reruns else {}),
            **({"rerun_by": [*self.rerun_by]} if self.rerun_by else {}),
            **({"ending": self.ending.model_dump(mode="json")} if self.ending else {}),
            **({"follow_up": self.follow_up.to_json()} if self.follow_up else {}),
            **({"night_approval": self.night_approval.to_json()} if self.night_approval else {}),
            **({"approvers": self.approvers.model_dump(mode="json")} if self.approvers else {}),
            **({"owner_notice": self.owner_notice} if self.owner_notice else {}),
            **({"cap_delay": self.cap_delay.model_dump(mode="json")} if self.cap_delay else {}),
        }


def omit_guarded_args(args: Mapping[str, JsonValue]) -> dict[str, JsonValue]:
    """Offers find their change by its arguments, and do not have these. Only a source's readers may see a target."""
    return {name: value for name, value in args.items() if name not in ("source_files", "seen_target")}


def list_shown_namespaces(
    action: str, namespace: str, args: Mapping[str, JsonValue], ended_namespaces: Sequence[str] = ()
) -> list[str]:
    """Return a change's own namespace, and those of its steps and silences. No rule about a namespace matches ''.

    Only the preview learns `ended_namespaces`, the namespaces of the silences that the change ends.
    """
    request = JsonView({"action": action, "args": dict(args)})
    steps = request.get_children("args", "steps")
    namespaces = [step.get_text("args", "namespace") for step in steps]
    if action == "apply":
        edits = [JsonView(step_args) for _, step_args in list_request_steps(action, args)]
        namespaces += [
            edit.get_text("namespace") or edit.get_text("name") for edit in edits
        ]  # A Namespace is itself.
    namespaces += request.get_string_list("args", "namespaces")  # Those of a change that it ends or keeps.
    for step in (request, *steps):
        if matchers := step.get_children("args", "matchers"):
            namespaces += list_silence_namespaces(matchers) or [NO_NAMESPACE]
        elif step.get_text("action") == "silence-expire":
            namespaces += ended_namespaces or [NO_NAMESPACE]
    return list(dict.fromkeys((namespace, *filter(None, namespaces))))
