"""Renders the findings of `interlock doctor`, failures first, each with its next step."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.agent.health import Health, State
from interlock.core.identity.display_names import DisplayNames
from interlock.surfaces.http.pages.html import Html, render_tag
from interlock.surfaces.http.pages.layout import render_backticks_as_code

_STATE_ORDER: tuple[State, ...] = ("fail", "warn", "ok")
_STATE_LABELS = {"fail": "broken", "warn": "warning", "ok": "works"}
_TITLES_BY_CHECK = {
    "changes": "approval of changes",
    "embedder": "search by meaning",
    "knowledge": "runbooks and code",
    "model": "language model",
    "record": "audit log",
    "store": "database",
}


def render_health_findings(findings: Sequence[Health], names: DisplayNames) -> Html:
    """Render a one-sentence summary, followed by every finding."""
    rows = [
        _render_health_row(replace(finding, detail=names.replace_ids(finding.detail)))
        for state in _STATE_ORDER
        for finding in findings
        if finding.state == state
    ]
    return render_tag("p", _summarize_health(findings), class_="sum") + render_tag(
        "ul", *rows, class_="findings"
    )


def _summarize_health(findings: Sequence[Health]) -> str:
    is_halted = any(
        finding.name == "changes" and finding.detail.startswith("halted:") for finding in findings
    )
    opening = "Changes are halted. " if is_halted else ""
    for state, label in (
        ("fail", "These parts do not work"),
        ("warn", "Warnings about" if is_halted else "Interlock works, with warnings about"),
    ):
        names = dict.fromkeys(_get_check_title(finding) for finding in findings if finding.state == state)
        if names:
            return f"{opening}{label}: {', '.join(names)}."
    return "Everything works."


def _get_check_title(health: Health) -> str:
    return _TITLES_BY_CHECK.get(health.name, health.name)


def _render_health_row(health: Health) -> Html:
    return render_tag(
        "li",
        render_tag("b", _STATE_LABELS[health.state], class_=health.state),
        render_tag(
            "p", render_tag("strong", _get_check_title(health)), ": ", render_backticks_as_code(health.detail)
        ),
        render_tag("p", render_backticks_as_code(health.hint), class_="soft") if health.hint else None,
    )
