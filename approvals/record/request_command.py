"""Formats the `interlock request` command for an action. Every surface offers this command to undo a change."""

from __future__ import annotations

import shlex
from collections.abc import Mapping

from pydantic import JsonValue

from interlock.core.formats.json_view import format_json_value


def format_request_command(request: Mapping[str, JsonValue], *, is_demo: bool = False) -> str:
    """Return the shell command that requests `{action, args}`, or an empty string if the request is
    incomplete.
    """
    action, args = request.get("action"), request.get("args")
    if not action or not isinstance(args, Mapping):
        return ""
    arg_flags = [f"--arg {shlex.quote(f'{name}={format_json_value(value)}')}" for name, value in args.items()]
    command = "interlock request --demo" if is_demo else "interlock request"
    return " ".join([command, shlex.quote(str(action)), *arg_flags, "--reason '...'"])
