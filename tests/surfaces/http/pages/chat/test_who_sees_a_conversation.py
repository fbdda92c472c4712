"""Where people sign in, nothing is shown without it, and a conversation only to who had it."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest

from tests.fakes.identity_provider import Provider, running_provider
from tests.support.browser.axe import violations
from tests.support.browser.chromium import Browser
from tests.support.browser.served import serving, signed_in

QUESTION = {"question": "how many pods are in ml-platform?", "conversation": "cv_ana"}


@pytest.fixture(scope="module")
def provider() -> Iterator[Provider]:
    with running_provider() as running:
        yield running


@pytest.fixture(scope="module")
def service(tmp_path_factory: pytest.TempPathFactory, repo_root: Path, provider: Provider) -> Iterator[str]:
    oidc = {
        "issuer": provider.issuer,
        "audience": "interlock",
        "client_id": "interlock",
        "client_secret": "s",
    }
    demo = repo_root / "replay" / "incidents" / "demo"
    with serving(tmp_path_factory.mktemp("people"), {"identity": {"oidc": oidc}}, replay=demo) as (url, _):
        yield url


def test_without_signing_in_there_is_no_data(service: str) -> None:
    with httpx.Client(base_url=service, trust_env=False) as client:
        for path in ("/", "/conversations/cv_ana", "/conversations/cv_ana/1/incident", "/incidents"):
            answer = client.get(path)
            assert (answer.status_code, answer.headers["location"]) == (303, f"/login?back={path}")
        asked = client.post("/ask", data=QUESTION)
        assert asked.status_code == 401 and "Sign in and continue" in asked.text


@pytest.mark.system
def test_a_conversation_is_shown_to_who_had_it_and_to_nobody_else(service: str, provider: Any) -> None:
    with signed_in(service, provider, "ana") as ana, signed_in(service, provider, "bo") as bo:
        grown = ana.post("/ask", data=QUESTION)
        assert 'http-equiv="refresh" content="0; url=/conversations/cv_ana#newest"' in grown.text
        own = ana.get("/conversations/cv_ana")
        path = own.text.split('class="copy"')[0].rsplit('href="', 1)[1].split('"')[0]
        assert own.status_code == 200 and ana.get(path).text.startswith(
            "**how many pods are in ml-platform?**"
        )
        assert "how many pods" in ana.get("/").text and "how many pods" not in bo.get("/").text
        for theirs in ("/conversations/cv_ana", path, path.replace("markdown", "evidence/E1")):
            refused = bo.get(theirs)
            assert refused.status_code == 403 and "somebody else" in refused.text
        assert "belongs to another principal" in bo.post("/ask", data=QUESTION).text


def test_a_link_that_was_passed_on_says_how_to_get_the_answer(
    service: str, provider: Any, browser: Browser
) -> None:
    with signed_in(service, provider, "ana") as ana:
        ana.post("/ask", data={**QUESTION, "conversation": "cv_link"})
    provider.claims = {"sub": "bo", "auth_time": int(time.time())}
    tab = browser.tab()
    tab.open(f"{service}/conversations/cv_link")
    said = tab.text()
    assert "This is somebody else's conversation" in said and "ask them to share it" in said
    assert "ml-platform" not in said, "nothing of it is shown"
    assert violations(tab) == []
    tab.script("document.querySelector('main a').focus()")
    tab.submit()
    assert tab.script("location.pathname") == "/"


def test_a_form_of_another_page_asks_nothing(service: str, provider: Any) -> None:
    with signed_in(service, provider, "ana") as ana:
        answer = ana.post("/ask", data=QUESTION, headers={"origin": "https://evil.example"})
    assert answer.status_code == 403


def test_the_sidebar_lists_only_the_readers_own_conversations(service: str, provider: Any) -> None:
    with signed_in(service, provider, "cy") as owner, signed_in(service, provider, "dee") as reader:
        owner.post("/ask", data={"question": "help", "conversation": "cv_private"})
        owner.post("/ask", data={"question": "help", "conversation": "cv_shared"})
        reader.post("/ask", data={"question": "help", "conversation": "cv_reader"})
        owner_page = owner.get("/conversations/cv_shared").text
        turn_number = re.findall(r'id="turn-(\d+)"', owner_page)[0]
        owner.post("/conversations/cv_shared/share", data={"until": turn_number})
        reader_page = reader.get("/conversations/cv_shared").text
    assert list_sidebar_conversations(owner_page) == ["cv_shared", "cv_private"]
    assert list_sidebar_conversations(reader_page) == ["cv_reader"]


def list_sidebar_conversations(page: str) -> list[str]:
    sidebar = page.partition('id="sidebar"')[2].partition("</nav>")[0]
    return re.findall(r'href="/conversations/(\w+)"', sidebar)
