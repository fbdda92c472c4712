"""Compares the settings of an evaluation with the fields that the real programs give."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from interlock.tools.iac.rendering.basis.model import Evaluation, Setting
from interlock.tools.iac.rendering.evaluator import Evaluator
from tests.support.deployments.oracle import Document, Rendering
from tests.support.render_cache import open_render_cache

Fields = dict[tuple[str, str], Any]
INPUT_SUBJECTS = ("values", "state values")
_KEY_SPELLINGS = {
    "true": ["on:"], "false": ["N:"], "15": ["017:"], "1.1": ["1.10:"], "image": ["newTag:", "newName:", "example.com/web"],
    "replicas": ["count:"], "namespace": ["targetNamespace:"],
}  # fmt: skip
"""Other ways to write a key: as an odd scalar, or as the option of Kustomize that sets the field."""


@dataclass
class Outcome:
    """What one case showed. `faults` describe each wrong value, wrong line and disagreeing tool."""

    counts: Counter[str] = field(default_factory=Counter)
    faults: list[str] = field(default_factory=list)

    def record_check(self, name: str, holds: bool, detail: object) -> None:
        self.counts[f"{name} {'right' if holds else 'wrong'}"] += 1
        if not holds:
            self.faults.append(f"{name}: {detail}")


def evaluate_tree(files: Mapping[str, str]) -> list[Evaluation]:
    evaluator = Evaluator({path: text.encode() for path, text in files.items()}, cache=open_render_cache())
    return [evaluator.evaluate_target(target) for target in evaluator.list_targets(["prod"])]


def name_subject(document: Document) -> str:
    """Return the kind and the name, without the hash that a Kustomize generator adds."""
    name = re.sub(r"-[a-z0-9]{10}$", "", document["metadata"]["name"])
    return f"{document['kind']} {name}"


def list_real_fields(rendering: Rendering) -> Fields:
    documents = {"values": rendering.helm_values, "state values": rendering.state_values}
    for document in (*rendering.parents, *rendering.objects):
        documents[name_subject(document)] = {
            key: value for key, value in document.items() if key not in ("apiVersion", "kind")
        }
    return {
        (subject, key): value
        for subject, document in documents.items()
        for key, value in iter_fields(document or {}, "")
    }


def normalize_subject(subject: str) -> str:
    return subject.replace("values of web", "values")


def is_same_value(first: Any, second: Any) -> bool:
    """Compare with types. Go and Python print the same 64-bit float with different digits."""
    if isinstance(first, list) and isinstance(second, list):
        return len(first) == len(second) and all(map(is_same_value, first, second, strict=False))
    if isinstance(first, dict) and isinstance(second, dict):
        return first.keys() == second.keys() and all(is_same_value(first[key], second[key]) for key in first)
    if {type(first), type(second)} == {int, float}:
        return float(first) == float(second)
    return type(first) is type(second) and first == second


def compare_deployment(files: Mapping[str, str], rendering: Rendering, outcome: Outcome) -> None:
    evaluations = evaluate_tree(files)
    errors = [evaluation.error for evaluation in evaluations if evaluation.error]
    notes = [note for evaluation in evaluations for note in evaluation.notes]
    has_unread_release = any(note.startswith("only the fields of HelmRelease") for note in notes)
    if rendering.refusal and has_unread_release:
        outcome.counts["refusal unknown"] += 1
        return
    if rendering.refusal:
        outcome.record_check("refusal", bool(errors), f"not reported: {rendering.refusal}")
        return
    if errors:
        outcome.record_check("refusal", False, f"invented: {errors}")
        return
    real_fields = list_real_fields(rendering)
    stated_fields = set()
    for setting in (setting for evaluation in evaluations for setting in evaluation.settings):
        place = (normalize_subject(setting.subject), setting.key)
        stated_fields.add(place)
        has_no_reference = setting.subject == "state values" and rendering.state_values is None
        if has_no_reference or setting.subject.startswith("release "):
            continue
        compare_setting(files, setting, real_fields.get(place, ...), outcome)
    is_complete = all(evaluation.is_complete for evaluation in evaluations)
    for place in sorted(real_fields.keys() - stated_fields):
        if place[0] == "values" and real_fields[place] == {}:  # Helm gives each subchart an empty `global`
            continue
        if is_complete and not has_unread_release:
            outcome.record_check(
                "value", False, f"{place} is missing; really {real_fields[place]!r}; {notes}"
            )
        else:
            outcome.counts["value unknown"] += 1


def compare_setting(files: Mapping[str, str], setting: Setting, real_value: Any, outcome: Outcome) -> None:
    """`real_value` is `...` if the real program gives no such field."""
    if not setting.is_known:
        outcome.counts["value unknown"] += 1
        return
    place = f"{setting.subject} {setting.key}"
    is_equal = is_same_value(setting.value, real_value)
    outcome.record_check("value", is_equal, f"{place} is {setting.value!r}, really {real_value!r}")
    if setting.assignments and setting.assignments[-1].line:
        winner = setting.assignments[-1]
        line = files[winner.path].split("\n")[winner.line - 1]
        keys = [winner.key]
        if setting.subject in ("var", "local"):
            if winner.key.endswith("]"):  # the line of a list's entry has no key
                return
            keys.append(re.split(r"[.\[]", winner.key)[0])  # one expression can give all members
        holds_key = any(_holds_key(files[winner.path], winner.line, key) for key in keys)
        outcome.record_check(
            "line", holds_key, f"{place}: {winner.key} at {winner.path}:{winner.line}: {line}"
        )


def _holds_key(text: str, number: int, key: str) -> bool:
    """The line may be the one below the name: a parameter's value, a variable's default, or a list's first entry."""
    lines = text.split("\n")
    line = lines[number - 1]
    if line.strip().startswith(("value:", "default =", "- ")):
        line += lines[number - 2]
    last_name = re.split(r"[.\[]", re.sub(r"\[\d+\]$", "", key))[-1].rstrip("]")
    spellings = [
        text for name, texts in _KEY_SPELLINGS.items() if f".{key}".endswith(f".{name}") for text in texts
    ]
    return any(name in line for name in (last_name, *spellings))


def iter_fields(value: Any, key: str) -> Iterator[tuple[str, Any]]:
    """Yield the leaves under the keys that `interlock values` prints."""
    if isinstance(value, dict) and value:
        for name, child in value.items():
            yield from iter_fields(child, f"{key}.{name}" if key else name)
    elif isinstance(value, list) and any(isinstance(entry, dict) for entry in value):
        names = [entry.get("name") if isinstance(entry, dict) else None for entry in value]
        has_names = all(isinstance(name, str) for name in names) and len(set(names)) == len(names)
        for label, entry in zip(names if has_names else range(len(value)), value, strict=True):
            yield from iter_fields(entry, f"{key}[{label}]")
    elif key:
        yield key, value
