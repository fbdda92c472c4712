"""The SCIM endpoints of a Databricks workspace.

The workspace's endpoint reads both kinds of group, and changes only its own ("Groups API for Identity-Federated
Workspaces"). `meta.resourceType` tells the kind (the SDK's `ResourceMeta`). The account's endpoint knows only account groups.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from tests.fakes.http_service import Reply, Request, Service


@dataclass
class DatabricksGroup(Service):
    """Serves one group and one active user, under any id."""

    resource_type: str
    members: list[dict[str, str]] = field(default_factory=list)

    def answer_request(self, request: Request) -> Reply:
        if "/Users/" in request.path:
            return Reply.of({"userName": "carol@example.com", "active": True})
        is_account_endpoint = request.path.startswith("/api/2.0/account/scim/v2/")
        is_account_group = self.resource_type == "Group"
        if is_account_endpoint and not is_account_group:
            return Reply(404)
        if request.method == "GET":
            return Reply.of(
                {"displayName": "ml", "meta": {"resourceType": self.resource_type}, "members": self.members}
            )
        if is_account_group and not is_account_endpoint:
            return Reply.of({"error_code": "MALFORMED_REQUEST"}, 400)
        self.members += request.json["Operations"][0]["value"]["members"]
        return Reply(204)
