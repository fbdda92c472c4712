"""A browser gets no JSON, no person's id and no dead end from any page route of either service, in any state."""

import random
import re
import tempfile
from collections import Counter
from html import unescape
from pathlib import Path

import httpx
import pytest

from tests.agent.incidents.conftest import alert, webhook
from tests.support.browser.split import BROWSER_HEADERS, serve_split
from tests.support.database.postgres import running

pytestmark = pytest.mark.system

BAD_VALUES = ("", "x", "-1", "9" * 30, "2026-13-45", "ä <b>", "y" * 300)
QUERY_FIELDS = ("q", "before", "from", "to", "state", "person", "verify", "statement", "format", "fresh")
FORM_FIELDS = ("csrf", "digest", "verdict", "reason", "until", "rating", "offer", "text", "applied")
# A name may be followed by its id in brackets, where somebody decides by who it is.
RAW_ID_PATTERN = re.compile(r".{0,40}(?<!\()oidc:\w+")


@pytest.fixture(scope="module")
def database(postgres):
    """A server that this module may stop. `postgres` skips the tests where there is none."""
    with tempfile.TemporaryDirectory(prefix="interlock-pg-") as folder, running(Path(folder)) as server:
        yield server


@pytest.fixture(scope="module")
def split(tmp_path_factory, database):
    with serve_split(tmp_path_factory.mktemp("split"), store={"url": database.url()}) as installation:
        yield installation


@pytest.fixture(scope="module")
def people(split):
    clients = {name: split.sign_in(name) for name in ("ana", "cy", "audrey", "bo", "eve")}
    yield clients
    for client in clients.values():
        client.close()


@pytest.fixture(scope="module")
def subjects(split, people):
    """The ids of Bo's change and conversation, and of an incident, by the first part of their paths."""
    change = split.request_change("bo")
    people["bo"].post(f"{split.chat_url}/ask", data={"question": "hello", "conversation": "talk"})
    firing = alert("WebDown", labels={"namespace": "shop"})
    token = split.provider.token(
        sub="alertmanager", name="Alert Manager", email="am@example.com", groups=["sre"]
    )
    reply = httpx.post(
        f"{split.chat_url}/api/v1/alerts", json=webhook(firing), headers={"authorization": f"Bearer {token}"}
    )
    return {"changes": change.id, "conversations": "talk", "incidents": reply.json()["incidents"][0]}


def list_page_routes(app):
    """Return the method and path of each route that is no part of an interface for programs."""
    while not hasattr(app, "routes"):
        app = getattr(app, "app", None) or app._app
    routes = set()
    for route in app.routes:
        if hasattr(route, "original_router"):
            routes |= list_page_routes(route.original_router)
        elif not re.match(r"/(api/|mcp|\.well-known/|healthz|readyz|metrics|logout)", route.path):
            routes |= {(method, route.path) for method in route.methods - {"HEAD"}}
    return routes


def list_requests(split, subjects, *, signs_out=False):
    requests = []
    for url, app in split.apps.items():
        for method, path in sorted(list_page_routes(app) | {("GET", "/"), ("GET", "/nothing/here")}):
            subject = subjects.get(path.split("/")[1], "unknown")
            filled_path = re.sub(r"{\w+}", "1", re.sub(r"{\w+}", subject, path, count=1))
            if signs_out or path != "/sign-out":
                requests.append((method, url + filled_path))
    assert len(requests) > 40
    return requests


def find_faults(response):
    content_type = response.headers.get("content-type", "")
    if response.is_redirect or (
        response.is_success and "attachment" in response.headers.get("content-disposition", "")
    ):
        return []
    if "html" not in content_type:
        return (
            [] if response.is_success and "json" not in content_type else [f"no page: {response.text[:80]}"]
        )
    markup = re.sub(r"<(style|script)>.*?</\1>", "", response.text, flags=re.DOTALL)
    faults = [
        f"raw id: {text}" for text in set(RAW_ID_PATTERN.findall(unescape(re.sub(r"<[^>]*>", "", markup))))
    ]
    content = markup.partition("<main")[2]
    has_failed = response.is_error or 'role="alert"' in content
    if has_failed and not re.search(r"<a [^>]*href=|<form ", content):
        faults.append("dead end")
    if response.status_code == 500:
        faults.append("failed inside")
    return faults


def check_requests(client, requests, build_options=lambda method: {}):
    """Return how often each status came."""
    faults, statuses = [], Counter()
    for method, url in requests:
        response = client.request(method, url, **build_options(method))
        statuses[response.status_code] += 1
        faults += [
            f"{method} {response.url} {response.status_code}: {fault}" for fault in find_faults(response)
        ]
    assert not faults, "\n".join(faults)
    return statuses


@pytest.mark.parametrize("cookies", [{}, {"interlock_session": "ended"}], ids=["signed out", "session ended"])
def test_somebody_without_a_session_is_led_to_the_sign_in(split, subjects, cookies):
    with httpx.Client(headers=BROWSER_HEADERS, cookies=cookies, trust_env=False) as client:
        statuses = check_requests(client, list_requests(split, subjects, signs_out=True))
    assert statuses[303] > 10 and statuses[401] > 10


@pytest.mark.parametrize("name", ["ana", "audrey", "bo", "eve"])
def test_people_with_and_without_rights_get_pages(split, subjects, people, name):
    statuses = check_requests(people[name], list_requests(split, subjects))
    assert statuses[200] and statuses[403]


def test_an_unknown_id_gives_a_page(split, people):
    assert check_requests(people["ana"], list_requests(split, {}))[404] > 10


@pytest.mark.parametrize(("seed", "name"), [(1, "bo"), (2, "audrey"), (3, "ana")])
def test_a_bad_form_or_query_gives_a_page(split, subjects, people, seed, name):
    chance = random.Random(seed)

    def build_bad_fields(method):
        option, fields = ("params", QUERY_FIELDS) if method == "GET" else ("data", FORM_FIELDS)
        return {option: {field: chance.choice(BAD_VALUES) for field in chance.sample(fields, 4)}}

    assert check_requests(people[name], list_requests(split, subjects), build_bad_fields)[400]


def test_a_wrong_method_or_origin_or_an_oversized_form_gives_a_page(split, subjects, people):
    requests = list_requests(split, subjects)
    swapped = [("POST" if method == "GET" else "GET", url) for method, url in requests]
    assert check_requests(people["ana"], swapped)[405] > 10
    post = [request for request in requests if request[0] == "POST"][:1]
    assert check_requests(people["ana"], post, lambda _: {"headers": {"origin": "null"}})[403]
    assert check_requests(people["ana"], post, lambda _: {"data": {"reason": "x" * 9_000_000}})[413]


def test_a_form_of_a_change_that_has_ended_meanwhile_gives_a_page(split, people):
    change = split.request_change("bo", annotations={"note": "conflict"})
    url = f"{split.approvals_url}/changes/{change.id}"
    forms = {}
    for name in ("ana", "cy"):
        csrf = re.search(r'name="csrf" value="(\w+)"', people[name].get(url).text)[1]
        forms[name] = {"csrf": csrf, "digest": change.digest, "reason": "read it", "verdict": "deny"}
    assert people["ana"].post(f"{url}/decisions", data=forms["ana"]).is_redirect
    posts = [request for request in list_requests(split, {"changes": change.id}) if change.id in request[1]]
    assert check_requests(people["cy"], posts, lambda _: {"data": forms["cy"]})[409]


def test_a_provider_that_refuses_or_fails_leads_back_to_where_the_person_was(split):
    for url in split.apps:
        with httpx.Client(headers=BROWSER_HEADERS, trust_env=False) as client:
            for outcome in ({"error": "access_denied"}, {"code": "unknown"}):
                login_url = client.get(f"{url}/changes?q=web").headers["location"]
                state = httpx.URL(client.get(url + login_url).headers["location"]).params["state"]
                response = client.get(f"{url}/login/callback", params={"state": state, **outcome})
                assert find_faults(response) == []
                assert f'href="{login_url}"' in response.text and "q%3Dweb" in login_url


def test_every_route_gives_a_page_while_the_database_is_down(split, subjects, people, database, browser):
    split.choose_person("audrey")
    tab = browser.tab()
    tab.open(f"{split.chat_url}/knowledge")
    requests = list_requests(split, subjects)
    database.kill()
    try:
        assert check_requests(people["audrey"], requests)[503] > 40
        tab.open(f"{split.chat_url}/health")
        for words in ("These parts do not work: database", "check that the server runs", "identity provider"):
            assert words in tab.text()
    finally:
        database.start()
