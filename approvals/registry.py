"""The catalogue of actions, by name.

It is built by scanning the modules of each `actions/` folder. Each module defines `ACTIONS`.
"""

from __future__ import annotations

import pkgutil
from functools import cache
from importlib import import_module
from typing import Any

from interlock.approvals.contract.action import Action
from interlock.core.errors import UnknownName

_FOLDERS_WITH_ACTIONS = ("clusters", "pull_requests", "sequences", "tasks")


@cache
def load_all_actions() -> dict[str, Action[Any]]:
    """Return all actions, keyed by name."""
    actions: dict[str, Action[Any]] = {}
    for folder in _FOLDERS_WITH_ACTIONS:
        package = import_module(f"interlock.approvals.{folder}.actions")
        for module in pkgutil.iter_modules(package.__path__, package.__name__ + "."):
            module_actions = import_module(module.name).ACTIONS
            actions |= {action.name: action for action in module_actions}
    return dict(sorted(actions.items()))


@cache
def _load_internal_actions() -> dict[str, Action[Any]]:
    """Return the actions that only Interlock's own proposals use."""
    actions = import_module("interlock.approvals.clusters.actions.restore_fields").INTERNAL_ACTIONS
    return {action.name: action for action in actions}


def find_action(name: str) -> Action[Any]:
    """Return the action with this name.

    Raises UnknownName, with the most similar names, if there is no such action.
    """
    try:
        return _load_internal_actions().get(name) or load_all_actions()[name]
    except KeyError:
        raise UnknownName(
            "action",
            name,
            load_all_actions(),
            fallback_hint="`interlock manual reference/actions` lists them",
        ) from None
