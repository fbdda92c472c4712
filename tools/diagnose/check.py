"""What a check is. Adding one is adding a module under `checks` with `CHECK = Check(...)` and its test."""

from __future__ import annotations

import pkgutil
from collections.abc import Callable, Iterable
from dataclasses import KW_ONLY, dataclass
from functools import cache, wraps
from importlib import import_module

from interlock.core.patterns import Pattern
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.model import Brief, Finding
from interlock.tools.diagnose.problem import RemedyKind, Symptom

Find = Callable[[DiagnosisContext], Iterable[Finding]]


@dataclass(frozen=True)
class Check:
    """`find` yields what is wrong (or was); `clear` says what was looked at when nothing is wrong now, or ''.

    `brief` puts a finding into one short clause and a next step. The clause follows the name of the subject and begins
    with a verb; it names no kind, namespace, pod or time. `explains` names the checks whose findings about the same
    workload follow from these. `pattern` is what a check looks for in logs: such lines have no other explanation.
    `symptom` and `remedy` classify the clause and the step; a `Brief` may name others.
    """

    find: Find
    clear: Callable[[DiagnosisContext], str]
    brief: Callable[[Finding], Brief]
    explains: frozenset[str] = frozenset()
    pattern: Pattern | None = None
    _: KW_ONLY
    symptom: Symptom
    remedy: RemedyKind


def shared(find: Find) -> Find:
    """A `find` that other checks call too: it runs once for a scene."""

    @wraps(find)
    def once(scene: DiagnosisContext) -> tuple[Finding, ...]:
        if find not in scene.findings_by_check:
            findings = tuple(find(scene))
            scene.findings_by_check[find] = findings
        return scene.findings_by_check[find]

    return once


@dataclass(frozen=True)
class Registered:
    """A check under its id, which is its module's name; the module's docstring documents it."""

    id: str
    doc: str
    check: Check


@cache
def all_checks() -> tuple[Registered, ...]:
    """Every check, by id."""
    import interlock.tools.diagnose.checks as room

    found = []
    for module in pkgutil.iter_modules(room.__path__):
        loaded = import_module(f"{room.__name__}.{module.name}")
        check = getattr(loaded, "CHECK", None)
        if isinstance(check, Check):
            found.append(Registered(module.name, (loaded.__doc__ or "").strip(), check))
    return tuple(sorted(found, key=lambda registered: registered.id))


@cache
def log_patterns() -> tuple[Pattern, ...]:
    """What the checks look for in logs, of those that say so."""
    return tuple(each.check.pattern for each in all_checks() if each.check.pattern)


@cache
def check_named(name: str) -> Check:
    """The check of this id."""
    return next(each.check for each in all_checks() if each.id == name)
