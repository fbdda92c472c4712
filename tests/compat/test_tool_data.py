"""The models of today's tools accept the evidence that each release stored."""

import gzip
import sqlite3
from contextlib import closing

import pytest

from interlock.agent.answers.notes import SEARCH_TOOL
from interlock.tools.registry import find_tool
from interlock.tools.typed_tool import TypedTool
from tests.compat.conftest import read_evidence_content
from tests.compat.release import RELEASES, fixtures


@pytest.mark.parametrize("release", RELEASES)
def test_stored_data_gives_the_stored_text(release, tmp_path):
    path = tmp_path / "interlock.db"
    path.write_bytes(gzip.decompress((fixtures(release) / "interlock.db.gz").read_bytes()))
    with closing(sqlite3.connect(path)) as database:
        database.row_factory = sqlite3.Row
        rows = [dict(row) for row in database.execute("SELECT * FROM evidence")]
    # The agent builds the search of notes itself, so the registry does not know it.
    rows = [row for row in rows if row["tool"] != SEARCH_TOOL]
    typed_rows = [row for row in rows if isinstance(find_tool(row["tool"]), TypedTool)]
    assert typed_rows
    for row in typed_rows:
        content = read_evidence_content(row)
        evidence = content["body"]
        assert find_tool(row["tool"]).render_text(evidence["data"]) == (
            content["full_text"] or evidence["text"]
        )
