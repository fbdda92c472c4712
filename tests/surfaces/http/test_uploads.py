"""A file from the API or the page reaches SQL whole and redacted, and only in its owner's conversation."""

from __future__ import annotations

import json
from datetime import timedelta
from pathlib import Path

import pytest

from interlock.core.clock import SystemClock
from interlock.core.identity.tokens import Tokens
from interlock.tools.analysis.sql.inputs import MAX_FILE_BYTES, TOO_LARGE_REASON
from tests.fakes.changing import ANA, BO
from tests.fakes.openai_server import Reply, ToolCall, serving
from tests.support.database.stored_bytes import read_stored_folder

pytestmark = pytest.mark.system
PASSWORD = "Zq8vN2kLr5Tw9xYb"
COSTS = f"note,cost\npassword={PASSWORD},1\n" + "storage,7\n" * 3000
TOTAL = "21001"


def add_up_costs(request):
    if not request.get("tools"):
        return Reply("1 holds")
    last_message = request["messages"][-1]
    if last_message["role"] == "tool":
        return Reply("Note: the sum is exact" if TOTAL in json.dumps(last_message) else "Note: no sum")
    return Reply(calls=(ToolCall.of("sql_query", query="SELECT sum(cost) FROM file('costs.csv')"),))


@pytest.fixture(scope="module")
def service(serve):
    limits = {"questions_per_minute": 1000, "max_body_bytes": 10_000}
    with (
        serving(add_up_costs) as provider,
        serve(limits, agent={"model": "openai:t", "base_url": provider.url}) as running_service,
    ):
        yield running_service


def open_client(service, caller):
    tokens = Tokens(service.runtime.store, SystemClock())
    token, _ = tokens.create(caller, scopes=["read"], lifetime=timedelta(hours=1), kind="person")
    return service.client(headers={"authorization": f"Bearer {token}"})


def upload_file(client, conversation, content=COSTS):
    return client.post(
        "/api/v1/files", params={"conversation": conversation, "name": "costs.csv"}, content=content
    )


def ask_for_total(client, conversation, *files):
    body = {"question": "add up the costs", "conversation": conversation, "files": files}
    return client.post("/api/v1/ask", json=body).text


def test_a_file_serves_its_question_and_the_next_but_nobody_else(service):
    with open_client(service, ANA) as ana, open_client(service, BO) as bo:
        file = upload_file(ana, "costs").json()
        assert "the sum is exact" in ask_for_total(ana, "costs", file)
        assert "the sum is exact" in ask_for_total(ana, "costs")
        assert upload_file(bo, "costs").status_code == 403
        assert "no sum" in ask_for_total(bo, "other", file)
        assert upload_file(ana, "unasked").status_code == 200
        assert "no sum" in ask_for_total(bo, "unasked")
    assert PASSWORD.encode() not in read_stored_folder(Path(service.runtime.store.engine.url.database).parent)


def test_a_file_past_the_limit_is_refused_with_or_without_a_stated_length(service):
    content = bytes(MAX_FILE_BYTES + 1)
    with open_client(service, ANA) as ana:
        for body in (content, iter([content])):
            response = upload_file(ana, "large", body)
            assert (response.status_code, response.json()["error"]) == (413, TOO_LARGE_REASON)


def test_who_may_not_ask_may_not_upload(serve):
    with serve(policy={"access": {"ask": ["sre"]}}) as service, open_client(service, BO) as bo:
        assert upload_file(bo, "costs").status_code == 403


def drop_file(tab, name, byte_count):
    tab.script(f"""(() => {{
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([new Uint8Array({byte_count})], "{name}"));
      document.body.dispatchEvent(new DragEvent("drop", {{dataTransfer, bubbles: true}}));
    }})()""")


def test_the_page_attaches_a_file_and_says_why_it_refuses_another(service, browser, tmp_path):
    tab = browser.tab()
    tab.open(service.url)
    tab.until("!!document.querySelector('.attach')")
    drop_file(tab, "huge.csv", MAX_FILE_BYTES + 1)
    assert f"huge.csv is not attached: {TOO_LARGE_REASON}" in tab.text()
    drop_file(tab, "broken.docx", 100)
    tab.type("add up the costs")
    tab.press("Enter")
    tab.until("document.body.innerText.includes('broken.docx is not attached')")
    tab.tab_to("Remove broken.docx")
    tab.press("Enter")
    tab.press("Enter")  # the question is back in its field
    assert "no sum" in tab.until("document.querySelector('#newest')?.innerText")

    (tmp_path / "costs.csv").write_text(COSTS)
    picker = tab.send("Runtime.evaluate", expression="document.querySelector('[type=file]')")["result"]
    tab.send("DOM.setFileInputFiles", files=[str(tmp_path / "costs.csv")], objectId=picker["objectId"])
    tab.until("document.body.innerText.includes('Remove costs.csv')")
    tab.type("add up this file")
    tab.press("Enter")
    tab.until("document.querySelector('#newest').innerText.includes('the sum is exact')")
    assert "Remove costs.csv" not in tab.text()
