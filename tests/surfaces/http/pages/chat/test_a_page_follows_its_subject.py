"""A followed page ends up equal to a fresh load of it, on either replica, and keeps what its reader was doing."""

import json
import threading
from contextlib import ExitStack
from types import SimpleNamespace

import httpx
import pytest

from interlock.agent.answers.answer import build_plain_answer
from interlock.agent.answers.turns import Turn
from interlock.core.identity import Principal
from tests.fakes import openai_server
from tests.fakes.openai_server import Reply, ToolCall
from tests.support.browser.following import assert_equal_to_fresh_load, wait_for_text
from tests.support.browser.served import serving
from tests.support.browser.split import serve_split

SUM_QUERY = "SELECT (SELECT sum(cost) FROM file('1/costs.csv')) + (SELECT sum(cost) FROM file('2/costs.csv'))"
IS_IDLE = "!document.querySelector('.asking')"
RANDOM_MERGES = """seed => {
  const draw = count => (seed = seed * 48271 % 2147483647) % count, pick = (...options) => options[draw(options.length)];
  const buildMarkup = depth => Array.from({ length: draw(5) }, () => {
    const tag = pick("div", "section", "b"), attribute = pick("", "class=a", "title=b", "title=c", "id=d");
    return depth && draw(3) ? `<${tag} ${attribute}>${buildMarkup(depth - 1)}</${tag}>` : pick("x", "y", "<hr>");
  }).join("");
  let served = document.createElement("div");
  const shown = linkNodes(served, served.cloneNode(true));
  for (let round = 0; round < 300; round++) {
    const fresh = buildElement("div", { innerHTML: buildMarkup(3) });
    mergeNode(served, served = fresh);
    if (!shown.isEqualNode(fresh)) return [shown.innerHTML, fresh.innerHTML];
  }
}"""


@pytest.fixture(scope="module")
def replicas(tmp_path_factory):
    """Two services on one database. Their model holds a question with "slowly" until `may_answer` is set."""
    folder, may_answer = tmp_path_factory.mktemp("replicas"), threading.Event()

    def answer_request(request):
        last_message = json.dumps(request["messages"][-1])
        if not request.get("tools"):
            return Reply("1 holds")
        if request["messages"][-1]["role"] == "tool":
            return Reply("Note: both files count" if "4321" in last_message else "Note: no sum")
        if "I meant prod" in last_message:
            return Reply(calls=(ToolCall.of("sql_query", query=SUM_QUERY),))
        if "slowly" in last_message:
            assert may_answer.wait(60)
        return Reply("Note: here is the answer")

    with ExitStack() as stack:
        model = stack.enter_context(openai_server.serving(answer_request))
        sections = {
            "agent": {"model": "openai:t", "base_url": model.url},
            "knowledge": {"embedder": {"provider": "none"}},
        }
        (first_url, runtime), (second_url, _) = (
            stack.enter_context(serving(folder, sections, questions_per_minute=1000)) for _ in range(2)
        )
        stack.callback(may_answer.set)
        yield SimpleNamespace(
            urls=(first_url, second_url), runtime=runtime, model=model, may_answer=may_answer
        )


def type_question(tab, question):
    tab.script("document.querySelector('#question').focus()")
    tab.type(question)


def ask_question(tab, question):
    type_question(tab, question)
    tab.press("Enter")


def press_control(tab, label):
    tab.script(
        f"[...document.querySelectorAll('a, button')].find(each => each.innerText == {label!r}).focus()"
    )
    tab.press("Enter")


def search_list(tab, words):
    tab.script("document.querySelector('#q').select()")
    tab.type(words)
    tab.submit()


def read_field(tab, name="question"):
    return tab.script(f"document.getElementById('{name}').value")


def test_any_sequence_of_merges_ends_in_the_last_page(browser, replicas):
    tab = browser.tab()
    tab.open(f"{replicas.urls[0]}/conversations")
    for seed in (1, 2, 3):
        assert tab.script(f"({RANDOM_MERGES})({seed})") is None


def test_a_running_question_survives_a_reload_on_another_replica_and_a_network_cut(browser, replicas):
    tab = browser.tab()
    tab.open(replicas.urls[0])
    for number, url in enumerate(reversed(replicas.urls), start=1):
        replicas.may_answer.clear()
        ask_question(tab, f"think slowly about part {number}")
        wait_for_text(tab, "asking openai")
        tab.open(url + tab.script("location.pathname"))
        assert f"think slowly about part {number}\n\nBeing answered" in tab.text()
        tab.script("document.querySelectorAll('details').forEach(fold => fold.open = true)")
        fold_count = tab.script("document.querySelectorAll('details').length")
        type_question(tab, "half a thought")
        if number == 1:
            tab.send("Network.setBlockedURLs", urls=["*/conversations/*"])
            wait_for_text(tab, "this page may be out of date")
            tab.send("Network.setBlockedURLs", urls=[])
        replicas.may_answer.set()
        tab.until("!document.querySelector('[data-pending], #behind')")
        assert_equal_to_fresh_load(tab)
        assert tab.script("document.querySelectorAll('.turn .tools').length") == number
        assert tab.script("document.querySelectorAll('details[open]').length") == fold_count
        assert (tab.focused(), read_field(tab)) == ("Your question", "half a thought")
        press_control(tab, "Skip to the content")
        tab.until("document.activeElement.id == 'main'")
        assert read_field(tab) == "half a thought"
        tab.script("document.querySelector('#question').value = ''")


def test_files_of_one_name_and_their_stopped_question_reach_the_next_question(browser, replicas, tmp_path):
    paths = [tmp_path / folder / "costs.csv" for folder in ("east", "west")]
    for path, cost in zip(paths, (4000, 321), strict=True):
        path.parent.mkdir()
        path.write_text(f"note,cost\nstorage,{cost}\n")
    replicas.may_answer.clear()
    tab = browser.tab()
    tab.open(replicas.urls[0])
    tab.until("!!document.querySelector('[type=file]')")
    picker = tab.send("Runtime.evaluate", expression="document.querySelector('[type=file]')")["result"]
    tab.send("DOM.setFileInputFiles", files=[*map(str, paths)], objectId=picker["objectId"])
    tab.until("document.querySelectorAll('.attached').length == 2")
    ask_question(tab, "add these up slowly for staging")
    wait_for_text(tab, "asking openai")
    assert "Attached: 1/costs.csv, 2/costs.csv" in tab.text()
    press_control(tab, "Stop")
    tab.until(f"!!document.querySelector('.turn.stopped') && {IS_IDLE}")
    replicas.may_answer.set()
    assert_equal_to_fresh_load(tab)
    tab.open(replicas.urls[1] + tab.script("location.pathname"))
    assert "Attached: 1/costs.csv, 2/costs.csv" in tab.text()
    ask_question(tab, "sorry, I meant prod")
    wait_for_text(tab, "both files count")
    tab.until(IS_IDLE)
    requests = (json.dumps(request["messages"]) for request in replicas.model.requests)
    assert "add these up slowly for staging" in next(text for text in requests if "I meant prod" in text)


def test_after_a_reload_a_question_can_be_stopped_and_a_failed_one_says_why(browser, replicas):
    replicas.may_answer.clear()
    tab = browser.tab()
    tab.open(replicas.urls[0])
    ask_question(tab, "think slowly")
    wait_for_text(tab, "asking openai")
    tab.open(replicas.urls[1] + tab.script("location.pathname"))
    press_control(tab, "Stop")
    wait_for_text(tab, "Nothing more is read")
    replicas.may_answer.set()
    assert_equal_to_fresh_load(tab)
    body = {"question": "and there?", "conversation": "cv_failed", "cluster": "nowhere"}
    error = httpx.post(f"{replicas.urls[0]}/api/v1/ask", json=body, trust_env=False).json()["error"]
    tab.open(f"{replicas.urls[1]}/conversations/cv_failed")
    assert f"No answer: {error}" in tab.text()


def test_an_old_conversation_and_an_old_answer_are_found_by_search_and_by_further_pages(browser, replicas):
    url = replicas.urls[0]
    reader = Principal(httpx.get(f"{url}/api/v1/whoami", trust_env=False).json()["principal"])
    answer_json = build_plain_answer("Fine.", "Fine.").model_dump(mode="json")
    for number in range(52):
        replicas.runtime.conversations.add_turn(Turn("cv_long", f"step {number:02}", answer_json), reader)
    for number in range(51):
        replicas.runtime.conversations.add_turn(Turn(f"cv_{number}", f"topic {number}", answer_json), reader)
    replicas.runtime.conversations.add_turn(Turn("cv_bo", "step 17", answer_json), Principal("person:bo"))
    tab = browser.tab()
    tab.open(url)
    press_control(tab, "Search all your conversations")
    wait_for_text(tab, "Older")
    assert "step 00" not in tab.text()
    press_control(tab, "Older")
    wait_for_text(tab, "step 00")
    search_list(tab, "nowhere")
    assert "No conversations match “nowhere”" in tab.text()
    search_list(tab, "STEP 17")
    assert tab.script("[...document.querySelectorAll('.earlier a')].map(link => link.innerText)") == [
        "step 00"
    ]
    tab.open(f"{url}/conversations/cv_long")
    list_questions = "[...document.querySelectorAll('.turn > :is(h1, h2)')].map(title => title.innerText)"
    assert tab.script(list_questions) == [f"step {number:02}" for number in range(2, 52)]
    press_control(tab, "Older")
    wait_for_text(tab, "Newest")
    assert tab.script(list_questions) == ["step 00", "step 01"]
    assert httpx.get(tab.script("document.querySelector('.copy').href"), trust_env=False).is_success
    search_list(tab, "17")
    assert tab.script(list_questions) == ["step 17"]


@pytest.fixture(scope="module")
def split(tmp_path_factory):
    with serve_split(tmp_path_factory.mktemp("split")) as installation:
        yield installation


def test_both_services_follow_a_change_to_its_end_and_keep_a_typed_reason(browser, split):
    split.sign_in("ana").close()
    change = split.request_change("ana")
    tabs = []
    for name, url in (("ana", split.chat_url), ("cy", split.approvals_url), ("cy", split.approvals_url)):
        split.choose_person(name)
        tabs.append(browser.tab())
        tabs[-1].open(f"{url}/changes/{change.id}")
    _, second_window, approver = tabs
    for tab, reason in ((second_window, "I am not sure yet"), (approver, "it is right")):
        tab.script("document.querySelector('#reason').focus()")
        tab.type(reason)
    second_window.script("updatePage().then(() => 0)")
    assert second_window.script("[document.activeElement.id, document.activeElement.value]") == [
        "reason",
        "I am not sure yet",
    ]
    approver.script("document.querySelector('button.yes').focus()")
    approver.submit()
    for tab in tabs:
        tab.until(
            "[...document.querySelectorAll('.progress .done')].some(step => step.innerText == 'Change')"
        )
    assert "This moved on before you sent: I am not sure yet" in second_window.text()
    assert [tab.complaints for tab in tabs] == [[], [], []]
    for tab in (tabs[0], approver):
        assert_equal_to_fresh_load(tab)


def test_a_question_outlasts_the_session_and_its_note_shows_its_state(browser, split):
    split.choose_person("ana")
    tab = browser.tab()
    tab.open(split.chat_url)
    tab.until("!!document.querySelector('[type=file]')")
    tab.script("attachFiles([new File(['day,cost'], 'costs.csv')])")
    ask_question(tab, "count the rows")
    wait_for_text(tab, "Counting or searching in a file needs a language model")
    tab.until(IS_IDLE)
    assert "Attached: costs.csv" in tab.text()
    tab.send("Network.clearBrowserCookies")
    tab.script("document.querySelector('.cite').click()")
    wait_for_text(tab, "Your session has ended")
    tab.script("document.querySelector('#behind').remove()")
    ask_question(tab, "remember that web is slow on Mondays")
    wait_for_text(tab, "Your session has ended")
    assert read_field(tab) == "remember that web is slow on Mondays"
    browser.tab(beside=tab).open(tab.script("document.querySelector('#behind a').href"))
    tab.send("Page.bringToFront")
    press_control(tab, "Ask")
    wait_for_text(tab, "Save note")
    assert "Your session has ended" not in tab.text()
    conversation_url = tab.script("location.href")
    press_control(tab, "Save note")
    wait_for_text(tab, "Edit or delete")
    assert tab.script("document.querySelector('nav [aria-current]').innerText") == "Notes"
    tab.open(conversation_url)
    assert "Saved." in tab.text() and "Save note" not in tab.text()
    press_control(tab, "All notes")
    wait_for_text(tab, "Edit or delete")
    tab.script("document.querySelector('details').open = true")
    press_control(tab, "Delete")
    wait_for_text(tab, "Delete note")
    press_control(tab, "Delete note")
    wait_for_text(tab, "There are no notes")
    tab.open(conversation_url)
    assert "This note was deleted." in tab.text() and "Save note" not in tab.text()
