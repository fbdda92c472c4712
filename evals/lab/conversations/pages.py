"""Interlock's pages and decisions, for a person who has just signed in."""

from __future__ import annotations

import re
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

import httpx  # noqa: TID251 - a client of the stage's own servers

from evals.lab.conversations.workspace import GROUP_BY_PERSON
from evals.lab.scenarios import LabError
from evals.relay.seat import Json
from interlock.index.readers.html_tokens import iter_html_tokens
from interlock.surfaces.http.changes import CSRF_HEADER
from tests.fakes.identity_provider import Provider
from tests.support.offer_forms import read_offer_form

_LINE_TAG = re.compile(r"h\d|p|div|li|tr|dt|pre|br|summary|form|section|figure")


class Pages:
    """Each call signs in anew, because a decision needs a recent login."""

    def __init__(self, url: str, provider: Provider, approvals_url: str = "") -> None:
        self._url = url
        self._approvals_url = approvals_url or url
        self._provider = provider
        self._login_lock = threading.Lock()

    def read_page(self, person: str, path: str) -> str:
        """Print the text of a page, such as /changes or /incidents/ID. Folded parts are printed too."""
        path = path.removeprefix(self._url).removeprefix(self._approvals_url)
        if not path.startswith("/"):
            raise LabError("name a path of Interlock, such as /changes")
        url = self._approvals_url if path.startswith("/changes") else self._url
        with self._open_session(person, url) as client:
            response = client.get(path, headers={"accept": "text/html"})
        is_html = "html" in response.headers.get("content-type", "")
        text = _render_html(response.text) if is_html else response.text
        return f"HTTP {response.status_code}\n{text}"

    def confirm_offer(self, person: str, path: str) -> str:
        """Press the button on the page that a Review button links to."""
        path = httpx.URL(path).path
        with self._open_session(person, self._url) as client:
            form = read_offer_form(client.get(path).text, int(path.rpartition("/")[2]))
            response = client.post(path, data=form, headers={"accept": "text/html", "origin": self._url})
        return f"HTTP {response.status_code}\n{_render_html(response.text)}"

    def approve_change(self, person: str, change: str, reason: str) -> str:
        """Approve a change as a person, who may be its requester."""
        return self._decide_change("approve", person, change, reason)

    def deny_change(self, person: str, change: str, reason: str) -> str:
        """Deny a change as a person."""
        return self._decide_change("deny", person, change, reason)

    def _decide_change(self, verdict: str, person: str, change: str, reason: str) -> str:
        path = f"/api/v1/changes/{change}"
        with self._open_session(person, self._approvals_url) as client:
            response = client.get(path)
            if response.is_success:
                decision = {"digest": response.json()["digest"], "verdict": verdict, "reason": reason}
                headers = {CSRF_HEADER: response.headers.get(CSRF_HEADER, ""), "origin": self._approvals_url}
                response = client.post(f"{path}/decisions", json=decision, headers=headers)
        if response.is_error:
            return f"Interlock refuses (HTTP {response.status_code}): {response.text}"
        return f"{change} is {response.json()['state']}"

    def list_changes(self, person: str = "ana") -> str:
        """List the changes that a person sees, with their states."""
        changes = self.fetch_changes(person)
        fields = ("id", "state", "action", "args", "requesters")
        lines = [" ".join(str(change.get(field)) for field in fields) for change in changes]
        return "\n".join(lines) or "no changes"

    def fetch_changes(self, person: str) -> list[Json]:
        """Return the documents of the newest 200 changes that a person sees."""
        with self._open_session(person, self._url) as client:
            return list(client.get("/api/v1/changes?limit=200").raise_for_status().json()["changes"])

    def fetch_change(self, person: str, change: str) -> Json:
        """Return the document of one change."""
        with self._open_session(person, self._url) as client:
            return dict(client.get(f"/api/v1/changes/{change}").raise_for_status().json())

    @contextmanager
    def _open_session(self, person: str, url: str) -> Iterator[httpx.Client]:
        if person not in GROUP_BY_PERSON:
            raise LabError(f"{person} does not sign in: choose from {', '.join(GROUP_BY_PERSON)}")
        groups = [GROUP_BY_PERSON[person]]
        claims = {"sub": person, "groups": groups, "email": f"{person}@example.com", "email_verified": True}
        with httpx.Client(base_url=url, follow_redirects=True, timeout=120, trust_env=False) as client:
            with self._login_lock:
                self._provider.claims = claims | {"name": person, "auth_time": int(time.time())}
                client.get("/login?back=/changes").raise_for_status()
            yield client


def _render_html(html: str) -> str:
    pieces = []
    for _, token in iter_html_tokens(html):
        if isinstance(token, str):
            pieces.append(token)
        elif token.name == "button":
            pieces.append("] " if token.is_closing else "[")
        elif token.name == "a" and token.attributes.get("href", "").startswith("/"):
            pieces.append(f" <{token.attributes['href']}> ")
        else:
            pieces.append("\n" if _LINE_TAG.fullmatch(token.name) else " ")
    lines = "".join(pieces).splitlines()
    return "\n".join(line.rstrip() for line in lines if line.strip())
