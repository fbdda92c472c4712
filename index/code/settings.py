"""Finds where a setting is assigned in the code.

An assignment matches if the requested name contains every word of its key, which is the last component of its
path. Matches are ranked mainly by the number of words in the key, and by how well the question's other words
match the file's path and the block's name.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

from interlock.index.code.codebase import Codebase
from interlock.index.code.graph import format_block_title
from interlock.index.code.model import CodeBlock, LineRange, ParsedFile, flatten_and_truncate
from interlock.index.code.name_matching import (
    STOP_WORDS,
    LocationQuery,
    find_low_priority_folder,
    normalize_name,
    split_lowercase_tokens,
    split_name_into_words,
)

_NON_SETTING_BLOCK_KINDS = frozenset(
    {"output", "page", "alert", "jsonnet", "moved", "import", "removed", "dashboard"}
)
_REFERENCE_PATTERN = re.compile(r"^(?:var|local|module|data|each|dependency|include)\.|^\$\{|^\{\{")
_PREPOSITION_PATTERN = re.compile(r" (?:of|for|in|on) (?:the )?")
_IDENTIFIER_NAME_PATTERN = re.compile(r"(?:default of the variable )?[^\W_]+_\w+")
_SCORE_TOLERANCE = 0.6


@dataclass(frozen=True, slots=True)
class Setting:
    """An assignment in the code, with its name, its value and the block that contains it."""

    name: str
    text: str
    block_title: str
    location: LineRange
    score: float
    unmatched_tokens: tuple[str, ...] = ()

    @property
    def description(self) -> str:
        """One sentence that says where the setting is assigned and to which value."""
        block_phrase = f" in {self.block_title}" if self.block_title else ""
        value_phrase = f" = {self.text}" if self.text else ""
        return f"{self.location} sets {self.name}{value_phrase}{block_phrase}"


def find_setting_assignments(codebase: Codebase, name: str, location_hint: str = "") -> list[Setting]:
    """Return the assignments that best match an informal name, such as `kubernetes version`.

    `name` must contain every word of the setting's key, which is the last component of its path. The other
    words of `name`, and `location_hint`, are matched against the assignment's location. Assignments that
    score nearly as well as the best one are returned too, so the user sees the
    alternatives. An identifier such as `node_count` matches only a key with all its words.
    """
    setting_name, qualifier = split_setting_name_and_qualifier(name)
    matches = _collect_matching_settings(
        codebase, setting_name, f"{qualifier} {location_hint}"
    ) or _collect_matching_settings(codebase, name, location_hint)
    matches.sort(key=lambda setting: (-setting.score, setting.location.path, setting.location.start))
    best_score = matches[0].score if matches else 0.0
    return [setting for setting in matches if setting.score > best_score - _SCORE_TOLERANCE]


def split_setting_name_and_qualifier(name: str) -> tuple[str, str]:
    """Split a phrase at a preposition into the setting's name and the rest.

    `memory limit of the api` gives `memory limit` and `api`. `number of replicas` is not split, because
    `number` is a stop word.
    """
    phrases = _PREPOSITION_PATTERN.split(" ".join(name.split()))
    for split_index in range(1, len(phrases)):
        setting_name = " ".join(phrases[:split_index])
        if any(word not in STOP_WORDS for word in split_name_into_words(setting_name)):
            return setting_name, " ".join(phrases[split_index:])
    return name, ""


def _collect_matching_settings(codebase: Codebase, name: str, location_hint: str) -> list[Setting]:
    name_words = frozenset(split_name_into_words(name))
    exact_names = frozenset(
        normalize_name(token)
        for token in split_lowercase_tokens(name)
        if len(split_name_into_words(token)) > 1
    )
    return [
        setting
        for parsed_file in codebase.files.values()
        for setting in _iter_matching_settings_in_file(
            parsed_file, name, location_hint, name_words, exact_names
        )
    ]


def _iter_matching_settings_in_file(
    parsed_file: ParsedFile,
    name: str,
    location_hint: str,
    name_words: frozenset[str],
    exact_names: frozenset[str],
) -> Iterator[Setting]:
    last_token = name.rpartition(" ")[2]
    required_words = (
        set(split_name_into_words(_extract_setting_key(last_token)))
        if _IDENTIFIER_NAME_PATTERN.fullmatch(name)
        else set()
    )
    for block in parsed_file.blocks:
        if block.kind in _NON_SETTING_BLOCK_KINDS:
            continue
        for label, text, line, end, is_block_itself in _iter_block_assignments(block):
            key_words = split_name_into_words(_extract_setting_key(label))
            if key_words and required_words <= set(key_words) <= name_words:
                yield _build_scored_setting(
                    block,
                    (label, text, LineRange(parsed_file.path, line, end)),
                    is_block_itself,
                    (name, location_hint),
                    exact_names,
                )


def _iter_block_assignments(block: CodeBlock) -> Iterator[tuple[str, str, int, int, bool]]:
    """Yield the name, text, first line and last line of each assignment in a block, and a flag.

    The flag is true for the entry that stands for the block itself, which most kinds of block have. A
    variable yields only that entry, with its default as the text.
    """
    if block.kind == "variable":
        yield block.name, block.get_attribute_text("default"), block.start, block.end, True
        return
    if block.kind not in ("locals", "settings", "inputs", "page"):
        yield (block.kind if block.name == block.kind else block.name), "", block.start, block.end, True
    for attribute in block.attributes:
        yield attribute.path, attribute.text, attribute.line, attribute.line, False


def _build_scored_setting(
    block: CodeBlock,
    setting: tuple[str, str, LineRange],
    is_block_itself: bool,
    name_and_location_hint: tuple[str, str],
    exact_names: frozenset[str],
) -> Setting:
    label, text, location = setting
    key = _extract_setting_key(label)
    location_query = LocationQuery(
        " ".join(name_and_location_hint), (*split_name_into_words(key), key.lower(), normalize_name(key))
    )
    block_title = "" if is_block_itself and block.kind == "variable" else format_block_title(block)
    context_names = (
        block.kind,
        block.name,
        label.replace(".", " "),
        *_find_enclosing_list_item_name(block, label),
    )
    score = (
        2.0 * len(split_name_into_words(key))
        + location_query.score_location(location, *context_names)
        + _score_literal_value(text, is_block_itself and block.kind != "variable")
    )
    score += 1.5 if normalize_name(key) in exact_names or normalize_name(label) in exact_names else 0.0
    score += 0.3 * sum(token in text.lower() for token in location_query.tokens if len(token) > 3)
    score += (
        1.0
        if is_block_itself and block.kind == "variable" and "default" in name_and_location_hint[0].lower()
        else 0.0
    )
    score -= 0.4 if find_low_priority_folder(location.path, location_query.tokens) else 0.0
    default_label = "default" if is_block_itself and block.kind == "variable" else ""
    name = f"the {default_label} of variable {label}" if default_label else label
    return Setting(
        name,
        flatten_and_truncate(text) if text or not default_label else "(none)",
        "" if is_block_itself else block_title,
        location,
        score,
        tuple(location_query.list_unmatched_tokens(location, *context_names)),
    )


def _extract_setting_key(label: str) -> str:
    """Return the last component of a setting's path.

    A `TF_VAR_` prefix is removed, because Terraform reads the environment variable `TF_VAR_x` as `x`.
    """
    return label.rpartition(".")[2].partition("[")[0].removeprefix("TF_VAR_")


def _find_enclosing_list_item_name(block: CodeBlock, label: str) -> tuple[str, ...]:
    """Return the `name` of the list item that directly holds a setting, such as an image's container.

    The result is a tuple that holds this name, or an empty tuple if there is none.
    """
    item_path = label.rpartition(".")[0]
    name = block.get_attribute_text(f"{item_path}.name") if item_path.endswith("]") else ""
    return (name,) if name else ()


def _score_literal_value(text: str, is_block: bool) -> float:
    """Return a score bonus that ranks a literal value above a reference to another value.

    A block gets a smaller bonus, because it contains its values.
    """
    if is_block:
        return 0.3
    return 0.0 if not text or text[0] in "{[" or _REFERENCE_PATTERN.match(text) else 0.5
