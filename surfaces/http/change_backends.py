"""The service's two backends for changes.

The client requests and reads changes, and the workflow handles decisions.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from interlock.core.errors import NotServed
from interlock.surfaces.change_json import CHANGES_OFF_MESSAGE, ENABLE_CHANGES_HINT

if TYPE_CHECKING:
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.gate.review.workflow import ApprovalWorkflow


@dataclass(frozen=True)
class ChangeBackends:
    """The change client and the approval workflow of this service.

    Both are None if changes are disabled. `workflow` is also None if another service, at `url`, handles the
    decisions.
    """

    change_client: ChangeClient | None = None
    workflow: ApprovalWorkflow | None = None
    url: str = ""

    def require_change_client(self) -> ChangeClient:
        """Return the client that requests and reads changes.

        Raises NotServed if changes are disabled.
        """
        if self.change_client is None:
            raise NotServed(CHANGES_OFF_MESSAGE, hint=ENABLE_CHANGES_HINT)
        return self.change_client

    def require_approval_workflow(self) -> ApprovalWorkflow:
        """Return the workflow that handles decisions.

        Raises NotServed if this service does not handle decisions.
        """
        self.require_change_client()
        if self.workflow is None:
            raise NotServed(
                "decisions are not taken by this service",
                hint=f"they are taken at {self.url}" if self.url else "`interlock approvals` takes them",
            )
        return self.workflow
