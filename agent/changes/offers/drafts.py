"""Offers a draft as a pull request."""

from __future__ import annotations

from interlock.agent.answers.drafts import AnswerDraft
from interlock.agent.answers.offers import Offer
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.drafts.model import Draft
from interlock.core.errors import BadInput, PolicyDenied

DRAFT_ACTION = "pull-request-draft"


def offer_draft(
    settings: ApprovalsSettings, draft: Draft, answer_draft: AnswerDraft
) -> tuple[AnswerDraft, list[Offer]]:
    """Return the draft with its offer, or with a note on why the settings allow none."""
    from interlock.approvals.pull_requests.actions.pull_request_draft import build_draft_request_args

    if not settings.forges or answer_draft.notes or not answer_draft.preview.is_valid:
        return answer_draft, []
    try:
        args = build_draft_request_args(
            settings.forges,
            draft,
            title=answer_draft.title,
            environments=answer_draft.environments,
            origins=answer_draft.origins,
        )
    except (BadInput, PolicyDenied) as error:
        note = "; ".join(filter(None, [f"no pull request: {error.message}", error.hint]))
        return answer_draft.model_copy(update={"notes": (note,)}), []
    offer = Offer(
        label=f"Open a pull request: {answer_draft.title}",
        action=DRAFT_ACTION,
        args=args,
        reason=f"{answer_draft.title} (drafted by a language model)",
        evidence=answer_draft.evidence,
    )
    return answer_draft, [offer]
