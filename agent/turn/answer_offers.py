"""Chooses the draft and the buttons of an answer."""

from __future__ import annotations

import json
from dataclasses import dataclass

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.answers.drafts import AnswerDraft
from interlock.agent.answers.offers import Offer
from interlock.agent.changes.offers.drafts import offer_draft
from interlock.agent.changes.offers.fix_tool import build_checked_offers
from interlock.agent.changes.offers.followed_runbook import is_team_runbook
from interlock.agent.changes.offers.owners import GitOwnershipChecker
from interlock.agent.changes.offers.remedies import MAX_OFFERS, build_offers_for_reply
from interlock.agent.changes.offers.runbook_tasks import build_runbook_task_offers
from interlock.agent.turn.change_request import ChangeRequester
from interlock.agent.turn.drafts import TurnDrafts
from interlock.agent.turn.named_offers import list_named_offers
from interlock.agent.turn.outcome import Outcome
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.remarks import Remarks
from interlock.agent.turn.reply_evidence import list_claim_evidence
from interlock.agent.turn.services import TurnServices
from interlock.approvals.settings import ApprovalsSettings


@dataclass(frozen=True)
class OfferChooser:
    """Without a `requester`, changes are disabled."""

    runtime: TurnServices
    reads: TurnReads
    remarks: Remarks
    outcome: Outcome
    requester: ChangeRequester | None
    drafts: TurnDrafts
    can_offer: bool

    def present_draft(self) -> tuple[AnswerDraft | None, list[Offer]]:
        latest_draft = self.drafts.find_latest_draft()
        if latest_draft is None or not self.outcome.is_from_model:
            return None, []
        draft, answer_draft = latest_draft
        if self.requester is None:
            return answer_draft, []
        return offer_draft(self.runtime.settings.get_section(ApprovalsSettings), draft, answer_draft)

    def select_offers(self, reply: CheckedReply, draft_offers: list[Offer]) -> list[Offer]:
        """Put the changes that a person named first. An equal checked fix replaces one, because it has a symptom."""
        offers = list_named_offers(self.reads.evidence)
        if offers and (not self.outcome.is_from_model or not self.can_offer):
            self.remarks.notices.append("This answer has no button. Ask for the change in a new message.")
            return []
        if not offers:
            return self._select_fix_offers(reply, draft_offers)
        if "stopped" not in self.outcome.step_marks:
            offers += build_checked_offers(self.reads.evidence, draft_offers)
        offers = [
            *{json.dumps([offer.action, offer.args], sort_keys=True): offer for offer in offers}.values()
        ]
        if len({offer.label for offer in offers}) < len(offers):
            for index, offer in enumerate(offers):
                offers[index] = offer.model_copy(update={"label": f"({index + 1}) {offer.label}"})
        return offers

    def _select_fix_offers(self, reply: CheckedReply, draft_offers: list[Offer]) -> list[Offer]:
        if "stopped" in self.outcome.step_marks or not self.can_offer:
            return []
        if self.outcome.step_marks:
            return (
                build_checked_offers(self.reads.evidence, draft_offers)
                if "offered" in self.outcome.step_marks
                else draft_offers
            )
        offers = draft_offers
        if self.outcome.is_from_model:
            offers = build_checked_offers(self.reads.evidence, draft_offers)
        return offers or self._build_change_offers(reply)

    def _build_change_offers(self, reply: CheckedReply) -> list[Offer]:
        """Return the redacted offers for a reply: change requests that one button press submits.

        There are none if changes are disabled, or the question is about several clusters.
        """
        if self.requester is None:
            return []
        if self.outcome.fleet_report or len(set(self.reads.investigated_clusters)) > 1:
            return []

        cluster = self.reads.target.cluster or self.runtime.clusters.default
        if self.outcome.is_from_model:
            self.reads.release_snapshots()
        owners = GitOwnershipChecker(self.runtime, self.requester.change_client)
        offers: list[Offer] = []
        refusals: list[str] = []
        if not self.outcome.is_from_model or not any(
            map(is_team_runbook, list_claim_evidence(self.reads.evidence, reply))
        ):
            offers, refusals = build_offers_for_reply(
                reply, self.reads.evidence, self.reads.tool_runner, cluster, self.reads.routed_text, owners
            )
        catalogue = self.runtime.settings.get_section(ApprovalsSettings).task_catalogue
        task_offers, task_refusals = build_runbook_task_offers(reply, self.reads.evidence, catalogue, cluster)
        offers = [*offers, *task_offers][:MAX_OFFERS]
        refusals += task_refusals
        self.remarks.notices += map(self.runtime.redactor.clean_text, refusals)
        redact = self.runtime.redactor.clean_value
        return [Offer.model_validate(redact(offer.model_dump(mode="json"))[0]) for offer in offers]
