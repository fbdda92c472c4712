"""Writes YAML by hand, with the scalars, keys and anchors on which readers of YAML disagree."""

from __future__ import annotations

import random
import re
import textwrap
from collections.abc import Sequence

ODD_SCALARS = (
    "4821e37", "012345678901", "Y", "NO", "off", "n", "True", "0o17", "017", "0x1F", "0b11", "1_000", "1:30",
    "2026-01-02", "2026-01-02T03:04:05Z", "20261214", "9007199254740993", "12345678901234567890123", "1.10", "1e3",
    ".5", "-0", "+12", "1.", "08", "1.2.3", '"007"', "'yes'", '""', "plain text", "a,b", "512Mi", "straße", "!!str 12",
)  # fmt: skip
NULLS = ("~", "null", "")
ODD_KEYS = ("on", "N", "12", "1.10", "017", "example.com/team", "snake_case", '"8080"')
PLAIN_KEYS = ("alpha", "beta", "gamma", "delta")
IMAGE_TAGS = ("4821e37", "1.10", "20261214", "012345678901", '"1.10"', "v2.5", "1.4.2", "1_000")
_MEMORY_SIZES = ("128Mi", "1Gi", "2Gi", "4Gi")
_EDITED_SHARE = 0.2


class Chooser(random.Random):
    """Makes the choices of one case. With `is_edited`, the structure stays and some values change."""

    def __init__(self, seed: int, *, is_edited: bool = False) -> None:
        super().__init__(seed)
        self._editor = random.Random(f"edit {seed}") if is_edited else None

    def draw_chance(self, probability: float) -> bool:
        return self.random() < probability

    def choose_value(self, values: Sequence[str]) -> str:
        value = self.choice(values)
        if self._editor and self._editor.random() < _EDITED_SHARE:
            return self._editor.choice(values)
        return value

    def choose_replicas(self) -> str:
        return self.choose_value("123456789")

    def choose_subset(self, items: Sequence[str], max_count: int) -> list[str]:
        return self.sample(items, self.randint(1, min(max_count, len(items))))


def indent_text(text: str, width: int) -> str:
    return textwrap.indent(text, " " * width)


def format_section(key: str, body: str) -> str:
    return f"{key}:\n{indent_text(body, 2)}"


def quote_numeric_keys(text: str) -> str:
    """Kustomize, and Helmfile in its own file, refuse keys that are numbers."""
    return re.sub(r"(?m)^( *)([0-9.]+):", r'\1"\2":', text)


def generate_entries(chooser: Chooser, *, null_share: float = 0.1) -> str:
    """Return a flat mapping of odd keys and scalars."""
    keys = [*chooser.choose_subset(PLAIN_KEYS, 3), *chooser.choose_subset(ODD_KEYS, 2)]
    lines = []
    for key in keys:
        values = NULLS if chooser.draw_chance(null_share) else ODD_SCALARS
        lines.append(f"{key}: {chooser.choose_value(values)}\n")
    return "".join(lines)


def generate_merged_limits(chooser: Chooser, anchor: str) -> str:
    """Return `requests` with an anchor, and `limits` that merges it above or below its own key."""
    requests = f"requests: &{anchor}\n  cpu: 250m\n  memory: {chooser.choose_value(_MEMORY_SIZES)}\n"
    lines = [f"<<: *{anchor}\n", f"memory: {chooser.choose_value(_MEMORY_SIZES)}\n"]
    chooser.shuffle(lines)
    return requests + format_section("limits", "".join(lines))


def generate_values(chooser: Chooser, *, share: float = 0.55) -> str:
    """Return one document of Helm values, which has about `share` of the chart's sections."""
    anchor = f"size{chooser.randrange(10**6)}"
    arguments = [chooser.choose_value(ODD_SCALARS) for _ in range(chooser.randint(1, 3))]
    sections = [
        f"replicas: {chooser.choose_replicas()}\n",
        format_section("image", f"tag: {chooser.choose_value(IMAGE_TAGS)}\n"),
        format_section("resources", generate_merged_limits(chooser, anchor)),
        format_section("args", "".join(f"- {argument}\n" for argument in arguments)),
        format_section("global", f"region: {chooser.choose_value(ODD_SCALARS)}\n"),
        format_section("cache", format_section("options", generate_entries(chooser))),
    ]
    chosen_sections = [section for section in sections if chooser.draw_chance(share)]
    if share < 1 and chooser.draw_chance(0.1):
        chosen_sections = [section for section in chosen_sections if not section.startswith("resources")]
        chosen_sections.append("resources: null\n")
    chosen_sections.append(format_section("options", generate_entries(chooser)))
    chooser.shuffle(chosen_sections)
    return "".join(chosen_sections)


def generate_values_file(chooser: Chooser) -> str:
    """Return a values file of one or two documents."""
    documents = [generate_values(chooser) for _ in range(chooser.choice([1, 1, 2]))]
    return chooser.choice(["", "---\n", "# values\n"]) + "---\n".join(documents)
