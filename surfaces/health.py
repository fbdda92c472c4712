"""Collects the results of all health checks, for `interlock doctor` and the web page."""

from __future__ import annotations

from typing import TYPE_CHECKING

from interlock.agent.health import Health

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime


def collect_health_findings(
    runtime: Runtime, *, ask_models: bool = False, is_for_page: bool = False
) -> list[Health]:
    """Run all health checks and return their findings.

    The Slack libraries are loaded only if Slack is configured.
    """
    from interlock.agent.setup.doctor.checks import run_health_checks
    from interlock.surfaces.replicas import iter_unshared_key_warnings
    from interlock.surfaces.slack.settings import SlackSettings

    health_findings = run_health_checks(
        runtime, ask_models=ask_models, is_demo=bool(runtime.demo), is_for_page=is_for_page
    )
    health_findings += [
        Health("keys", "warn", *message_and_hint)
        for message_and_hint in iter_unshared_key_warnings(runtime.settings, runtime.store)
    ]
    if runtime.settings.get_section(SlackSettings).bot_token:
        from interlock.surfaces.slack.health import check_slack_health

        health_findings += check_slack_health(runtime)
    return health_findings
