"""`interlock sql` prints only the table on standard output, and `ask` takes several files and saves a table."""

from __future__ import annotations

import re

import pytest

from tests.fakes.openai_server import Reply, ToolCall, serving

pytestmark = pytest.mark.system


def test_a_pipe_gets_the_table_and_standard_error_gets_the_cautions(interlock, tmp_path):
    (tmp_path / "a.csv").write_text("team,cost\n=cmd,-5\nsearch,120\n")
    arguments = ["sql", "SELECT *, 'x' AS tag FROM file('a.csv') ORDER BY 2", "--input", "a.csv"]
    result = interlock(*arguments)
    assert result.out.splitlines() == ["team    cost  tag", "=cmd      -5  x", "search   120  x"]
    assert "constants are assumed in: tag\n2 rows. Read 2 rows" in result.err
    assert interlock(*arguments, "--csv").out.splitlines()[1] == '''"'=cmd",-5,"x",""'''
    assert interlock(*arguments, "--csv", "--json").code == 2


def write_joining_reply(request):
    if results := [message["content"] for message in request["messages"] if message["role"] == "tool"]:
        return Reply(re.sub(r"(?s).*?(E\d+).*", r"CSV: \1", str(results[-1])))
    query = "FROM file('a.csv') a JOIN file('b.csv') b USING (team) ORDER BY 2"
    return Reply(calls=(ToolCall.of("sql_query", query=query),))


def test_ask_reads_every_input_and_saves_the_whole_table(interlock, tmp_path, monkeypatch):
    (tmp_path / "a.csv").write_text("team,cost\n" + "".join(f"search,{cost}\n" for cost in range(5_001)))
    (tmp_path / "b.csv").write_text("team,owner\nsearch,ana\n")
    monkeypatch.setenv("INTERLOCK_MODEL", "openai:test")
    monkeypatch.setenv("OPENAI_API_KEY", "test")
    with serving(write_joining_reply) as model:
        monkeypatch.setenv("OPENAI_BASE_URL", model.url)
        result = interlock("ask", "join them", "--input", "a.csv", "--input", "b.csv")
    assert "The first 20 of" in result.out, result
    lines = interlock("ask", "--csv", re.search(r"--csv (E\d+)", result.out)[1]).out.splitlines()
    assert "Only the first 5000 of 5001 rows" in lines[0]
    assert lines[-1] == '"search",4999,"ana",""'
    assert "no table E99" in interlock("ask", "--csv", "E99").err


def test_a_sheet_is_decoded_before_it_is_redacted(interlock, tmp_path):
    (tmp_path / "a.csv").write_text('url,ms\n/v1?token=abc123def456,15\n"{""password"":""plum42x""}",90\n')
    query = "SELECT sum(ms) FROM file('a.csv') WHERE url NOT LIKE '%plum%' AND url NOT LIKE '%abc1%'"
    assert interlock("sql", query, "--input", "a.csv").out.split()[-1] == "105"
