"""Health, audit and knowledge in a real Chromium, as who runs the service sees them."""

from __future__ import annotations

from typing import Any

import pytest

from tests.support.browser.axe import WIDTHS_AND_THEMES, violations

Visit = Any
PAGES = ("/health", "/audit", "/knowledge")


def test_health_says_what_the_doctor_says_the_worst_first(visit: Visit) -> None:
    said = visit("/health").text()
    assert "replay answers" in said and "the chain is intact" in said
    assert said.index("warning\n") < said.index("works\n"), "what needs somebody stands before what works"
    assert "Looking…" not in said


def test_the_record_says_who_looked_and_asked_and_is_verified_by_keyboard(
    visit: Visit, conversation: str
) -> None:
    tab = visit("/audit", scripts=False)
    said = tab.text()
    assert "local:tester made" in said and "question: why does checkout-api fail?" in said
    assert "UTC" in said and "your time" not in said
    tab.tab_to("Verify the whole audit log")
    tab.submit()
    assert "The audit log is intact:" in tab.text()
    assert "local:tester read the audit log" in tab.text(), "looking at it is on record"
    summary = next(each for each in tab.text().splitlines() if each.startswith("local:tester made"))
    tab.tab_to(summary)
    tab.press("Enter")
    assert "List Kubernetes objects: kind=namespaces" in tab.text()


def test_the_audit_log_is_filtered_by_day_and_person(visit, conversation):
    tab = visit("/audit?from=2020-01-01&person=local:tester&q=why+checkout")
    assert tab.script(f"!!document.querySelector('a[href=\"{conversation}\"]')")
    assert "No records match to 2020-01-01" in visit("/audit?to=2020-01-01").text()


def test_knowledge_says_what_is_indexed_what_is_old_and_what_no_page_answered(
    visit: Visit, conversation: str
) -> None:
    said = visit("/knowledge").text()
    for words in ("Runbooks that come with Interlock", "sections", "Pages that are out of date"):
        assert words in said, words
    assert "Your questions that no page answered" in said


@pytest.mark.matrix  # reversed, so that the sample differs from that of the chat's pages
@pytest.mark.parametrize(("width", "dark"), WIDTHS_AND_THEMES[::-1])
def test_axe_has_nothing_against_them(visit: Visit, conversation: str, width: int, dark: bool) -> None:
    for path in PAGES:
        tab = visit(path, width=width, dark=dark)
        tab.script("[...document.querySelectorAll('details')].forEach(each => each.open = true)")
        assert violations(tab) == []
        assert not tab.script("document.documentElement.scrollWidth > innerWidth")
        assert tab.script(
            "[...document.querySelectorAll('nav a')].every(e => e.getBoundingClientRect().right <= innerWidth)"
        )
