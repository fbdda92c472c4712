"""Selects the settings of a container that bear on its size.

Guarantee: only short numbers, quantities, switches and named hosts pass. Free text can hold a secret that no
redaction rule knows, so it is only counted.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence

from interlock.core.assessment.documents import Container
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import format_count

_QUANTITY_PATTERN = re.compile(r"\d{1,6}(?:\.\d{1,3})?(?:[kmgt]i?b?|ms|[sh%])?|true|false", re.IGNORECASE)
_FLAG_PATTERN = re.compile(r"--?[A-Za-z][\w.:-]{0,60}")
_JVM_SIZE_PATTERN = re.compile(r"-X(?:m[nsx]|ss)\d{1,6}[kmgKMG]?")
_HOST_SETTING_PATTERN = re.compile(
    r"(?:host|hostname|addr|address|server|endpoint|peer|broker)s?$", re.IGNORECASE
)
_HOST_PATTERN = re.compile(r"[a-z0-9][a-z0-9.-]{0,252}(?::\d{1,5})?")


def is_quantity(text: str) -> bool:
    return bool(_QUANTITY_PATTERN.fullmatch(text))


def describe_size_settings(container: Container, objects: Mapping[tuple[str, str], KubeObject]) -> str:
    """Return the container's arguments and variables that bear on its size, or '' if it has none."""
    command = " ".join(container.spec.get_string_list("command") + container.spec.get_string_list("args"))
    settings = [("", command, _select_size_flags(command.split()))]
    for name, value in _iter_variables(container, objects):
        selection = value if _is_size_value(name, value) else _select_size_flags(value.split())
        settings.append((f"{name}=", value, selection))
    texts = [prefix + selection for prefix, _, selection in settings if selection]
    cut_count = sum(value.split() != selection.split() for _, value, selection in settings)
    if texts and cut_count:
        texts.append(f"other text is left out of {format_count(cut_count, 'setting')}")
    return "; ".join(texts)


def _iter_variables(
    container: Container, objects: Mapping[tuple[str, str], KubeObject]
) -> Iterator[tuple[str, str]]:
    for variable in container.spec.get_children("env"):
        yield variable.get_text("name"), variable.get_text("value")
    for source in container.spec.get_children("envFrom"):
        config_map = objects.get(("ConfigMap", source.get_text("configMapRef", "name")), JsonView({}))
        yield from config_map.get_string_map("data").items()


def _select_size_flags(words: Sequence[str]) -> str:
    flags = []
    for word, next_word in zip(words, [*words[1:], ""], strict=False):
        name, equals, value = word.partition("=")
        if _JVM_SIZE_PATTERN.fullmatch(word) or (
            _FLAG_PATTERN.fullmatch(name) and equals and _is_size_value(name, value)
        ):
            flags.append(word)
        elif is_whole_flag(word) and _is_size_value(word, next_word):
            flags.append(f"{word} {next_word}")
    return " ".join(flags)


def is_whole_flag(word: str) -> bool:
    """Return whether a word is a flag with no value attached, as `-pVALUE` has."""
    return bool(_FLAG_PATTERN.fullmatch(word)) and (word.startswith("--") or len(word) == 2)


def _is_size_value(name: str, value: str) -> bool:
    """A host counts only under a name that says so, because a password can look like one."""
    if is_quantity(value):
        return True
    return bool(_HOST_SETTING_PATTERN.search(name)) and all(map(_HOST_PATTERN.fullmatch, value.split(",")))
