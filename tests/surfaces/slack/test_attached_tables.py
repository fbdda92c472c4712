"""A table gives the same sum in Slack as in the terminal, also in a follow-up and after a correction."""

import re

import pytest
from langchain_core.messages import ToolMessage

from evals.scripted import Says, ScriptedModel
from interlock.agent.intake.model import Question
from interlock.surfaces.cli.answer_layout import lay_out_answer
from interlock.surfaces.cli.piped_input import read_question_input
from interlock.tools.analysis.sql.inputs import MAX_FILE_BYTES
from tests.fakes.cost_export import iter_cost_records, write_table
from tests.surfaces.slack.conftest import Served

pytestmark = pytest.mark.system
NAME = "costs.csv.gz"


def write_export(seed):
    records = list(iter_cost_records(30, seed))
    return write_table(records, "csv.gz"), str(sum(record["BilledCost"] for record in records))


def test_the_newest_file_of_a_name_gives_the_sum_on_each_surface(serving, slack, tmp_path):
    results = []

    def add_up_costs(messages, tool_names):
        if isinstance(messages[-1], ToolMessage):
            results.append(messages[-1].text)
        elif "sql_query" in tool_names:
            return Says(
                calls=(("sql_query", {"query": f"SELECT sum(BilledCost)::VARCHAR FROM file('{NAME}')"}),)
            )
        return Says("Note: nothing more is known.")

    def upload_file(content, **fields):
        return (
            slack.upload(f"upload{len(slack.files)}", content, "application/gzip") | {"name": NAME} | fields
        )

    content, total = write_export(seed=2)
    with serving(model=lambda: ScriptedModel(script=add_up_costs)) as (service, runtime):
        served = Served(slack, service, runtime)
        root = slack.say("UANA", "COPS", "the costs", files=[upload_file(write_export(seed=1)[0])])
        served.ask("add up the costs", thread=root, files=[upload_file(content, size=MAX_FILE_BYTES)])
        assert total in results.pop()

        slack.files["upload1"] = b"a long file is not downloaded again"
        served.ask("once more", thread=root, user="UBO")
        assert total in results.pop()

        answer = served.ask("and these?", thread=root, files=[upload_file(content, size=MAX_FILE_BYTES + 1)])
        assert "more than 50 MB" in answer
        assert "more than 50 MB" in results.pop()

        served.ask("add up both", files=[upload_file(write_export(seed)[0]) for seed in (1, 2)])
        assert f"file 1/{NAME}, file 2/{NAME}" in results.pop()

        path = tmp_path / NAME
        path.write_bytes(content)
        events = runtime.ask(
            Question("add up the costs", runtime.principal, quotes=read_question_input(str(path)))
        )
        list(events)
        assert total in results.pop()
        list(runtime.ask(Question("once more", runtime.principal), continued=True))
        assert total in results.pop()


def test_the_warning_of_totals_is_shown_although_the_model_omits_it(serving, slack, tmp_path):
    def add_up_costs(messages, tool_names):
        if not tool_names:
            return Says("1 holds")
        if results := [message.text for message in messages if isinstance(message, ToolMessage)]:
            display_id = re.search(r"E\d+", results[-1])[0]
            return Says(f"The costs add up to 195 [{display_id}].")
        return Says(calls=(("sql_query", {"query": "SELECT sum(cost) FROM file()"}),))

    path = tmp_path / "costs.csv"
    path.write_text("team,cost\na,10\nb,20\n,30\nc,12\nd,23\n,35\n,65\n")
    with serving(model=lambda: ScriptedModel(script=add_up_costs)) as (service, runtime):
        upload = slack.upload("costs", path.read_bytes(), "text/csv") | {"name": path.name}
        slack_text = Served(slack, service, runtime).ask("add up the costs", files=[upload])
        question = Question("add up the costs", runtime.principal, quotes=read_question_input(str(path)))
        *_, event = runtime.ask(question)
    terminal_text = " ".join(lay_out_answer(event.answer, full=False))
    for text in (slack_text, terminal_text):
        words = re.sub(r"\x1b\[[\d;]*m", "", text).split()
        assert "row 3 (30), row 6 (35) and row 7 (65)" in " ".join(words)
