"""The `may_request` tool, which lists what the asker may request.

It asks the policy that checks a real request, and grants nothing. It names a namespace, task or repository only
to its readers, and records each, so that the same holds for others who see the answer.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from pydantic import Field

from interlock.agent.access.visibility.requests import REQUEST_LIST_TOOL, can_see_request_entry
from interlock.agent.changes.offers.action_list import list_enabled_actions
from interlock.agent.changes.offers.drafts import DRAFT_ACTION
from interlock.approvals.client.change_readers import list_read_requests
from interlock.approvals.gate.rules.effective_policy import ActionScope
from interlock.approvals.record.request_phrases import PULL_REQUEST
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.errors import Forbidden, NotServed, Unreachable
from interlock.core.evidence.model import QueryLocator
from interlock.core.policy import AuthzRequest, authorize
from interlock.tools.tool import Args, Context
from interlock.tools.typed_tool import ToolData, TypedResult, TypedTool

if TYPE_CHECKING:
    from interlock.agent.access.source_contract.source import SourceServices
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.contract.action import Action
    from interlock.core.identity import Principal
    from interlock.core.policy.change_rules import Risk

NOTHING_TO_REQUEST = "I found nothing that you may request here."
_MAX_NAMESPACES = 100


class RequestListArgs(Args):
    """The cluster whose rules apply."""

    cluster: str = Field("", description="empty: the default one")


class ActionGroup(ToolData):
    """Actions that may be requested in the same place."""

    names: tuple[str, ...]
    place: str

    def format_sentence(self) -> str:
        return f"In {self.place}: {', '.join(self.names)}."


class RequestEntry(ToolData):
    """A task, a declared request, or the drafts for one repository."""

    kind: str
    name: str
    namespace: str
    description: str = ""
    choices: str = ""
    owner: str = ""


class RequestList(ToolData):
    """What one person may request in one cluster."""

    entries: tuple[RequestEntry, ...] = ()
    action_groups: tuple[ActionGroup, ...] = ()


class ListRequests(TypedTool[RequestListArgs, RequestList]):
    """The tool that lists the possible requests of one question's asker."""

    name = REQUEST_LIST_TOOL
    title = "List what may be requested"
    description = "What the person who asks may request, by the policy: actions, tasks and drafts, with choices and owners."
    systems = ("changes",)
    args = RequestListArgs
    data = RequestList

    def __init__(
        self, runtime: SourceServices, client: ChangeClient, principal: Principal, group: Principal | None
    ) -> None:
        self._group = group
        self._runtime = runtime
        self._client = client
        self._principal = principal

    def read_data(self, args: RequestListArgs, context: Context) -> TypedResult[RequestList]:
        cluster = context.resolve_cluster_name(args.cluster)
        search = _RequestSearch(
            self._runtime, self._client, self._principal, cluster, context, group=self._group
        )
        entries = (*search.iter_tasks(), *search.iter_drafts())
        namespaces, limits = search.list_namespaces()
        if self._group:
            limits.append("not listed: what this channel may not read; a direct message lists all")
        return TypedResult(
            kind="report",
            subject="",
            data=RequestList(entries=entries, action_groups=search.group_actions(namespaces)),
            locators=tuple(
                QueryLocator(system=self.name, query=f"{entry.kind}:{entry.name}") for entry in entries
            ),
            limits=(
                *limits,
                "each request is also checked against its target, freezes and the cluster's rights",
            ),
            summary="what may be requested",
        )

    def render_data(self, report: RequestList) -> str:
        lines = []
        for entry in report.entries:
            fields = entry.model_dump(exclude={"kind", "name"})
            details = "; ".join(f"{name}: {value}" for name, value in fields.items() if value)
            lines.append(f"{entry.kind} {entry.name}; {details}")
        lines += [group.format_sentence() for group in report.action_groups]
        return "\n".join(lines) or NOTHING_TO_REQUEST


@dataclass(frozen=True)
class _RequestSearch:
    runtime: SourceServices
    client: ChangeClient
    principal: Principal
    cluster: str
    context: Context
    group: Principal | None

    @property
    def _readers(self) -> list[Principal]:
        return [self.principal, self.group] if self.group else [self.principal]

    @property
    def _settings(self) -> ApprovalsSettings:
        return self.runtime.settings.get_section(ApprovalsSettings)

    def iter_tasks(self) -> Iterator[RequestEntry]:
        for task in self._settings.task_catalogue.list_usable_tasks(self.cluster):
            parameters = task.template.parameters
            entry = RequestEntry(
                kind="request" if task.request else "task",
                name=task.name,
                namespace=task.namespace,
                description=task.description,
                choices="; ".join(
                    f"{name}: {', '.join(parameter.choices) if parameter.choices else 'your value'}"
                    for name, parameter in parameters.items()
                ),
                owner=task.settings.owner,
            )
            # A request is checked at medium risk first, and at the task's own risk after its preview.
            risks: set[Risk] = {"medium", task.template.risk}
            if all(
                self._can_request("run-task", risk, task.namespace) for risk in risks
            ) and self._admit_entry(entry):
                yield entry

    def iter_drafts(self) -> Iterator[RequestEntry]:
        editables = [editable for forge in self._settings.forges.values() for editable in forge.editable]
        for editable in editables:
            choices = f"paths: {', '.join(editable.paths)}"
            entry = RequestEntry(
                kind="draft", name=editable.repository, namespace=editable.namespace, choices=choices
            )
            is_allowed = editable.cluster == self.cluster and all(
                self._can_request(action, "medium", editable.namespace)
                for action in (DRAFT_ACTION, "pull-request")
            )
            if is_allowed and self._admit_entry(entry):
                yield entry

    def list_namespaces(self) -> tuple[list[str] | None, list[str]]:
        """Return the namespaces to ask about, or None if no rule depends on them, and what was left out."""
        if not self.runtime.policy.by_namespace:
            return None, []
        try:
            listing = self.context.get_cluster_reader(self.cluster).list_metadata("namespaces")
        except Forbidden, NotServed, Unreachable:
            return [], ["not read: the namespaces, so the actions in them are not listed"]
        names = sorted(
            namespace.name for namespace in listing.objects if self._admit_namespace(namespace.name)
        )
        omitted_count = len(names[_MAX_NAMESPACES:])
        return names[:_MAX_NAMESPACES], [
            f"not checked: {omitted_count} more namespaces"
        ] if omitted_count else []

    def group_actions(self, namespaces: Sequence[str] | None) -> tuple[ActionGroup, ...]:
        names_by_place: dict[str, list[str]] = {}
        for action in list_enabled_actions(self._settings):
            if place := self._describe_allowed_place(action, namespaces):
                names_by_place.setdefault(place, []).append(action.name)
        return tuple(ActionGroup(names=tuple(names), place=place) for place, names in names_by_place.items())

    def _describe_allowed_place(self, action: Action[Any], namespaces: Sequence[str] | None) -> str:
        def is_allowed(namespace: str) -> bool:
            return any(self._can_request(action.name, risk, namespace) for risk in action.risks)

        if "namespace" not in action.args.model_fields and action.name != PULL_REQUEST:
            return f"the cluster {self.cluster}" if is_allowed("") else ""
        if namespaces is None:
            return f"any namespace of {self.cluster}" if is_allowed("default") else ""
        return ", ".join(filter(is_allowed, namespaces))

    def _can_request(self, action: str, risk: Risk, namespace: str) -> bool:
        return self.client.can_request_change(
            self.principal, ActionScope(action, risk, self.cluster, namespace)
        )

    def _admit_entry(self, entry: RequestEntry) -> bool:
        entry_key = f"{entry.kind}:{entry.name}"
        is_visible = all(can_see_request_entry(self.runtime, reader, entry_key) for reader in self._readers)
        return is_visible and self._admit_reads(list_read_requests(self.cluster, [entry.namespace]))

    def _admit_namespace(self, namespace: str) -> bool:
        return self._admit_reads([AuthzRequest("kubernetes_get", self.cluster, namespace=namespace)])

    def _admit_reads(self, requests: Sequence[AuthzRequest]) -> bool:
        """Return whether the asker and the channel have these rights. If so, other readers need them too."""
        checks = [(reader, request) for reader in self._readers for request in requests]
        if not all(authorize(self.runtime.policy, *check).allowed for check in checks):
            return False
        for request in requests:
            self.context.require_permission(request)
        return True
