"""Renders the report of `interlock doctor --report`, for a bug ticket.

Threat: the ticket is public, and a finding's text names hosts, paths and people, which no redactor knows.
Mechanism: the report takes only version numbers and names that the code defines.
Guarantee: installations that differ only in their secrets, people, addresses or entry names get the same report.
"""

from __future__ import annotations

import platform
import re
from collections.abc import Iterable
from importlib.metadata import distributions

import interlock
from interlock.agent.health import Health
from interlock.agent.setup.doctor.integrations import list_used_integrations
from interlock.agent.setup.doctor.setting_uses import list_setting_uses
from interlock.core.process import describe_confinement, sandbox_problem
from interlock.core.settings import Settings


def render_bug_report(findings: Iterable[Health], settings: Settings) -> str:
    # The end of a kernel's release can name its builder.
    kernel_version = platform.release().partition("-")[0]
    lines_by_heading = {
        "System": [
            f"Python {platform.python_version()}",
            f"{platform.system()} {kernel_version} on {platform.machine()}",
            f"sandbox: {'none' if sandbox_problem(only_reads=True) else describe_confinement()}",
        ],
        "Checks": [_describe_finding(finding) for finding in findings],
        "Integrations": [
            integration.name if integration.real else f"{integration.name} (preview)"
            for integration in list_used_integrations(settings)
        ],
        "Settings in use, without their values": [use.path for use in list_setting_uses(settings)],
        "Packages": _list_package_versions(),
    }
    lines = [f"# Interlock {interlock.__version__}"]
    for heading, section_lines in lines_by_heading.items():
        lines += ["", f"## {heading}", ""]
        lines += [f"- {line}" for line in sorted(set(section_lines)) or ["none"]]
    return "\n".join(lines) + "\n"


def _describe_finding(finding: Health) -> str:
    line = f"{finding.state}: {finding.name}"
    return f"{line} ({finding.cause})" if finding.cause else line


def _list_package_versions() -> list[str]:
    """List only Interlock's own requirements, because the name of another package may be private."""
    lines = []
    for package in distributions(name="interlock"):
        for requirement in package.requires or ():
            name = re.split(r"[^\w.-]", requirement)[0]
            lines += [f"{name} {dependency.version}" for dependency in distributions(name=name)]
    return lines
