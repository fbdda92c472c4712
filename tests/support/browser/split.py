"""The chat and the approvals service on ports of their own, with one database, for people who sign in.

Ana and Cy approve, Audrey reads the audit log, Bo only asks, and Eve may do nothing. The two services have different
host names, because a browser sends a cookie to every port of a host.
"""

import secrets
import threading
import time
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass, field

import httpx
import uvicorn

from interlock.agent.runtime import Runtime, open_runtime
from interlock.approvals.bootstrap import Approvals, open_approval_services
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from interlock.surfaces.service.approvals_app import create_approvals_app
from interlock.surfaces.service.server import build_uvicorn_config
from interlock.tools.analysis.relations import ClusterRelations
from tests.fakes.changing import ARGS, sections
from tests.fakes.changing_kube import ChangingKube, changing_kube
from tests.fakes.identity_provider import Provider
from tests.support.browser.served import free_port
from tests.support.database.migrated import migrated

GROUPS = {"ana": "sre", "cy": "sre", "audrey": "audit", "bo": "dev", "eve": "sales"}
NAMES = {"ana": "Ana Lopez", "cy": "Cy Okafor", "audrey": "Audrey Lind", "bo": "Bo Chen", "eve": "Eve Marsh"}
BROWSER_HEADERS = {"accept": "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"}


@dataclass
class SplitInstallation:
    """`apps` has the ASGI app of each service by its address. `approvals_stack.close()` stops that service."""

    chat_url: str
    approvals_url: str
    provider: Provider
    kube: ChangingKube
    runtime: Runtime = field(init=False)
    approvals: Approvals = field(init=False)
    apps: dict = field(default_factory=dict)
    approvals_stack: ExitStack = field(default_factory=ExitStack)

    def choose_person(self, name):
        """Set whom the provider signs in next."""
        claims = {"sub": name, "name": NAMES[name], "groups": [GROUPS[name]], "email": f"{name}@corp.example"}
        self.provider.claims = {**claims, "auth_time": int(time.time())}

    def sign_in(self, name):
        """Return a client with a browser's `Accept` and a session in both services."""
        self.choose_person(name)
        client = httpx.Client(headers=BROWSER_HEADERS, trust_env=False, timeout=60)
        for url in (self.chat_url, self.approvals_url):
            client.get(f"{url}/login?back=/healthz", follow_redirects=True)
        return client

    def request_change(self, name, /, reason="the page is wrong", **args):
        """Return the change once the approvals service has previewed it."""
        requester = Principal(f"oidc:{name}", groups=(GROUPS[name],))
        client = self.runtime.approvals.change_client
        change = client.request_change(requester, "annotate", ARGS | args, reason=reason)
        with suppress(TransitionNotAllowed):  # The service's worker can be first.
            self.approvals.workflow.create_proposal(change.id)
        return client.get(requester, change.id)


@contextmanager
def run_server(app, settings):
    server = uvicorn.Server(build_uvicorn_config(app, settings))
    is_ready, start_up = threading.Event(), server.startup

    async def start_up_and_signal(sockets=None):
        await start_up(sockets=sockets)
        is_ready.set()

    server.startup = start_up_and_signal
    thread = threading.Thread(target=server.run)
    thread.start()
    try:
        assert is_ready.wait(60)
        yield
    finally:
        server.should_exit = True
        thread.join()


@contextmanager
def serve_split(folder, *, oidc=None, ports=None, kube=None, clock=None, **extra_sections):
    """`oidc` and `ports` are for another provider than the fake one, and name the chat first.

    `kube` is another running cluster, and `clock` that of the approvals service.
    """
    chat_port, approvals_port = ports or (free_port(), free_port())
    chat_url, approvals_url = f"http://localhost:{chat_port}", f"http://127.0.0.1:{approvals_port}"
    with ExitStack() as stack:
        provider = stack.enter_context(Provider())
        kube = kube or stack.enter_context(changing_kube())
        split = SplitInstallation(chat_url, approvals_url, provider, kube)
        fake_oidc = {"issuer": provider.issuer, "audience": "interlock", "client_id": "interlock"}
        chat_oidc, approvals_oidc = oidc or (fake_oidc, fake_oidc)
        access = {
            "ask": ["sre", "dev", "audit"],
            "request": ["sre", "dev"],
            "approve": ["sre"],
            "operate": ["audit"],
        }
        shared_sections = {
            **sections(kube.url, None, url=approvals_url, poll_seconds=1),
            "identity": {"oidc": approvals_oidc},
            "policy": {"access": access},
            "knowledge": {"embedder": {"provider": "none"}},
            **extra_sections,
        }
        chat_sections = shared_sections | {
            "identity": {"oidc": chat_oidc},
            "approvals": {"enabled": True, "split": True, "url": approvals_url},
        }
        split.runtime = stack.enter_context(
            open_runtime(
                Settings(chat_sections),
                principal=Principal("local:operator"),
                state_dir=migrated(folder / "chat"),
                cache_dir=folder / "cache",
                environment={},
            )
        )
        key_file = folder / "session.key"
        key_file.write_text(secrets.token_hex(32))
        key_file.chmod(0o600)
        chat_settings = ServeSettings(
            port=chat_port, public_url=chat_url, session_key=key_file, questions_per_minute=1000
        )
        split.apps[chat_url] = create_app(split.runtime, chat_settings).asgi_app
        stack.enter_context(run_server(split.apps[chat_url], chat_settings))
        stack.enter_context(split.approvals_stack)
        approvals_settings = ServeSettings(
            port=approvals_port, public_url=approvals_url, session_key=key_file, advice_url=chat_url
        )
        _start_approvals(split, Settings(shared_sections), approvals_settings, folder, clock or SystemClock())
        yield split


def _start_approvals(split, settings, serve_settings, folder, clock):
    store = split.runtime.store
    audit = AuditLog(store, clock)
    split.approvals = open_approval_services(
        settings, store=store, audit=audit, clock=clock, redactor=Redactor(), relations_factory=ClusterRelations,
        environment={}, state_dir=folder, can_decide=True, searches_code=False,
    )  # fmt: skip
    split.approvals_stack.enter_context(closing(split.approvals))
    app = create_approvals_app(
        split.approvals, settings, serve_settings, store=store, audit=audit, state_dir=folder
    )
    split.apps[split.approvals_url] = app
    split.approvals_stack.enter_context(run_server(app, serve_settings))
