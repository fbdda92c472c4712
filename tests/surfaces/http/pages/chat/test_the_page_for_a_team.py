"""Two clusters and people with different rights: the picker, a shared link, signing out, a page that still loads."""

from __future__ import annotations

import re
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import httpx
import pytest
import yaml

from tests.fakes.changing_kube import changing_kube
from tests.fakes.http_service import Reply, Request, served
from tests.fakes.identity_provider import Provider, running_provider
from tests.support.browser.axe import violations
from tests.support.browser.chromium import Browser
from tests.support.browser.served import serving, signed_in

RULES = """
@id("dev") permit(principal, action == Interlock::Action::"read", resource == Interlock::Cluster::"dev")
  unless { principal == Interlock::Person::"oidc:nobody" };
@id("sre") permit(principal in Interlock::Group::"sre", action == Interlock::Action::"read", resource);
"""
QUESTION = "what is wrong in shop?"
ANSWERED = "!!document.querySelector('#newest .brief') && !document.querySelector('.asking')"


@dataclass
class Team:
    """The service. The cluster `dev` answers while `dev_answers` is set."""

    url: str
    provider: Provider
    dev_answers: threading.Event


@pytest.fixture  # one for each test, because readers share the diagnosis of the home page
def team(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Team]:
    folder, dev_answers = tmp_path_factory.mktemp("team"), threading.Event()
    (folder / "policy.yaml").write_text(
        yaml.safe_dump({"version": 1, "name": "t", "second_signature": "off"})
    )
    (folder / "main.cedar").write_text(RULES)
    dev_answers.set()
    with (
        running_provider() as provider,
        changing_kube() as kube,
        httpx.Client(trust_env=False, verify=False) as client,
    ):
        kube.add("shop", "web", note="a")

        def slow(request: Request) -> Reply:
            assert dev_answers.wait(60)
            answer = client.get(kube.url + request.path, params=request.query)
            return Reply(answer.status_code, answer.content, {"content-type": "application/json"})

        with served(slow) as dev:
            sections = {
                "identity": {
                    "oidc": {"issuer": provider.issuer, "audience": "interlock", "client_id": "interlock"}
                },
                "policy": {"bundle": str(folder)},
                "clusters": {
                    "default": "dev",
                    "named": {"dev": {"url": dev}, "prod": {"url": kube.url}},
                    "timeout_seconds": 60,
                },
            }
            with serving(folder, sections) as (url, _):
                yield Team(url, provider, dev_answers)


def shared(client: httpx.Client, path: str) -> None:
    (until,) = re.findall(r'name="until" value="([1-9]\d*)"', client.get(path).text)
    assert client.post(f"{path}/share", data={"until": until}).status_code == 303


def test_a_shared_link_shows_each_reader_what_they_could_have_read(team: Team) -> None:
    path = "/conversations/cv_shared"
    with (
        signed_in(team.url, team.provider, "ana", groups=["sre"]) as ana,
        signed_in(team.url, team.provider, "bo", groups=["sre"]) as bo,
        signed_in(team.url, team.provider, "cy", groups=[]) as cy,
        signed_in(team.url, team.provider, "nobody", groups=[]) as nobody,
    ):

        def ask(cluster: str) -> None:
            ana.post("/ask", data={"question": QUESTION, "conversation": "cv_shared", "cluster": cluster})

        def answers(reader: httpx.Client) -> int:
            page = reader.get(path)
            return page.text.count('id="turn-') if page.status_code == 200 else -page.status_code

        for cluster in ("dev", "prod", "dev"):
            ask(cluster)
        assert answers(bo) == -403
        assert bo.post(f"{path}/share", data={"until": "1"}).status_code == 403
        shared(ana, path)
        ask("dev")
        assert [answers(each) for each in (ana, bo, cy, nobody)] == [4, 3, 1, -403]
        assert "The rest is not shown to you" in cy.get(path).text and "<textarea" not in cy.get(path).text
        of_prod = re.findall(r'id="turn-(\d+)"', bo.get(path).text)[1]
        evidence_path = re.search(rf"{path}/{of_prod}/evidence/E\d+", bo.get(path).text)[0]
        assert [each.get(evidence_path).status_code for each in (bo, cy)] == [200, 404]
        assert (
            "another principal"
            in bo.post("/ask", data={"question": QUESTION, "conversation": "cv_shared"}).text
        )
        assert ['value="prod"' in each.get(path if each is ana else "/").text for each in (ana, cy)] == [
            True,
            False,
        ]
        ana.post(f"{path}/share", data={"until": "0"})
        assert answers(bo) == -403


def test_a_question_for_a_chosen_cluster_is_answered_while_the_first_page_still_loads(
    team: Team, browser: Browser
) -> None:
    team.provider.claims = {"sub": "dee", "groups": ["sre"]}
    tab: Any = browser.tab()
    team.dev_answers.clear()
    try:
        tab.send("Page.navigate", url=f"{team.url}/")
        tab.until("!!document.querySelector('#turns') && !!document.querySelector('#cluster')")
        tab.script(
            "document.querySelector('#cluster').value = 'prod'; document.querySelector('#question').focus()"
        )
        tab.type(QUESTION)
        tab.press("Enter")
        tab.until(ANSWERED)
        assert tab.script("document.readyState") == "loading"
    finally:
        team.dev_answers.set()
    tab.until("document.readyState === 'complete'")
    assert tab.script("document.querySelectorAll('main > h2, main > .alert').length") == 0
    assert "prod" in tab.script("document.querySelector('#newest').textContent")
    tab.tab_to("Share")
    tab.submit()
    assert "opens it for those who sign in" in tab.text() and violations(tab) == []
    tab.script("document.querySelector('.sign-out button').focus()")
    tab.submit()
    assert "You are signed out" in tab.text()
    assert [
        each for each in tab.send("Network.getCookies")["cookies"] if each["name"] == "interlock_session"
    ] == []
