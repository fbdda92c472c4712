"""An answer keeps the restrictions of the earlier answers that its model was given."""

import pytest

from tests.fakes.changing import BO
from tests.surfaces.slack.scripted_threads import READ_WEB, open_team

BO_READS_NO_OBJECT = f"""@id("no-objects") forbid(principal == Interlock::Person::"{BO}", action, resource)
when {{ context has tool && context.tool == "kubernetes_get" }};"""


@pytest.mark.system
@pytest.mark.parametrize("extra_policy", ["", BO_READS_NO_OBJECT], ids=["open", "restricted"])
def test_a_private_answer_is_not_repeated_in_the_channel(slack, tmp_path, cache, extra_policy):
    with open_team(slack, tmp_path, cache, extra_policy=extra_policy) as team:
        team.kube.add("shop", "web", note="zurich")
        team.say("ana", "@interlock show web", calls=[READ_WEB], answer="The note of web is zurich [LAST].")
        team.say("ana", "@interlock put that in one line", answer="As said, the note is zurich [LAST].")
        channel_messages = [message for message in slack.messages if message["channel"] == team.channel]
        assert ("As said" in str(channel_messages)) is not bool(extra_policy)


@pytest.mark.system
def test_a_new_direct_message_does_not_enter_a_channels_conversation(slack, tmp_path, cache):
    with open_team(slack, tmp_path, cache, extra_policy=BO_READS_NO_OBJECT) as team:
        team.say("ana", "@interlock show web", calls=[READ_WEB], answer="web has 2 replicas [LAST].")
        channel_thread = (team.channel, team.root)
        private_answer = next(message for message in slack.messages if message["channel"].startswith("D"))
        team.channel = private_answer["channel"]
        team.root = private_answer["ts"]
        team.send("ana", "and its logs", is_held=True)
        team.root = ""
        team.send("ana", "what does northwind owe", answer="That is a private matter.")
        slack.until(lambda: "a private matter" in str(slack.messages))
        team.settle()
        team.channel, team.root = channel_thread
        team.say("cy", "@interlock what do we know")
        assert "northwind" not in team.model.prompts[-1]
