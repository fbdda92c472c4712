"""A picture reaches each provider once, in its documented shape, and only its redacted transcript goes further."""

import json
from base64 import b64encode

import pytest

from interlock.agent.intake.model import Question
from interlock.agent.intake.pictures import MAX_PICTURE_BYTES
from interlock.agent.intake.quotes import Quote
from interlock.core.errors import BadInput
from interlock.surfaces.cli.piped_input import MAX_INPUT_BYTES, read_question_input
from tests.fakes.model_protocols import Answer, nodes
from tests.fakes.model_providers import KEY, standing_in
from tests.support.browser.served import serving as serving_pages
from tests.support.database.stored_bytes import read_stored_folder
from tests.support.model_settings import build_agent_section

pytestmark = pytest.mark.system
PNG = b"\x89PNG\r\n\x1a\n" + b"pixels" * 10
DATA = b64encode(PNG).decode()
URL = f"data:image/png;base64,{DATA}"
SHAPES = {
    "anthropic": {"type": "image", "source": {"type": "base64", "media_type": "image/png", "data": DATA}},
    "openai": {"type": "image_url", "image_url": {"url": URL}},
    "responses": {"type": "input_image", "image_url": URL},
    "azure": {"type": "image_url", "image_url": {"url": URL}},
    "bedrock": {"image": {"format": "png", "source": {"bytes": DATA}}},
}


def transcribe_or_answer(request):
    if "Transcribe this picture" in json.dumps(request.body):
        return Answer("A terminal: cannot reach postgres://shop:Zq8vLm2xWp9@db/shop")
    return Answer("Note: nothing more is known.")


def ask_with_quotes(runtime, quotes):
    *_, event = runtime.ask(Question("what is this?", runtime.principal, quotes=tuple(quotes)))
    return event.answer.model_dump(mode="json")


@pytest.mark.parametrize("provider", SHAPES)
def test_a_picture_is_sent_once_in_the_documented_shape_and_not_stored(provider, opened, tmp_path):
    path = tmp_path / "shot.png"
    path.write_bytes(PNG)
    with standing_in(transcribe_or_answer) as server:
        runtime = opened(**build_agent_section(provider, server.url), read_pictures=True)
        answer = ask_with_quotes(runtime, read_question_input(str(path)))
    picture_request, *later_requests = (request.body for request in server.requests)
    assert SHAPES[provider] in list(nodes(picture_request))
    assert not picture_request.get("tools") and "toolConfig" not in picture_request
    later_text = json.dumps(later_requests)
    assert "read from a picture" in later_text and "A terminal: cannot reach" in later_text
    assert DATA not in later_text and "Zq8vLm2xWp9" not in later_text
    assert answer["notices"][0].startswith("Read from a picture")
    state = read_stored_folder(tmp_path / "state")
    assert b"A terminal: cannot reach" in state
    assert not any(content in state for content in (PNG, DATA.encode(), b"Zq8vLm2xWp9"))


def test_pictures_past_a_limit_or_refused_by_the_model_are_reported(opened):
    contents = {"oldest": PNG, "large": PNG + bytes(MAX_PICTURE_BYTES), "page": b"<html>", "good": PNG}
    quotes = [Quote("question", name, load_picture=lambda name=name: contents[name]) for name in contents]

    def refuse_pictures(request):
        return Answer(fault=400) if DATA in json.dumps(request.body) else transcribe_or_answer(request)

    with standing_in(refuse_pictures) as server:
        answer = ask_with_quotes(
            opened(**build_agent_section("openai", server.url), read_pictures=True), quotes
        )
    for reason in (
        "oldest (I read 3",
        "large (it has more than 3.75 MB",
        "page (it is not a PNG",
        "good (the model",
    ):
        assert reason in answer["notices"][-1]
    assert answer["mode"] == "openai:gpt-5"


def test_the_terminal_refuses_a_picture_that_it_would_cut(tmp_path):
    path = tmp_path / "shot.png"
    path.write_bytes(PNG + bytes(MAX_INPUT_BYTES))
    with pytest.raises(BadInput, match="too large"):
        read_question_input(str(path))


PASTE_PICTURE = """(() => {
  const canvas = Object.assign(document.createElement("canvas"), {width: 4000, height: 20});
  const bytes = Uint8Array.from(atob(canvas.toDataURL().split(",")[1]), letter => letter.charCodeAt(0));
  const clipboardData = new DataTransfer(), field = document.querySelector("#question");
  clipboardData.items.add(new File([bytes], "shot.png", {type: "image/png"}));
  field.focus();
  field.dispatchEvent(new ClipboardEvent("paste", {clipboardData, bubbles: true}));
})()"""


def test_a_picture_that_is_pasted_into_the_page_is_read(shop, tmp_path, browser):
    (tmp_path / "key").write_text(KEY)
    with standing_in(transcribe_or_answer) as server:
        settings = build_agent_section("openai", server.url, key_variable="", key_file=str(tmp_path / "key"))
        with serving_pages(tmp_path, {"agent": {**settings, "read_pictures": True}}, replay=shop) as (url, _):
            tab = browser.tab()
            tab.open(url)
            tab.until("!!document.querySelector('.attach')")
            tab.script(PASTE_PICTURE)
            assert "Remove shot.png" in tab.text()
            tab.type("what is this?")
            tab.press("Enter")
            tab.until("!!document.querySelector('#newest')")
            assert "Read from a picture" in tab.text() and "Remove shot.png" not in tab.text()
    assert "data:image/png;base64,iVBOR" in json.dumps(server.requests[0].body)
