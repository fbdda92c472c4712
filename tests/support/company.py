"""The people and channels of an ordinary company, under the switches that `init --team` writes.

In `COPS`, Ana and Cy approve, Bo is an engineer who reads only the namespace `shop`, and Dee never signed in.
`CPARTNERS` has Ana, Cy and a guest. The cluster has `shop/web` and `vault/safe`.
"""

from contextlib import contextmanager

from interlock.core.policy.change_rules import STARTING_SWITCHES
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import running_slack
from tests.surfaces.slack.conftest import furnished
from tests.surfaces.slack.scripted_threads import open_team

GUEST_CHANNEL = "CPARTNERS"
READ_VAULT = ("kubernetes_get", {"kind": "deployment", "namespace": "vault", "name": "safe"})
_ENGINEER_READS = """@id("only-shop") forbid(principal == Interlock::Person::"person:bo",
    action == Interlock::Action::"read", resource) unless { ["", "shop"].contains(context.namespace) };"""
_ENGINEER_ONLY_ASKS = """@id("only-asks") forbid(principal == Interlock::Person::"person:bo",
    action == Interlock::Action::"decide", resource);"""


@contextmanager
def open_company(
    folder, *, vault_owner="treasury", engineer_approves=False, switches=STARTING_SWITCHES, **options
):
    """Yield a `Team` in `COPS`. `options` are those of `open_team`."""
    policy = _ENGINEER_READS if engineer_approves else _ENGINEER_READS + _ENGINEER_ONLY_ASKS
    with (
        running_slack() as slack,
        open_team(
            furnished(slack),
            folder,
            folder / "cache",
            extra_policy=policy,
            switches=switches,
            **options,
        ) as team,
    ):
        slack.add_user("UDEE", name="Dee", email="dee@example.com")
        slack.channels["COPS"]["members"].append("UDEE")
        slack.add_user("UGUEST", is_restricted=True)
        slack.add_channel(GUEST_CHANNEL, "UANA", "UCY", "UGUEST", "U0BOT")
        team.kube.add("vault", "safe", owner=vault_owner)
        yield team


def list_bot_messages(team, *channels):
    """Return what Interlock shows in these channels. `DUBO` is Bo's direct channel."""
    return [
        shown(message)
        for message in team.slack.messages
        if message["channel"] in channels and message.get("user") == "U0BOT"
    ]
