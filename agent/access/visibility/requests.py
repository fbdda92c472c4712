"""Decides who may see an entry in the list of what can be requested."""

from __future__ import annotations

from typing import Protocol

from interlock.agent.access.interfaces import HasApprovals, HasPolicy, HasSettings
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.errors import BadInput
from interlock.core.identity import Principal

REQUEST_LIST_TOOL = "may_request"
COMMAND_OUTPUT_TOOL = "command_output"


class RequestEntryServices(HasSettings, HasPolicy, HasApprovals, Protocol):
    """What decides who may see an entry."""


def can_see_request_entry(runtime: RequestEntryServices, reader: Principal, entry_key: str) -> bool:
    """Return whether the reader may read the source of `request:NAME`, or the repository of `draft:NAME`."""
    from interlock.agent.access.backends.request_reads import list_source_rules

    kind, _, name = entry_key.partition(":")
    settings = runtime.settings.get_section(ApprovalsSettings)
    if runtime.approvals is None:
        return False
    if kind == "draft":
        client = runtime.approvals.change_client
        addresses = [
            f"{forge.base_url}/{name}" for forge in settings.forges.values() if name in forge.repositories
        ]
        return any(client.can_read_repository(reader, address) for address in addresses)
    task = settings.tasks.get(name)
    if task is None or task.request is None:
        return kind == "task"
    try:
        rules = list_source_rules(runtime.settings, task.request.source)
    except BadInput:  # The source is not connected, so nobody can make the request.
        return False
    return any(rule.allows_reader(runtime.policy, reader) for rule in rules)
