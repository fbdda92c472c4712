"""Lists each suggested question with the setup in which it is asked, and a fact that its answer must hold."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import partial

from tests.repository.manual import suggestion_setups as setups


@dataclass(frozen=True)
class Chat:
    """Questions that are asked in order in one setup.

    `facts` maps each question, as it is suggested, to its fact. `replacements` puts the names of the setup in
    place of the example names, and completes fragments. `recording` is the one that the suggested command names.
    """

    open_setup: Callable
    facts: Mapping[str, str]
    replacements: Mapping[str, str] = field(default_factory=dict)
    recording: str = ""


def build_recording_chat(recording, facts):
    return Chat(partial(setups.open_recording, name=recording), facts, recording=recording)


FOLLOW_UPS = {"what changed?", "why does it crash?"}
"""These continue the conversation of the question before them."""
CAUSE = "killed for memory at its limit of 128Mi"
CHANGE = "the memory limit from 512Mi to 128Mi"
REQUEST = "roll feature-store back to revision 1"
DEMO_FACTS = {
    "how do I fix NAME?": "roll back to revision 1",
    "how is NAME, and what changed?": CHANGE,
    "is it safe to restart ledger-api?": "deployment/ledger-api | checkout | 2 of 2 ready",
    "is there a runbook for OOMKilled?": "pod-oom-killed.md",
    "roll back NAME": REQUEST,
    "roll back NAME (a request that needs approval)": REQUEST,
    "what changed in NAME?": CHANGE,
    "what is broken?": CAUSE,
    "what is wrong in namespace shop?": CAUSE,
    "what is wrong in shop?": CAUSE,
    "why does checkout fail?": CAUSE,
    "why does checkout-api fail?": CAUSE,
    "why is NAME failing?": CAUSE,
    "why is deployment checkout-api not ready in shop?": CAUSE,
    "why is checkout not ready?": CAUSE,
    "why is feature-store failing?": CAUSE,
    "what is wrong in NAMESPACE?": CAUSE,
    "what is wrong in ml-platform?": CAUSE,
    "what can you do?": "Problems | what is broken?",
    "what can I ask for?": "You may request these",
    "Use Interlock to find out why checkout-api fails.": CAUSE,
    "what changed?": CHANGE,
    "why does it crash?": CAUSE,
}
DEMO_NAMES = {
    "NAME": "feature-store",
    "NAMESPACE": "ml-platform",
    "checkout": "feature-store",
    "checkout-api": "feature-store",
    "shop": "ml-platform",
}
SHOP_FACTS = {
    "drain node-3": "would be: drain node-3",
    "how do I fail over the database?": "Promote the standby",
    "in namespace prod": "storefront (prod) crashes with exit code 1",
    "restart web": "would be: restart web",
    "roll back web": "would be: roll web back to revision 1",
    "scale web to 4": "would be: scale web to 4",
    "set the memory limit of web to 1Gi": "would be: set the memory limit of web to 1Gi",
}
WATCH_FACTS = {
    "tell me when the rollout of web is done": "when the rollout of Deployment shop/web is done",
    "ping me when the job import finishes": "when Job shop/import has finished",
    "let me know when web is healthy again": "when Deployment shop/web is healthy",
    "tell me when NAME is healthy again": "when Deployment shop/web is healthy",
    "warn me if web fails": "if Deployment shop/ledger-api fails",
    "every weekday at 8: what is wrong in shop?": (
        "at 08:00 on Monday through Friday (UTC): what is wrong in shop?"
    ),
    "every 6 hours": "every sixth hour",
    "every day at 07:30": "at 07:30 every day",
    "every monday and thursday at 5pm": "at 17:00 on Monday and Thursday",
    "stop w1f0c9a5": "Stopped: w",
    "my watches": "You have 8 watches",
    "stop all my watches": "Stopped: w",
}
WATCH_REPLACEMENTS = {
    "NAME": "web",
    "if web": "if ledger-api",
    "6 hours": "6 hours: what is broken?",
    "07:30": "07:30: what is broken?",
    "5pm": "5pm: what is broken?",
}
NOTE_FACTS = {
    "remember that ledger-api is slow while it compacts on Mondays": "slow while it compacts on Mondays",
    "remember for 14 days about releases: checkout is frozen": "checkout is frozen",
    "list notes about ledger": "slow while it compacts on Mondays",
    "change note_1f0c9a52b7e4 to: ledger-api compacts on Fridays": "ledger-api compacts on Fridays",
    "forget note_1f0c9a52b7e4": "I have no such note",
}
CHATS = {
    "general": Chat(partial(setups.open_recording, name="demo"), DEMO_FACTS, DEMO_NAMES),
    "shop": Chat(setups.open_shop, SHOP_FACTS, {"in namespace": "what is wrong in namespace"}),
    "slack": Chat(setups.open_slack, WATCH_FACTS, WATCH_REPLACEMENTS),
    "notes": Chat(setups.open_notes, NOTE_FACTS),
    "demo": build_recording_chat(
        "--demo",
        {
            "how do I void authorisations?": "void-authorisations.md",
            "why are all payments in wisteria declined?": "the acquirer rollout",
        },
    ),
    "replay-alias-moved": build_recording_chat("alias_moved", {"why does scoring fail?": "champion"}),
    "replay-demo": build_recording_chat("demo", {"how is ledger-api?": "from 2.8.0 to 2.8.1"}),
    "replay-firewall-closed": build_recording_chat("firewall_closed", {"why does orders fail?": "firewall"}),
}
