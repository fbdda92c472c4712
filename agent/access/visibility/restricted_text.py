"""Gives a text the readers of what its turn read, and checks them as the readers of an answer are checked."""

from __future__ import annotations

from collections.abc import Sequence

from pydantic import ValidationError

from interlock.agent.access.visibility.audience import VisibilityServices, can_all_see_call_results
from interlock.agent.access.visibility.call_records import add_call_records
from interlock.agent.access.visibility.places import admit_outsiders
from interlock.agent.answers.stored import CALL_RECORDS_FIELD, read_call_records
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.clusters.read_tracking import ObjectNames
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.evidence.provenance import CallRecord
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.policy.restricted_text import RestrictedText
from interlock.core.policy.settings import PolicySettings

_ASKER_WITHOUT_GROUPS = Principal("text:reader", surface=TRIAGE_SURFACE)
"""The access lists admit this surface, so only a source's own `readers` can refuse it."""


def restrict_text(
    runtime: VisibilityServices, text: str, asker: Principal, calls: Sequence[CallRecord]
) -> RestrictedText:
    """A request is meant for approvers, who need not be in the channel in which it was made."""
    calls = list(map(admit_outsiders, calls))
    stored_calls = add_call_records({}, (), calls, ObjectNames(), runtime.sources)
    records = tuple(dict(record.raw) for record in JsonView(stored_calls).get_children(CALL_RECORDS_FIELD))
    return RestrictedText(text, asker.id, records, is_for_all_askers=can_all_askers_see(runtime, calls))


def list_text_calls(text: RestrictedText) -> list[CallRecord]:
    """Return the calls that whatever repeats the text must inherit."""
    return read_call_records({CALL_RECORDS_FIELD: [*text.call_records]})


def can_all_read_text(
    runtime: VisibilityServices, readers: Sequence[Principal], text: RestrictedText
) -> bool:
    try:
        return can_all_see_call_results(runtime, readers, list_text_calls(text))
    except ValidationError:  # Anyone who can insert rows can store any content.
        return False


def can_all_askers_see(runtime: VisibilityServices, calls: Sequence[CallRecord]) -> bool:
    clusters = runtime.settings.get_section(ClustersSettings).named.values()
    if runtime.settings.get_section(PolicySettings).can_distinguish_readers or any(
        cluster.impersonate for cluster in clusters
    ):
        return False
    return can_all_see_call_results(runtime, [_ASKER_WITHOUT_GROUPS], calls)
