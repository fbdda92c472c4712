"""Describes the settings file to the reader of Interlock's own files."""

from __future__ import annotations

from collections.abc import Callable, Collection
from functools import partial
from typing import TYPE_CHECKING, Any

from interlock.core.own_files.file_format import FileFormat
from interlock.core.own_files.task_formats import OPTIONAL_LIMITS, REFUSED_VALUES, REQUIRED_VALUES

if TYPE_CHECKING:
    from pydantic import BaseModel

_TEMPLATE_PREFIX = "approvals.tasks.*.template."
_DECLARATION_PREFIX = "approvals.tasks.*.request.declaration."
_OPTIONAL_LIMITS = (
    "metrics.*.readers",
    "policy.access.ask",
    "policy.access.request",
    "redaction.unredacted_search",
    *(prefix + path for prefix in (_TEMPLATE_PREFIX, _DECLARATION_PREFIX) for path in OPTIONAL_LIMITS),
)


def build_settings_format(
    sections: Collection[str], import_model: Callable[[str], type[BaseModel]]
) -> FileFormat:
    """Return the format of a settings file. Only the models of `sections` are imported and asked."""
    return FileFormat(
        load_model=partial(_build_file_model, sections, import_model),
        optional_limits=_OPTIONAL_LIMITS,
        required_values=tuple(_DECLARATION_PREFIX + path for path in REQUIRED_VALUES),
        refused_values=tuple(_DECLARATION_PREFIX + path for path in REFUSED_VALUES),
    )


def _build_file_model(
    sections: Collection[str], import_model: Callable[[str], type[BaseModel]], keys: Collection[object]
) -> type[BaseModel]:
    from pydantic import ConfigDict, create_model

    fields: dict[str, Any] = {name: (import_model(name) | None, None) for name in sections if name in keys}
    model: type[BaseModel] = create_model("SettingsFile", __config__=ConfigDict(defer_build=True), **fields)
    return model
