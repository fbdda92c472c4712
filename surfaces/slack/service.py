"""Assembles the Slack service from the listener, the workers and the API client.

`interlock slack` and `interlock serve` run it.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.runtime import Runtime
from interlock.agent.setup.composition.own_secrets import collect_own_secrets
from interlock.approvals.client.notify import ChangeNotifications
from interlock.core.clock import Clock, SystemClock
from interlock.core.errors import BadInput
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.people import IdentityMap
from interlock.core.identity.settings import IdentitySettings
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.policy.active_policy import build_scim_directory
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.slack.answerer import Answerer
from interlock.surfaces.slack.api import SlackApi
from interlock.surfaces.slack.bot_identity import identify_bot
from interlock.surfaces.slack.button_presses import ButtonPressHandler
from interlock.surfaces.slack.changes import SlackChangeNotifier
from interlock.surfaces.slack.channels import SlackChannels
from interlock.surfaces.slack.discussion import DiscussionReader
from interlock.surfaces.slack.holds import HoldTracker
from interlock.surfaces.slack.interruptions import Interruptions
from interlock.surfaces.slack.people import SlackPeople
from interlock.surfaces.slack.poster import SlackPoster
from interlock.surfaces.slack.reader_refresh import ReaderRefresh
from interlock.surfaces.slack.settings import SlackSettings
from interlock.surfaces.slack.socket_listener import ListenerTask, SocketListener
from interlock.surfaces.slack.thread_reader import ThreadReader
from interlock.surfaces.slack.waiting import WaitingNotices
from interlock.surfaces.slack.watch_runner import WatchRunner
from interlock.surfaces.slack.workers import ThreadWorkers

if TYPE_CHECKING:  # with Socket Mode, this process does not need Bolt
    from slack_bolt.async_app import AsyncApp


@dataclass(frozen=True)
class SlackService:
    """The Slack service of one process.

    `app` receives events over HTTP, and `listener` receives them through Socket Mode.
    """

    workspace: str
    bot_name: str
    app: AsyncApp | None
    workers: ThreadWorkers
    answerer: Answerer
    press_handler: ButtonPressHandler
    notifications: ChangeNotifications | None
    refresh_holds: Callable[[], None]
    listener: SocketListener | None
    waiting_notices: WaitingNotices
    watches: WatchRunner | None = None
    reader_refresh: ReaderRefresh | None = None

    def start(self) -> None:
        """Start listening, then start the work on the waiting deliveries.

        Raises BadInput or Unreachable if the listener cannot connect to Slack.
        """
        if self.listener:
            self.listener.start()
        if self.notifications:
            self.notifications.join_queue(self.workers.queue)
        self.workers.start(
            self.answerer,
            self.press_handler.handle_press,
            self.refresh_holds,
            self.watches,
            self.waiting_notices.announce_place,
        )
        if self.reader_refresh:
            self.reader_refresh.start()

    def shut_down(self) -> None:
        """Stop listening and release unfinished deliveries."""
        if self.reader_refresh:
            self.reader_refresh.shut_down()
        if self.listener:
            self.listener.shut_down()
        self.workers.shut_down()


def open_slack_service(
    runtime: Runtime, watch_clock: Clock | None = None, *, queue: WorkQueue | None = None
) -> SlackService:
    """Identify the bot and assemble the service.

    `watch_clock` decides when watches are due; the default is the system clock. Raises BadInput if a token is
    missing or refused. Raises Unreachable if Slack has never answered for this token.
    """
    settings = runtime.settings.get_section(SlackSettings)
    if settings.app_token is None and settings.signing_secret is None:
        raise BadInput(
            "neither slack.app_token nor slack.signing_secret is set",
            hint="`interlock manual connect/slack` says which",
        )
    api = SlackApi(settings, runtime.store)
    bot_identity = identify_bot(settings, runtime.store)
    bot_user_id, store, clock = bot_identity.get_text("user_id"), runtime.store, SystemClock()
    people = build_slack_user_resolver(runtime, api, bot_identity.get_text("team_id"))
    poster = SlackPoster(runtime, api, clock)
    channels = SlackChannels(api, settings, people, bot_user_id, runtime.settings.get_section(AlertsSettings))
    runtime.channel_members.has_member = channels.has_member
    threads = ThreadStore(store, clock)
    discussions = DiscussionReader(api, people, runtime.redactor.clean_text)
    workers = ThreadWorkers(
        store,
        question_worker_count=settings.questions_at_once,
        max_waiting=runtime.max_waiting_questions,
        queue=queue,
    )
    interruptions = Interruptions(
        workers.queue, has_language_model=runtime.has_language_model, hears_replies=settings.hear_replies
    )
    answerer = Answerer(
        runtime,
        poster,
        people,
        channels,
        threads,
        reader=ThreadReader(api, people, bot_user_id),
        discussions=discussions,
        interruptions=interruptions,
        inbox=workers.inbox,
        measure_question=workers.queue.measure_question,
    )
    holds = notifications = None
    if runtime.approvals:
        client = runtime.approvals.change_client
        holds = HoldTracker(runtime.approvals.change_store, client, workers.inbox)
        notifier = SlackChangeNotifier(
            runtime, client, poster, channels, threads, on_hold=holds.note_shown_hold
        )
        notifications = ChangeNotifications(store, clock, notifier)
    press_handler = ButtonPressHandler(
        runtime,
        poster,
        people,
        channels,
        workers.request_delivery_stop,
        discussions=discussions,
        inbox=workers.inbox,
    )
    app = _build_http_events_app(runtime, settings, workers, bot_user_id) if settings.signing_secret else None
    listener = _build_socket_listener(runtime, settings, bot_user_id, workers.wake_idle_workers)
    watches = WatchRunner(runtime, poster, people, channels, watch_clock or clock)
    reader_refresh = ReaderRefresh(settings.channels, channels, people.accounts)
    return SlackService(
        bot_identity.get_text("team"),
        bot_identity.get_text("user"),
        app,
        workers,
        answerer,
        press_handler,
        notifications,
        holds.refresh_holds if holds else lambda: None,
        listener,
        WaitingNotices(runtime, workers.inbox, poster, threads, answerer),
        watches,
        reader_refresh,
    )


def _build_http_events_app(
    runtime: Runtime, settings: SlackSettings, workers: ThreadWorkers, bot_user_id: str
) -> AsyncApp:
    from interlock.surfaces.slack.bolt_app import build_bolt_app

    return build_bolt_app(settings, workers.inbox, runtime.redactor, bot_user_id, workers.wake_idle_workers)


def _build_socket_listener(
    runtime: Runtime, settings: SlackSettings, bot_user_id: str, on_delivery: Callable[[], None]
) -> SocketListener | None:
    if settings.app_token is None:
        return None
    task = ListenerTask(
        app_token=settings.app_token.get_secret_value(),
        api_url=settings.api_url,
        bot=bot_user_id,
        store=runtime.store.engine.url.render_as_string(hide_password=False),
        secrets=tuple(collect_own_secrets(runtime.settings, runtime.environment)),
        apps=settings.get_triage_apps_by_channel(),
    )
    return SocketListener(task, on_delivery)


def build_slack_user_resolver(runtime: Runtime, api: SlackApi, team: str) -> SlackPeople:
    """Build the `SlackPeople` for the workspace `team` from the identity settings and the directory."""
    settings, clock = runtime.settings, SystemClock()
    identity = settings.get_section(IdentitySettings)
    id_prefix = identity.directory.prefix if identity.directory else "oidc:"
    identity_map, scim_directory = IdentityMap(identity.people), build_scim_directory(settings, clock)
    has_login_page = identity.oidc is not None and bool(identity.oidc.client_id)
    return SlackPeople(
        api,
        settings.get_section(SlackSettings),
        identity_map,
        scim_directory,
        team=team,
        id_prefix=id_prefix,
        signins=LastSignIns(runtime.store, clock) if identity.oidc else None,
        public_url=settings.get_section(ServeSettings).public_url.rstrip("/") if has_login_page else "",
    )
