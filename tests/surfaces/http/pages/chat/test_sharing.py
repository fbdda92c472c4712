"""Sharing leaves out a stopped question, and its control names the files that go along."""

from sqlalchemy import select

from interlock.agent.answers.turns import STOPPED_KEY_PREFIX, Turn
from interlock.agent.intake.model import StoredQuestion
from interlock.agent.runtime import open_runtime
from interlock.agent.team.conversation_access import build_reader_condition
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.core.store import tables
from interlock.core.store.shares import share_conversation_up_to_turn
from interlock.surfaces.http.pages.chat.sharing import load_visible_shared_turns, render_share_form
from tests.support.database.migrated import migrated

ANA, BO = Principal("local:ana"), Principal("local:bo")


def build_turn(text, key="", file_names=()):
    question = StoredQuestion(text=text, alert=None, cluster="", file_names=list(file_names))
    return Turn("cv_1", text, {"answer": "Hello."}, key=key, question_fields=question.model_dump(mode="json"))


def test_a_stopped_question_is_not_shared_and_the_files_are_named(tmp_path):
    state_dir = migrated(tmp_path / "state")
    with open_runtime(
        Settings({}), principal=ANA, state_dir=state_dir, cache_dir=tmp_path, environment={}
    ) as runtime:
        for turn in (
            build_turn("first", file_names=["costs.csv"]),
            build_turn("why is vault down?", key=f"{STOPPED_KEY_PREFIX}1"),
            build_turn("last"),
        ):
            runtime.conversations.add_turn(turn, ANA)
        own_turns = runtime.conversations.list_recent_turns("cv_1", ANA)
        with runtime.store.write() as connection:
            share_conversation_up_to_turn(connection, "cv_1", own_turns[-1].number)
        shared_turns = load_visible_shared_turns(runtime, "cv_1", BO, max_turns=10)
        with runtime.store.read() as connection:
            searchable_ids = connection.scalars(
                select(tables.turn.c.id).where(build_reader_condition(BO))
            ).all()
    assert [turn.question for turn in shared_turns] == ["first", "last"]
    assert sorted(searchable_ids) == [turn.number for turn in shared_turns]
    assert "costs.csv" in render_share_form("cv_1", own_turns, last_shared_turn=0).markup
    assert not render_share_form("cv_1", own_turns[1:2], last_shared_turn=0).markup
