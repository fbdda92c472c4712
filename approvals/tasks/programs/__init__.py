"""The programs of the shipped tasks. They run only inside a task's Job; no service of Interlock imports them.

Each checks its target again, makes one change, and prints what it did. They open no store and no settings.
"""

from __future__ import annotations

import json
import os


class TaskFailed(Exception):
    """The target is not as the request described it, or the change did not take effect."""


def get_parameter(name: str) -> str:
    """Return the value of a parameter."""
    return os.environ[f"PARAM_{name.upper()}"]


def format_undo_line(**parameters: str) -> str:
    """Return the line that names the parameters with which the same task undoes this run."""
    return f"interlock-undo: {json.dumps(parameters)}"
