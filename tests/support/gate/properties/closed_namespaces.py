"""Property: a grant for another namespace or cluster changes no decision, and a grant in production lowers none.

Each request is made three times: without a grant, with grants elsewhere, and with its own namespace open.
"""

from __future__ import annotations

from random import Random

from interlock.core.errors import BadInput, PolicyDenied
from tests.support.gate.properties.applied_manifests import draw_edit
from tests.support.gate.properties.equal_effects import draw_request
from tests.support.gate.properties.shop import CaseResult, open_shop


def check_closed_namespace(open_store, seed):
    index, is_edit = divmod(seed, 2)
    request = draw_edit(Random(seed), index) if is_edit else draw_request(index)
    closed_terms = read_terms(open_store, request, [])
    other_terms = read_terms(open_store, request, ["prod/office", "lab/shop", "lab/*"])
    if other_terms != closed_terms:
        return CaseResult(is_compared=True, violation=f"{request}: {closed_terms} became {other_terms}")
    if closed_terms is None:
        return CaseResult(is_compared=True)
    open_terms = read_terms(open_store, request, ["prod/shop"])
    if open_terms is None or not closed_terms <= open_terms:
        return CaseResult(is_compared=True, violation=f"{request}: open, {closed_terms} became {open_terms}")
    return CaseResult(is_compared=True)


def read_terms(open_store, request, open_places):
    """Return the risks, approvers, implied actions and harms of a request, or None if it is refused."""
    with open_shop(open_store) as shop:
        edits = shop.settings.edits.model_copy(update={"open": open_places})
        shop.settings = shop.settings.model_copy(update={"edits": edits})
        try:
            change = shop.request_action(request)
        except BadInput, PolicyDenied:
            return None
        if change.state != "PROPOSED":
            return None
        proposal = shop.change_store.read_row(change.id).load_proposal()
        approvers = range(change.card.need["quorum"])
        return {proposal.risk, *approvers, *proposal.implied_actions, *proposal.harms}
