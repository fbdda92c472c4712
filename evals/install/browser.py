"""What people do in Chromium: sign in, ask, approve."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from evals.install.lab import of_tests, until
from evals.lab.scenarios import LabError

type Tab = Any
type Browser = Any
"""The classes of tests/support/browser/chromium.py."""
_MOST_FORMS = 4


@contextmanager
def chromium(*arguments: str) -> Iterator[Browser]:
    """Run Chromium without a window."""
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder,
        of_tests("support.browser.chromium").running(Path(folder), *arguments) as browser,
    ):
        yield browser


def paste_token(tab: Tab, url: str, token: str) -> None:
    """Open the chat, and sign in with a token."""
    tab.open(url)
    _fill(tab, "input[type=password]", token)
    tab.submit()


def sign_in(tab: Tab, name: str) -> None:
    """Fill in the identity provider's forms until it sends the browser back."""
    for _ in range(_MOST_FORMS):
        if not tab.script("location.hostname").startswith("id."):
            return
        if tab.script("!!document.querySelector('[name=login]')"):
            _fill(tab, "[name=login]", name)
            _fill(tab, "[name=password]", "any")
        tab.script("document.querySelector('button[type=submit]').focus()")
        tab.submit()
    raise LabError(f"the provider does not let {name} through: {tab.text()[:600]}")


def ask(tab: Tab, question: str) -> str:
    """Type a question, and return the brief of its answer."""
    briefs = "document.querySelectorAll('.brief').length"
    before = tab.script(briefs)
    _fill(tab, "#question", question)
    tab.press("Enter")
    until("the answer", lambda: tab.script(f"{briefs} > {before} && !document.querySelector('.asking')"))
    without_marks = "(e => (e.querySelectorAll('.cite').forEach(c => c.remove()), e.textContent))"
    return " ".join(
        tab.script(f"{without_marks}(document.querySelector('#newest .brief').cloneNode(true))").split()
    )


def confirm_offer(tab: Tab, url: str, name: str = "") -> None:
    """Press the button on the page that a Review button in Slack links to. `name` signs in if that is needed."""
    tab.open(url)
    sign_in(tab, name)
    tab.script("document.querySelector('.offers button').focus()")
    tab.submit()


def open_change(tab: Tab, url: str, name: str) -> None:
    """Open a change's page with a login that is fresh enough to decide."""
    tab.open(url)
    sign_in(tab, name)
    if again := tab.script("document.querySelector('.decide a[href*=fresh]')?.href"):
        tab.open(again)
        sign_in(tab, name)


def approve(tab: Tab) -> bool:
    """Approve the open change; False when the page offers this person no button."""
    if not tab.script("!!document.querySelector('button[value=approve]:enabled')"):
        return False
    _fill(tab, "#reason", "I read the dry run")
    tab.script("document.querySelector('button[value=approve]').focus()")
    tab.submit()
    return True


def _fill(tab: Tab, selector: str, text: str) -> None:
    if not tab.script(f"(e => !!e && (e.focus(), e.select(), true))(document.querySelector({selector!r}))"):
        raise LabError(f"{tab.script('location.href')} has no {selector}: {tab.text()[:600]}")
    tab.type(text)
