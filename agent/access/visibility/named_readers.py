"""Restricts a result to named people or to operators, where no source's rights say who may read it.

The restriction is a call record, so every answer, note and reason that repeats the result inherits it. It holds
keyed digests and no names, because it outlives the erasure of a person.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from interlock.agent.access.visibility.audience import VisibilityServices
from interlock.core.clock import SystemClock
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy.access import is_in_access_list
from interlock.core.policy.active_policy import build_scim_directory
from interlock.core.policy.settings import PolicySettings

_SYSTEM = "readers"
_OPERATORS = "operators"


def build_readers_call(
    runtime: VisibilityServices, readers: Iterable[Principal], *, admits_operators: bool = False
) -> CallRecord:
    keys = sorted({_compute_reader_key(runtime, reader) for reader in readers})
    if admits_operators:
        keys.append(_OPERATORS)
    return CallRecord("sql_query", locators=({"system": _SYSTEM, "query": " ".join(keys)},), reads=())


def are_named_readers(
    runtime: VisibilityServices, readers: Sequence[Principal], calls: Sequence[CallRecord]
) -> bool:
    """Return whether each of the calls' restrictions admits all these readers."""
    for key_list in {key_list for call in calls for key_list in call.find_queries(_SYSTEM)}:
        keys = set(key_list.split())
        strangers = (reader for reader in readers if _compute_reader_key(runtime, reader) not in keys)
        if not all(_OPERATORS in keys and is_operator(runtime, reader) for reader in strangers):
            return False
    return True


def is_operator(runtime: VisibilityServices, reader: Principal) -> bool:
    """Return whether the reader runs this process or is in `policy.access.operate`. Raises Unreachable."""
    if reader.id in (runtime.principal.id, runtime.people.get_canonical_id(runtime.principal.id)):
        return True
    entries = runtime.settings.get_section(PolicySettings).access.operate
    directory = build_scim_directory(runtime.settings, SystemClock()) if entries else None
    groups = directory.get_groups(reader.id) if directory else reader.groups
    return is_in_access_list(entries, reader.id, groups)


def _compute_reader_key(runtime: VisibilityServices, reader: Principal) -> str:
    return runtime.redactor.compute_keyed_digest(reader.id)[:16]
