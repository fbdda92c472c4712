"""The summaries describe the tools as they are."""

from interlock.agent.llm.agent_loop import MAX_TOOL_DESCRIPTION_LENGTH
from interlock.tools.docgen import render_tool_summaries
from interlock.tools.summaries import SUMMARIES_FILE, load_tool_summaries


def test_the_summaries_match_the_tools():
    assert SUMMARIES_FILE.read_text(encoding="utf-8") == render_tool_summaries() + "\n", "run `make docs`"


def test_no_description_is_cut_on_its_way_to_a_model():
    lengths = {name: len(tool.description) for name, tool in load_tool_summaries().items()}
    assert [name for name, length in lengths.items() if length > MAX_TOOL_DESCRIPTION_LENGTH] == []
