"""The `interlock serve` command, which serves Interlock over HTTP."""

from __future__ import annotations

import gc
import logging
import os
import secrets
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput, StoreFailed
from interlock.surfaces.cli.options import RuntimeOptions, add_model_option, add_source_and_demo_options

if TYPE_CHECKING:
    from pydantic import JsonValue

    from interlock.agent.runtime import Runtime


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock serve --demo --open\n"
    "  interlock serve --replay demo --open\n"
    "  interlock serve --replay demo --host 0.0.0.0 --new-token\n"
    "  interlock serve --config interlock.yaml --port 8443\n"
    "  curl -s localhost:8080/api/v1/ask -H 'content-type: application/json' "
    '-d \'{"question": "what is wrong in ml-platform?"}\''
)
@click.option("--host", help="Address to listen on (default: serve.host, 127.0.0.1).")
@click.option("--port", type=click.IntRange(0, 65535), help="Port (default: serve.port, 8080).")
@click.option("--open", "opens", is_flag=True, help="Open the chat in this machine's browser.")
@click.option(
    "--new-token",
    is_flag=True,
    help="Print a token for this run, and admit anyone who has it, even without TLS.",
)
@add_source_and_demo_options
@add_model_option
def serve(
    host: str | None,
    port: int | None,
    opens: bool,
    new_token: bool,
    source: RuntimeOptions,
) -> int:
    """Serve the web chat and the HTTP API.

    The chat is at /, approvals at /changes and the API at /api/v1. It runs until interrupted.

    /healthz, /readyz and /metrics are for probes and monitoring.

    If no authentication is configured (identity.oidc, identity.tokens, serve.client_ca), it listens on this
    machine only.
    """
    from interlock.agent.turn.warm_up import load_question_code
    from interlock.core.stall_clock import STALL_CLOCK
    from interlock.surfaces.serve_settings import ServeSettings
    from interlock.surfaces.service.allocator import limit_retained_memory
    from interlock.surfaces.service.app import create_app
    from interlock.surfaces.service.server import build_service_uvicorn_config, run_server
    from interlock.surfaces.service.service_log import configure_service_logging

    limit_retained_memory(os.environ)
    token = secrets.token_urlsafe(32) if new_token else ""
    flags = _build_admin_token_settings(token) if token else {}
    with source.open_runtime(flags or None) as runtime:
        if runtime.store_problem:
            hint = "a service needs a working database: see store.url and INTERLOCK_STATE_DIR, and `interlock store migrate`"
            raise StoreFailed(runtime.store_problem, hint=hint)
        configured_settings = runtime.settings.get_section(ServeSettings)
        drain_seconds = (
            configured_settings.drain_seconds
            if configured_settings.drain_seconds is not None
            else int(runtime.limits.max_seconds) + 10
        )
        overrides = {name: value for name, value in (("host", host), ("port", port)) if value is not None}
        settings = ServeSettings.model_validate(
            {**configured_settings.model_dump(), "drain_seconds": drain_seconds, **overrides}
        )
        with configure_service_logging(settings, runtime.redactor.clean_text) as log_status:
            service = create_app(runtime, settings)
            config = build_service_uvicorn_config(service, settings)
            _log_configuration_warnings(runtime)
            load_question_code(runtime)
            if source.demo_role:
                _triage_demo_alert(runtime)
            gc.freeze()  # otherwise each full collection scans the loaded modules

            def announce_chat_address(address: str) -> None:
                if token:
                    _print_to_stderr(f"open {address} and sign in with this token: {token}")
                if opens:
                    _open_chat_in_browser(address)

            with STALL_CLOCK.measure_stalls():
                return run_server(
                    config,
                    settings,
                    log_status,
                    on_ready=announce_chat_address,
                    begin_drain=service.queue.begin_drain,
                )


def _triage_demo_alert(runtime: Runtime) -> None:
    from interlock.surfaces.demo.alerts import has_alert_to_triage, triage_recorded_alert

    if not has_alert_to_triage(runtime):
        return
    _print_to_stderr("triaging the recording's alert for the Incidents page")
    try:
        triage_recorded_alert(runtime)
    except BadInput as error:
        _print_to_stderr(f"warning: the recording's alert is not triaged: {error.message}")


def _build_admin_token_settings(token: str) -> dict[str, JsonValue]:
    scopes: JsonValue = ["read", "request", "operate", "metrics"]
    admin_token: JsonValue = {"token": token, "kind": "person", "scopes": scopes}
    return {"identity": {"tokens": {"admin": admin_token}}, "serve": {"plain_http": True}}


def _log_configuration_warnings(runtime: Runtime) -> None:
    """Log a warning for each typing mistake, for each key that replicas do not share, and for an unhealthy required sandbox."""
    from interlock.agent.setup.doctor.checks import check_sandbox_health, is_sandbox_required
    from interlock.agent.setup.doctor.own_files import read_named_files
    from interlock.surfaces.replicas import iter_unshared_key_warnings

    read_named_files(runtime.settings)
    warnings = list(iter_unshared_key_warnings(runtime.settings, runtime.store))
    if (
        is_sandbox_required(runtime.settings)
        and (health := check_sandbox_health(runtime.settings)).state != "ok"
    ):
        warnings.append((health.detail, health.hint))
    for message, hint in warnings:
        logging.getLogger("interlock.service").warning(message, extra={"hint": hint})


def _print_to_stderr(text: str) -> None:
    click.echo(text, err=True)


def _open_chat_in_browser(address: str) -> None:
    from interlock.core.process import open_in_browser

    if not open_in_browser(address, os.environ):
        _print_to_stderr(f"no browser window can be opened here; the chat is at {address}")
