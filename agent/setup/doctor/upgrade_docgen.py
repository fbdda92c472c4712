"""Prints docs/reference/upgrade-notes.md from `upgrade_notes.yaml`, newest release first."""

from __future__ import annotations

import sys

from interlock.agent.setup.doctor.upgrade_notes import ReleaseNotes, UpgradeNote, load_releases

_INTRODUCTION = """# Upgrade notes

<!-- Generated from agent/setup/doctor/upgrade_notes.yaml by `make docs`. -->

Before you [upgrade](../operate/upgrade.md#upgrade), read the section of each release that is newer than yours.
This release's [security fixes](../operate/security-fixes.md) have a page of their own.

This command prints the steps under "What to do" that apply to your settings. Name the version that you ran before:

```bash
interlock doctor --since 0.6.0
```

It does not print the "Further steps", so read those here.
"""


def render_upgrade_page() -> str:
    sections = [_render_release(release) for release in reversed(load_releases())]
    return "\n".join([_INTRODUCTION, *sections])


def _render_release(release: ReleaseNotes) -> str:
    lines = [f"## {release.version.capitalize()}", "", f"The database is at revision {release.revision}.", ""]
    if release.notes:
        lines += ["**What to do**", "", *map(_render_note, release.notes), ""]
    if release.details:
        lines += ["**Further steps**", "", *map(_render_detail, release.details), ""]
    return "\n".join(lines)


def _render_note(note: UpgradeNote) -> str:
    label = "**Security:** " if note.security else ""
    return f"- {label}{note.change} {note.action}"


def _render_detail(detail: str) -> str:
    """A detail's links start at the repository's root, and the page's links at its own folder."""
    text = detail.replace("](docs/", "](../")
    return f"- {text}"


if __name__ == "__main__":
    sys.stdout.write(render_upgrade_page())
