"""Finds the typing mistakes in the settings file and in the files that it names."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from interlock.agent.health import Health
from interlock.core.errors import BadInput
from interlock.core.own_files.mistakes import collect_mistakes
from interlock.core.policy.bundle import load_policy_bundle
from interlock.core.policy.settings import PolicySettings
from interlock.core.settings import Settings


def check_own_files(settings: Settings) -> Iterator[Health]:
    """Yield a warning for each mistake."""
    with collect_mistakes() as mistakes:
        read_named_files(settings)
    for mistake in (*settings.mistakes, *mistakes):
        yield Health(
            "files",
            "warn",
            mistake,
            "`interlock manual operate/policy` says what applies until you correct it",
        )


def read_named_files(settings: Settings) -> None:
    """Read the policy bundle, the tasks and the skills, so that they report their mistakes.

    A file that cannot be read fails where it is used.
    """
    with suppress(BadInput):
        if folder := settings.get_section(PolicySettings).bundle:
            load_policy_bundle(folder)
    if settings.get_raw_value("approvals", "tasks"):
        from interlock.approvals.settings import ApprovalsSettings

        with suppress(BadInput):
            settings.get_section(ApprovalsSettings).task_catalogue.list_usable_tasks()
    if settings.get_raw_value("team", "skills"):
        from interlock.agent.team.settings import TeamSettings
        from interlock.agent.team.skills import read_skills_folder

        with suppress(BadInput):
            for source in settings.get_section(TeamSettings).skills.values():
                read_skills_folder("", Path(source.folder).expanduser())
