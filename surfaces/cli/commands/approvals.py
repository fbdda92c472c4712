"""`interlock approvals`: runs the separate service that previews changes, accepts decisions and executes
changes.
"""

from __future__ import annotations

import logging
import os
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.errors import NotServed
from interlock.surfaces.cli.options import add_config_option, load_cli_settings

if TYPE_CHECKING:
    from interlock.core.settings import Settings
    from interlock.surfaces.auth.security_middleware import App
    from interlock.surfaces.serve_settings import ServeSettings

DEFAULT_PORT = 8081


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock approvals --config approvals.yaml\n"
    "  interlock approvals --config approvals.yaml --host 0.0.0.0 --port 8443"
)
@click.option("--host", help="Address to listen on (default: serve.host, 127.0.0.1).")
@click.option("--port", type=click.IntRange(0, 65535), default=DEFAULT_PORT, show_default=True, help="Port.")
@add_config_option
def approvals(host: str | None, port: int, config: Path | None) -> int:
    """Run the approval service, which previews, takes decisions on and executes changes.

    It runs separately from `interlock serve`, which can then only request changes (approvals.split). It has
    its own settings file, database role, signing key and cluster credentials, and loads no model.
    """
    from interlock.core.redaction import Redactor
    from interlock.surfaces.serve_settings import ServeSettings
    from interlock.surfaces.service.server import build_uvicorn_config, run_server
    from interlock.surfaces.service.service_log import configure_service_logging

    settings = load_cli_settings(config)
    configured_settings = settings.get_section(ServeSettings)
    overrides = {"port": port, **({"host": host} if host is not None else {})}
    serve_settings = ServeSettings.model_validate({**configured_settings.model_dump(), **overrides})
    with (
        configure_service_logging(serve_settings, Redactor().clean_text) as log_message,
        _open_approvals_app(settings, serve_settings) as app,
    ):
        return run_server(build_uvicorn_config(app, serve_settings), serve_settings, log_message)


@contextmanager
def _open_approvals_app(settings: Settings, serve_settings: ServeSettings) -> Iterator[App]:
    from interlock.approvals.bootstrap import open_approval_services
    from interlock.approvals.gate.rules.source_readers import refuse_source_lookup
    from interlock.approvals.settings import ApprovalsSettings, list_forge_secrets
    from interlock.core.audit.factory import open_audit_log
    from interlock.core.clock import SystemClock
    from interlock.core.redaction import Redactor
    from interlock.core.settings.load import resolve_cache_dir, resolve_state_dir
    from interlock.core.store import open_configured_store
    from interlock.core.store.marker_key import load_marker_key
    from interlock.surfaces.change_json import CHANGES_OFF_MESSAGE, ENABLE_CHANGES_HINT
    from interlock.surfaces.replicas import iter_unshared_key_warnings
    from interlock.surfaces.service.approvals_app import create_approvals_app
    from interlock.tools.analysis.relations import ClusterRelations
    from interlock.tools.iac.drafts.source_editor import PreviewingEditor
    from interlock.tools.iac.repositories.evaluation_setups import EvaluationSetups
    from interlock.tools.iac.terraform.settings import TerraformSettings
    from interlock.tools.iac.terraform.workspaces import Workspaces
    from interlock.tools.sources.upstream.settings import UpstreamSettings, collect_upstream_secrets

    if not settings.get_section(ApprovalsSettings).enabled:
        raise NotServed(CHANGES_OFF_MESSAGE, hint=ENABLE_CHANGES_HINT)
    settings.get_section(ApprovalsSettings).task_catalogue.list_usable_tasks()  # warns of typing mistakes
    directory, clock = resolve_state_dir(os.environ), SystemClock()
    with closing(open_configured_store(settings, directory)) as store:
        for message, hint in iter_unshared_key_warnings(settings, store):
            logging.getLogger("interlock.service").warning(message, extra={"hint": hint})
        audit = open_audit_log(settings, store, clock, directory)
        redactor = Redactor(
            own_secrets=[
                *list_forge_secrets(settings.get_section(ApprovalsSettings), os.environ),
                *collect_upstream_secrets(settings.get_section(UpstreamSettings), os.environ),
            ],
            marker_key=load_marker_key(store),
        )
        approval_components = open_approval_services(
            settings,
            store=store,
            audit=audit,
            clock=clock,
            redactor=redactor,
            relations_factory=ClusterRelations,
            environment=os.environ,
            state_dir=directory,
            can_decide=True,
            searches_code=False,
            find_sources=refuse_source_lookup,
            editor=PreviewingEditor(
                Workspaces(
                    settings.get_section(TerraformSettings),
                    os.environ,
                    upstream=settings.get_section(UpstreamSettings),
                ),
                setups=EvaluationSetups(settings, os.environ, resolve_cache_dir(os.environ), audit, redactor),
            ),
        )
        with closing(approval_components):
            yield create_approvals_app(
                approval_components, settings, serve_settings, store=store, audit=audit, state_dir=directory
            )
