"""The `interlock slack` commands, which run Interlock as a Slack app."""

from __future__ import annotations

import json
import signal
import threading
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput
from interlock.surfaces.cli.options import RuntimeOptions, add_data_source_options

if TYPE_CHECKING:
    from interlock.surfaces.slack.service import SlackService

INTERRUPTED_EXIT_CODE = 130


@click.group(
    invoke_without_command=True,
    epilog="\b\nExamples:\n  interlock slack manifest\n  interlock slack --replay demo\n"
    "  interlock slack --config interlock.yaml",
)
@add_data_source_options
@click.pass_context
def slack(context: click.Context, source: RuntimeOptions) -> int:
    """Answer in Slack until interrupted: mentions, threads, direct messages, /interlock.

    Needs slack.bot_token and slack.app_token. See `interlock manual connect/slack` for the setup.
    """
    if context.invoked_subcommand:
        return 0
    from interlock.surfaces.follow_ups import register_change_jobs
    from interlock.surfaces.serve_settings import ServeSettings
    from interlock.surfaces.service.service_log import configure_service_logging
    from interlock.surfaces.slack.service import open_slack_service
    from interlock.surfaces.slack.settings import SlackSettings
    from interlock.tools.knowledge.source_refresh import keep_sources_current

    stop_requested = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop_requested.set())
    with (
        source.open_runtime() as runtime,
        configure_service_logging(runtime.settings.get_section(ServeSettings), runtime.redactor.clean_text),
        keep_sources_current(runtime.knowledge),
    ):
        if runtime.settings.get_section(SlackSettings).app_token is None:
            raise BadInput(
                "slack.app_token is not set", hint="without Socket Mode events come to `interlock serve`"
            )
        service = open_slack_service(runtime)
        register_change_jobs(runtime, service.workers.queue)
        _start_slack_service(service)
        click.echo(f"answering in {service.workspace} as @{service.bot_name}; Ctrl-C ends it", err=True)
        try:
            stop_requested.wait()
            drain_seconds = runtime.settings.get_section(ServeSettings).drain_seconds
            if drain_seconds is None:
                drain_seconds = int(runtime.limits.max_seconds) + 10
            service.workers.queue.begin_drain(drain_seconds)
            service.workers.queue.wait_for_drain()
        except KeyboardInterrupt:
            return INTERRUPTED_EXIT_CODE
        finally:
            service.shut_down()
    return 0


def _start_slack_service(service: SlackService) -> None:
    """Start the Slack service.

    SIGTERM, like Ctrl-C, interrupts a start that is still waiting for Slack.
    """
    previous_handler = signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        service.start()
    except KeyboardInterrupt:
        service.shut_down()
        raise
    finally:
        signal.signal(signal.SIGTERM, previous_handler)


@slack.command(
    epilog="\b\nExamples:\n  interlock slack manifest\n  interlock slack manifest --url https://ops.example.com"
)
@click.option(
    "--url",
    default="",
    metavar="URL",
    help="Receive events through `interlock serve` at this address instead of Socket Mode.",
)
def manifest(url: str) -> None:
    """Print the app manifest to paste at https://api.slack.com/apps, "From a manifest"."""
    from interlock.surfaces.slack.manifest import build_app_manifest

    click.echo(json.dumps(build_app_manifest(url), indent=2))
