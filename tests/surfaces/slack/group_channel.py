"""A channel that shows the view of the group `dev`, which may not read `vault`. Dee never signed in."""

from contextlib import contextmanager

from evals.scripted import Says
from interlock.core.identity import Principal
from interlock.core.policy.change_rules import STARTING_SWITCHES
from tests.fakes.slack_server import running_slack
from tests.support.company import list_bot_messages
from tests.surfaces.slack.conftest import furnished
from tests.surfaces.slack.scripted_threads import READ_WEB, Script, fire_alert, open_team

SECRETS = ("zircon", "quokka")
CAUSE = "The pool is small"
POLICY = """@id("members") forbid(principal is Interlock::Person, action == Interlock::Action::"read", resource)
    unless { principal in Interlock::Group::"ops" || principal in Interlock::Group::"dev" };
@id("no-vault") forbid(principal in Interlock::Group::"dev", action == Interlock::Action::"read", resource)
    when { context.namespace == "vault" };"""


@contextmanager
def open_group_channel(folder, *, all_posts=True, secret=SECRETS[0], switches=STARTING_SWITCHES):
    """Ana, Cy and Dee are in the private channels `COPS` and `COTHER`. Bo is in neither."""
    audience = {"group": "dev", "all_posts": True} if all_posts else {"group": "dev"}
    audiences = dict.fromkeys(("COPS", "COTHER"), audience)
    options = {"extra_policy": POLICY, "audiences": audiences, "switches": switches}
    with running_slack() as slack, open_team(furnished(slack), folder, folder / "cache", **options) as team:
        slack.add_user("UDEE", name="Dee", email="dee@example.com")
        for channel in audiences:
            slack.add_channel(channel, "UANA", "UCY", "UDEE", "U0BOT", kind="groups")
        team.kube.add("vault", "safe", owner=secret)
        yield team


def build_parrot(*calls):
    """Return a model that makes the calls, and repeats each secret that it got."""

    def repeat_secrets(messages):
        if messages[-1].type != "tool":
            return Says(calls=calls or (READ_WEB,))
        secrets = [secret for secret in SECRETS if any(secret in message.text for message in messages)]
        return Says(f"I heard of {' and '.join(secrets) or 'nothing'}.")

    return repeat_secrets


def start_incident(team, *calls):
    team.model.scripts[""] = Script(answer=f"{CAUSE} [LAST].", calls=[*calls, READ_WEB])
    fire_alert(team, "WebDown")
    assert CAUSE in read_channel(team, "COPS")


def fire_second_alert(team):
    team.model.scripts = {"": Script(choose_reply=build_parrot())}
    fire_alert(team, "PaymentsFail")


@contextmanager
def visit_channel(team, channel):
    """Continue the first thread of another channel, or start one."""
    thread = team.channel, team.root
    team.channel = channel
    team.root = next((message["ts"] for message in team.slack.messages if message["channel"] == channel), "")
    yield
    team.channel, team.root = thread


def deliver_events(team):
    team.slack.until(lambda: len(team.slack.waited) == team.slack.sent)
    team.worker.workers.wake_idle_workers()
    team.wait_until_idle()


def read_channel(team, *channels):
    return "\n".join(list_bot_messages(team, *channels))


def run_query(team, name, query):
    return team.runtime.calls(Principal(f"person:{name}"), "").call_tool("sql_query", {"query": query}).text
