"""The app factory.

It builds one FastAPI app with the security middleware, the API, the login and the probes. Other surfaces are
mounted on that app.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any, Protocol

from fastapi import FastAPI
from starlette.concurrency import run_in_threadpool

from interlock import __version__
from interlock.agent.changes.follow_up.present_state import load_present_state
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.worker import IncidentWorker
from interlock.agent.runtime import Runtime
from interlock.agent.setup.composition.cluster_watches import ClusterWatches
from interlock.agent.team.notes.about_change import list_notes_about_change
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.audit import configuration
from interlock.core.clock import SystemClock
from interlock.core.errors import StoreFailed
from interlock.core.identity.settings import IdentitySettings
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.policy.access import audit_access_lists
from interlock.core.policy.active_policy import build_scim_directory
from interlock.core.policy.settings import PolicySettings
from interlock.core.store.settings import StoreSettings
from interlock.surfaces.alerts.api import AlertsApi
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.auth.authn import Authenticator
from interlock.surfaces.auth.security_middleware import App
from interlock.surfaces.auth.setup import (
    AuthSetup,
    add_json_error_handlers,
    build_auth_setup,
    validate_network_exposure,
    wrap_in_security_middleware,
)
from interlock.surfaces.auth.solo import add_solo_session
from interlock.surfaces.demo.follow_up import DemoFollowUpWorker
from interlock.surfaces.follow_ups import register_change_jobs
from interlock.surfaces.http.api import Api
from interlock.surfaces.http.background import BackgroundJobs
from interlock.surfaces.http.change_backends import ChangeBackends
from interlock.surfaces.http.changes import ChangesApi
from interlock.surfaces.http.demo_roles import add_demo_roles, build_role_router
from interlock.surfaces.http.feedback import FeedbackRoutes
from interlock.surfaces.http.metrics import ServiceMetrics
from interlock.surfaces.http.notes import NoteRoutes
from interlock.surfaces.http.outage import OutageGate
from interlock.surfaces.http.pages.chat.change_advice import render_change_advice
from interlock.surfaces.http.pages.chat.change_finding import render_change_finding
from interlock.surfaces.http.pages.chat.context import ChatContext
from interlock.surfaces.http.pages.chat.incident_routes import IncidentPages
from interlock.surfaces.http.pages.chat.offers import OfferRoutes
from interlock.surfaces.http.pages.chat.routes import ChatPages
from interlock.surfaces.http.pages.errors import ErrorPages
from interlock.surfaces.http.pages.navigation import DEMO_SITE, build_site_with_replay_label
from interlock.surfaces.http.pages.routes import ChangePages
from interlock.surfaces.http.pages.service.routes import ServicePages
from interlock.surfaces.http.pages.sign_in import SignInPages
from interlock.surfaces.http.plans import PlansApi
from interlock.surfaces.http.probes import build_probe_router
from interlock.surfaces.http.questions import QuestionRunner
from interlock.surfaces.http.request_log import RequestLog
from interlock.surfaces.http.uploads import FILE_BODY_LIMIT
from interlock.surfaces.mcp.mount import mount_mcp_server
from interlock.surfaces.mcp.questions import QuestionQueue
from interlock.surfaces.mcp.settings import McpSettings
from interlock.surfaces.questions.client import QuestionClient
from interlock.surfaces.rate_limits import RateLimiter
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.service_log import log_failed_call
from interlock.surfaces.slack.settings import SlackSettings
from interlock.tools.knowledge.background_embedding import BackgroundEmbedding
from interlock.tools.knowledge.source_refresh import SourceRefresh

if TYPE_CHECKING:
    from mcp.server.mcpserver import MCPServer

    from interlock.core.messaging.chat_threads import ThreadPoster
    from interlock.surfaces.http.traces import QuestionTracer
    from interlock.surfaces.slack.mount import BackgroundSlackService


class _BackgroundWorker(Protocol):
    def start(self) -> None: ...

    def stop(self) -> None: ...


@dataclass(frozen=True)
class HttpService:
    """The FastAPI app and the parts that other surfaces need.

    `asgi_app` is the app wrapped in its middleware.
    """

    app: FastAPI
    asgi_app: App
    authenticator: Authenticator
    background: BackgroundJobs
    queue: WorkQueue


def create_app(
    runtime: Runtime,
    settings: ServeSettings,
    *,
    register: Callable[[MCPServer[Any]], None] | None = None,
    poster: ThreadPoster | None = None,
) -> HttpService:
    """Build the HTTP service.

    `register` adds a test's fixtures to the MCP server. `poster`, if given, posts the messages about
    incidents in place of the configured Slack app.

    Raises BadInput if the service would be open to the network without a way to sign in or without TLS, or if
    TLS or the OIDC login is only partly configured.
    """
    identity = runtime.settings.get_section(IdentitySettings)
    validate_network_exposure(settings, identity)
    store, access = runtime.store, runtime.settings.get_section(PolicySettings).access
    clock, metrics, traces = (
        SystemClock(),
        _create_service_metrics(runtime),
        _open_tracing_if_configured(runtime, settings),
    )
    auth = build_auth_setup(
        settings,
        identity,
        store=runtime.store,
        write_audit=runtime.audit.note,
        state_dir=runtime.state_dir,
        local_user=runtime.principal,
        clock=clock,
        access=access,
        directory=build_scim_directory(runtime.settings, clock),
        oauth_scope_names=runtime.settings.get_section(McpSettings).scopes,
    )
    auth = add_demo_roles(auth) if runtime.demo else auth
    authenticator, signins = auth.authenticator, auth.signins
    _record_settings_in_audit_log(runtime, settings)
    approvals = runtime.approvals
    backends = ChangeBackends(approvals.change_client, approvals.workflow) if approvals else ChangeBackends()
    background = BackgroundJobs(runtime, clock, metrics, signins)
    incidents = IncidentClient(runtime)
    queue = WorkQueue(store, clock, measure_question=metrics.measure_question)
    _create_incident_worker(runtime, incidents, poster).join_queue(queue)
    background.join_queue(queue)
    _register_follow_up_jobs(runtime, queue)
    workers: list[_BackgroundWorker] = [
        BackgroundEmbedding(runtime.knowledge),
        SourceRefresh(runtime.knowledge),
        ClusterWatches(runtime, queue),
    ]

    @asynccontextmanager
    async def manage_lifespan(_: FastAPI) -> AsyncIterator[None]:
        store.wait_seconds = runtime.settings.get_section(StoreSettings).wait_seconds
        for background_worker in workers:
            background_worker.start()
        if approvals and approvals.worker:
            approvals.worker.start()
        queue.start()
        if slack:
            slack.start()
        async with mcp_server.session_manager.run():
            yield
        await run_in_threadpool(_stop_background_work, runtime, queue, slack, workers)
        await run_in_threadpool(signins.flush_failure_summary, shutting_down=True)
        if traces:
            await run_in_threadpool(traces.close)

    app = FastAPI(
        title="Interlock",
        version=__version__,
        docs_url=None,
        redoc_url=None,
        openapi_url="/api/v1/openapi.json",
        lifespan=manage_lifespan,
    )
    add_json_error_handlers(app)
    rate_limiter = RateLimiter(
        clock,
        max_concurrent=settings.questions_at_once + runtime.limits.questions_waiting,
        max_per_minute=settings.questions_per_minute,
    )
    metrics.register_queue_gauges(queue)
    mcp_at_once = runtime.settings.get_section(McpSettings).calls_at_once
    client = QuestionClient(runtime, queue, at_once=settings.questions_at_once, mcp_at_once=mcp_at_once)
    questions = QuestionRunner(client, rate_limiter, settings.link_hosts)
    app.include_router(Api(runtime, authenticator, questions).build_router())
    app.include_router(AlertsApi(incidents, authenticator, queue.wake_dispatcher).build_router())
    app.include_router(PlansApi(runtime, authenticator).build_router())
    app.include_router(ChangesApi(backends, auth).build_router())
    chat = ChatContext(
        runtime,
        questions,
        backends.change_client,
        auth,
        DEMO_SITE if runtime.demo else build_site_with_replay_label(runtime.replay),
        settings.links,
    )
    solo_auth = add_solo_session(auth, runtime.settings.get_section(ApprovalsSettings), settings, identity)
    _add_page_routes(app, chat, backends, incidents, change_auth=auth if runtime.replay else solo_auth)
    app.include_router(build_probe_router(store, runtime.audit, authenticator, metrics))
    mcp_server = mount_mcp_server(
        app,
        runtime,
        settings,
        people=auth.people,
        signins=signins,
        question_queue=QuestionQueue(client, rate_limiter),
        register=register,
    )
    slack = _mount_slack_if_configured(app, runtime, queue)
    guarded_app = wrap_in_security_middleware(OutageGate(app, store), settings, FILE_BODY_LIMIT)
    return HttpService(
        app, RequestLog(ErrorPages(guarded_app, auth, chat.site), metrics), authenticator, background, queue
    )


def _stop_background_work(
    runtime: Runtime, queue: WorkQueue, slack: BackgroundSlackService | None, workers: list[_BackgroundWorker]
) -> None:
    queue.wait_for_drain()
    runtime.store.wait_seconds = 0
    queue.stop()
    if slack:
        slack.shut_down()
    if runtime.approvals:
        runtime.approvals.close()
    for background_worker in reversed(workers):
        background_worker.stop()


def _add_page_routes(
    app: FastAPI,
    chat: ChatContext,
    backends: ChangeBackends,
    incidents: IncidentClient,
    *,
    change_auth: AuthSetup,
) -> None:
    auth, site = chat.auth, chat.site
    list_notes = partial(list_notes_about_change, chat.runtime)
    after_decision = DemoFollowUpWorker(chat.runtime).finish_change if chat.runtime.demo else None
    render_finding = partial(render_change_finding, chat.runtime)
    change_pages = ChangePages(
        backends,
        change_auth,
        site,
        list_notes,
        after_decision=after_decision,
        render_finding=render_finding,
        load_present_state=partial(load_present_state, chat.runtime),
        render_advice=partial(render_change_advice, chat.runtime),
    )
    app.include_router(change_pages.build_router())
    app.include_router(ChatPages(chat, incidents).build_router())
    app.include_router(IncidentPages(chat, incidents).build_router())
    app.include_router(OfferRoutes(chat, incidents).build_router())
    app.include_router(NoteRoutes(chat).build_router())
    app.include_router(FeedbackRoutes(chat).build_router())
    app.include_router(ServicePages(chat).build_router())
    app.include_router(SignInPages(auth, site).build_router())
    if site.is_demo:
        app.include_router(build_role_router(chat.runtime))
    if auth.login_router:
        app.include_router(auth.login_router)


def _create_service_metrics(runtime: Runtime) -> ServiceMetrics:
    metrics = ServiceMetrics()
    metrics.register_source_gauge(runtime.knowledge.layouts.count_outdated_sources)
    runtime.audit.observe(metrics.count_audit_event)
    runtime.audit.observe(log_failed_call)
    return metrics


def _open_tracing_if_configured(runtime: Runtime, settings: ServeSettings) -> QuestionTracer | None:
    """Set up tracing if a collector is configured, or return None.

    OpenTelemetry is imported only if it is needed.
    """
    if settings.traces is None:
        return None
    from interlock.surfaces.http.traces import start_question_tracing

    return start_question_tracing(runtime, settings.traces)


def _register_follow_up_jobs(runtime: Runtime, queue: WorkQueue) -> None:
    if runtime.demo:
        DemoFollowUpWorker(runtime).join_queue(queue)
    else:
        register_change_jobs(runtime, queue)


def _create_incident_worker(
    runtime: Runtime, incidents: IncidentClient, poster: ThreadPoster | None
) -> IncidentWorker:
    """Create the worker that triages incidents. Without a `poster`, it posts to Slack if Slack is configured."""
    if poster or runtime.settings.get_section(SlackSettings).bot_token is None:
        return create_incident_worker(runtime, incidents, poster)
    from interlock.surfaces.slack.audience import ChannelAudience
    from interlock.surfaces.slack.poster import open_slack_poster

    audience = ChannelAudience(runtime)
    return create_incident_worker(
        runtime,
        incidents,
        open_slack_poster(runtime),
        can_channel_see=audience.can_all_readers_see,
        explain_hidden_triage=audience.explain_hidden_triage,
    )


def _mount_slack_if_configured(
    app: FastAPI, runtime: Runtime, queue: WorkQueue
) -> BackgroundSlackService | None:
    """Mount the Slack surface on the app if Slack is configured, or return None.

    The Slack libraries are imported only if they are needed.
    """
    if runtime.settings.get_section(SlackSettings).bot_token is None:
        return None
    from interlock.surfaces.slack.mount import mount_slack

    return mount_slack(app, runtime, queue)


def _record_settings_in_audit_log(runtime: Runtime, settings: ServeSettings) -> None:
    """Write the service's settings to the audit log if they have changed.

    Nothing is written if the database is unavailable.
    """
    sections = {**runtime.settings.dump_with_masked_secrets(), "serve": settings.model_dump(mode="json")}
    with suppress(StoreFailed):
        configuration.audit_settings_if_changed(sections, runtime.store, runtime.audit)
        policy_settings = runtime.settings.get_section(PolicySettings)
        audit_access_lists(policy_settings.access, runtime.audit, "chat", policy_settings.changes)
