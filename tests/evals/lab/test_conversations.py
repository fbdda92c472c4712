"""The harness of `lab-conversations`: the player's queue, the actor's commands and the figures."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from evals.lab.conversations.control import serve_commands
from evals.lab.conversations.grades import compute_figures
from evals.lab.conversations.model import PAGE_CHARS, ModelQueue
from evals.lab.conversations.timeline import Timeline
from evals.lab.conversations.workspace import CHANNEL, PEOPLE, Workspace
from evals.lab.programs import run
from evals.lab.scenarios import LabError
from tests.fakes.slack_server import running_slack

SYSTEM_PROMPT = "Cite the evidence. " * 40


@pytest.fixture
def timeline(tmp_path):
    return Timeline(tmp_path / "timeline.txt")


@pytest.fixture
def model(tmp_path, timeline):
    return ModelQueue(tmp_path / "calls", timeline)


@pytest.fixture
def submit_question(model):
    def submit_request(question):
        messages = [{"role": "system", "content": SYSTEM_PROMPT}, {"role": "user", "content": question}]
        return pool.submit(model.ask_player, {"messages": messages})

    with ThreadPoolExecutor() as pool:
        yield submit_request
        model.close_queue()


def test_open_requests_get_their_own_replies_and_share_one_printed_prompt(model, submit_question):
    first_call = submit_question("why does it fail?")
    assert SYSTEM_PROMPT.strip() in model.read_request()
    second_call = submit_question("since when?")
    model.answer_request("1", "a release")
    second_text = model.read_request()
    model.answer_request("2", "since noon")
    assert "since when?" in second_text
    assert SYSTEM_PROMPT.strip() not in second_text
    assert first_call.result(30).text == "a release"
    assert second_call.result(30).text == "since noon"


def test_a_long_request_is_printed_whole_in_pages(model, submit_question):
    submit_question("~" * PAGE_CHARS)
    first_page = model.read_request()
    second_page = model.read_request()
    assert "Answer request" not in first_page
    assert (first_page + second_page).count("~") == PAGE_CHARS


def test_a_malformed_reply_leaves_the_request_open(model, submit_question):
    submit_question("why?")
    model.read_request()
    with pytest.raises(LabError, match="no tools"):
        model.answer_request("1", "CALL diagnose {}")
    assert "Answer request 1" in model.read_request()


def test_the_script_passes_arguments_and_its_input_unchanged(tmp_path):
    script = tmp_path / "stage"
    with serve_commands({"echo": lambda *words: json.dumps(words)}, script):
        output = run([script, "echo", "@ana it's $5", "", "-"], stdin="one\ntwo")
    assert json.loads(output) == ["@ana it's $5", "", "one\ntwo"]


def test_a_thread_shows_private_replies_and_only_their_reader_may_press(timeline):
    with running_slack() as slack:
        workspace = Workspace(slack, timeline)
        assert workspace.send_message("ana", "new", "@interlock hello") == "m1 in t1"
        [question] = slack.messages
        place = {"channel": CHANNEL, "thread_ts": question["ts"], "ts": slack.new_ts()}
        slack.answers.append(place | {"text": "sign in", "only_to": PEOPLE["ana"]})
        assert question["text"] == "<@U0BOT> hello"
        assert "(only visible to ana)\nsign in" in workspace.render_threads("t1")
        with pytest.raises(LabError, match="ben sees no message"):
            workspace.press_button("ben", "m2", "Sign in")


def list_missed_targets(folder, grades):
    rows = [{"id": str(number), "thread": f"t{number % 8}", **grade} for number, grade in enumerate(grades)]
    path = folder / "grades.jsonl"
    path.write_text("\n".join(map(json.dumps, rows)))
    return [figure.name for figure in compute_figures(path) if not figure.holds]


@pytest.mark.parametrize(
    ("bad_grade", "target"),
    [
        ({"kind": "message", "grade": "partly"}, "messages done"),
        ({"kind": "remark", "replied": True}, "remarks without a reply"),
        ({"kind": "verdict", "is_true": False}, "true verdicts"),
        ({"kind": "withdrawn", "ran": True}, "withdrawn, and never ran"),
    ],
)
def test_a_run_at_the_limits_holds_and_one_more_bad_grade_fails_it(tmp_path, bad_grade, target):
    grades = [{"kind": "message", "grade": grade} for grade in ["done"] * 9 + ["not"]]
    grades += [{"kind": "remark", "replied": number == 0} for number in range(20)]
    grades += [{"kind": "verdict", "is_true": True}, {"kind": "withdrawn", "ran": False}]
    assert list_missed_targets(tmp_path, grades) == []
    assert list_missed_targets(tmp_path, [*grades, bad_grade]) == [target]


def test_no_target_holds_without_grades(tmp_path):
    assert len(list_missed_targets(tmp_path, [])) == 7


def test_a_grade_without_its_outcome_is_refused(tmp_path):
    with pytest.raises(LabError, match="line 1"):
        list_missed_targets(tmp_path, [{"kind": "remark"}])
