"""Finds which pages of a search an answer used, because one id covers all of them."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence

from interlock.agent.answers.citations.lookup import IndexedText
from interlock.agent.answers.citations.values import extract_checkable_values, extract_word_stems
from interlock.core.evidence.model import FileLocator, Locator

_FILE_LINE_PATTERN = re.compile(r"^(.{1,300}?):(\d{1,9})\b(.*)", re.MULTILINE)
_MAX_RANKED_LOCATORS = 50
_VALUE_WEIGHT = 2


def put_used_pages_first(locators: Sequence[Locator], text: str, statements: Sequence[str]) -> list[Locator]:
    """Order file locators by what their lines in `text` share with the statements. Ties keep their order."""
    if len(locators) < 2 or not isinstance(locators[0], FileLocator):
        return list(locators)
    lines_by_path: dict[str, dict[int, str]] = defaultdict(dict)
    for line in _FILE_LINE_PATTERN.finditer(text):
        lines_by_path[line[1]][int(line[2])] = f"{line[1]} {line[3]}"
    stems = extract_word_stems(" ".join(statements))
    values = {value for statement in statements for value in extract_checkable_values(statement)}

    def score_locator(locator: Locator) -> int:
        if not isinstance(locator, FileLocator):
            return 0
        lines = lines_by_path.get(f"{locator.repository}/{locator.path}") or lines_by_path[locator.path]
        own_lines = (
            line for number, line in lines.items() if locator.start_line <= number <= locator.end_line
        )
        page = IndexedText("\n".join(own_lines))
        return len(stems & page.stems) + _VALUE_WEIGHT * sum(map(page.has_value, values))

    ranked_locators = sorted(locators[:_MAX_RANKED_LOCATORS], key=score_locator, reverse=True)
    return [*ranked_locators, *locators[_MAX_RANKED_LOCATORS:]]
