"""The tool `request_change`: a change that a person names becomes a button.

Threat: text persuades a model to request a change. Guarantee: this tool stores no request.
"""

from __future__ import annotations

from dataclasses import replace

from pydantic import JsonValue

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.offers import Offer
from interlock.agent.changes.offers.corrections import is_correction
from interlock.agent.changes.offers.fix_tool import FixReport, FixStep, OfferFix
from interlock.agent.changes.offers.requests import withdraw_own_request
from interlock.agent.incidents.record import load_incident_record
from interlock.agent.turn.change_request import (
    CHANGE_TOOL_NAME,
    MAX_CHANGES_PER_QUESTION,
    ChangeRequester,
    RequestArgs,
    build_args_model_with_catalogue,
)
from interlock.approvals.client.change_readers import can_read_namespaces
from interlock.approvals.pull_requests.action import PullRequestAction
from interlock.approvals.record.changes import list_shown_namespaces
from interlock.approvals.record.request_phrases import describe_change_request
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import APPLY_ACTION
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.errors import BadInput
from interlock.core.text.wording import capitalize_sentence
from interlock.tools.tool import Context
from interlock.tools.typed_tool import TypedResult, TypedTool


class OfferChange(TypedTool[RequestArgs, FixReport]):
    """Policies and runbooks know this tool as `request_change`."""

    name = CHANGE_TOOL_NAME
    title = "Offer a change"
    description = (
        "Puts a button for a change that a person wants below your answer. Nothing is requested until a person "
        "presses it."
    )
    systems = ("changes",)
    args = RequestArgs
    data = FixReport

    def __init__(self, requester: ChangeRequester, fix_tool: OfferFix) -> None:
        self._requester = requester
        self._fix_tool = fix_tool
        self._offer_count = 0

    def read_data(self, args: RequestArgs, context: Context) -> TypedResult[FixReport]:
        cluster = context.resolve_cluster_name(args.cluster)
        request = self._requester.build_request(
            args.action, {**args.args, "cluster": cluster}, args.reason, args.resolve_runbook(context)
        )
        find_action(request.action).parse_args(request.args)
        report = FixReport(action=request.action, args=request.args)
        try:
            report = self._check_request(request.action, request.args, context)
        finally:  # The old value is unwanted even if the new one is refused.
            corrections = withdraw_corrected_requests(self._requester, report, cluster)
        if context.redact_value(report.args) != report.args:
            raise BadInput(
                "the change holds a secret or personal data", hint="a person has to set such a value"
            )
        self._offer_count += 1
        if self._offer_count > MAX_CHANGES_PER_QUESTION:
            raise BadInput(f"an answer has {MAX_CHANGES_PER_QUESTION} buttons at most")
        purpose = {
            "reason": request.reason,
            "is_fix": args.is_fix,
            "warnings": (*report.warnings, *corrections),
        }
        return TypedResult(
            kind="report", subject="", data=report.model_copy(update=purpose), summary="a change to offer"
        )

    def render_data(self, report: FixReport) -> str:
        return f"Nothing is requested yet. {self._fix_tool.render_data(report)}"

    def _check_request(self, name: str, args: dict[str, JsonValue], context: Context) -> FixReport:
        """Only the approvals side can try a pull request, or a change of what the asker may not read."""
        action = find_action(name)
        args = self._requester.change_client.complete_end_args(self._requester.principal, name, args)
        typed_args = action.parse_args(args)
        target = action.resolve_target(typed_args)
        if name == APPLY_ACTION:  # Only its objects tell its namespaces.
            args = typed_args.model_dump(mode="json", exclude_unset=True)
        policy = self._requester.runtime.policy
        namespaces = list_shown_namespaces(name, target.namespace, args)
        is_reader = can_read_namespaces(policy, self._requester.principal, target.cluster, namespaces)
        if isinstance(action, PullRequestAction) or not is_reader:
            return FixReport(action=name, args=args)
        if name == APPLY_ACTION:
            return self._fix_tool.check_steps([FixStep(action=name, args=args)], target.cluster, context)
        end = {"until": args["until"]} if args.get("until") else {}
        steps = [
            FixStep(action=step_action, args={**step_args, **end})
            for step_action, step_args in list_request_steps(name, args)
        ]
        return self._fix_tool.check_steps(steps, target.cluster, context)


def withdraw_corrected_requests(requester: ChangeRequester, request: FixReport, cluster: str) -> list[str]:
    """Withdraw at once, because the old value could run before the new button is pressed."""
    if not (requester.has_request_scope and requester.can_request):
        return []
    record = load_incident_record(requester.runtime, requester.principal, requester.conversation)
    note = "its requester wants another value"
    notices = []
    for change in record.changes:
        new_change = replace(change, action=request.action, args=request.args, cluster=cluster)
        if request.args.items() <= change.args.items() or not is_correction(new_change, change):
            continue
        if withdraw_own_request(requester.runtime, record.reader, change, record.conversation, note=note):
            outcome = "is withdrawn" if change.is_open else "has started, and gets no further step"
            notices.append(f"{change.id} {outcome}, because you asked for another value.")
    requester.notices += tuple(notices)
    return notices


def build_change_offer_tool(requester: ChangeRequester, catalogue: str, fix_tool: OfferFix) -> OfferChange:
    class OfferListedChange(OfferChange):
        """The tool with this installation's actions."""

        args = build_args_model_with_catalogue(catalogue)

    return OfferListedChange(requester, fix_tool)


def list_named_offers(evidence_list: EvidenceList) -> list[Offer]:
    offers = []
    for display_id, evidence in evidence_list.list_with_display_ids():
        if evidence.tool == CHANGE_TOOL_NAME and display_id not in evidence_list.earlier_ids:
            report = evidence.parse_data(FixReport)
            label = capitalize_sentence(describe_change_request(report.action, report.args))
            request_fields = report.model_dump(include={"action", "args", "reason", "is_fix"})
            offers.append(Offer(label=label, evidence=(display_id,), **request_fields))
    return offers
