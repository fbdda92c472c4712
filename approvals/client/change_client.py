"""The client that requests and reads changes.

It is the only approval component on the chat side, and it can only add or withdraw requests, or halt changes.

Threat: a requester, model or alert causes a change directly.

Mechanism: a request is a database row with no effect. Its arguments are typed, the policy is checked, and the
requesters are written to the audit log.

Guarantee: no code in this module sends a dry run, decides or executes a change.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from datetime import timedelta
from itertools import chain
from typing import NoReturn

from pydantic import JsonValue

from interlock.approvals.client.cap_delay import predict_cap_warning
from interlock.approvals.client.change_readers import (
    can_read_namespaces,
    select_change_view,
)
from interlock.approvals.client.command_outputs import CommandOutputs, LogAccessCheck
from interlock.approvals.client.expected_approvals import (
    UNKNOWN_APPROVALS,
    build_trial_proposal,
    describe_expected_approvals,
)
from interlock.approvals.client.last_approver import TooFewApprovers
from interlock.approvals.client.leaving import can_only_leave
from interlock.approvals.client.presence import describe_absent_service
from interlock.approvals.client.viewer import ChangeViewer, is_private_view
from interlock.approvals.clusters.access_review import (
    NamespaceAccessReviewer,
    NoOpAccessReviewer,
    list_required_permissions,
)
from interlock.approvals.clusters.actions.end_change import (
    END_ACTION,
    KEEP_ACTION,
    EndArgs,
    reject_cancelled_return,
)
from interlock.approvals.contract.action import VersionFinder
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import (
    ActionArgs,
    Target,
)
from interlock.approvals.gate.holds import RELEASE_EVENT, read_holding_messages
from interlock.approvals.gate.proposal import (
    ChangeRequest,
    Proposal,
    parse_stored_request,
)
from interlock.approvals.gate.rules.cancelling import (
    add_cancellations,
    allow_same_values,
    list_cancelled_fields,
)
from interlock.approvals.gate.rules.effective_policy import (
    ActionScope,
    PolicyLoader,
    authorize_change_request,
)
from interlock.approvals.gate.rules.end_order import require_nested_end
from interlock.approvals.gate.rules.ends import (
    plan_end,
    preview_among_ends,
    require_end_of_pause,
    require_possible_end,
    resolve_end_time,
)
from interlock.approvals.gate.rules.manifest_resolution import resolve_manifest_steps
from interlock.approvals.gate.rules.quorum_terms import add_quorum_terms
from interlock.approvals.gate.rules.recent_bounds import add_recent_changes
from interlock.approvals.gate.rules.source_readers import (
    SourceFinder,
    TargetReader,
)
from interlock.approvals.gate.states import OPEN_STATES, TransitionNotAllowed
from interlock.approvals.gate.store import WITHDRAW_EVENT, ChangeStore, parse_write_intent
from interlock.approvals.gate.targets import list_requested_operations, read_recent_record
from interlock.approvals.pull_requests.action import PullRequestAction
from interlock.approvals.record.changes import (
    HIDDEN_REASON_NOTICE,
    Change,
    generate_change_id,
    list_shown_namespaces,
)
from interlock.approvals.record.end_links import list_keepers
from interlock.approvals.record.later_writes import find_restored_undo
from interlock.approvals.record.prediction import Prediction
from interlock.approvals.record.undo_links import (
    find_undone_change,
    is_undo_of,
    load_bound_undo_request,
    omit_copied_args,
)
from interlock.approvals.record.withdrawals import (
    find_replacing_id,
    record_hold_event,
    record_leaving,
    record_withdrawal,
    revoke_withdrawn_changes,
    settle_holds,
)
from interlock.approvals.registry import find_action
from interlock.approvals.tasks.actions.run_task import RunTaskArgs
from interlock.core.authorization import POLICY_ERROR_RULE
from interlock.core.errors import BadInput, InterlockError, PolicyDenied
from interlock.core.identity import Principal
from interlock.core.policy.changes import over_cap, owned_allowed
from interlock.core.policy.halt import read_halt_origin
from interlock.core.policy.restricted_text import ReaderCheck, RestrictedText
from interlock.core.policy.source_access import SourcesByRepository
from interlock.core.redaction import Redactor
from interlock.core.store.erasure import find_linked_principal_ids
from interlock.core.text.wording import shorten_with_ellipsis

PREVIEW_TIMEOUT = timedelta(minutes=15)
"""How long a request waits for its preview before it expires."""
MAX_REASON_LENGTH = 1_000
MAX_DECISION_REASON_LENGTH = 2_000
MAX_OPEN_CHANGES = 20
"""The maximum number of open changes per requester. The limit exists because approvers must read each one."""


class ChangeClient(ChangeViewer):
    """Requests changes, and returns the changes that a principal may see."""

    def __init__(
        self,
        change_store: ChangeStore,
        get_policy: PolicyLoader,
        redactor: Redactor,
        *,
        url: str = "",
        preview: Callable[[str], Change] | None = None,
        open_history: Callable[[Principal], VersionFinder] | None = None,
        find_sources: SourceFinder = lambda _: (),
        map_restricted_repositories: Callable[[], SourcesByRepository] = dict,
        read_target: TargetReader = lambda *_: None,
        can_all_read: ReaderCheck = lambda *_: False,
        has_log_access: LogAccessCheck = lambda *_: False,
    ) -> None:
        """Create the client without reading anything.

        `change_store` holds the requests. `get_policy` returns the policy that is currently in force.
        `redactor` cleans the requester's text. `url` is the address at which people decide.

        `preview` previews a new request if this process may do so. Without it, the request waits for the
        process that makes previews. `open_history` gives the recorded versions that a principal may read.
        `find_sources` gives the sources that guard a draft's repository.
        `map_restricted_repositories` gives those that guard the lines on the card of another pull request.
        `read_target` reads the target of a declared request, with a login that the approvals service lacks.
        `can_all_read` decides who sees a reason that comes from a turn. `has_log_access` asks a cluster who may
        see the output of a command.
        """
        super().__init__(change_store, get_policy, redactor, can_all_read)
        self._preview = preview or self.get_redacted_change
        self._can_close_changes = preview is not None
        self._open_history = open_history
        self._find_sources = find_sources
        self._map_restricted_repositories = map_restricted_repositories
        self._read_target = read_target
        self.approvals_url = url.rstrip("/")
        self.command_outputs = CommandOutputs(
            change_store, get_policy, redactor, is_author=self.is_change_author, has_log_access=has_log_access
        )

    def request_change(
        self,
        principal: Principal,
        action: str,
        args: Mapping[str, JsonValue],
        *,
        reason: str | RestrictedText,
        conversation: str = "",
        co_requester_ids: Sequence[str] = (),
        automated: bool = False,
        break_glass: bool = False,
        alias_ids: Sequence[str] = (),
        change_id: str = "",
    ) -> Change:
        """Submit a request for a change on behalf of `principal`, and return the change.

        If an equal change is open, the request joins it, and that change is returned.

        `action` names a catalogue action, and `args` are its arguments. `reason` is the requester's own
        explanation. The outcome is reported in `conversation`. `co_requester_ids` lists further
        requesters; none of them may approve. `automated` means that no person asked;
        requests from services always count as automated. `break_glass` bypasses a freeze if the policy allows
        that. `alias_ids` are the principal's own other ids. `change_id` replaces a random id, and is accepted only once.

        Raises UnknownName or BadInput if the action or its arguments are invalid, or the reason is empty.
        Raises PolicyDenied if the policy refuses, changes are halted, or the requester has `MAX_OPEN_CHANGES`
        open changes. Raises StoreFailed if the request could not be written to the audit log. Raises
        Unreachable if the preview is not possible now; the request then stays for a while and is retried.
        """
        known_action = find_action(action)
        typed_args = known_action.parse_args(self.complete_end_args(principal, action, args))
        require_possible_end(known_action, typed_args)
        if isinstance(typed_args, EndArgs):
            conversation = conversation or self.get_redacted_change(typed_args.change).conversation
        restricted_reason = None
        if isinstance(reason, RestrictedText):
            restricted_reason = reason.transform(self._redact_reason)
            reason = HIDDEN_REASON_NOTICE
        redacted_reason = self._redact_reason(reason)
        effective_policy = self._get_policy()
        target = known_action.resolve_target(typed_args)
        scope = ActionScope(action, known_action.assess_risk(typed_args), target.cluster, target.namespace)
        requester_id = effective_policy.resolve_canonical_id(principal.id)
        if (
            action != END_ACTION
        ):  # The executor asks whether the requester may still request the change itself.
            authorize_change_request(
                effective_policy, replace(principal, id=requester_id), scope, break_glass=break_glass
            )
        self._enforce_open_change_limit(requester_id)
        clone_url = known_action.get_shown_repository(typed_args)
        sources = self._find_sources(clone_url) if clone_url else ()
        effective_policy.require_readable_sources(replace(principal, id=requester_id), sources)
        typed_args = known_action.resolve_source_args(typed_args, sources)
        typed_args, restricted_repositories = self._add_seen_target(
            replace(principal, id=requester_id), typed_args
        )
        target_sources = tuple(chain.from_iterable(restricted_repositories.values()))
        effective_policy.require_readable_sources(replace(principal, id=requester_id), target_sources)
        sources = (*sources, *target_sources)
        if isinstance(known_action, PullRequestAction) and not clone_url:
            restricted_repositories = self._map_restricted_repositories()
        find_version = self._open_history(principal) if self._open_history else _refuse_version_lookup
        typed_args = known_action.resolve_history_args(typed_args, find_version)
        all_ids = [principal.id, *filter(None, (*alias_ids, *co_requester_ids))]
        requester_ids = dict.fromkeys(map(effective_policy.resolve_canonical_id, all_ids))
        _, *other_author_ids = dict.fromkeys((requester_id, principal.id, *alias_ids))
        own_aliases: tuple[str, ...] = ()
        if conversation and effective_policy.changes.night_rule:
            own_aliases = self._select_own_aliases(tuple(requester_ids), alias_ids)
        explicit_args = _dump_explicit_args(typed_args)
        namespaces = list_shown_namespaces(action, target.namespace, explicit_args)
        is_reader = can_read_namespaces(effective_policy.policy, principal, target.cluster, namespaces)
        change_request = ChangeRequest(
            action=action,
            args=explicit_args,
            requesters=tuple(requester_ids),
            reason=redacted_reason,
            restricted_reason=restricted_reason,
            surface=principal.surface,
            automated=automated or principal.kind != "person",
            break_glass=break_glass,
            sources=sources,
            requester_groups=tuple(principal.groups) if sources else (),
            restricted_repositories=restricted_repositories,
            hides_details=not is_reader,
            own_aliases=own_aliases,
            co_authors=tuple(filter(None, other_author_ids)),
            aliases=tuple(
                dict.fromkeys(principal_id for principal_id in all_ids if principal_id not in requester_ids)
            ),
        )
        change_id = change_id or generate_change_id()
        self._change_store.add_request(
            change_id,
            replace(
                change_request, undoes=find_undone_change(self._change_store, change_request, target.cluster)
            ),
            cluster=target.cluster,
            namespace=target.namespace,
            conversation=conversation,
            expires_at=self._change_store.clock.now()
            + min(PREVIEW_TIMEOUT, effective_policy.changes.request_max_age),
        )
        try:
            change = self._preview(change_id)
        except TransitionNotAllowed:
            change = self.get_redacted_change(change_id)  # The worker previewed the request first.
        return self._build_requester_view(principal, change)

    def complete_end_args(
        self, principal: Principal, action: str, args: Mapping[str, JsonValue]
    ) -> dict[str, JsonValue]:
        """Add the place of the change that a request ends or keeps. Raises BadInput, NotFound or PolicyDenied."""
        if action not in (END_ACTION, KEEP_ACTION) or not isinstance(args.get("change"), str):
            return dict(args)
        change = self.get(principal, str(args["change"]))
        if change.moved_ending and change.moved_ending.is_awaited:
            newest_id = list_keepers(self._change_store, self._change_store.read_row(change.id))[-1].id
            raise BadInput(
                f"the end of {change.id} was moved by {newest_id}", hint=f"name change={newest_id}"
            )
        if not change.awaits_end:
            raise BadInput(f"{change.id} does not wait for an end", hint=f"see: interlock show {change.id}")
        policy = self._get_policy()
        earlier_ids = policy.collect_linked_ids(*(change.ending.earlier_requesters if change.ending else ()))
        is_earlier_requester = policy.resolve_canonical_id(principal.id) in earlier_ids
        if action == END_ACTION and not (is_earlier_requester or self.is_change_author(principal, change)):
            hint = "ask them, or request the earlier value like any other change"
            raise PolicyDenied("only a requester ends a change early", rule="not-requester", hint=hint)
        return {**args, "change": change.id, "cluster": change.cluster, "namespaces": [*change.namespaces]}

    def get_requested_change(self, principal: Principal, change_id: str) -> Change:
        """Return a change as `request_change` does. The caller must know that the principal requested it."""
        try:
            return self.get(principal, change_id)
        except PolicyDenied:
            return self._build_requester_view(principal, self.get_redacted_change(change_id))

    def _build_requester_view(self, principal: Principal, change: Change) -> Change:
        change = self.add_waiting_details(change, shows_names=is_private_view(principal))
        change = self.hide_foreign_ids(self.reveal_reason(change, [principal]), [principal])
        row = self._change_store.read_row(change.id)
        return select_change_view(self._get_policy(), principal, row, change)

    def _redact_reason(self, reason: str) -> str:
        redacted_reason = self._redactor.clean_text(
            shorten_with_ellipsis(reason.strip(), MAX_REASON_LENGTH)
        ).strip()
        if not redacted_reason:
            raise BadInput("a change needs a reason", hint="say why: --reason '...'")
        return redacted_reason

    def _add_seen_target(
        self, principal: Principal, args: ActionArgs
    ) -> tuple[ActionArgs, SourcesByRepository]:
        """Return the arguments with the target of a declared request, and the source that guards it."""
        if not isinstance(args, RunTaskArgs):
            return args, {}
        if args.seen_target:
            raise BadInput("Interlock reads seen_target itself", hint="leave it out")
        reading = self._read_target(principal, args.task, args.parameters)
        if reading is None:
            return args, {}
        seen_target, source = reading
        return args.model_copy(update={"seen_target": seen_target}), {source.label: (source,)}

    def find_declared_request(self, change: Change) -> RunTaskArgs | None:
        """Return the unredacted arguments of a declared request, to read its outcome. Do not display them."""
        if change.action != "run-task":
            return None
        row = self._change_store.read_row(change.id)
        args = parse_stored_request(row.request).args
        return RunTaskArgs.model_validate(dict(args)) if args.get("seen_target") else None

    def predict_change(
        self,
        principal: Principal,
        action: str,
        args: Mapping[str, JsonValue],
        context: ActionContext,
        *,
        writable_namespaces: Sequence[str] = (),
    ) -> Prediction:
        """Validate a request as far as reads allow, and predict its difference and risk. Nothing is stored.

        `context` must read as the principal; `ActionContext.with_grants` adds the settings. Of a pull request or
        a silence, only the arguments are checked. The right to request is not, because somebody else may ask.

        Raises ManagedByGitOps if the change belongs in Git, and NothingToDo if it would change nothing. Raises
        BadInput, NotFound, PolicyDenied or TooFewApprovers as the request would.
        """
        known_action = find_action(action)
        typed_args = known_action.resolve_time_args(known_action.parse_args(args), context.clock.now())
        target = known_action.resolve_target(typed_args)
        scope = ActionScope(action, known_action.assess_risk(typed_args), target.cluster, target.namespace)
        require_possible_end(known_action, typed_args)
        if isinstance(known_action, PullRequestAction):
            return Prediction(target, scope.risk, approvals=UNKNOWN_APPROVALS)
        if isinstance(typed_args, EndArgs):
            return self._predict_end_request(principal, action, typed_args)
        effective_policy = self._get_policy()
        asker = replace(principal, id=effective_policy.resolve_canonical_id(principal.id))
        now = context.clock.now()
        if target.kind == "silences":
            proposal = build_trial_proposal(asker.id, scope, target, args, pods=0, now=now)
            return Prediction(target, scope.risk, approvals=self._predict_approvals(asker, proposal))
        find_version = self._open_history(principal) if self._open_history else _refuse_version_lookup
        typed_args = known_action.resolve_history_args(typed_args, find_version)
        typed_args, target_sources = self._add_seen_target(principal, typed_args)
        context = context.apply_switches(effective_policy.changes)
        allow_owned = self.can_bypass_gitops(target.cluster)
        typed_args = resolve_manifest_steps(known_action, typed_args, context, self._change_store)
        cancelled_fields = list_cancelled_fields(
            known_action, typed_args, context, self._change_store, signer=None
        )
        context = allow_same_values(context, cancelled_fields)
        preview, deployers = preview_among_ends(
            known_action,
            typed_args,
            context,
            self._change_store,
            lambda reads: known_action.preview_offline(typed_args, reads, allow_owned=allow_owned),
        )
        if writable_namespaces:
            observed = known_action.read_current_state(typed_args, context)
            reviewer = NamespaceAccessReviewer(writable_namespaces, NoOpAccessReviewer())
            reviewer.require_access(
                asker.id, (), list_required_permissions(known_action, typed_args, observed)
            )
        if target_sources:  # A prediction goes to a model, which may not be allowed to see the source.
            preview = replace(preview, diff=preview.public_diff)
        record = read_recent_record(self._change_store, "", list_requested_operations(action, typed_args))
        preview = add_recent_changes(preview, record, effective_policy)
        end_plan = plan_end(known_action, typed_args, preview, context, deployers)
        if end_plan.end:
            require_nested_end(self._change_store, target.cluster, end_plan.end)
        end_plan = add_cancellations(end_plan, cancelled_fields, self._change_store)
        preview = end_plan.preview
        scope = scope.apply_assessment(preview.assessment)
        attributes = effective_policy.build_change_attributes(
            scope, automated=False, break_glass=False, pods=end_plan.pod_count
        )
        if cap_violation := over_cap(effective_policy.changes, attributes, (), now):
            raise PolicyDenied(cap_violation, rule="cap")
        prediction = Prediction.from_preview(preview, scope.risk, self._redactor)
        if preview.assessment.has_gaps:
            return replace(prediction, approvals=UNKNOWN_APPROVALS)
        explicit_args = _dump_explicit_args(typed_args)
        proposal = build_trial_proposal(asker.id, scope, target, explicit_args, pods=attributes.pods, now=now)
        proposal, _ = add_quorum_terms(
            proposal, typed_args, end_plan, record, context=context, effective_policy=effective_policy
        )
        return replace(prediction, approvals=self._predict_approvals(asker, proposal))

    def _predict_end_request(self, principal: Principal, action: str, args: EndArgs) -> Prediction:
        row = self._change_store.read_row(self.get(principal, args.change).id)
        original = row.load_proposal()
        if action == END_ACTION:
            return Prediction(
                original.target, original.risk, approvals="needs no approval: its return is signed"
            )
        if args.until and original.end and row.ending:
            end_time = resolve_end_time(
                args.until, self._change_store.clock.now(), counted_from=row.ending.at
            )
            require_nested_end(self._change_store, row.cluster, replace(original.end, at=end_time))
        require_end_of_pause(original.end.reversals if original.end else (), args.until)
        asker = replace(principal, id=self._get_policy().resolve_canonical_id(principal.id))
        proposal = replace(original, requesters=(asker.id,), joiners=(), undo_quorum=0, keeps=row.id)
        return Prediction(original.target, original.risk, approvals=self._predict_approvals(asker, proposal))

    def _predict_approvals(self, asker: Principal, proposal: Proposal) -> str:
        try:
            policy = self._get_policy()
            cap_warning = predict_cap_warning(self._change_store, proposal, policy)
            return describe_expected_approvals(proposal, asker, policy) + cap_warning
        except TooFewApprovers:
            raise
        except InterlockError:  # The offer stays, because the request is checked again.
            return "the approvers were not read"

    def request_undo(
        self,
        principal: Principal,
        change_id: str,
        *,
        reason: str,
        conversation: str = "",
        alias_ids: Sequence[str] = (),
        request_id: str = "",
    ) -> Change:
        """Request the change that undoes an executed change. It is handled like any other request.

        Raises BadInput if nothing was changed or the change cannot be undone. Also raises the errors of
        `request_change`.
        """
        change = self.get(principal, change_id)
        row = self._change_store.read_row(change.id)
        if not change.outcome or not change.outcome.changed or row.intent is None:
            raise BadInput(f"{change_id} changed nothing that is known: there is nothing to undo")
        stored_undo = load_bound_undo_request(row, parse_write_intent(row.intent))
        undo_request = find_restored_undo(self._change_store, row) or stored_undo
        if undo_request.action is None:
            raise BadInput(f"nothing undoes {change_id}: {undo_request.reason}")
        return self.request_change(
            principal,
            undo_request.action,
            undo_request.args,
            reason=reason,
            conversation=conversation,
            alias_ids=alias_ids,
            change_id=request_id,
        )

    def request_again(
        self, principal: Principal, change_id: str, *, alias_ids: Sequence[str] = (), request_id: str = ""
    ) -> Change:
        """Request a stale or halted change anew, with a new preview, new votes and the principal as its only requester.

        Raises BadInput if it is neither. Also raises the errors of `request_change`.
        """
        change = self.get(principal, change_id)
        if not change.can_be_requested_again:
            raise BadInput(
                f"{change.id} cannot be repeated as it is", hint="ask for the change that you need now"
            )
        row = self._change_store.read_row(change.id)
        request = parse_stored_request(row.request)
        if request.undoes and not is_undo_of(self._change_store, request, request.undoes):
            raise BadInput(
                f"{change.id} is no longer what undoes that change",
                hint="request the undo anew, from the change itself",
            )

        def quote_reason(reason: str) -> str:
            cause = "whose preview is outdated" if change.state == "STALE" else "that a halt cancelled"
            return f"repeats a request {cause}. Its reason: {reason}"

        restricted_reason = request.restricted_reason
        return self.request_change(
            principal,
            request.action,
            omit_copied_args(request.action, request.args),
            reason=restricted_reason.transform(quote_reason)
            if restricted_reason
            else quote_reason(request.reason),
            conversation=change.conversation,
            alias_ids=alias_ids,
            automated=request.automated,
            change_id=request_id,
        )

    def is_change_author(self, principal: Principal, change: Change) -> bool:
        """Return whether the principal typed, pressed or joined the request, and has not left it."""
        return self._has_asked_for(principal, change) and not self.has_left_change(principal, change)

    def has_left_change(self, principal: Principal, change: Change) -> bool:
        resolve_id = self._get_policy().resolve_canonical_id
        return resolve_id(principal.id) in map(resolve_id, change.left_by)

    def _has_asked_for(self, principal: Principal, change: Change) -> bool:
        row = self._change_store.read_row(change.id)
        author_ids = list(parse_stored_request(row.request).authors)
        history = self._change_store.read_history(
            change.id
        )  # Up to 0.5.0, only the history names who joined.
        author_ids += [entry.principal for entry in history if entry.event == "join"]
        resolve_id = self._get_policy().resolve_canonical_id
        return resolve_id(principal.id) in map(resolve_id, author_ids)

    def release_hold(self, slack_id: str, change_id: str) -> bool:
        """End the hold by this person's own messages. Return False if there is none. Raises NotFound."""
        row, _ = self._change_store.follow_join(change_id)
        messages = read_holding_messages(self._change_store, row)
        if not any(message.is_written_by(slack_id) for message in messages):
            return False
        record_hold_event(self._change_store, row, RELEASE_EVENT, actor=slack_id)
        return True

    def settle_holds(self, slack_id: str, delivery_id: int, *, is_read: bool) -> list[str]:
        """Keep the holds of an unread message, or end earlier ones. Return the ids of the changes that it holds."""
        return settle_holds(self._change_store, delivery_id, actor=slack_id, is_read=is_read)

    def cancel_change(
        self, principal: Principal, change_id: str, *, note: str, stops_run: bool = False
    ) -> Change:
        """Leave an open change that the principal joined, or else withdraw it for all as `withdraw_change` does."""
        if self.can_only_leave(principal, self.get(principal, change_id)):
            return self.leave_change(principal, change_id, note=note)
        return self.withdraw_change(principal, change_id, note=note, stops_run=stops_run)

    def can_be_cancelled(self, change: Change) -> bool:
        """Return whether the change is open or runs in steps, is no return, and nobody has cancelled it yet."""
        row = self._change_store.read_row(change.id)
        has_steps_left = row.state == "CLAIMED" and row.plan is not None and not row.cancelled_by
        return (
            (change.is_open or has_steps_left)
            and change.action != END_ACTION
            and not self.is_change_withdrawn(change)
        )

    def can_only_leave(self, principal: Principal, change: Change) -> bool:
        """Return whether the principal's Cancel leaves the change open for the others."""
        row = self._change_store.read_row(change.id)
        return can_only_leave(self._change_store, row, principal.id, self._get_policy())

    def leave_change(self, principal: Principal, change_id: str, *, note: str) -> Change:
        """Leave an open change. Raises PolicyDenied if it has started or ended, or the principal did not join it."""
        change = self.get(principal, change_id)
        if not self.can_only_leave(principal, change):
            raise PolicyDenied("you can leave only an open request that you joined", rule="not-requester")
        person_id = self._get_policy().resolve_canonical_id(principal.id)
        record_leaving(self._change_store, change.id, actor=person_id, note=self._redactor.clean_text(note))
        return self.get_redacted_change(change.id)

    def withdraw_change(
        self,
        principal: Principal,
        change_id: str,
        *,
        note: str,
        stops_run: bool = False,
        replaced_by: str = "",
    ) -> Change:
        """Keep an open change from ever running. In split mode, its state follows with the worker's next pass.

        With `stops_run`, a change that has started ends before its next step. `replaced_by` is the id of its correction.
        Raises PolicyDenied if the principal is no author, and TransitionNotAllowed if it is too late.
        """
        change = self.get(principal, change_id)
        reject_cancelled_return(change.action)
        if not self._has_asked_for(principal, change):
            raise PolicyDenied(
                "only a requester who typed, pressed or joined a change withdraws it",
                rule="not-requester",
                hint="an approver can deny it",
            )
        author_id = self._get_policy().resolve_canonical_id(principal.id)
        record_withdrawal(
            self._change_store,
            change.id,
            actor=author_id,
            note=self._redactor.clean_text(note),
            stops_run=stops_run,
            replaced_by=replaced_by,
        )
        if self._can_close_changes:
            revoke_withdrawn_changes(self._change_store)
        return self.get_redacted_change(change.id)

    def is_change_withdrawn(self, change: Change) -> bool:
        """Return whether a requester has withdrawn the change, even if its state is still open."""
        return any(entry.event == WITHDRAW_EVENT for entry in self._change_store.read_history(change.id))

    def read_replacements(self, conversation: str) -> dict[str, str]:
        """Return the id of the request that corrects each withdrawn one of a conversation, oldest first."""
        if not conversation:
            return {}
        rows = self._change_store.list_changes_in_states(
            ("REQUESTED", "PROPOSED", "REVOKED"), conversation=conversation
        )
        rows.sort(key=lambda row: row.requested_at)
        replacing_ids = {row.id: find_replacing_id(self._change_store, row.id) for row in rows}
        return {old_id: new_id for old_id, new_id in replacing_ids.items() if new_id}

    def can_request_change(self, principal: Principal, scope: ActionScope) -> bool:
        """Return whether the policy lets the principal request this. Raises PolicyDenied if it cannot decide."""
        effective_policy = self._get_policy()
        requester = replace(principal, id=effective_policy.resolve_canonical_id(principal.id))
        try:
            authorize_change_request(effective_policy, requester, scope, break_glass=False)
        except PolicyDenied as error:
            if error.rule == POLICY_ERROR_RULE:
                raise
            return False
        return True

    def can_read_repository(self, principal: Principal, clone_url: str) -> bool:
        """Return whether the principal may read all of a repository, as the requester of a draft must."""
        policy = self._get_policy().policy
        return all(source.allows_reader(policy, principal) for source in self._find_sources(clone_url))

    def can_bypass_gitops(self, cluster: str) -> bool:
        """Return whether the policy allows direct changes to GitOps-managed objects in this cluster.

        Return False if the policy cannot be loaded.
        """
        try:
            effective_policy = self._get_policy()
        except InterlockError:
            return False
        policy_case = effective_policy.build_change_attributes(
            ActionScope("", "low", cluster, ""), automated=False, break_glass=False
        )
        return owned_allowed(effective_policy.changes, policy_case)

    def require_press_rule(self) -> None:
        """Raise PolicyDenied while the policy asks for a rule for requesters other than the press."""
        if step := self._get_policy().changes.describe_press_step():
            raise PolicyDenied(
                "requests from chat are off, because the policy asks for a rule that no longer exists",
                rule="request-by-press",
                hint=f"an operator must {step}",
            )

    def build_approval_page_url(self, change: Change) -> str:
        """Return the URL of the page where people decide on the change, or an empty string if no URL is
        configured.
        """
        return f"{self.approvals_url}/changes/{change.id}" if self.approvals_url else ""

    def read_halt_reason(self) -> str:
        """Return the reason why all changes are halted, or an empty string if they are not."""
        return self._change_store.read_halt_reason()

    def read_halt_origin(self) -> tuple[str, str] | None:
        """Return who halted all changes and the stored time of that, or None if they are not halted."""
        return read_halt_origin(self._change_store.store)

    def describe_absent_service(self) -> str:
        """In a split installation, say that the approvals service is down. Return '' if it runs."""
        return describe_absent_service(self._change_store.store, self._change_store.clock.now())

    def halt_all_changes(self, principal: Principal, reason: str) -> str:
        """Halt all changes, so that none is decided or executed from now on.

        Return the reason as it was stored.

        Raises BadInput if the reason is empty.
        """
        return halt_changes_with_reason(self._change_store, self._redactor, principal, reason)

    def _select_own_aliases(self, requester_ids: Sequence[str], alias_ids: Sequence[str]) -> tuple[str, ...]:
        """Return the further requesters that are the first one's aliases, or ids under which they wrote in a thread."""
        first_id, *other_ids = requester_ids
        with self._change_store.store.read() as connection:
            linked_ids = find_linked_principal_ids(connection, [first_id])
        return tuple(other_id for other_id in other_ids if other_id in linked_ids or other_id in alias_ids)

    def _enforce_open_change_limit(self, requester: str) -> None:
        requester_lists = [
            row.request.get("requesters") for row in self._change_store.list_changes_in_states(OPEN_STATES)
        ]
        if (
            sum(
                isinstance(requesters, list) and requesters[:1] == [requester]
                for requesters in requester_lists
            )
            >= MAX_OPEN_CHANGES
        ):
            raise PolicyDenied(
                f"{requester} has {MAX_OPEN_CHANGES} changes open",
                rule="too-many-open",
                hint="revoke some, or wait",
            )


def halt_changes_with_reason(
    change_store: ChangeStore, redactor: Redactor, principal: Principal, reason: str
) -> str:
    """Halt all changes and return the reason as it was stored.

    Raises BadInput if the reason is empty.
    """
    # A long reason must not keep anybody from halting.
    shortened_reason = shorten_with_ellipsis(reason.strip(), MAX_DECISION_REASON_LENGTH)
    redacted_reason = redactor.clean_text(shortened_reason).strip()
    if not redacted_reason:
        raise BadInput("say why: it is shown to everybody", hint="interlock halt --reason '...'")
    change_store.halt_all_changes(redacted_reason, actor=principal.id)
    return redacted_reason


def check_reason_length(reason: str) -> str:
    """Return a person's reason whole. Raises BadInput if it is too long to store."""
    reason = reason.strip().replace("\r\n", "\n")
    if len(reason) > MAX_DECISION_REASON_LENGTH:
        raise BadInput(
            f"the reason has {len(reason):,} characters, so nothing was saved",
            hint=f"shorten it to {MAX_DECISION_REASON_LENGTH:,}, and send it again",
        )
    return reason


def _refuse_version_lookup(target: Target, version_id: str) -> NoReturn:
    raise BadInput(
        f"this service does not read the history of {target}", hint="request it from the chat's service"
    )


def _dump_explicit_args(args: ActionArgs) -> dict[str, JsonValue]:
    return args.model_dump(mode="json", exclude_unset=True)
