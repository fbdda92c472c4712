"""Signing in to both services at oidc-provider, in Chromium, on a phone outside UTC."""

import pytest

from tests.support.browser.demo_story import focus_control
from tests.support.browser.real_provider import fill_login_forms, serve_split_with_real_provider

pytestmark = pytest.mark.prove


def test_an_approver_returns_to_the_link_and_to_the_typed_reason(browser, tmp_path):
    with serve_split_with_real_provider(tmp_path) as split:
        requester_tab = browser.tab()
        requester_tab.open(f"{split.chat_url}/changes")
        fill_login_forms(requester_tab, "ana")
        change = split.request_change("ana")
        assert change.state == "PROPOSED", change.note
        url = f"{split.approvals_url}/changes/{change.id}"
        tab = browser.tab()
        tab.send(
            "Emulation.setDeviceMetricsOverride", width=390, height=844, deviceScaleFactor=1, mobile=True
        )
        tab.send("Emulation.setTimezoneOverride", timezoneId="America/Los_Angeles")
        tab.open(url)
        focus_control(tab, "[ Cancel ]")
        tab.submit()
        assert "did not sign you in" in tab.text()
        focus_control(tab, "Sign in and continue")
        tab.submit()
        chat_tab = browser.tab(beside=tab)
        chat_tab.open(f"{split.chat_url}/changes?q=web")
        tab.send("Page.bringToFront")
        fill_login_forms(tab, "sre-cy")
        assert tab.script("location.href") == url and "signed in as sre-cy" in tab.text()
        chat_tab.open(f"{split.chat_url}/changes?q=web")
        fill_login_forms(chat_tab, "sre-cy")
        assert chat_tab.script("location.search") == "?q=web"

        tab.script("document.querySelector('#reason').focus()")
        tab.type("I read the dry run")
        focus_control(chat_tab, "Sign out")
        chat_tab.submit()
        tab.send("Page.bringToFront")
        focus_control(tab, "Approve")
        tab.submit()
        focus_control(tab, "Sign in and continue")
        tab.submit()
        fill_login_forms(tab, "sre-cy")
        assert tab.script("document.querySelector('#reason').value") == "I read the dry run"
        focus_control(tab, "Approve")
        tab.submit()
        [decision] = split.approvals.change_client.get_redacted_change(change.id).decisions
        assert (decision.principal, decision.verdict) == ("oidc:sre-cy", "approve")
