"""The model decides to read the channel. What people wrote there can then become no change."""

import pytest

from tests.support.company import open_company
from tests.surfaces.slack.scripted_threads import build_note_request

pytestmark = pytest.mark.system
READ_CHANNEL = ("channel_read", {})


def test_a_turn_that_read_the_channel_offers_nothing_and_later_turns_get_nothing_of_it(tmp_path):
    with open_company(tmp_path) as team:
        team.slack.say("UCY", "COPS", "the note should be purple")
        calls = [build_note_request("after"), READ_CHANNEL, build_note_request("purple"), ("offer_fix", {})]
        team.say("ana", "@interlock set the note to after, and recap", calls=calls, answer="Cy likes purple.")
        assert "the note should be purple" in team.model.prompts[1]
        assert team.model.prompts[1].count("cannot follow channel_read") == 2
        assert team.list_offered_notes() == []
        assert "Ask for the change in a new message" in team.list_replies()[-1]
        team.model.prompts.clear()
        team.say("ana", "@interlock is it approved?")
        assert "purple" not in team.model.prompts[0]
