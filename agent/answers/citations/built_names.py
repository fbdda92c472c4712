"""Finds the lines from which code builds a name that it never spells out, such as `db-${var.env}` and `env = "qa"`.

Threat: a model invents a name from words that occur somewhere. Mechanism: the whole name must fit one template.
Each variable is filled with a value that a line assigns to it, or else with a word of the texts. If the variable has
assigned values, that word must be a value too, or come from a path or the question. A template that says little
of the name itself may take only one such word. A second reading judges whether the word is the right one.
Without that reading, only assigned values count.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property

from interlock.agent.answers.citations.file_lines import strip_line_place

_VARIABLE = r"\$\{[^{}\n]{1,80}\}|\{\{[^{}\n]{1,80}\}\}|\$\(\w{1,60}\)|\$[A-Z_]{2,60}\b|%[sd]"
_VARIABLE_PATTERN = re.compile(f"({_VARIABLE})")
_TEMPLATE = rf"(?:[\w./-]|{_VARIABLE})++"
_TEMPLATE_PATTERN = re.compile(_TEMPLATE)
_ASSIGNMENT_PATTERN = re.compile(
    rf"(?<![\w-])(?P<key>[A-Za-z_][\w-]*+)\"? *+[:=] *+[\"']?(?P<value>{_TEMPLATE})"
)
_DECLARATION_PATTERN = re.compile(r"\bvariable \"([\w-]+)\"")
_PATH_PATTERN = re.compile(r"^(?:-- )?((?=[^\s:]*[./])[^\s:]++)(?=:\d| \(|$)")
_KEY_PATTERN = re.compile(r"[A-Za-z_][\w-]*")
_MAX_VARIABLES = 6
_MAX_NESTING = 2
_MAX_NAME_LENGTH = 120
_MAX_STEPS = 20_000
"""The work for one name. Adjacent variables can split it in very many ways."""
_MIN_FIXED_LENGTH = 4
_MAX_FREE_WORDS = 3


@dataclass(frozen=True)
class SourceLine:
    """A line of the text with the id `source_id`."""

    source_id: str
    text: str


@dataclass(frozen=True)
class BuiltName:
    """The lines of a template and of its parts. `is_guessed` means that a part is not assigned to its variable."""

    lines: tuple[SourceLine, ...]
    is_guessed: bool


@dataclass(frozen=True)
class _Filling:
    """A template that is filled up to `end` of a name."""

    end: int = 0
    lines: tuple[SourceLine, ...] = ()
    literal_length: int = 0
    has_assigned_value: bool = False
    free_word_count: int = 0

    @property
    def is_convincing(self) -> bool:
        if self.literal_length >= _MIN_FIXED_LENGTH:
            return self.free_word_count <= _MAX_FREE_WORDS
        return self.has_assigned_value and self.free_word_count <= 1


class NameBuilder:
    """The templates, assignments and words of some texts, which are given by their ids."""

    def __init__(self, texts: Mapping[str, str], question: str = "") -> None:
        self._question = SourceLine("", question)
        self._lines = [
            SourceLine(source_id, line) for source_id, text in texts.items() for line in text.split("\n")
        ]
        self._remaining_steps = 0

    def build_name(self, name: str) -> BuiltName | None:
        """Return how a template gives the name, or None if none does."""
        if len(name) > _MAX_NAME_LENGTH:
            return None
        self._remaining_steps = _MAX_STEPS
        fillings = [
            filling
            for template, line in self._templates.items()
            for filling in self._fill_template(template, name, _Filling(lines=(line,)), _MAX_NESTING)
            if filling.end == len(name) and filling.is_convincing
        ]
        if not fillings:
            return None
        best_filling = min(fillings, key=lambda filling: (filling.free_word_count, _is_guessed(filling)))
        lines = tuple(line for line in best_filling.lines if line is not self._question)
        return BuiltName(lines, is_guessed=_is_guessed(best_filling))

    def _fill_template(self, template: str, name: str, start: _Filling, nesting: int) -> list[_Filling]:
        fillings = [start]
        for index, piece in enumerate(_VARIABLE_PATTERN.split(template)):
            if index % 2:
                fillings = [
                    longer
                    for filling in fillings
                    for longer in self._fill_variable(piece, name, filling, nesting)
                ]
            else:
                fillings = [
                    _append_literal(filling, piece)
                    for filling in fillings
                    if name.startswith(piece, filling.end)
                ]
        return fillings

    def _fill_variable(self, variable: str, name: str, start: _Filling, nesting: int) -> Iterator[_Filling]:
        self._remaining_steps -= 1
        if self._remaining_steps < 0:
            return
        assigned_values = self._assignments.get(_extract_variable_key(variable), {})
        for value, line in assigned_values.items():
            filling = replace(start, lines=(*start.lines, line))
            if _VARIABLE_PATTERN.search(value):
                yield from self._fill_template(value, name, filling, nesting - 1) if nesting else ()
            elif name.startswith(value, start.end):
                yield replace(filling, end=start.end + len(value), has_assigned_value=True)
        words = self._value_words if assigned_values else self._words
        for end in range(start.end + 1, len(name) + 1) if start.free_word_count < _MAX_FREE_WORDS else ():
            if word_line := words.get(name[start.end : end]):
                lines = (*start.lines, word_line)
                yield replace(start, end=end, lines=lines, free_word_count=start.free_word_count + 1)

    @cached_property
    def _templates(self) -> dict[str, SourceLine]:
        """The words with variables. A lone variable builds nothing."""
        return {
            template: line
            for line in self._lines
            if _VARIABLE_PATTERN.search(line.text)
            for template in _TEMPLATE_PATTERN.findall(line.text)
            if 0 < len(_VARIABLE_PATTERN.findall(template)) <= _MAX_VARIABLES
            and not _VARIABLE_PATTERN.fullmatch(template)
        }

    @cached_property
    def _assignments(self) -> dict[str, dict[str, SourceLine]]:
        """The values of each key. A Terraform `default` belongs to the variable that was declared last."""
        assignments: dict[str, dict[str, SourceLine]] = defaultdict(dict)
        declared_key = "default"
        for line in self._lines:
            if declaration := _DECLARATION_PATTERN.search(line.text):
                declared_key = declaration[1]
            for assignment in _ASSIGNMENT_PATTERN.finditer(line.text):
                key = declared_key if assignment["key"] == "default" else assignment["key"]
                values = assignments[key.lower()]
                earlier_line = values.get(assignment["value"])
                if earlier_line is None or _is_comment(earlier_line):
                    values[assignment["value"]] = line
        return assignments

    @cached_property
    def _words(self) -> dict[str, SourceLine]:
        return {word: line for line in (*self._lines, self._question) for word in _iter_words(line.text)}

    @cached_property
    def _value_words(self) -> dict[str, SourceLine]:
        """The values of all keys, and the words of the question and of paths such as `envs/qa.tfvars`."""
        words = {
            word: line
            for line in self._lines
            for path in _PATH_PATTERN.findall(line.text)
            for word in _iter_words(path)
        }
        for values in self._assignments.values():
            words.update(values)
        return words | dict.fromkeys(_iter_words(self._question.text), self._question)


def _is_guessed(filling: _Filling) -> bool:
    """An assignment in a comment assigns nothing."""
    return filling.free_word_count > 0 or any(map(_is_comment, filling.lines[1:]))


def _is_comment(line: SourceLine) -> bool:
    return strip_line_place(line.text).lstrip().startswith(("#", "//"))


def _iter_words(text: str) -> Iterator[str]:
    for pattern in (r"[A-Za-z0-9]+", r"[\w-]+", r"[\w.-]+"):
        yield from re.findall(pattern, text)


def _append_literal(filling: _Filling, literal: str) -> _Filling:
    """Separators fit any name, so only those beside a fixed word count towards the literal length."""
    length = len(literal) if any(map(str.isalnum, literal)) else 0
    return replace(filling, end=filling.end + len(literal), literal_length=filling.literal_length + length)


def _extract_variable_key(variable: str) -> str:
    """Return `env` for `${var.env}`, `${lower(local.env)}`, `{{ .Values.env | quote }}` and `$ENV`."""
    keys: list[str] = _KEY_PATTERN.findall(re.split(r"[|,]", variable)[0])
    return keys[-1].lower() if keys else ""
