"""Lists what a draft changes in each environment."""

from __future__ import annotations

from interlock.core.drafts.preview import ChangePreview, UnitEffect
from interlock.core.drafts.preview import Difference as RenderedDifference
from interlock.core.text.wording import format_name_list
from interlock.surfaces.change_differences import Difference, remove_pod_path, reveal_spaces

_ROUTINE_KEYS = ("metadata.labels", "metadata.annotations", "metadata.name", "metadata.ownerReferences")
_ROUTINE_PATHS = ("apiVersion", "kind", "Job")


def list_effect_differences(preview: ChangePreview) -> list[Difference]:
    """Return each rendered difference once, after the environments that have it."""
    environments_by_line: dict[str, dict[str, None]] = {}
    for effect in preview.effects:
        for line in _list_unit_lines(effect):
            environments_by_line.setdefault(line, {})[effect.environment] = None
    lines_by_heading: dict[str, list[str]] = {}
    for line, environments in environments_by_line.items():
        lines_by_heading.setdefault(format_name_list([*environments], 8), []).append(line)
    return [
        Difference.from_text(f"{heading}: {line}")
        for heading, lines in lines_by_heading.items()
        for line in lines
    ]


def format_rendered_difference(rendered: RenderedDifference) -> str:
    return reveal_spaces(rendered.model_copy(update={"key": remove_pod_path(rendered.key)}).format_line())


def is_routine_key(key: str) -> bool:
    """Return whether a field usually changes along with others, as a chart's version label does."""
    return key in _ROUTINE_PATHS or key.removeprefix("spec.template.").startswith(_ROUTINE_KEYS)


def _list_unit_lines(effect: UnitEffect) -> list[str]:
    other_lines = effect.model_copy(update={"differences": ()}).iter_lines()
    return [*map(reveal_spaces, other_lines), *map(format_rendered_difference, effect.differences)]
