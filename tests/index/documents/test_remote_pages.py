"""Runbooks in Confluence and Notion, read by llama-index's own readers from stand-ins that refuse as the real ones do."""

from __future__ import annotations

import fcntl
import socket
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import unquote, urldefrag

import pytest
from pydantic import ValidationError

from interlock.agent.setup.composition.own_secrets import collect_own_secrets
from interlock.core.cancellation import Stop, Stopped, use_stop_signal
from interlock.core.errors import BadInput, Unreachable
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.tools.knowledge.access import build_source_access_predicate
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.pages import build_hit_excerpt
from interlock.tools.knowledge.settings import KnowledgeSettings
from tests.fakes import confluence, notion
from tests.fakes.wiki import Wiki, serving
from tests.support.wiki_search import BEN, POLICY, Open, build_wiki_opener, find_texts

DBA = Principal("local:ana", groups=("dba",))
QUEUE = "<h1>Checkout queue</h1><p>Orders wait.</p><h2>Drain the queue</h2><p>Scale the limpet workers to six.</p>"


@pytest.fixture
def space() -> Iterator[confluence.Confluence]:
    with serving(confluence.Confluence()) as wiki:
        assert isinstance(wiki, confluence.Confluence)
        wiki.pages = {
            "11": confluence.Page("Checkout queue", QUEUE),
            "12": confluence.Page("Failover", "<h2>Switch over</h2><p>Promote the barnacle replica.</p>"),
            "13": confluence.Page("Root access", "<p>The periwinkle vault.</p>", groups=["dba"]),
            "14": confluence.Page("Under it", "<p>The whelk key.</p>", above=["13"]),
            "15": confluence.Page("Only Eve", "<p>The cockle diary.</p>", people=["Eve"]),
        }
        yield wiki


@pytest.fixture
def opened(space: confluence.Confluence, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Open:
    monkeypatch.setenv("WIKI_TOKEN", space.token)
    return build_wiki_opener(
        tmp_path, "confluence", {"base_url": f"{space.url}/wiki", "space_key": "OPS"}, "api_token"
    )


def test_a_page_is_found_and_its_citation_opens_at_the_heading(opened: Open, space: Wiki) -> None:
    space.busy = 2  # the client waits and asks again
    (hit, *_) = opened().seen_by(POLICY, BEN).find("drain the queue")[0]
    assert "Scale the limpet workers" in hit.text
    url, fragment = urldefrag(str(build_hit_excerpt(hit)["url"]))
    assert unquote(fragment) == "Drain-the-queue:~:text=Drain the queue"
    with urllib.request.urlopen(url) as page:
        assert "<h2>Drain the queue</h2>" in page.read().decode()


def test_only_what_changed_is_read_again_and_what_is_gone_goes(
    opened: Open, space: confluence.Confluence
) -> None:
    assert "barnacle" in find_texts(opened(), "failover replica")
    space.pages["11"] = confluence.Page("Checkout queue", QUEUE.replace("limpet", "oyster"), version=2)
    del space.pages["12"]
    space.served.clear()
    library = opened()
    library.fetch()
    assert "oyster" in find_texts(library, "scale the workers")
    assert "barnacle" not in find_texts(library, "failover replica")
    assert [call for call in space.served if call.rpartition("/")[2].isdigit()] == [
        "GET /wiki/rest/api/content/11"
    ]


def test_a_running_process_sees_what_another_fetched(opened: Open, space: confluence.Confluence) -> None:
    library = opened()
    assert "limpet" in find_texts(library, "scale the workers")
    space.pages["11"].groups = ["payments"]
    opened().fetch()
    assert "limpet" not in find_texts(library, "scale the workers")
    assert "limpet" in find_texts(library, "scale the workers", Principal("local:cy", groups=("payments",)))
    space.pages.clear()
    opened().fetch()
    assert "may be out of date" in library.describe_old_copies()[0]


def test_who_may_not_read_a_page_there_does_not_find_it_here(
    opened: Open, space: confluence.Confluence
) -> None:
    library = opened()
    for secret, query in (("periwinkle", "root access vault"), ("whelk", "under it key")):
        assert secret in find_texts(library, query, DBA)
        assert secret not in find_texts(library, query, BEN)
    assert "cockle" not in find_texts(library, "diary", DBA)
    assert library.seen_by(POLICY, BEN).unread() == []  # a restricted page is not even counted
    assert any("1 page left out" in said for said in library.fetch())
    (hit, *_) = library.seen_by(POLICY, BEN).find("drain the queue")[0]
    cited = [(hit.meta.folder, hit.path)]
    assert library.may_see_cited(build_source_access_predicate(POLICY, BEN), cited)
    space.pages["11"].groups = ["dba"]  # restricting a page is no new version of it
    library.fetch()
    assert not library.may_see_cited(build_source_access_predicate(POLICY, BEN), cited)
    assert "limpet" in find_texts(library, "scale the workers", DBA)
    assert "limpet" not in find_texts(library, "scale the workers", BEN)


def test_an_outage_leaves_the_pages_as_they_were_and_is_said(
    opened: Open, space: Wiki, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert "limpet" in find_texts(opened(), "scale the workers")
    monkeypatch.setenv("WIKI_TOKEN", "revoked-token")
    library = opened()
    (said, *_) = library.fetch()
    assert "shown as it was read last" in said
    assert "revoked-token" not in said
    assert "limpet" in find_texts(library, "scale the workers")


def test_neither_an_empty_list_nor_a_forgotten_variable_empties_the_index(
    opened: Open, space: confluence.Confluence, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert "limpet" in find_texts(opened(), "scale the workers")
    space.pages.clear()  # what a space answers to an account that lost its right
    library = opened()
    assert any("lists no page any more; shown as it was read last" in said for said in library.fetch())
    assert "limpet" in find_texts(library, "scale the workers")
    monkeypatch.delenv("WIKI_TOKEN")
    assert any("WIKI_TOKEN is not set; shown as it was read last" in said for said in library.fetch())
    assert "limpet" in find_texts(library, "scale the workers")


def test_a_title_of_any_letters_and_the_link_stay(opened: Open, space: confluence.Confluence) -> None:
    space.pages["11"].title = "🚒 Caf\u00e9 \u202equeue"
    hit = next(hit for hit in opened().find("scale the limpet workers")[0] if "limpet" in hit.text)
    assert hit.title == "🚒 Caf\u00e9 [U+202E]queue"
    assert hit.meta.url.startswith(f"{space.url}/wiki/spaces/OPS/pages/11/")


def test_what_a_run_that_was_cut_off_left_is_removed(
    opened: Open, space: confluence.Confluence, tmp_path: Path
) -> None:
    library = opened()
    assert "limpet" in find_texts(library, "scale the workers")
    (state,) = tmp_path.glob("documents/*/pages.json")
    left = state.parent / "for-all" / "99" / "Secret.md"  # written, and restricted before the next run
    left.parent.mkdir()
    left.write_text("# Secret\nThe conch code.\n")
    state.write_text("")  # the disk lost power
    assert "limpet" in find_texts(opened(), "scale the workers")
    library.fetch()
    assert not left.exists()
    assert "conch" not in find_texts(library, "secret code")
    assert "periwinkle" in find_texts(library, "root access vault", DBA)


def test_a_question_does_not_wait_for_a_fetch(opened: Open, tmp_path: Path) -> None:
    assert "limpet" in find_texts(opened(), "scale the workers")
    (lock,) = tmp_path.glob("documents/*/lock")
    with lock.open("a") as held, ThreadPoolExecutor(1) as pool:
        fcntl.flock(held, fcntl.LOCK_EX)  # another process fetches
        asked = pool.submit(find_texts, opened(), "scale the workers")
        try:
            assert "limpet" in asked.result(timeout=20)
        finally:
            fcntl.flock(held, fcntl.LOCK_UN)


def test_a_question_does_not_wait_for_the_first_fetch_either(
    opened: Open, space: confluence.Confluence, tmp_path: Path
) -> None:
    (tmp_path / "own").mkdir()
    (tmp_path / "own" / "nautilus.md").write_text("# Nautilus\nThe nautilus sleeps.\n")
    known = opened()
    sources = [*known._configured_sources, KnowledgeSource(tmp_path / "own")]
    library = KnowledgeBase(sources, means=known.means, use_shipped_runbooks=False)
    space.open.clear()
    with ThreadPoolExecutor(2) as pool:
        first = pool.submit(find_texts, library, "scale the workers")
        try:
            while not library.layouts.copies[0]._first_fetch_lock.locked():
                assert not first.done()
            hits, limits = pool.submit(library.seen_by(POLICY, BEN).find, "nautilus").result(timeout=20)
        finally:
            space.open.set()
        assert hits[0].path == "nautilus.md"
        assert "not all of the sources could be read" in limits
        assert "limpet" in first.result(timeout=60)
    assert library.seen_by(POLICY, BEN).find("nautilus")[1] == ()


def test_an_end_does_not_wait_for_a_whole_wiki_and_the_next_run_goes_on(opened: Open) -> None:
    stop = Stop()
    stop.set()
    with use_stop_signal(stop), pytest.raises(Stopped):
        assert opened().folders
    assert "limpet" in find_texts(opened(), "scale the workers")


def test_a_first_run_that_was_cut_off_is_gone_on_with(opened: Open, space: confluence.Confluence) -> None:
    texts_of = {key: page.html for key, page in space.pages.items()}
    for page in space.pages.values():
        page.html = ""  # the list is given, the pages are not
    assert any("cannot be read" in limit for limit in opened().find("failover replica")[1])
    for key, page in space.pages.items():
        page.html = texts_of[key]
    assert "barnacle" in find_texts(opened(), "failover replica")


def test_a_page_that_cannot_be_read_costs_no_other(opened: Open, space: confluence.Confluence) -> None:
    html, space.pages["11"].html = space.pages["11"].html, ""
    library = opened()
    hits, limits = library.find("failover replica")
    assert "barnacle" in hits[0].text
    assert any("1 page could not be read" in limit for limit in limits)
    space.pages["11"].html = html
    library.fetch()
    assert "limpet" in find_texts(library, "scale the workers")


def test_a_wrong_token_at_first_costs_the_source_and_names_the_fix(
    opened: Open, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("WIKI_TOKEN", "wrong")
    hits, limits = opened().find("queue")
    assert hits == []
    assert any("cannot be read" in limit for limit in limits)
    monkeypatch.delenv("WIKI_TOKEN")
    assert any("WIKI_TOKEN is not set" in limit for limit in opened().find("queue")[1])


@pytest.fixture
def workspace(monkeypatch: pytest.MonkeyPatch) -> Iterator[notion.Notion]:
    from llama_index.readers.notion import base

    with serving(notion.Notion()) as wiki:
        assert isinstance(wiki, notion.Notion)
        monkeypatch.setenv("WIKI_TOKEN", wiki.token)
        # The reader has no setting for its server.
        monkeypatch.setattr(base, "SEARCH_URL", f"{wiki.url}/v1/search")
        monkeypatch.setattr(base, "BLOCK_CHILD_URL_TMPL", wiki.url + "/v1/blocks/{block_id}/children")
        lines = [("paragraph", f"Line {n}.") for n in range(120)]
        heading = ("heading_2", "Restart the worker")
        wiki.pages = {f"page-{n}": notion.Page(f"Note {n}", [("paragraph", "Nothing.")]) for n in range(101)}
        wiki.pages["last"] = notion.Page(
            "Worker", [*lines, heading, ("paragraph", "Send the mussel signal.")]
        )
        yield wiki


def test_notion_is_read_past_its_first_answer_with_headings(workspace: notion.Notion, tmp_path: Path) -> None:
    opened = build_wiki_opener(tmp_path, "notion", {}, "integration_token")
    (hit, *_) = opened().find("restart the worker")[0]
    assert "mussel" in hit.text
    assert hit.heading_path[-1] == "Restart the worker"
    workspace.pages["last"].in_trash = True
    workspace.pages["page-3"].blocks = [("paragraph", "The scallop plan.")]
    workspace.pages["page-3"].edited = "2026-02-01T00:00:00.000Z"
    workspace.served.clear()
    library = opened()
    library.fetch()
    assert "scallop" in find_texts(library, "scallop plan")
    assert "mussel" not in find_texts(library, "restart the worker")
    assert [call for call in workspace.served if "blocks" in call] == ["GET /v1/blocks/page-3/children"]


def test_a_notion_that_keeps_silent_is_not_waited_for_without_end(monkeypatch: pytest.MonkeyPatch) -> None:
    from llama_index.readers.notion import base

    from interlock.index.documents.notion import NotionPages

    with socket.create_server(("127.0.0.1", 0)) as silent:
        monkeypatch.setattr(base, "SEARCH_URL", f"http://127.0.0.1:{silent.getsockname()[1]}/v1/search")
        pages = NotionPages({"integration_token": "t"}, timeout_seconds=0.2)
        with ThreadPoolExecutor(1) as pool:
            asked = pool.submit(list, pages.list_pages())
            try:
                assert "timed out" in str(asked.exception(timeout=20))
            finally:
                silent.close()


def test_the_secrets_of_sources_are_hidden_in_every_text() -> None:
    source = {"reader": "notion", "secrets": {"integration_token": "WIKI_TOKEN"}, "everyone": True}
    git = {"git": "https://git.example.com/docs", "token_variable": "GIT_TOKEN"}
    settings = Settings({"knowledge": {"sources": [source, git]}})
    known = {"WIKI_TOKEN": "limpet-limpet", "GIT_TOKEN": "oyster-oyster", "OTHER": "no-secret"}
    assert collect_own_secrets(settings, known) == ["oyster-oyster", "limpet-limpet"]


def test_a_secret_in_the_settings_is_refused_with_the_place_for_it() -> None:
    source = {"reader": "notion", "settings": {"integration_token": "ntn-1"}, "everyone": True}
    with pytest.raises(ValidationError, match=r"secrets: \{integration_token: VARIABLE\}") as caught:
        KnowledgeSettings.model_validate({"sources": [source]})
    assert "ntn-1" not in caught.value.errors()[0]["msg"]


@pytest.mark.parametrize("who", [{}, {"everyone": True, "readers": ["dba"]}])
def test_a_reader_source_says_who_may_see_it(who: dict[str, object]) -> None:
    with pytest.raises(ValidationError, match="says who may see it"):
        KnowledgeSettings.model_validate({"sources": [{"reader": "notion", **who}]})


def test_a_cache_that_cannot_be_written_costs_the_source_and_is_said(
    space: confluence.Confluence, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("WIKI_TOKEN", space.token)
    (tmp_path / "file").write_text("in the way")
    settings = {"base_url": f"{space.url}/wiki", "space_key": "OPS"}
    hits, limits = build_wiki_opener(tmp_path / "file", "confluence", settings, "api_token")().find("queue")
    assert hits == []
    assert any("can be stored in" in limit and "Not a directory" in limit for limit in limits)


def test_a_class_that_is_no_reader_is_refused(tmp_path: Path) -> None:
    from interlock.index.documents.mirror import open_page_mirror
    from interlock.index.documents.model import RemoteSourceConfig

    with pytest.raises(BadInput, match="is no reader"):
        open_page_mirror(RemoteSourceConfig("os.path.Path", label="x"), tmp_path)
    with pytest.raises((BadInput, Unreachable)):
        open_page_mirror(RemoteSourceConfig("llama_index.readers.nothing.Nothing", label="x"), tmp_path)
