"""The pages without a browser: headers, forms that were not ours, reading without effect, words on every failure."""

from __future__ import annotations

import base64
import hashlib
import re
import time
from collections.abc import Iterator
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import httpx
import pytest

pytestmark = pytest.mark.system

FORM = {"content-type": "application/x-www-form-urlencoded"}


@pytest.fixture
def bo(pages_service: Any) -> Iterator[httpx.Client]:
    with httpx.Client(base_url=pages_service.url, trust_env=False, timeout=60) as client:
        yield signed_in(client, pages_service, "bo")


def signed_in(client: httpx.Client, pages_service: Any, name: str, **claims: Any) -> httpx.Client:
    pages_service.signs_in_as(name, **claims)
    query = dict(
        parse_qsl(urlsplit(client.get("/login", params={"fresh": "true"}).headers["location"]).query)
    )
    client.get(
        "/login/callback", params={"state": query["state"], "code": pages_service.provider.authorize(query)}
    )
    return client


def field(text: str, name: str) -> str:
    return text.split(f'name="{name}" value="', 1)[1].split('"', 1)[0]


def fields(client: httpx.Client, change: Any, **more: str) -> dict[str, str]:
    text = client.get(f"/changes/{change.id}").text
    read = {name: field(text, name) for name in ("csrf", "digest")}
    return {**read, "verdict": "approve", "reason": "x", **more}


def test_the_policy_of_the_page_allows_its_own_style_forms_and_script_and_nothing_else(
    pages_service: Any, bo: httpx.Client
) -> None:
    for path in ("/changes", f"/changes/{pages_service.asked().id}", "/changes/chg-000000000000"):
        answer = bo.get(path)
        rules = dict(
            part.strip().split(" ", 1) for part in answer.headers["content-security-policy"].split(";")
        )
        assert rules.pop("style-src").startswith("'sha256-")
        scripts = re.findall("<script>(.*?)</script>", answer.text, re.S)
        digests = [base64.b64encode(hashlib.sha256(each.encode()).digest()).decode() for each in scripts]
        assert rules.pop("script-src", "") == " ".join(f"'sha256-{each}'" for each in digests)
        assert len(scripts) == 1
        assert not re.search(r"submit|XMLHttp|method|location|import\(", "".join(scripts)), "it only reads"
        assert rules == {
            "default-src": "'none'",
            "connect-src": "'self'",
            "form-action": "'self'",
            "frame-ancestors": "'none'",
            "base-uri": "'none'",
        }
        assert answer.headers["x-frame-options"] == "DENY" and answer.headers["cache-control"] == "no-store"
        assert (
            answer.text.count("<script") == len(scripts)
            and "javascript:" not in answer.text
            and " on" + "click" not in answer.text
        )


def test_who_is_not_signed_in_is_sent_to_sign_in_and_back(pages_service: Any) -> None:
    with httpx.Client(base_url=pages_service.url, trust_env=False) as client:
        answer = client.get(f"/changes/{pages_service.asked().id}")
    assert answer.status_code == 303
    assert answer.headers["location"].startswith("/login?back=/changes/chg-")


def test_looking_decides_nothing(pages_service: Any, bo: httpx.Client) -> None:
    change = pages_service.asked()
    for path in ("decisions", "revoke", "settle"):
        where = f"/changes/{change.id}/{path}"
        assert bo.get(where, params=fields(bo, change)).status_code == 405
    assert pages_service.runtime.approvals.change_client.get_redacted_change(change.id).decisions == ()


@pytest.mark.parametrize("origin", ["null", "https://evil.example.com", "http://localhost"])
def test_a_form_of_another_origin_reaches_nothing(pages_service: Any, bo: httpx.Client, origin: str) -> None:
    change = pages_service.asked()
    answer = bo.post(f"/changes/{change.id}/decisions", data=fields(bo, change), headers={"origin": origin})
    assert answer.status_code == 403
    assert pages_service.runtime.approvals.change_client.get_redacted_change(change.id).decisions == ()


@pytest.mark.parametrize(
    ("more", "said"),
    [
        ({"csrf": "0" * 64}, "Load the page again"),
        ({"csrf": ""}, "Load the page again"),
        ({"digest": "0" * 64}, "Load the page again"),
        ({"verdict": "maybe"}, "one of the two buttons"),
        ({"reason": "  "}, "Say why"),
    ],
)
def test_a_form_that_is_not_whole_decides_nothing_and_says_why(
    pages_service: Any, bo: httpx.Client, more: dict[str, str], said: str
) -> None:
    change = pages_service.asked()
    answer = bo.post(f"/changes/{change.id}/decisions", data=fields(bo, change, **more))
    assert answer.status_code in (400, 403) and said in answer.text and 'role="alert"' in answer.text
    assert pages_service.runtime.approvals.change_client.get_redacted_change(change.id).decisions == ()


def test_the_form_of_one_change_decides_no_other(pages_service: Any, bo: httpx.Client) -> None:
    one, other = pages_service.asked(), pages_service.asked(annotations={"note": "another"})
    answer = bo.post(f"/changes/{other.id}/decisions", data=fields(bo, one))
    assert answer.status_code == 403
    mixed = bo.post(f"/changes/{other.id}/decisions", data={**fields(bo, one), "digest": other.digest})
    assert mixed.status_code == 403
    assert pages_service.runtime.approvals.change_client.get_redacted_change(other.id).decisions == ()


def test_a_form_loaded_before_a_fresh_login_is_void(pages_service: Any, bo: httpx.Client) -> None:
    change = pages_service.asked(annotations={"note": "fresh login"})
    old = fields(bo, change)
    signed_in(bo, pages_service, "bo")
    assert bo.post(f"/changes/{change.id}/decisions", data=old).status_code == 403
    assert bo.post(f"/changes/{change.id}/decisions", data=fields(bo, change)).status_code == 303


def test_json_and_multipart_are_no_forms(pages_service: Any, bo: httpx.Client) -> None:
    change = pages_service.asked()
    where, said = f"/changes/{change.id}/decisions", fields(bo, change)
    assert bo.post(where, json=said).status_code == 403
    assert bo.post(where, files={name: (None, value) for name, value in said.items()}).status_code == 403
    assert bo.post(where, content=b"\xff\xfe=1&" * 3, headers=FORM).status_code == 403
    assert bo.post(where, content=b"&".join(b"a%d=1" % n for n in range(40)), headers=FORM).status_code == 403


def test_a_bearer_token_reads_the_page_and_is_offered_no_form(pages_service: Any) -> None:
    change = pages_service.asked()
    token = pages_service.provider.token(sub="bo", auth_time=int(time.time()))
    with httpx.Client(
        base_url=pages_service.url, trust_env=False, headers={"authorization": f"Bearer {token}"}
    ) as client:
        text = client.get(f"/changes/{change.id}").text
        assert "<form" not in text and "Sign in to decide" in text
        said = {"csrf": "", "digest": change.digest, "verdict": "approve", "reason": "x"}
        assert client.post(f"/changes/{change.id}/decisions", data=said).status_code == 403


def test_what_is_not_there_is_a_page_too(pages_service: Any, bo: httpx.Client) -> None:
    for name in ("chg-000000000000", "...", "<b>"):
        answer = bo.get(f"/changes/{name}")
        assert answer.status_code == 404 and "<b>" not in answer.text


def test_who_asked_takes_it_back_on_the_page_and_others_are_not_offered_to(
    pages_service: Any, bo: httpx.Client
) -> None:
    change = pages_service.asked()
    assert "Cancel the change" not in bo.get(f"/changes/{change.id}").text
    with httpx.Client(base_url=pages_service.url, trust_env=False, timeout=60) as client:
        signed_in(client, pages_service, "ana")
        text = client.get(f"/changes/{change.id}").text
        assert "Cancel the change" in text
        said = {"csrf": field(text, "csrf"), "reason": "mended"}
        assert client.post(f"/changes/{change.id}/revoke", data={**said, "csrf": ""}).status_code == 403
        assert client.post(f"/changes/{change.id}/revoke", data=said).status_code == 303
        assert "<strong>Cancelled" in client.get(f"/changes/{change.id}").text


def test_who_asked_is_refused_even_with_a_form_they_made_themselves(pages_service: Any) -> None:
    change = pages_service.asked()
    with httpx.Client(base_url=pages_service.url, trust_env=False, timeout=60) as client:
        signed_in(client, pages_service, "ana")
        text = client.get(f"/changes/{change.id}").text
        assert 'value="approve"' not in text
        said = {"csrf": field(text, "csrf"), "digest": change.digest, "verdict": "approve", "reason": "x"}
        answer = client.post(f"/changes/{change.id}/decisions", data=said)
    assert answer.status_code == 403 and "own-request" in answer.text


def test_signing_in_again_is_offered_only_where_it_would_help(pages_service: Any) -> None:
    change, old = pages_service.asked(), int(time.time()) - 10 * 3600
    where = f"/changes/{change.id}"
    for name, claims, offered in (
        ("bo", {"auth_time": old}, True),
        ("dee", {}, False),
        ("dee", {"auth_time": old}, False),
    ):
        with httpx.Client(base_url=pages_service.url, trust_env=False, timeout=60) as client:
            signed_in(client, pages_service, name, **claims)
            text = client.get(where).text
            assert "You cannot approve this now" in text and 'value="approve"' not in text
            assert ("Sign in again" in text) is offered, (name, claims)
            csrf = client.get(f"/api/v1{where}").headers["x-csrf-token"]
            said = {"csrf": csrf, "digest": change.digest, "verdict": "approve", "reason": "my words"}
            answer = client.post(f"{where}/decisions", data=said)
            assert "my words</textarea>" in answer.text
            assert answer.status_code in (401, 403)
            assert ("Sign in again" in answer.text) is offered, (name, claims)


def test_who_decided_already_is_not_sent_to_sign_in(pages_service: Any, bo: httpx.Client) -> None:
    change = pages_service.asked()
    assert bo.post(f"/changes/{change.id}/decisions", data=fields(bo, change)).status_code == 303
    text = bo.get(f"/changes/{change.id}").text
    assert "You have approved this." in text and "1 of 2 given" in text and "Sign in again" not in text


def test_a_halt_is_said_above_the_list(pages_service: Any, bo: httpx.Client) -> None:
    workflow = pages_service.runtime.approvals.workflow
    workflow.halt_all_changes(pages_service.runtime.principal, "odd <requests>")
    try:
        assert "Changes are halted: odd &lt;requests&gt;" in bo.get("/changes").text
    finally:
        from datetime import UTC, datetime

        from interlock.approvals.gate.decisions import Approver
        from interlock.core.identity import Principal
        from interlock.core.identity.people import ResolvedPrincipal

        who = ResolvedPrincipal(Principal("person:bo"), True, "oidc:bo")
        workflow.lift_halt(Approver(who, datetime.now(UTC), "", "web"), "fine")


@pytest.mark.parametrize("path", ["/health", "/audit", "/audit?verify=true"])
def test_health_and_record_are_shown_to_who_runs_the_service_alone(
    pages_service: Any, bo: httpx.Client, path: str
) -> None:
    answer = bo.get(path)
    assert answer.status_code == 403 and "the person who runs this service" in answer.text
    assert "sqlite" not in answer.text and "person:ana" not in answer.text
    token = pages_service.provider.token(sub="ana", auth_time=int(time.time()))
    refused = httpx.get(
        pages_service.url + path, headers={"authorization": f"Bearer {token}"}, trust_env=False, timeout=60
    )
    assert refused.status_code == 403


@pytest.mark.parametrize("path", ["/health", "/audit", "/knowledge"])
def test_pages_of_the_service_show_nothing_without_a_sign_in(pages_service: Any, path: str) -> None:
    for headers in ({}, {"authorization": "Bearer ilk_unknown"}):
        answer = httpx.get(pages_service.url + path, headers=headers, trust_env=False)
        assert answer.status_code == 303 and answer.headers["location"] == f"/login?back={path}"
        assert answer.text == ""


def test_who_signed_in_sees_the_knowledge_that_the_policy_lets_them_see(bo: httpx.Client) -> None:
    text = bo.get("/knowledge").text
    assert "Runbooks that come with Interlock" in text and "You asked nothing yet" in text


@pytest.mark.parametrize(("path", "max_age"), [("/changes/chg-0123456789ab", "120"), ("/", "31536000")])
def test_the_first_login_asks_for_the_time_of_authentication(
    pages_service: Any, path: str, max_age: str
) -> None:
    location = httpx.get(f"{pages_service.url}/login", params={"back": path}, trust_env=False).headers[
        "location"
    ]
    assert httpx.URL(location).params["max_age"] == max_age and "prompt" not in httpx.URL(location).params
