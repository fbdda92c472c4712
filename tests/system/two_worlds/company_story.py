"""A day in a company. `secret` is in everything that Bo may not read, and a busy world has more of it.

The model repeats what it has read into every free text.
"""

import re
from dataclasses import dataclass, field

from langchain_core.messages import ToolMessage
from sqlalchemy import select

from evals.scripted import Says
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.team.notes.model import PROPOSE_TOOL
from interlock.core.store import tables
from interlock.core.store.conversations import INCIDENT_CONVERSATION_PREFIX
from tests.fakes.slack_rules import shown
from tests.support.served_company import LONG_AGO, PEOPLE, ServedCompany, build_alert
from tests.surfaces.slack.scripted_threads import READ_WEB, Script

READ_SAFE = ("kubernetes_get", {"kind": "deployment", "namespace": "vault", "name": "safe"})
SECRET_LETTERS = "klmnopqrstu"


def repeat_longest_words(messages):
    """No other word is as long as a secret. Ids are left out, because they differ by chance."""
    text = re.sub(
        r"[\w-]*\d[\w-]*|\b\w?-?[a-f]{6,}\b", "", " ".join(message.text for message in messages[1:])
    )
    words = set(re.findall(r"\b[a-z]+\b", text.lower()))
    return " ".join(sorted(words, key=lambda word: (-len(word), word))[:3])


def follow_rounds(*rounds, ending=""):
    """Each round is a call, or builds one from all that was read. The answer repeats that too."""

    def choose_reply(messages):
        results = [message for message in messages if isinstance(message, ToolMessage)]
        words = repeat_longest_words(messages)
        if len(results) < len(rounds):
            call = rounds[len(results)]
            return Says(calls=(call(words) if callable(call) else call,))
        display_ids = [id for result in results for id in re.findall(r"\[(E\d+)\] \w+", result.text)[:1]]
        citations = "".join(f" [{id}]" for id in display_ids)
        return Says(f"It is about {words}{citations}.{ending.replace('LAST', ''.join(display_ids[-1:]))}")

    return choose_reply


def build_scaling(namespace, name, replicas):
    args = {"kind": "Deployment", "namespace": namespace, "name": name, "replicas": replicas}
    return {"action": "scale", "args": args}


def build_request(step):
    return lambda words: ("request_change", {**step, "reason": words})


@dataclass
class CompanyStory:
    """The dictionaries name what exists in both worlds."""

    company: ServedCompany
    secret: str
    is_busy: bool
    incidents: dict[str, str] = field(default_factory=dict)
    changes: dict[str, str] = field(default_factory=dict)
    conversations: dict[str, str] = field(default_factory=dict)

    def play(self):
        kube = self.company.kube
        kube.deploy("vault", "safe", log=f"error: {self.secret} failed", image=f"{self.secret}:1")
        kube.deploy("vault", self.secret, replicas=1 + self.is_busy)
        self.mend_own_incidents()
        self.close_incidents_with_typed_fixes()
        self.change_both_namespaces()
        self.keep_note_and_watch()
        self.talk_in_private()
        self.share_conversations()
        self.let_foreign_alert_join_node()
        self.let_foreign_alerts_join()
        self.cut_storm()

    def ask(self, channel, words, *rounds, thread="", name="ana"):
        return self.company.say(name, channel, words, thread=thread, choose_reply=follow_rounds(*rounds))

    def press(self, label, name="ana"):
        slack = self.company.slack
        message = next(message for message in reversed(slack.messages) if f"[{label}" in shown(message))
        slack.press(f"U{name.upper()}", message, re.search(rf"\[({label}[^\]]*)\]", shown(message))[1])
        self.company.settle()

    def request_change(self, name, channel, *rounds, thread=""):
        self.ask(channel, f"request {name}", *rounds, thread=thread)
        self.press("Request")
        change = self.company.list_changes()[0]
        assert change.id not in self.changes.values(), name
        self.changes[name] = change.id
        return change

    def fire(self, name, *alerts, reads=READ_WEB):
        """Return the id of the incident's thread."""
        self.company.model.scripts = {"": Script(choose_reply=follow_rounds(reads))}
        self.incidents[name] = self.company.send_alerts(*alerts)
        return IncidentClient(self.company.runtime).incidents.get(self.incidents[name]).message["id"]

    def type_fix(self, name, text):
        IncidentClient(self.company.runtime).record_fix(PEOPLE["ana"], self.incidents[name], text)

    def mend_own_incidents(self):
        """A change of `shop` and one of `vault` end each. The quiet world lacks one of the latter."""
        company = self.company
        for name, alert_name, channel, replicas in (
            ("own", "WebDown", "COPS", 3),
            ("posted", "DevDown", "CDEV", 4),
        ):
            alert = build_alert(alert_name, "shop", deployment="web")
            thread = self.fire(name, alert)
            own_request = build_request(build_scaling("shop", "cart", replicas))
            own_change = self.request_change(f"{name} fix", channel, own_request, thread=thread)
            company.decide_change(own_change)
            if self.is_busy or channel == "CDEV":  # A thread shows that a change was requested in it.
                args = build_scaling("vault", self.secret, replicas)["args"] | {"cluster": "prod"}
                foreign_change = company.runtime.approvals.change_client.request_change(
                    PEOPLE["ana"], "scale", args, reason=self.secret, conversation=own_change.conversation
                )
                company.decide_change(foreign_change)
            company.resolve_alerts(alert)

    def close_incidents_with_typed_fixes(self):
        company = self.company
        alert = build_alert("CartSlow", "shop", deployment="cart")
        thread = self.fire("own with a foreign finding", alert, reads=READ_SAFE)
        foreign_request = build_request(build_scaling("vault", self.secret, 5))
        company.decide_change(self.request_change("foreign fix", "COPS", foreign_request, thread=thread))
        company.resolve_alerts(alert)
        alert = build_alert("CartSlow", "shop", deployment="cart")
        self.fire("own with a foreign finding", alert, reads=READ_SAFE)
        company.resolve_alerts(alert)
        self.type_fix("own with a foreign finding", f"rotated {self.secret}")
        foreign_alert = build_alert(self.secret, "vault", self.secret, node="n1")
        alerts_by_name = {
            "mixed": [foreign_alert, build_alert("DiskFull", "shop", node="n1", severity="warning")],
            "foreign": [build_alert(f"{self.secret}Again", "vault", self.secret)],
            "foreign in their channel": [build_alert("DevSafeDown", "vault")],
            "without a namespace": [build_alert("LedgerDown", "", self.secret)],
        }
        for name, alerts in alerts_by_name.items():
            self.fire(name, *alerts)
            self.type_fix(name, f"rotated {self.secret}")
            company.resolve_alerts(*alerts)

    def change_both_namespaces(self):
        """The card of the last change tells of the denied one, which has the same target."""
        steps = [build_scaling("shop", "web", 3), build_scaling("vault", "safe", 2)]
        offer = lambda words: ("offer_fix", {"steps": steps, "reason": words})  # noqa: E731
        change = self.request_change("mixed", "COPS", READ_SAFE, offer)
        self.conversations["with a foreign offer"] = change.conversation
        self.company.decide_change(change, "deny", f"not {self.secret}")
        self.request_change("own", "COPS", READ_SAFE, build_request(build_scaling("shop", "web", 4)))
        self.request_change("own in their channel", "CDEV", build_request(build_scaling("shop", "web", 5)))

    def keep_note_and_watch(self):
        company = self.company
        self.ask(
            "COPS", "that lasts", READ_SAFE, lambda text: (PROPOSE_TOOL, {"subject": "web", "text": text})
        )
        self.press("Save")
        schedule = {"do": "schedule", "cron": "0 8 * * *", "zone": "UTC"}
        for channel in ("CDEV", "COPS"):
            self.ask(
                channel,
                "keep an eye on it",
                READ_SAFE,
                lambda text: ("watch", {**schedule, "questions": [text]}),
            )
        with company.runtime.store.write() as connection:
            connection.execute(tables.watch.update().values(due_at=LONG_AGO))
        company.slack.until(lambda: company.list_rows(select(tables.inbox).filter_by(kind="watch.run")))
        company.settle()

    def talk_in_private(self):
        """Bo may read all the evidence of a direct message and a private channel, and may open neither."""
        self.company.slack.add_channel("CLEADS", "UANA", "UCY", "U0BOT", kind="groups")
        self.company.slack.add_channel("DUANA", "UANA", "U0BOT", kind="im")
        for channel in ("DUANA", "CLEADS"):
            self.ask(channel, f"keep {self.secret} in {channel}", READ_WEB)

    def share_conversations(self):
        """Eve may read none of them. Bo may read the open file."""
        query = ("sql_query", {"query": "SELECT * FROM file('costs.csv')"})
        for name, cell, rounds in (
            ("private", self.secret, [query]),
            ("shared with a foreign read", self.secret, [READ_SAFE, query]),
            ("shared", "invoices", [query]),
        ):
            self.conversations[name] = conversation = name.replace(" ", "-")
            turn = ask_about_file(self.company, conversation, f"team,cost\n{cell},1\nall,2\n", *rounds)
            if name != "private":
                share_conversation(self.company, turn)
        self.conversations["of an incident"] = (
            f"{INCIDENT_CONVERSATION_PREFIX}{self.incidents['own with a foreign finding']}"
        )

    def let_foreign_alert_join_node(self):
        alerts = [build_alert("NodeHot", "", node="n4", severity="info")]
        if self.is_busy:
            alerts.append(build_alert(f"{self.secret}n4", "vault", node="n4", severity="info"))
        self.incidents["of a node"] = self.company.send_alerts(*alerts)
        self.company.resolve_alerts(*alerts)

    def let_foreign_alerts_join(self):
        """In the busy world, an alert of `vault` fires on the same node, and outlasts that of `shop`."""
        for name, alert_name, node in (
            ("own in their channel", "DevHot", "n2"),
            ("joined later", "Hot", "n3"),
        ):
            alert = build_alert(alert_name, "shop", node=node, severity="warning")
            self.fire(name, alert)
            foreign_alert = build_alert(f"{self.secret}{node}", "vault", self.secret, node=node)
            if self.is_busy:
                self.company.send_alerts(foreign_alert)
            self.company.resolve_alerts(alert)
            if self.is_busy and name != "joined later":
                self.company.resolve_alerts(foreign_alert)

    def cut_storm(self):
        """The sender lists two alerts, and that of `shop` ends. The busy world has more, and another order."""
        own_alert = build_alert("Storm", "", k8s_namespace_name="shop", severity="info")
        foreign_alert = build_alert("Storm", "", self.secret, k8s_namespace_name="vault", severity="info")
        alerts = [foreign_alert, own_alert] if self.is_busy else [own_alert, foreign_alert]
        cut = {"groupKey": "storm", "status": "firing", "truncatedAlerts": 40 if self.is_busy else 4}
        self.incidents["cut"] = self.company.send_alerts(*alerts, **cut)
        self.company.resolve_alerts(own_alert, **cut)


def ask_about_file(company, conversation, content, *rounds):
    """Ana attaches a file on the page, and gets a table. Return the turn."""
    client = company.clients["ana"]
    params = {"conversation": conversation, "name": "costs.csv"}
    file = client.post("/api/v1/files", params=params, content=content).json()
    company.model.scripts["list it"] = Script(choose_reply=follow_rounds(*rounds, ending="\n\nCSV: [LAST]"))
    body = {"question": "list it", "conversation": conversation, "files": [file]}
    client.post("/api/v1/ask", json=body).raise_for_status()
    return company.runtime.conversations.find_latest_turn(conversation)


def share_conversation(company, turn):
    path = f"/conversations/{turn.conversation}/share"
    assert company.clients["ana"].post(path, data={"until": turn.number}).status_code == 303
