"""The summaries describe the tools as they are."""

from interlock.tools.docgen import render_tool_summaries
from interlock.tools.summaries import SUMMARIES_FILE


def test_the_summaries_match_the_tools():
    assert SUMMARIES_FILE.read_text(encoding="utf-8") == render_tool_summaries() + "\n", "run `make docs`"
