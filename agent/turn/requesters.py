"""Counts the requesters of one change, under the policy's `requesters_per_change`.

Threat: a colleague's words steer the model, and that colleague then approves the result.
Mechanism: the change is built again in a fresh context, which has evidence and the words of a few people.
Guarantee: a speaker is left out only if the same change results without their words. On any failure, everyone counts.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property

from interlock.agent.answers.offers import PULL_REQUEST_DRAFT, Offer, parse_answer_offers
from interlock.agent.offers.authors import is_service_id, list_asker_ids, load_offer_sources
from interlock.agent.offers.equal_requests import RequestComparer
from interlock.agent.offers.owners import GitOwnershipChecker
from interlock.agent.turn.change_request import ChangeRequester
from interlock.agent.turn.fresh_context import build_fresh_requests
from interlock.agent.turn.state import ActiveTurn
from interlock.core.errors import InterlockError
from interlock.core.store.conversations import Turn

_MAX_ADDED_COLLEAGUES = 2
"""Each costs one more model call."""


@dataclass
class RequesterCounter:
    """Finds the people behind the requests and offers of one turn. An earlier turn stands for the person who asked it."""

    turn: ActiveTurn
    requester: ChangeRequester
    is_offer: bool
    _requests_by_authors: dict[frozenset[str], list[Offer]] = field(default_factory=dict)

    def list_requester_ids(self, request: Offer) -> frozenset[str]:
        source_turns = self.find_source_turns(request)
        return self._speaker_ids if source_turns is None else self._collect_author_ids(source_turns)

    def find_source_turns(self, request: Offer) -> list[Turn] | None:
        """Return the colleagues whose words the request needs, or None if everyone counts."""
        for source_turns in self._iter_growing_sources(request):
            author_ids = self._collect_author_ids(source_turns)
            known_ids = author_ids.union(*map(self.turn.runtime.people.list_ids_of_person, author_ids))
            if known_ids >= self._speaker_ids:
                return source_turns
            if request.action == PULL_REQUEST_DRAFT:  # No two drafts have the same bytes.
                return None
            try:
                if self._is_built_again(request, known_ids):
                    return source_turns
            except InterlockError:
                return None
        return None

    @cached_property
    def _speaker_ids(self) -> frozenset[str]:
        return frozenset(self.requester.threads.list_speakers(self.turn.conversation))

    @cached_property
    def _comparer(self) -> RequestComparer:
        ownership = GitOwnershipChecker(self.turn.runtime, self.requester.change_client)
        return RequestComparer(ownership, self.turn.tool_runner)

    def _collect_author_ids(self, source_turns: Sequence[Turn]) -> frozenset[str]:
        author_ids = {*self.requester.contributors, *filter(is_service_id, self._speaker_ids)}
        for source_turn in source_turns:
            author_ids |= {source_turn.principal, *list_asker_ids(source_turn)}
        return frozenset(author_ids)

    def _iter_growing_sources(self, request: Offer) -> Iterator[list[Turn]]:
        """Begin with the people whom the same change's button counts, then add those who spoke last."""
        source_turns = [] if self.is_offer else self._find_button_sources(request)
        yield source_turns
        max_count = len(source_turns) + _MAX_ADDED_COLLEAGUES
        for earlier_turn in reversed(self.turn.previous_turns):
            is_new_person = not list_asker_ids(earlier_turn) <= self._collect_author_ids(source_turns)
            if is_new_person and len(source_turns) < max_count:
                source_turns = [*source_turns, earlier_turn]
                yield source_turns

    def _find_button_sources(self, request: Offer) -> list[Turn]:
        """Return the person who got an equal offer. If it needed several, the asker's own words may need fewer."""
        for earlier_turn in reversed(self.turn.previous_turns):
            for index, offer in enumerate(parse_answer_offers(earlier_turn.answer)):
                if (offer.action, offer.args) == (request.action, request.args):
                    source_turns = load_offer_sources(self.turn.runtime, earlier_turn, index) or []
                    return source_turns if len(source_turns) == 1 else []
        return []

    def _is_built_again(self, request: Offer, author_ids: frozenset[str]) -> bool:
        if author_ids not in self._requests_by_authors:
            fresh_requests = build_fresh_requests(self.turn, author_ids, is_offer=self.is_offer)
            self._requests_by_authors[author_ids] = fresh_requests
        return any(
            self._comparer.are_equal(request, fresh) for fresh in self._requests_by_authors[author_ids]
        )


def create_requester_counter(turn: ActiveTurn, *, is_offer: bool) -> RequesterCounter | None:
    """Return None if the conversation is one person's, or if the policy counts all of its speakers."""
    requester = turn.change_requester
    if requester and turn.question.shared and requester.change_client.counts_requesters_per_change():
        return RequesterCounter(turn, requester, is_offer)
    return None


def map_offer_sources(turn: ActiveTurn, offers: Sequence[Offer]) -> dict[str, list[int]]:
    """Map the index of each offer to the turns of the colleagues whose words it needs."""
    counter = create_requester_counter(turn, is_offer=True) if offers else None
    if counter is None:
        return {}
    numbers_by_index = {}
    with suppress(InterlockError):
        for index, offer in enumerate(offers):
            source_turns = counter.find_source_turns(offer)
            if source_turns is not None:
                numbers_by_index[str(index)] = [source_turn.number for source_turn in source_turns]
    return numbers_by_index
