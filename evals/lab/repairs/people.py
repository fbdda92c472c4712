"""A team of three, who may all approve: one is on call, and the others are woken if a change needs them."""

from __future__ import annotations

from functools import cached_property

from evals.install.client import Client
from evals.install.company import APPROVALS, CHAT, Company
from evals.lab.scenarios import LabError
from interlock.surfaces.http.changes import CSRF_HEADER
from tests.fakes.openai_server import Json

CHANNEL = "CINCIDENTS"
ON_CALL, COLLEAGUES = "sre-on-call", ("sre-second", "sre-third")
SLACK_USERS = {name: f"USRE{number}" for number, name in enumerate((ON_CALL, *COLLEAGUES))}


class People:
    """What the team does over HTTP."""

    def __init__(self, company: Company) -> None:
        self._company = company

    @cached_property
    def _requester(self) -> Client:
        client = self._company.client()
        client.sign_in(CHAT, ON_CALL)
        return client

    def read_change(self, change_id: str) -> Json:
        """Return a change as its requester sees it."""
        return self._requester.get_json(f"{CHAT}/api/v1/changes/{change_id}")

    def approve_change(self, change_id: str, name: str) -> None:
        """Sign in to the approvals service, and approve."""
        client = self._company.client()
        client.sign_in(APPROVALS, name)
        url = f"{APPROVALS}/api/v1/changes/{change_id}"
        page = client.send(url)
        decision = {
            "digest": page.json().get_text("digest"),
            "verdict": "approve",
            "reason": "it fits the cause",
        }
        response = client.post(f"{url}/decisions", decision, {CSRF_HEADER: page.headers.get(CSRF_HEADER, "")})
        if response.status != 200:
            raise LabError(f"the approval of {name} was refused: {response.text[:300]}")
