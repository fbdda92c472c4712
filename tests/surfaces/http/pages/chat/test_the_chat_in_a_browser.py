"""The chat in a real Chromium: asked by keyboard, seen to stream, evidence opened, gone on with, stopped, without a script."""

from __future__ import annotations

from typing import Any

import pytest

from tests.support.browser.axe import WIDTHS_AND_THEMES, violations

Visit = Any
WHY = "why does checkout-api fail?"
ANSWERED = "!!document.querySelector('#newest .tools') && !document.querySelector('.asking')"


def ask(tab: Any, question: str) -> None:
    tab.script("document.querySelector('#question').focus()")
    tab.type(question)
    tab.press("Enter")


def answered(tab: Any, question: str = WHY) -> Any:
    ask(tab, question)
    tab.until(ANSWERED)
    return tab


def test_the_first_page_says_what_is_in_trouble_and_asks_with_one_press(visit: Visit) -> None:
    tab = visit()
    said = tab.text()
    for words in ("Recording demo", "Current problems", "feature-store (ml-platform) is killed for memory"):
        assert words in said, words
    tab.tab_to("Why")
    tab.press("Enter")
    tab.until(ANSWERED)
    assert "feature-store" in tab.script("document.querySelector('#newest .brief').innerText")


def test_the_first_words_come_before_the_answer_and_the_address_leads_back_to_it(visit: Visit) -> None:
    tab = visit()
    tab.script(
        "window.seen = []; new MutationObserver(() => window.seen.push([...document.querySelectorAll('.turn')]"
        ".map(turn => turn.innerText).join())).observe(document.body, {subtree: true, childList: true}); 0"
    )
    answered(tab)
    seen = tab.script("window.seen")
    early = next(i for i, text in enumerate(seen) if "is killed for memory" in text)
    later = next(i for i, text in enumerate(seen) if "Search the infrastructure code" in text)
    assert any("List Kubernetes objects" in text for text in seen[:early]), "what is looked at is seen"
    assert early < later, "the diagnosis is told before runbooks and code are read"
    brief = tab.script("document.querySelector('.brief').innerText")
    again = visit(tab.script("location.pathname"))
    assert again.script("document.querySelector('.brief').innerText") == brief
    assert again.script("document.title").startswith(WHY)


def test_a_follow_up_knows_what_was_spoken_of(visit: Visit, conversation: str) -> None:
    tab = visit(conversation)
    tab.tab_to("what changed in feature-store?", most=80)
    tab.press("Enter")
    tab.until(f"document.querySelectorAll('.turn').length > 1 && {ANSWERED}")
    assert "512Mi" in tab.script("document.querySelector('#newest').innerText")


def test_evidence_opens_beside_the_answer_with_the_cited_line_in_its_context(
    visit: Visit, conversation: str
) -> None:
    tab = visit(conversation)
    tab.script("[...document.querySelectorAll('details')].forEach(each => each.open = true)")
    cite = "[...document.querySelectorAll('li')].find(each => each.innerText.includes('cannot reach')).querySelector('.cite')"
    tab.script(f"{cite}.focus()")
    tab.press("Enter")
    marked = tab.until("document.querySelector('#beside mark')?.innerText")
    assert "connection refused" in marked
    beside = tab.script("document.querySelector('#beside .lines').innerText")
    assert "checkout completed" in beside, "lines that the search left out stand around it"
    assert tab.script("!!document.querySelector('#beside .plot .bars.problem[d^=M]')")
    assert tab.focused() == "Close"
    tab.press("Escape")
    assert not tab.script("!!document.querySelector('#beside')")
    assert tab.script(f"document.activeElement === {cite}")
    tab.press("Enter")
    tab.until("!!document.querySelector('#beside')")
    tab.script("history.back()")
    tab.until("!document.querySelector('#beside')")
    assert tab.script("location.pathname") == conversation, (
        "the way back of a phone closes it, and leaves nothing"
    )


def test_an_object_opens_as_yaml_at_the_field(visit: Visit, conversation: str) -> None:
    tab = visit(conversation)
    tab.script("[...document.querySelectorAll('details')].forEach(each => each.open = true)")
    tab.script(
        "[...document.querySelectorAll('li')].find(each => each.innerText.startsWith('The memory limit of')).querySelector('.cite').click()"
    )
    assert tab.until("document.querySelector('#beside mark')?.innerText").strip() == "memory: 128Mi"
    assert "limits:" in tab.script(
        "document.querySelector('#beside mark').previousSibling.previousSibling.innerText"
    )


def test_a_question_is_sent_again_after_a_broken_connection_unless_it_is_stopped(visit: Visit) -> None:
    tab = visit()
    is_waiting = "document.body.innerText.includes('Reconnecting')"
    tab.send("Network.setBlockedURLs", urls=["*/api/v1/ask*"])
    ask(tab, WHY)
    tab.until(is_waiting)
    tab.script("document.querySelector('.composer button').click()")
    tab.until("document.body.innerText.includes('Stopped. Nothing more is read')")
    assert tab.until("document.querySelector('#question').value") == WHY
    tab.script("document.querySelector('#question').value = ''")
    ask(tab, "how many pods are in ml-platform?")
    tab.until(is_waiting)
    tab.send("Network.setBlockedURLs", urls=[])
    tab.until(ANSWERED)
    stored_conversation = visit(tab.script("location.pathname"))
    assert stored_conversation.script("document.querySelectorAll('.turn').length") == 1


def test_the_page_returns_to_its_running_question(visit: Visit) -> None:
    tab = visit()
    ask(tab, WHY)
    tab.until("!!document.querySelector('.steps li') && (window.stop(), true)")
    tab.until("document.body.innerText.includes('Reconnecting')")
    tab.until(ANSWERED)
    stored_conversation = visit(tab.script("location.pathname"))
    assert stored_conversation.script("document.querySelectorAll('.turn').length") == 1


def test_a_message_during_a_run_stops_it_or_joins_its_question(visit: Visit) -> None:
    tab = visit()
    send_each = """.forEach(text => {
        const field = document.querySelector('#question');
        field.value = text;
        field.form.requestSubmit();
    })"""
    tab.script(f"['what is broken?', 'no wait, stop']{send_each}")
    tab.until("document.body.innerText.includes('Stopped. Nothing more is read')")
    tab.until("!document.querySelector('.asking')")
    tab.script(f"['how many pods', 'in ml-platform?']{send_each}")
    tab.until(ANSWERED)
    question = tab.script("document.querySelector('#newest :is(h1, h2)').innerText")
    assert " ".join(question.split()) == "how many pods in ml-platform?"


def test_everything_works_without_a_script(visit: Visit) -> None:
    tab = visit(scripts=False)
    assert "Current problems" in tab.text()
    tab.tab_to("Your question")
    tab.type(WHY)
    tab.tab_to("Ask")
    loads = tab.loads
    tab.press("Enter")
    tab.browser.wait(lambda: tab.loads >= loads + 2)  # the page that grew, then the conversation
    assert "/conversations/" in tab.script("location.pathname")
    assert "since 02:49 UTC (22 minutes ago)" in tab.text()
    tab.tab_to(tab.script("document.querySelector('.brief .cite').innerText"))
    tab.submit()
    assert "memory" in tab.script("document.querySelector('mark').innerText")
    tab.tab_to("Back to the answer")
    tab.submit()
    tab.tab_to("See the whole incident", most=80)
    tab.submit()
    assert "How it came about" in tab.text()


def test_times_are_told_in_the_readers_zone_with_utc_beside(visit: Visit, conversation: str) -> None:
    assert "since 08:19 your time, 02:49 UTC (22 minutes ago)" in visit(conversation).text()


def test_the_incident_shows_how_it_came_about_and_what_it_was_not(visit: Visit, conversation: str) -> None:
    tab = visit(conversation)
    tab.open(tab.script("[...document.links].find(each => each.innerText == 'See the whole incident').href"))
    chain = tab.script("[...document.querySelectorAll('.chain .title')].map(each => each.textContent)")
    assert chain[0] == "Deployment feature-store" and any("checkout-api" in title for title in chain[1:])
    assert {"Timeline", "What changed", "Ruled out"} <= {
        *tab.script("[...document.querySelectorAll('h2')].map(each => each.innerText)")
    }


def test_words_from_logs_stay_words(visit: Visit, conversation: str) -> None:
    tab = visit(conversation)
    tab.script("[...document.querySelectorAll('details')].forEach(each => each.open = true)")
    assert "<img src=x onerror=document.title=1><script>" in tab.text()
    cite = "[...document.querySelectorAll('li')].find(each => each.innerText.includes('onerror')).querySelector('.cite')"
    tab.script(f"{cite}.click()")
    assert "<script>document.title=2</script>" in tab.until(
        "document.querySelector('#beside mark')?.innerText"
    )
    count = "document.images.length + document.querySelectorAll('script:not([src=\"/attachments.js\"])').length + document.querySelectorAll('a[href*=evil]').length"
    assert tab.script(count) == 1, "our own script"
    assert WHY in tab.script("document.title")


@pytest.mark.parametrize(("width", "dark"), WIDTHS_AND_THEMES)
@pytest.mark.matrix
def test_axe_has_nothing_against_any_page(visit: Visit, conversation: str, width: int, dark: bool) -> None:
    pages = [visit(width=width, dark=dark), visit(conversation, width=width, dark=dark)]
    answer = pages[1]
    for link in ('a[href$="/incident"]', ".brief .cite"):
        path = answer.script(f"(e => e.pathname + e.search)(document.querySelector('{link}'))")
        pages.append(visit(path, width=width, dark=dark))
    answer.script("[...document.querySelectorAll('details')].forEach(each => each.open = true)")
    for page in pages:
        assert violations(page) == []
        assert not page.script("document.documentElement.scrollWidth > innerWidth")
    answer.script("document.querySelector('.brief .cite').click()")
    answer.until("!!document.querySelector('#beside mark')")
    assert violations(answer) == []
