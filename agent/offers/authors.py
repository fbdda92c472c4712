"""Says whose words stand behind a stored turn and its offers. Where that is unknown, everyone who had spoken counts."""

from __future__ import annotations

from collections.abc import Iterable

from interlock.agent.answers.offers import Offer, list_request_targets, parse_answer_offers
from interlock.agent.question.model import read_stored_question
from interlock.agent.question.speakers import AuthorServices, list_answer_authors
from interlock.core.store.conversations import Turn


def list_asker_ids(turn: Turn) -> frozenset[str]:
    """Return every id of the person who asked. It is empty for a turn of version 0.4 or earlier."""
    return frozenset(read_stored_question(turn).asker_ids)


def list_offer_authors(runtime: AuthorServices, turn: Turn, offer_index: int) -> frozenset[str]:
    """Return everyone who had spoken, without the colleagues whose words the offer did not need."""
    numbers = read_stored_question(turn).unrelated_turns.get(str(offer_index), ())
    unrelated_turns = filter(None, map(runtime.conversations.find_turn_by_number, numbers))
    speaker_ids = list_answer_authors(runtime, turn)
    return speaker_ids.difference(*map(list_asker_ids, unrelated_turns)) | list_asker_ids(turn)


def list_wishing_ids(turns: Iterable[Turn], request: Offer) -> frozenset[str]:
    """Return the people who asked for this change, and got only a button."""
    targets = list_request_targets(request.action, request.args)
    wishing_ids: frozenset[str] = frozenset()
    for turn in turns:
        offers = parse_answer_offers(turn.answer)
        for index in read_stored_question(turn).wanted_offers:
            offer = offers[index]
            if (
                offer.action == request.action
                and list_request_targets(offer.action, offer.args) == targets
                and _agree_on_values(offer, request)
            ):
                wishing_ids |= list_asker_ids(turn)
    return wishing_ids


def _agree_on_values(offer: Offer, request: Offer) -> bool:
    """One of them may leave out an argument that is implied."""
    return all(request.args.get(name, value) == value for name, value in offer.args.items())
