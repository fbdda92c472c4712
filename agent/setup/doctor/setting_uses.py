"""Lists the settings that an installation uses, so that integrations and upgrade notes can select it by patterns."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from fnmatch import fnmatchcase

from pydantic import BaseModel

from interlock.core.errors import InterlockError
from interlock.core.settings import SECTIONS, Settings, import_section_model


@dataclass(frozen=True)
class SettingUse:
    """A setting that is set, and is neither off nor empty.

    `path` holds only names from our own code, as in `logs.sources.NAME.kind`. `text` may be a secret.
    """

    path: str
    text: str = field(default="", repr=False)

    def matches_pattern(self, pattern: str) -> bool:
        """Match `PATH` or `PATH=VALUE`. In both parts, `*` stands for any text."""
        path_pattern, _, text_pattern = pattern.partition("=")
        return fnmatchcase(self.path, path_pattern) and fnmatchcase(self.text, text_pattern or "*")


def list_setting_uses(settings: Settings) -> list[SettingUse]:
    """Leave out an invalid section, which the check of the settings reports."""
    uses: list[SettingUse] = []
    for name in filter(settings.get_raw_value, SECTIONS):
        with suppress(InterlockError):
            uses += _iter_uses(name, settings.get_section(import_section_model(name)))
    return uses


def has_matching_use(uses: Iterable[SettingUse], patterns: Iterable[str]) -> bool:
    return any(use.matches_pattern(pattern) for use in uses for pattern in patterns)


def _iter_uses(path: str, value: object) -> Iterator[SettingUse]:
    if not value:
        return
    yield SettingUse(path, value if isinstance(value, str) else "")
    if isinstance(value, BaseModel):
        for name in sorted(value.model_fields_set & type(value).model_fields.keys()):
            yield from _iter_uses(f"{path}.{name}", getattr(value, name))
    elif isinstance(value, Mapping):
        for member in value.values():
            yield from _iter_uses(f"{path}.NAME", member)
    elif isinstance(value, list | tuple):
        for member in value:
            yield from _iter_uses(path, member)
