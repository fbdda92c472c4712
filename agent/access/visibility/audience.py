"""Decides who may see an answer.

The decision is made separately for each reader, from the tool calls that the answer is based on.

Threat: an answer produced with one person's permissions is read by everyone in a channel, or through a shared
link. Mechanism: the policy evaluates each call as if the reader had made it, and every source checks the data
that the call read from it. Guarantee: an answer is not shown if it cannot be checked, for example if no
source declares one of its tools or reads, or if a source that it read now leads elsewhere.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Protocol

from interlock.agent.access.interfaces import HasClusters, HasPolicy, HasSettings
from interlock.agent.access.source_contract.interface import HasSources
from interlock.agent.access.source_contract.registry import find_sources_owning_tool
from interlock.agent.access.visibility.call_records import build_namespace_call
from interlock.agent.answers.stored import StoredAnswer
from interlock.agent.answers.turns import Turn
from interlock.core.errors import ChatAway, InterlockError, LoginRejected, Unreachable
from interlock.core.evidence.gaps import Gap, report_gap
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, authorize

UNCHECKED_RIGHTS = Gap("records", "unreachable", "records whose readers an unreachable source must confirm")


class VisibilityServices(HasSettings, HasPolicy, HasClusters, HasSources, Protocol):
    """What decides who may see a result."""


def can_see_answer(runtime: VisibilityServices, reader: Principal, answer: StoredAnswer) -> bool:
    """Return whether `reader` is allowed to read everything that a stored answer is based on."""
    return can_all_see_answer(runtime, [reader], answer)


def can_open_turn(runtime: VisibilityServices, reader: Principal, turn: Turn) -> bool:
    """Decide on every way into another person's turn, with its files, tables, charts, evidence and offers.

    An answer can rest on nothing that the policy judges, such as an attached file. It then needs the right to ask.
    A stopped question stays its asker's own, because no read shows which namespaces it is about.
    """
    if turn.is_stopped or not can_see_answer(runtime, reader, turn.answer):
        return False
    if _build_authorization_requests(runtime, turn.answer.calls):
        return True
    return authorize(
        runtime.policy, reader, AuthzRequest("conversation", turn.conversation, kind="Record")
    ).allowed


def can_asker_still_see_answer(
    runtime: VisibilityServices, asker: Principal, answer: StoredAnswer, former_groups: frozenset[str]
) -> bool:
    """Ask the policy again. An asker who has lost a group counts as any other reader.

    That check would hide from every asker the answers with a refused call, or with one that cannot be checked.
    """
    if not former_groups.issubset(asker.groups):
        return can_see_answer(runtime, asker, answer)
    requests: set[AuthzRequest] = set()
    for call in answer.calls:
        namespace_call = build_namespace_call(call.args.get("cluster", ""), call.args.get("namespace", ""))
        if call != namespace_call and not call.has_failed:  # Only these were permitted to the asker.
            requests.update(_build_authorization_requests(runtime, [call]) or call.permits)
    return all(authorize(runtime.policy, asker, request).allowed for request in requests)


def can_all_see_answer(
    runtime: VisibilityServices, readers: Iterable[Principal], answer: StoredAnswer
) -> bool:
    """Return whether every reader is allowed to read everything that a stored answer is based on."""
    return can_all_see_call_results(runtime, readers, answer.calls)


def can_all_read_namespace(
    runtime: VisibilityServices, readers: Iterable[Principal], cluster: str, namespace: str
) -> bool:
    """Return whether every reader is allowed to read the objects in a namespace."""
    return can_all_see_call_results(runtime, readers, [build_namespace_call(cluster, namespace)])


def can_all_see_call_results(
    runtime: VisibilityServices, readers: Iterable[Principal], calls: Sequence[CallRecord]
) -> bool:
    """Return whether every reader may see the results of all these calls.

    An InterlockError from a source counts as a denial. An outage or a rejected login also leaves the gap `UNCHECKED_RIGHTS`.
    Raises ChatAway if a reader in the chat cannot be checked yet, because the chat's work waits for it.
    """
    audience = [viewer for reader in readers for viewer in (reader, reader.audience) if viewer]
    try:
        requests = _build_authorization_requests(runtime, calls)
        if not audience:
            return True
        return (
            requests is not None
            and all(
                authorize(runtime.policy, reader, request).allowed
                for reader in audience
                for request in requests
            )
            and all(source.can_all_see_call_results(audience, calls) for source in runtime.sources)
        )
    except (Unreachable, LoginRejected) as error:
        if isinstance(error, ChatAway) and any(reader.surface == "slack" for reader in audience):
            raise
        report_gap(UNCHECKED_RIGHTS.source, UNCHECKED_RIGHTS.reason, UNCHECKED_RIGHTS.text)
        return False
    except InterlockError:
        return False


def _build_authorization_requests(
    runtime: VisibilityServices, calls: Sequence[CallRecord]
) -> set[AuthzRequest] | None:
    """Return the policy requests for the tool calls themselves, or None if one of the calls cannot be
    checked.
    """
    prefixes = tuple(source.prefix for source in runtime.sources if source.prefix)
    requests: set[AuthzRequest] = set()
    for call in calls:
        owning_sources = find_sources_owning_tool(runtime.sources, call.tool)
        if not owning_sources or not all(read.source.startswith(prefixes) for read in call.reads or ()):
            return None
        if not all(source.matches_fingerprints(call) for source in runtime.sources):
            return None
        requests.update(call.permits)
        requests.update(
            request for source in owning_sources if (request := source.build_authorization_request(call))
        )
    return requests
