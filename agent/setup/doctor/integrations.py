"""Reads `integrations.yaml`, the one record of each integration's maturity and of what it needs."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import yaml

from interlock.agent.health import Health
from interlock.agent.setup.doctor.setting_uses import has_matching_use, list_setting_uses
from interlock.core.extensions.extras import is_extra_installed
from interlock.core.extensions.installation import Installation
from interlock.core.formats.text_file import read_text_file
from interlock.core.settings import Settings
from interlock.core.strict_model import StrictModel

_CHECK_NAME = "integrations"


class RealRun(StrictModel):
    """The real program that an integration ran against. `proof` is a test file or the name of an eval."""

    service: str
    proof: str


class Integration(StrictModel):
    """Another system that Interlock works with. The top of `integrations.yaml` describes the fields."""

    name: str
    group: str
    page: str
    settings: tuple[str, ...] = ()
    real: RealRun | None = None
    remark: str = ""
    extras: tuple[str, ...] = ()
    programs: tuple[str, ...] = ()
    in_image: bool = True


@cache
def load_integrations() -> tuple[Integration, ...]:
    groups = yaml.safe_load(read_text_file(Path(__file__).with_suffix(".yaml")))
    return tuple(
        Integration(name=name, group=group, **fields)
        for group, records in groups.items()
        for name, fields in records.items()
    )


def list_used_integrations(settings: Settings) -> list[Integration]:
    uses = list_setting_uses(settings)
    return [
        integration for integration in load_integrations() if has_matching_use(uses, integration.settings)
    ]


def list_image_extras() -> list[str]:
    integrations = [integration for integration in load_integrations() if integration.in_image]
    return sorted({extra for integration in integrations for extra in integration.extras})


def check_integrations(settings: Settings) -> Iterator[Health]:
    """Name the maturity of the integrations in use, and warn of each missing extra or program."""
    integrations = list_used_integrations(settings)
    if names := ", ".join(integration.name for integration in integrations if integration.real):
        yield Health(_CHECK_NAME, "ok", f"Interlock's own tests have run against: {names}")
    if names := ", ".join(integration.name for integration in integrations if not integration.real):
        hint = "compare their first answers with the service; `interlock doctor --report FILE` helps to report a bug"
        yield Health(_CHECK_NAME, "ok", f"previews, never tested against the real service: {names}", hint)
    for integration in integrations:
        for extra in integration.extras:
            if not is_extra_installed(extra):
                command = Installation.from_running_process().format_add_extra_command(extra)
                yield Health(_CHECK_NAME, "warn", f"{integration.name} needs the extra {extra}", command)
        for program in integration.programs:
            if not shutil.which(program):
                detail = f"{integration.name} needs the program {program}"
                yield Health(_CHECK_NAME, "warn", detail, f"put {program} on the PATH")
