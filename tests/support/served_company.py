"""The whole service of a company, under the settings that `init --team --slack` writes, and one namespace group.

Ana and Cy are in `sre` and approve. Bo is in `dev`, which has only `shop`. Eve signs in, and may not ask.
`COPS` shows the view of `sre`, and `CDEV` that of `dev`. Alerts whose names start with `Dev` go to `CDEV`.
"""

import secrets
import threading
from contextlib import ExitStack, closing, contextmanager
from datetime import UTC, datetime

import httpx
import uvicorn
from sqlalchemy import select

from evals.scripted import ScriptedModel
from interlock.agent.changes.follow_up.jobs import start_change_follow_up
from interlock.agent.runtime import open_runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.clock import SystemClock, format_stored_time
from interlock.core.identity import Principal
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.core.settings import Settings
from interlock.core.store import tables
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from interlock.surfaces.service.server import build_service_uvicorn_config
from tests.agent.incidents.conftest import alert, webhook
from tests.fakes.identity_provider import Provider
from tests.fakes.rolling_kube import RollingKube
from tests.fakes.slack_server import running_slack
from tests.support.database.migrated import migrated
from tests.surfaces.slack.conftest import furnished
from tests.surfaces.slack.scripted_threads import Script, ThreadModel

GROUPS = {"ana": "sre", "cy": "sre", "bo": "dev", "eve": "sales"}
PEOPLE = {name: Principal(f"oidc:{name}", groups=(group,)) for name, group in GROUPS.items()}
PUBLIC_URL = "https://interlock.example.com"
LONG_AGO = "2000-01-01T00:00:00.000000+00:00"
_NEVER = "2999-01-01T00:00:00.000000+00:00"
_ALERT_TOKEN = secrets.token_hex(24)
_IS_INCIDENT_JOB = tables.job.c.name.contains(":inc_")
_IS_DUE_CHECK = tables.job.c.name.startswith("follow:") & (tables.job.c.due_at != _NEVER)


def build_settings(slack, kube, provider, folder):
    session_key = folder / "session.key"
    session_key.write_text(secrets.token_hex(32))
    session_key.chmod(0o600)
    app = slack.installed
    access = {"ask": ["sre"], "approve": ["sre"], "operate": ["sre"], "namespaces": {"dev": ["shop"]}}
    return {
        "clusters": {"named": {"prod": {"url": kube.url}}, "default": "prod"},
        "identity": {
            "oidc": {"issuer": provider.issuer, "audience": "interlock", "client_id": "interlock"},
            "tokens": {"alerts": {"token": _ALERT_TOKEN, "scopes": ["alerts"]}},
        },
        "policy": {"access": access, "changes": dict(STARTING_SWITCHES)},
        "approvals": {
            "enabled": True,
            "steps": True,
            "url": "https://approvals.example.com",
            "poll_seconds": 1,
            "verify_seconds": 5,
            "stable_seconds": 0,
            "clusters": {"prod": {"write": {"url": kube.url}, "rights": "policy"}},
        },
        "serve": {
            "port": 0,
            "public_url": PUBLIC_URL,
            "session_key": str(session_key),
            "questions_per_minute": 1000,
        },
        "alerts": {
            "channel": "COPS",
            "rules": [{"name": ["Dev*"], "channel": "CDEV"}],
            "audiences": {
                "COPS": {"group": "sre", "all_posts": True},
                "CDEV": {"group": "dev", "all_posts": True},
            },
        },
        "slack": {
            "bot_token": app.bot_token,
            "signing_secret": app.signing_secret,
            "api_url": slack.api_url,
            "hear_replies": True,
        },
        "knowledge": {"use_shipped_runbooks": False, "embedder": {"provider": "none"}},
        "mcp": {"stateless": True},
        "agent": {"repair": False, "retries": 0},
    }


class ServedCompany:
    """`offered_tools` has the names of all tools that the model was given."""

    def __init__(self, slack, kube, provider):
        self.slack = slack
        self.kube = kube
        self.provider = provider
        self.model = ThreadModel()
        self.offered_tools = set()
        self.clients = {}

    def choose_reply(self, messages, tools):
        self.offered_tools.update(tools)
        return self.model.choose_reply(messages, tools)

    def sign_in(self, name):
        token = self.provider.token(
            sub=name,
            groups=[GROUPS[name]],
            email=f"{name}@example.com",
            email_verified=True,
            scope="interlock:read interlock:request",
            aud=["interlock", f"{PUBLIC_URL}/mcp"],
        )
        return {"authorization": f"Bearer {token}"}

    def list_rows(self, query):
        with self.runtime.store.read() as connection:
            return connection.execute(query).all()

    def settle(self):
        """Wait until every message is answered and every incident is up to date.

        An incident's jobs do not wait for their time. A follow-up's later checks never come, so no result depends on speed.
        """

        def is_idle():
            with self.runtime.store.write() as connection:
                is_waiting = _IS_INCIDENT_JOB & tables.job.c.owner.is_(None)
                connection.execute(tables.job.update().where(is_waiting).values(due_at=LONG_AGO))
                is_later = tables.job.c.due_at > format_stored_time(datetime.now(UTC))
                is_later_check = tables.job.c.name.startswith("follow:") & is_later
                connection.execute(tables.job.update().where(is_later_check).values(due_at=_NEVER))
            self.service.queue.wake_dispatcher()
            return (
                len(self.slack.waited) == self.slack.sent
                and not self.list_rows(select(tables.inbox).where(tables.inbox.c.finished_at.is_(None)))
                and not self.list_rows(select(tables.job).where(_IS_INCIDENT_JOB | _IS_DUE_CHECK))
            )

        self.slack.until(is_idle, 120)

    def say(self, name, channel, words, *, thread="", files=(), **script):
        """Mention Interlock, wait for its answer, and return the id of the thread."""
        self.model.scripts[words] = Script(**script)
        uploads = {"files": list(files)} if files else {}
        ts = self.slack.say(f"U{name.upper()}", channel, f"<@U0BOT> {words}", thread=thread, **uploads)
        self.settle()
        return thread or ts

    def send_alerts(self, *alerts, **webhook_fields):
        """Return the id of the first incident that changed."""
        headers = {"authorization": f"Bearer {_ALERT_TOKEN}"}
        body = webhook(*alerts) | webhook_fields
        response = self.clients["ana"].post("/api/v1/alerts", json=body, headers=headers)
        self.settle()
        return next(iter(response.json()["incidents"]), "")

    def resolve_alerts(self, *alerts, **webhook_fields):
        end = {"status": "resolved", "endsAt": datetime.now(UTC).isoformat()}
        self.send_alerts(*(firing | end for firing in alerts), **webhook_fields)

    def list_changes(self):
        return self.runtime.approvals.change_client.list_visible_changes(PEOPLE["cy"])

    def decide_change(self, change, verdict="approve", reason="read it"):
        """An approved change has ended when this returns, and its follow-up has seen that."""
        start_change_follow_up(self.runtime.store, change.id)
        self.settle()
        person = ResolvedPrincipal(PEOPLE["cy"], alias="oidc:cy", known=False)
        approver = Approver(person, SystemClock().now(), "", "web")
        approvals = self.runtime.approvals
        approvals.workflow.submit_decision(approver, change.id, change.digest, verdict, reason)
        if verdict == "approve":
            self.slack.until(
                lambda: approvals.change_client.get_redacted_change(change.id).state == "SUCCEEDED", 60
            )
            start_change_follow_up(self.runtime.store, change.id)
        self.settle()
        undelivered_events = select(tables.outbox).where(tables.outbox.c.delivered_at.is_(None))
        self.slack.until(lambda: not self.list_rows(undelivered_events), 60)


def build_alert(name, namespace, summary="", **labels):
    labels = {"namespace": namespace, **labels}
    return alert(
        name, labels=labels, annotations={"summary": summary}, startsAt=datetime.now(UTC).isoformat()
    )


@contextmanager
def serve_company(folder):
    """Yield the running service."""
    with ExitStack() as stack:
        slack = furnished(stack.enter_context(running_slack()))
        company = ServedCompany(slack, stack.enter_context(RollingKube()), stack.enter_context(Provider()))
        slack.add_user("UCY", name="Cy", email="cy@example.com")
        slack.add_channel("COPS", "UANA", "UCY", "U0BOT", kind="groups")
        slack.add_channel("CDEV", "UANA", "UCY", "UBO", "U0BOT", kind="groups")
        company.kube.deploy("shop", "web", replicas=2)
        company.kube.deploy("shop", "cart", replicas=2)
        company.runtime = runtime = stack.enter_context(
            open_runtime(
                Settings(build_settings(slack, company.kube, company.provider, folder)),
                principal=Principal("local:operator"),
                state_dir=migrated(folder / "state"),
                cache_dir=folder / "cache",
                environment={},
                model=lambda: ScriptedModel(script=company.choose_reply),
            )
        )
        url = stack.enter_context(_run_service(company))
        slack.installed.request_url = f"{url}/slack/events"
        slack.patience = 60
        for name, group in GROUPS.items():
            profile = {"email": f"{name}@example.com", "email_verified": True, "name": name.title()}
            claims = Claims(name, (group,), 0, None, "", profile)
            LastSignIns(runtime.store, SystemClock()).record_signin(claims)
            client = httpx.Client(base_url=url, headers=company.sign_in(name), timeout=120, verify=False)
            company.clients[name] = stack.enter_context(closing(client))
        yield company


@contextmanager
def _run_service(company):
    serve_settings = company.runtime.settings.get_section(ServeSettings)
    company.service = create_app(company.runtime, serve_settings)
    server = uvicorn.Server(build_service_uvicorn_config(company.service, serve_settings))
    thread = threading.Thread(target=server.run)
    thread.start()
    try:
        company.slack.until(lambda: server.started and "watch.run" in company.service.queue._kinds, 120)
        yield f"http://localhost:{server.servers[0].sockets[0].getsockname()[1]}"
    finally:
        server.should_exit = True
        thread.join()
