"""What a tired person sees first of every recorded incident: a brief of 400 characters, a terminal view of 12 lines."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest
from click.testing import CliRunner

from interlock.agent.answers.turns import Conversations
from interlock.core.clock import SystemClock
from interlock.core.identity import local_principal
from interlock.core.store import open_default_sqlite_store
from interlock.surfaces.cli.main import cli

pytestmark = pytest.mark.system

OURS = (
    "demo",
    "disputes_morning",
    "embedding_throughput",
    "quote_refusals",
    "ready_and_broken",
    "session_lookups",
)
PUBLIC = ("000", "001", "003", "005", "006", "009", "010")
MOST_CHARACTERS, MOST_LINES = 400, 12


def seen(folder: Path, tmp_path: Path) -> tuple[str, list[str]]:
    """The brief and the lines of a triage, or of a plain question where no alert was recorded."""
    words = ["triage"] if (folder / "alert.json").exists() else ["ask", "what is wrong?"]
    environment = {"XDG_STATE_HOME": str(tmp_path), "NO_COLOR": "1"}
    told = CliRunner().invoke(cli, [*words, "--replay", str(folder)], env=environment)
    assert told.exit_code == 0, told.output
    (database_file,) = tmp_path.rglob("interlock.db")
    with closing(open_default_sqlite_store(database_file.parent)) as store:
        (turn,) = Conversations(store, SystemClock()).list_latest_conversation_turns(local_principal())
    return turn.answer.brief, [line for line in told.stdout.splitlines() if line.strip()]


def check(folder: Path, tmp_path: Path) -> None:
    brief, lines = seen(folder, tmp_path)
    assert 0 < len(brief) <= MOST_CHARACTERS
    assert "unverified" not in brief
    assert len(lines) <= MOST_LINES, lines


@pytest.mark.matrix
@pytest.mark.parametrize("name", OURS)
def test_a_recorded_incident_is_told_in_a_few_words(name: str, repo_root: Path, tmp_path: Path) -> None:
    check(repo_root / "replay" / "incidents" / name, tmp_path)


@pytest.mark.matrix
@pytest.mark.shared
@pytest.mark.parametrize("number", PUBLIC)
def test_a_public_incident_is_told_in_a_few_words(number: str, shared_dir: Path, tmp_path: Path) -> None:
    check(next((shared_dir / "data" / "incidents-dev").glob(f"{number}-*")), tmp_path)
