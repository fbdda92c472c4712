"""Selects from `upgrade_notes.yaml` what an operator must do, by the earlier version and the settings in use."""

from __future__ import annotations

from pathlib import Path

import yaml

from interlock import __version__
from interlock.agent.health import Health
from interlock.agent.setup.doctor.setting_uses import has_matching_use, list_setting_uses
from interlock.core.errors import BadInput
from interlock.core.formats.text_file import read_text_file
from interlock.core.settings import Settings
from interlock.core.strict_model import StrictModel


class UpgradeNote(StrictModel):
    """What a release changed, and what to do about it."""

    change: str
    action: str
    settings: tuple[str, ...] = ()
    security: bool = False


class ReleaseNotes(StrictModel):
    """The notes of one release. `revision` is its database schema. Only the manual shows the `details`."""

    version: str
    revision: str
    notes: tuple[UpgradeNote, ...]
    details: tuple[str, ...] = ()


def load_releases() -> list[ReleaseNotes]:
    content = read_text_file(Path(__file__).with_suffix(".yaml"))
    return [ReleaseNotes.model_validate(release) for release in yaml.safe_load(content)]


def list_releases_after_version(version: str) -> list[ReleaseNotes]:
    releases = load_releases()
    versions = [release.version for release in releases]
    if version not in versions:
        raise BadInput(f"{version} is no version of Interlock", hint=f"name one of {', '.join(versions)}")
    return releases[versions.index(version) + 1 :]


def list_unread_releases(earlier_revision: str, dismissed_version: str) -> list[ReleaseNotes]:
    """List the releases after the dismissed version. Without one, start after the first release with that schema."""
    if dismissed_version == __version__:
        return []
    releases = load_releases()
    if any(release.version == dismissed_version for release in releases):
        return list_releases_after_version(dismissed_version)
    later_releases = [release for release in releases if release.revision >= earlier_revision]
    has_released_schema = any(release.revision == earlier_revision for release in later_releases)
    return later_releases[1:] if has_released_schema else later_releases


def select_upgrade_notes(releases: list[ReleaseNotes], settings: Settings) -> list[Health]:
    """Return a warning for each note that applies to the settings."""
    uses = list_setting_uses(settings)
    findings = []
    for release in releases:
        for note in release.notes:
            if not note.settings or has_matching_use(uses, note.settings):
                label = f"{release.version}, security" if note.security else release.version
                findings.append(Health("upgrade", "warn", f"{label}: {note.change}", note.action))
    return findings
