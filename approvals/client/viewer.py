"""Returns the changes that a principal may see, with what each one waits for. It writes nothing."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from operator import attrgetter
from typing import cast, override

from pydantic import JsonValue

from interlock.approvals.client.cap_delay import find_cap_delay
from interlock.approvals.client.change_readers import (
    can_read_change,
    require_change_reader,
)
from interlock.approvals.client.owners import is_owner
from interlock.approvals.client.remaining_approvers import (
    describe_missing_owner,
    find_remaining_approvers,
    iter_eligible_people,
)
from interlock.approvals.contract.model import (
    Risk,
)
from interlock.approvals.gate.cancelled_fields import read_cancellations
from interlock.approvals.gate.decisions import SignedDecision
from interlock.approvals.gate.endings import Ending
from interlock.approvals.gate.holds import read_holding_messages
from interlock.approvals.gate.proposal import parse_and_verify_proposal, parse_stored_request
from interlock.approvals.gate.rules.checks import collect_counted_approvers, describe_missing_approvals
from interlock.approvals.gate.rules.effective_policy import ActionScope, EffectivePolicy, PolicyLoader
from interlock.approvals.gate.states import State
from interlock.approvals.gate.store import ChangeEvent, ChangeRow, ChangeStore
from interlock.approvals.record.cap_delay import CapDelay
from interlock.approvals.record.change_outline import FOREIGN_CHANGE_NAME
from interlock.approvals.record.changes import Change
from interlock.approvals.record.missed_returns import list_rows_owing_returns
from interlock.approvals.record.night_approvals import list_night_approvals
from interlock.approvals.record.reader import ChangeReader
from interlock.approvals.record.undo_links import list_claimed_originals
from interlock.approvals.record.view import UNFINISHED_STATES, build_change_view
from interlock.approvals.record.withdrawals import REPLACE_EVENT
from interlock.approvals.record.written_paths import omit_differences
from interlock.core.authorization import authorize
from interlock.core.clock import format_stored_time
from interlock.core.errors import BadInput, InterlockError, NotFound, PolicyDenied, UnknownName
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.policy.restricted_text import ReaderCheck
from interlock.core.policy.source_access import SourceAccess
from interlock.core.redaction import Redactor
from interlock.core.text.wording import format_count

_CHANGE_ID_PATTERN = re.compile(r"\bchg-[0-9a-f]+\b")
_ENDED_VOTERS = "somebody who has joined the requesters or may no longer approve"


class ChangeViewer(ChangeReader):
    """Reads changes under the policy that is currently in force."""

    def __init__(
        self,
        change_store: ChangeStore,
        get_policy: PolicyLoader,
        redactor: Redactor,
        can_all_read: ReaderCheck,
    ) -> None:
        super().__init__(change_store, redactor, can_all_read)
        self._get_policy = get_policy

    def get(self, principal: Principal, change_id: str) -> Change:
        """Return one change.

        Raises NotFound if it does not exist. Raises PolicyDenied if the principal may not read changes in its
        cluster and namespace, or the repository or source that it shows.
        """
        row, decisions = self._change_store.follow_join(change_id)
        effective_policy = self._get_policy()
        require_change_reader(effective_policy, principal, row)
        change = self._build_redacted_change(
            row,
            decisions,
            partial(_can_read_card_source, effective_policy, principal),
            shows_addresses=is_private_view(principal),
        )
        change = self.hide_foreign_ids(self.reveal_reason(change, [principal]), [principal])
        return self.add_waiting_details(change, shows_names=is_private_view(principal))

    @override
    def _build_redacted_change(
        self,
        row: ChangeRow,
        decisions: Sequence[SignedDecision],
        can_read_source: Callable[[SourceAccess], bool] = lambda _: False,
        *,
        shows_addresses: bool = False,
        may_be_undone: bool = True,
    ) -> Change:
        change = super()._build_redacted_change(
            row, decisions, can_read_source, shows_addresses=shows_addresses, may_be_undone=may_be_undone
        )
        return self._omit_cancelled_returns(change, row)

    def _omit_cancelled_returns(self, change: Change, row: ChangeRow) -> Change:
        """The card stays sealed as it was signed. Its readers see no return of a field that a later change has set."""
        if change.card is None or change.ending is None:
            return change
        try:
            end = row.load_proposal().end
        except PolicyDenied:  # Anyone who can insert rows can store any content.
            return change
        paths = read_cancellations(self._change_store.audit, end).list_ended_paths(end) if end else []
        return_differences = omit_differences(change.card.return_differences, paths)
        return replace(change, card=replace(change.card, return_differences=return_differences))

    def require_reader(self, principal: Principal, change_id: str) -> None:
        """Raise as `get` does. It leaves out the reason, whose check can lead to further changes."""
        row, _ = self._change_store.follow_join(change_id)
        require_change_reader(self._get_policy(), principal, row)

    def list_visible_changes(
        self,
        principal: Principal,
        *,
        states: Collection[State] = (),
        limit: int = 50,
        conversation: str = "",
        before: str = "",
    ) -> Sequence[Change]:
        """Return those of the newest `limit` changes that the principal may see, newest first.

        `conversation`, if given, selects the changes that were requested or joined in it. Invalid rows are skipped.
        """
        if conversation and not self._change_store.list_changes_in_states(
            (), limit=1, conversation=conversation
        ):
            return []  # Most questions request nothing, and need not load the policy.
        effective_policy = self._get_policy()

        def is_listed(row: ChangeRow) -> bool:
            return bool(conversation or not row.joined_id) and _is_visible(effective_policy, principal, row)

        rows = self._change_store.list_changes_in_states(
            states, limit=max(limit, 1), accept=is_listed, conversation=conversation, before=before
        )
        return self._build_listed_changes(effective_policy, principal, rows)

    def list_open_changes(self, principal: Principal) -> Sequence[Change]:
        """Return all visible changes whose view is open, newest first. So a change that must still go back is listed."""
        effective_policy = self._get_policy()
        rows = [
            row for row in list_rows_owing_returns(self._change_store) if row.state not in UNFINISHED_STATES
        ]
        rows += self._change_store.list_changes_in_states(UNFINISHED_STATES, limit=None)
        rows = [row for row in rows if _is_visible(effective_policy, principal, row)]
        rows.sort(key=attrgetter("requested_at"), reverse=True)
        changes = self._build_listed_changes(effective_policy, principal, rows)
        return [change for change in changes if build_change_view(change).is_open]

    def _build_listed_changes(
        self, effective_policy: EffectivePolicy, principal: Principal, rows: Sequence[ChangeRow]
    ) -> list[Change]:
        """`rows` must be visible to the principal, and newest first."""
        if not rows:
            return []
        decisions_by_id = self._change_store.map_decisions([row.id for row in rows])
        original_ids = list_claimed_originals(self._change_store, since=rows[-1].requested_at)
        changes: dict[str, Change] = {}
        for row in rows:
            # One invalid row must not hide the other rows.
            with suppress(BadInput, UnknownName, NotFound):
                current_row, decisions = (
                    self._change_store.get(row.joined_id) if row.joined_id else (row, decisions_by_id[row.id])
                )
                if current_row.id == row.id or _is_visible(effective_policy, principal, current_row):
                    changes[current_row.id] = self._build_redacted_change(
                        current_row,
                        decisions,
                        partial(_can_read_card_source, effective_policy, principal),
                        shows_addresses=is_private_view(principal),
                        may_be_undone=bool(row.joined_id) or row.id in original_ids,
                    )
        return [self._finish_listed_change(principal, change) for change in changes.values()]

    def _finish_listed_change(self, principal: Principal, change: Change) -> Change:
        if change.decisions:  # Some of them may no longer count.
            change = self.add_remaining_approvers(change, shows_names=is_private_view(principal))
        return self.hide_foreign_ids(self.reveal_reason(change, [principal]), [principal])

    def list_unreviewed_changes(self, principal: Principal) -> Sequence[Change]:
        """Return the visible changes that were approved under the night rule and await a review, oldest first."""
        with self._change_store.store.read() as connection:
            approvals = list_night_approvals(connection, since=self._change_store.clock.now())
        changes: list[Change] = []
        for approval in approvals:
            with suppress(PolicyDenied, BadInput, NotFound):
                changes.append(self.get(principal, approval.change))
        return [change for change in changes if change.awaits_review]

    def get_change_history(self, principal: Principal, change_id: str) -> Sequence[dict[str, JsonValue]]:
        """Return the events of a change, oldest first.

        Raises NotFound or PolicyDenied as `get` does.
        """
        change = self.get(principal, change_id)
        events = [
            event for event in self._change_store.read_history(change.id) if event.event != REPLACE_EVENT
        ]
        if change.is_scheduled:
            events[:1] = [replace(event, principal="interlock") for event in events[:1]]
        events += self._list_later_events(principal, change)
        return [{**vars(event), "note": self._mask_foreign_ids([principal], event.note)} for event in events]

    def _list_later_events(self, principal: Principal, change: Change) -> list[ChangeEvent]:
        """What a later change did to this one is stored only in the history of that change."""
        id_by_event = {
            "keep": change.kept_by,
            "supersede": change.superseded_by,
            "undo": change.undone_by,
            "redo": change.redone_by,
        }
        events = []
        for event, change_id in id_by_event.items():
            with suppress(InterlockError):
                if change_id:
                    later = self.get(principal, change_id)
                    at = format_stored_time(later.written_at or later.requested_at)
                    events.append(
                        ChangeEvent(at, event, change.state, later.starter.principal, note=later.id)
                    )
        return events

    def hide_foreign_ids(self, change: Change, readers: Sequence[Principal]) -> Change:
        """Return the change without the ids of the other changes that one of the readers may not open."""
        mask = partial(self._mask_foreign_ids, readers)
        card = change.card
        if card:
            card = replace(
                card, warnings=tuple(map(mask, card.warnings)), radius=tuple(map(mask, card.radius))
            )
        follow_up = change.follow_up
        if follow_up:
            masked_fields = {
                "milestones": tuple(
                    step.model_copy(update={"text": mask(step.text)}) for step in follow_up.milestones
                ),
                "waiting": mask(follow_up.waiting),
                "replaced_by": mask(follow_up.replaced_by),
            }
            follow_up = follow_up.model_copy(update=masked_fields)

        def mask_ending(ending: Ending | None) -> Ending | None:
            # A later change that set its fields, for good or back, may have steps in other namespaces.
            if ending is None or not (ending.cancelled_by or change.ended_by):
                return ending
            masked_ids = {"by": mask(ending.by), "cancelled_by": tuple(map(mask, ending.cancelled_by))}
            return ending.model_copy(update=masked_ids)

        earlier_request = change.earlier_request
        if earlier_request and mask(earlier_request.id) != earlier_request.id:
            earlier_request = None
        return replace(
            change,
            card=card,
            note=mask(change.note),
            follow_up=follow_up,
            undoes=mask(change.undoes),
            undone_by=mask(change.undone_by),
            redone_by=mask(change.redone_by),
            superseded_by=mask(change.superseded_by),
            reruns=tuple(replace(rerun, change=mask(rerun.change)) for rerun in change.reruns),
            rerun_by=tuple(map(mask, change.rerun_by)),
            earlier_request=earlier_request,
            ending=mask_ending(change.ending),
            moved_ending=mask_ending(change.moved_ending),
            returned_by=mask(change.returned_by) if change.ended_by else change.returned_by,
        )

    def _mask_foreign_ids(self, readers: Sequence[Principal], text: str) -> str:
        def mask_id(match: re.Match[str]) -> str:
            try:
                for reader in readers:
                    self.require_reader(reader, match[0])
            except InterlockError:
                return FOREIGN_CHANGE_NAME
            return match[0]

        return _CHANGE_ID_PATTERN.sub(mask_id, text)

    def can_all_read_sources(self, readers: Sequence[Principal], change: Change) -> bool:
        """Return whether all may read the repository or source that the change shows, if it shows one."""
        row = self._change_store.read_row(change.id)
        return all(_can_read_sources(self._get_policy(), reader, row) for reader in readers)

    def select_shared_view(self, change: Change, readers: Sequence[Principal]) -> Change:
        """Return the change with the reasons, and a declared request's target, as far as all may read them."""
        change = self.reveal_reason(change, readers)
        if change.action != "run-task":
            return self.hide_foreign_ids(change, readers)
        effective_policy = self._get_policy()
        shared_view = self._build_redacted_change(
            *self._change_store.get(change.id),
            lambda source: all(_can_read_card_source(effective_policy, reader, source) for reader in readers),
        )
        if not self.can_all_read_sources(readers, change):
            change = change.hide_decision_reasons()
        return self.hide_foreign_ids(replace(change, card=shared_view.card), readers)

    def is_eligible_approver(self, principal: Principal, change: Change) -> bool:
        """Return whether the principal should be asked to decide on the change.

        This grants no permission. The workflow checks each decision itself.
        """
        effective_policy = self._get_policy()
        voter_ids = [decision.principal for decision in change.decisions]
        earlier_author_ids: tuple[str, ...] = ()
        row = self._change_store.read_row(change.id)
        person = replace(principal, id=effective_policy.resolve_canonical_id(principal.id))
        if change.state == "PROPOSED" and person.id in effective_policy.collect_linked_ids(
            *change.requesters
        ):
            return self._can_requester_sign(person, row, voter_ids)
        with suppress(PolicyDenied):
            earlier_author_ids = row.load_proposal().earlier_authors
        excluded_ids = effective_policy.collect_linked_ids(
            *change.requesters, *earlier_author_ids, *voter_ids
        )
        if change.card is None or effective_policy.resolve_canonical_id(principal.id) in excluded_ids:
            return False
        if not can_read_change(effective_policy, principal, row):
            return False
        scope = ActionScope(change.action, cast("Risk", change.card.risk), change.cluster, change.namespace)
        return authorize(effective_policy.policy, principal, scope.build_authz_request("decide")).allowed

    def _can_requester_sign(self, person: Principal, row: ChangeRow, voter_ids: Sequence[str]) -> bool:
        effective_policy = self._get_policy()
        with suppress(InterlockError):
            proposal = row.load_proposal()
            proposal = replace(proposal, requesters=(*proposal.requesters, *proposal.joiners))
            can_sign = any(iter_eligible_people([person], proposal, voter_ids, effective_policy))
            return can_sign and can_read_change(effective_policy, person, row)
        return False

    def require_spare_approver(self, principal: Principal, change: Change) -> None:
        """Raise PolicyDenied if joining an open change would use up an approver whom it needs."""
        if change.card is None or change.card.solo or not change.is_open:
            return
        effective_policy = self._get_policy()
        person_id = effective_policy.resolve_canonical_id(principal.id)
        row = self._change_store.read_row(change.id)
        barred_ids = parse_stored_request(row.request).requesters
        can_read = partial(can_read_change, effective_policy, row=row)

        def has_shortage(*requester_ids: str) -> bool:
            proposal = replace(row.load_proposal(), requesters=requester_ids)
            return bool(find_remaining_approvers(proposal, (), effective_policy, can_read).shortage)

        if has_shortage(*barred_ids) or not has_shortage(*barred_ids, person_id):
            return
        raise PolicyDenied(
            "whoever asks cannot approve, and too few known approvers would be left without you",
            rule="last-approver",
            hint=f"an open request ({change.id}) asks for the same: you can approve or deny it on its page",
        )

    def is_change_owner(self, principal: Principal, change: Change) -> bool:
        """Return whether the principal is in a group that the card names as an owner."""
        return change.card is not None and is_owner(self._get_policy(), principal, change.card.owner_groups)

    def add_waiting_details(self, change: Change, *, shows_names: bool) -> Change:
        """Return the change with what it waits for now: its remaining approvers, a hold, and a cap's delay."""
        change = self.add_remaining_approvers(change, shows_names=shows_names)
        if change.state not in ("PROPOSED", "APPROVED", "CLAIMED"):
            return change
        row = self._change_store.read_row(change.id)
        cap_delay = self._find_cap_delay(row) if change.is_open else None
        return replace(change, cap_delay=cap_delay, is_held=self.should_show_hold(row))

    def should_show_hold(self, row: ChangeRow) -> bool:
        """The message that made the request holds it too, which matters only once it is approved."""
        messages = read_holding_messages(self._change_store, row)
        if row.state == "PROPOSED":
            requested_at = format_stored_time(row.requested_at)
            return any(message.received_at > requested_at for message in messages)
        return bool(messages) and (row.state == "APPROVED" or row.plan is not None)

    def list_capped_proposals(self, cluster: str) -> list[Change]:
        """Return the changes in a cluster that await approval and that a cap would delay, for any reader."""
        changes = []
        for row in self._change_store.list_changes_in_states({"PROPOSED"}):
            if row.cluster == cluster and self._find_cap_delay(row):
                with suppress(BadInput, UnknownName):  # one invalid row must not hide the others
                    changes.append(self.get_redacted_change(row.id))
        return changes

    def _find_cap_delay(self, row: ChangeRow) -> CapDelay | None:
        try:
            proposal = parse_and_verify_proposal(row.proposal, row.digest)
            return find_cap_delay(self._change_store, row, proposal, self._get_policy())
        except InterlockError:  # the change stays readable; the executor decides by itself
            return None

    def add_remaining_approvers(self, change: Change, *, shows_names: bool) -> Change:
        """Return the change with the people who can still approve it. Only its human readers may see the names.

        The change stays as it is if it waits for no approval, or if the policy cannot tell.
        """
        if change.state != "PROPOSED" or change.card is None or change.card.solo:
            return change
        note = change.note
        try:
            effective_policy = self._get_policy()
            row = self._change_store.read_row(change.id)
            proposal = row.load_proposal()
            groups_by_voter = collect_counted_approvers(proposal, change.decisions, effective_policy)
            voter_ids = list(groups_by_voter)
            if ended_count := len(change.decisions) - len(voter_ids):
                shortfall = describe_missing_approvals(proposal, change.decisions, effective_policy)
                reason = f"not counted: {format_count(ended_count, 'approval')} by {_ENDED_VOTERS}"
                note = "; ".join(filter(None, (shortfall, reason)))
            proposal = replace(proposal, requesters=(*proposal.requesters, *proposal.joiners))
            can_read = partial(can_read_change, effective_policy, row=row)
            approvers = find_remaining_approvers(proposal, voter_ids, effective_policy, can_read)
            notice = describe_missing_owner(proposal, change.card.owner_groups, effective_policy, can_read)
        except InterlockError:
            return change
        covered_groups = frozenset[str]().union(*groups_by_voter.values())
        needed_groups = JsonView(change.card.need).get_string_list("groups")
        missing_groups = tuple(group for group in needed_groups if group not in covered_groups)
        approvers = approvers.model_copy(
            update={"uncounted_count": ended_count, "missing_groups": missing_groups}
        )
        if not shows_names:
            approvers = approvers.model_copy(update={"known_ids": ()})
        return replace(change, note=note, approvers=approvers, owner_notice=notice)


def _is_visible(effective_policy: EffectivePolicy, principal: Principal, row: ChangeRow) -> bool:
    try:
        return can_read_change(effective_policy, principal, row)
    except BadInput, UnknownName:
        return False


def _can_read_sources(effective_policy: EffectivePolicy, principal: Principal, row: ChangeRow) -> bool:
    return effective_policy.can_read_sources(principal, parse_stored_request(row.request).sources)


def _can_read_card_source(
    effective_policy: EffectivePolicy, principal: Principal, rule: SourceAccess
) -> bool:
    return effective_policy.can_read_sources(principal, [rule])


def is_private_view(principal: Principal) -> bool:
    """Return whether one person reads the result. A model reads it over MCP, and a whole channel in Slack."""
    return principal.kind == "person" and principal.surface in ("web", "http", "cli")
