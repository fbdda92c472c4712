"""A question about a recorded incident, answered from a page of the team's wiki, whose citation opens at the heading."""

from __future__ import annotations

import html
import re
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from urllib.parse import quote, urldefrag

import httpx
import pytest

from interlock.surfaces.cli.main import run_cli
from tests.fakes import confluence, notion
from tests.fakes.identity_provider import Provider, running_provider
from tests.fakes.wiki import serving as serving_wiki
from tests.support.browser.served import serving, signed_in

ASKED = "what does the runbook say about draining the checkout queue?"
STEP = "Scale the limpet workers to six."
HEADING = "#Drain-the-queue:~:text=Drain%20the%20queue"
QUEUE = f"<h1>Checkout queue</h1><p>Orders wait.</p><h2>Drain the queue</h2><p>{STEP}</p>"
VAULT = "<h1>Root access</h1><h2>Open the periwinkle vault</h2><p>Ask for the cockle key.</p>"
VAULT_ASKED = "what does the runbook say about opening the periwinkle vault?"


@pytest.fixture
def space(monkeypatch: pytest.MonkeyPatch) -> Iterator[dict[str, Any]]:
    """A Confluence space with a page for one group, as a source."""
    with serving_wiki(confluence.Confluence()) as wiki:
        assert isinstance(wiki, confluence.Confluence)
        wiki.pages = {
            "11": confluence.Page("Checkout queue", QUEUE),
            "12": confluence.Page("Root access", VAULT, groups=["dba"]),
            "13": confluence.Page("Diary", "<p>The whelk diary.</p>", people=["Eve"]),
        }
        monkeypatch.setenv("WIKI_TOKEN", wiki.token)
        yield {
            "reader": "confluence",
            "settings": {"base_url": f"{wiki.url}/wiki", "space_key": "OPS"},
            "secrets": {"api_token": "WIKI_TOKEN"},
            "everyone": True,
        }


@pytest.fixture
def workspace(monkeypatch: pytest.MonkeyPatch) -> Iterator[dict[str, Any]]:
    """The same page in Notion, as a source."""
    from llama_index.readers.notion import base

    with serving_wiki(notion.Notion()) as wiki:
        assert isinstance(wiki, notion.Notion)
        blocks = [("heading_2", "Drain the queue"), ("paragraph", STEP)]
        wiki.pages = {"11": notion.Page("Checkout queue", blocks)}
        monkeypatch.setenv("WIKI_TOKEN", wiki.token)
        # The reader has no setting for its server.
        monkeypatch.setattr(base, "SEARCH_URL", f"{wiki.url}/v1/search")
        monkeypatch.setattr(base, "BLOCK_CHILD_URL_TMPL", wiki.url + "/v1/blocks/{block_id}/children")
        yield {"reader": "notion", "secrets": {"integration_token": "WIKI_TOKEN"}, "everyone": True}


@pytest.mark.system
@pytest.mark.parametrize("wiki", ["space", "workspace"])
def test_the_terminal_names_the_page_and_where_it_opens(
    wiki: str,
    request: pytest.FixtureRequest,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capfd: pytest.CaptureFixture[str],
) -> None:
    source = request.getfixturevalue(wiki)
    monkeypatch.setenv("INTERLOCK_STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setenv("INTERLOCK_CACHE_DIR", str(tmp_path / "cache"))
    config = tmp_path / "interlock.yaml"
    config.write_text(f"knowledge: {{sources: [{source!r}]}}\n".replace("True", "true"))
    assert run_cli(["ask", "--replay", "demo", "--config", str(config), ASKED]) == 0
    said = capfd.readouterr().out
    assert STEP in said
    (url,) = [line for line in said.split("\n") if line.startswith("http")]
    assert url.endswith(HEADING)
    if wiki == "space":  # a browser finds the heading on the page itself
        assert "<h2>Drain the queue</h2>" in httpx.get(urldefrag(url).url, trust_env=False).text


@pytest.fixture
def people() -> Iterator[Provider]:
    with running_provider() as provider:
        yield provider


@pytest.mark.system
def test_the_chat_links_to_the_page_and_tells_nobody_of_one_they_may_not_read(
    space: dict[str, Any], people: Provider, tmp_path: Path, repo_root: Path
) -> None:
    oidc = {"issuer": people.issuer, "audience": "interlock", "client_id": "interlock", "client_secret": "s"}
    sections = {"identity": {"oidc": oidc}, "knowledge": {"sources": [space]}}
    demo = repo_root / "replay" / "incidents" / "demo"
    with ExitStack() as stack:
        service, _ = stack.enter_context(serving(tmp_path, sections, replay=demo))
        ben = stack.enter_context(signed_in(service, people, "ben", groups=["web"]))
        ana = stack.enter_context(signed_in(service, people, "ana", groups=["dba"]))
        assert _linked(ben, ASKED, "cv_ben").endswith(f"/pages/11/Checkout+queue{HEADING}")
        assert _linked(ana, VAULT_ASKED, "cv_ana").endswith(
            f"#{quote('Open-the-periwinkle-vault')}:~:text=Open%20the%20periwinkle%20vault"
        )
        told = ben.post("/api/v1/ask", json={"question": VAULT_ASKED, "conversation": "cv_vault"})
        assert told.json()["answer"]
        for word in ("cockle", "Root access", "Root-access", "may not read", "could be read", "no group"):
            assert word not in told.text


def _linked(client: httpx.Client, question: str, conversation: str) -> str:
    """The link of the runbook on the chat page, asked again while the wiki is read for the first time."""
    for attempt in range(60):
        name = f"{conversation}_{attempt}"
        client.post("/ask", data={"question": question, "conversation": name})
        answer = client.get(f"/conversations/{name}").text
        for cited in re.findall(r'Runbook.{0,80}?href="(/conversations/[^"]+/evidence/[^"]+)"', answer)[:1]:
            page = client.get(html.unescape(cited)).text
            if links := re.findall(r'href="([^"]+)"[^>]*>Open the page on', page):
                return html.unescape(links[0])
    raise AssertionError(f"no answer to {question!r} links to a page")
