"""Shortens an object's settings to one line. Scripts and long files are named, and the evidence holds them whole."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence

from interlock.agent.investigation.search import Passage
from interlock.core.text.wording import truncate_words_with_ellipsis

_MAX_VALUE_LENGTH, _LONG_VALUE_START = 200, 50
_MAX_FILE_LINES, _MAX_SELECTED_LINES = 10, 4


def describe_settings(passages: Sequence[Passage], is_wanted: Callable[[Passage], bool]) -> str:
    """Join the settings of one object. Of a long file, only a few lines that `is_wanted` accepts are shown."""
    return "; ".join(_iter_setting_texts(passages, is_wanted))


def _iter_setting_texts(passages: Sequence[Passage], is_wanted: Callable[[Passage], bool]) -> Iterator[str]:
    lines_by_file: dict[str, list[Passage]] = defaultdict(list)
    for passage in passages:
        if passage.file:
            lines_by_file[passage.file].append(passage)
        else:
            yield f"{passage.key}={_shorten_value(passage)}" if passage.key else _shorten_value(passage)
    for file, lines in lines_by_file.items():
        if len(lines) <= _MAX_FILE_LINES:
            yield from map(_shorten_value, lines)
            continue
        selected_lines = [_shorten_value(line) for line in lines if is_wanted(line)][:_MAX_SELECTED_LINES]
        yield f"the long file {file}" + (f", with: {' | '.join(selected_lines)}" if selected_lines else "")


def _shorten_value(passage: Passage) -> str:
    if len(passage.value) <= _MAX_VALUE_LENGTH:
        return passage.value
    return truncate_words_with_ellipsis(passage.value, _LONG_VALUE_START)
