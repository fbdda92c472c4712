"""Chooses what the model first reads of a reviewed change: whole files, in place of text that repeats them.

The shortest files go first, and of a deleted file the model gets the name. It can read the rest with its tools.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress

from interlock.core.drafts.preview import ChangePreview, Difference, FileDiff, UnitEffect
from interlock.core.errors import InterlockError
from interlock.core.text.wording import format_count
from interlock.tools.iac.repositories.iac_read import FileText

MAX_WHOLE_BYTES = 64_000
_MAX_FILES = 30
_ASSIGNMENT_PATTERN = re.compile(r"""([+-])[\s"'-]{0,200}+([\w/-]++)["']?\s*+[:=](.*)""")
ReadPage = Callable[[str], FileText]
"""Returns the first page of what a path of `iac_read` selects."""


def read_whole_files(files: Sequence[FileDiff], read_page: ReadPage) -> dict[str, str]:
    """Return the edited files that fit, shortest first, by their path in the change. A diff holds an added file."""
    paths = [f"head/{file.path}" for file in files if file.operation == "change"]
    first_pages = {}
    for path in paths[:_MAX_FILES]:
        with suppress(InterlockError):
            first_pages[path] = read_page(path)
    texts = {}
    free_bytes = MAX_WHOLE_BYTES
    for path, first_page in sorted(first_pages.items(), key=lambda entry: entry[1].total_lines):
        page = first_page
        text = page.text
        with suppress(InterlockError):
            while page.end < page.total_lines and len(text) <= free_bytes:
                page = read_page(f"{path}:{page.end + 1}-")
                text += f"\n{page.text}"
            if len(text.encode()) <= free_bytes:
                texts[path] = text
                free_bytes -= len(text.encode())
    return texts


def shorten_preview(preview: ChangePreview) -> ChangePreview:
    """Leave out the text of deleted files, and the fields that a changed line spells. Each effect counts its own."""
    files = [
        file.model_copy(update={"diff": ""}) if file.operation == "delete" else file for file in preview.files
    ]
    lines = (line for file in files for line in file.diff.splitlines())
    matches = filter(None, map(_ASSIGNMENT_PATTERN.fullmatch, lines))
    assignments = {(match[1], match[2], _strip_quotes(match[3])) for match in matches}
    effects = [_drop_repeated_fields(effect, assignments) for effect in preview.effects]
    return preview.model_copy(update={"files": tuple(files), "effects": tuple(effects)})


def describe_omitted_files(files: Sequence[FileDiff], whole_count: int) -> str:
    """Tell the model how many files it lacks, and where they are."""
    operations = [file.operation for file in files]
    sentences = []
    if partial_count := operations.count("change") - whole_count:
        sentences.append(f"Of {format_count(partial_count, 'edited file')} you got only the diff: see head/.")
    if deleted_count := operations.count("delete"):
        sentences.append(
            f"Of {format_count(deleted_count, 'deleted file')} you got only the name: see base/."
        )
    return " ".join(sentences)


def _drop_repeated_fields(effect: UnitEffect, assignments: Collection[tuple[str, str, str]]) -> UnitEffect:
    """One field stays, so that the unit is still listed."""
    differences = [entry for entry in effect.differences if not _repeats_diff(entry, assignments)]
    differences = differences or list(effect.differences[:1])
    omitted_count = effect.omitted_count + len(effect.differences) - len(differences)
    return effect.model_copy(update={"differences": tuple(differences), "omitted_count": omitted_count})


def _repeats_diff(difference: Difference, assignments: Collection[tuple[str, str, str]]) -> bool:
    name = difference.key.rpartition(".")[2]
    sides = {"-": difference.before, "+": difference.after}
    return bool(name) and all(
        (sign, name, _strip_quotes(text)) in assignments for sign, text in sides.items() if text is not None
    )


def _strip_quotes(text: str) -> str:
    return text.strip(" \t\"',")
