"""What every surface says about the demo. It imports little, because the MCP handshake uses it."""

from __future__ import annotations

import re

from interlock.surfaces.demo.roles import APPROVER

RECORDING_NOTICE = "Demo: the cluster is a recording of a real one, and nothing here reaches yours."
MCP_SERVER_NAME = "interlock-demo"
_CHANGE_COMMAND_PATTERN = re.compile(
    r"\binterlock (?:approve|deny|halt|history|proposals|resume)\b(?! show| --demo)"
)


def list_approval_arguments(change_id: str, digest: str) -> list[str]:
    """Return the arguments, quoted for a shell, that approve a proposal in the second role."""
    return [
        f"approve --demo {change_id}",
        f"--digest {digest[:12]}",
        "--reason 'fits the runbook'",
        f"--as {APPROVER}",
    ]


def add_demo_option(text: str) -> str:
    """Make the commands on changes in a hint address the demo, and not the user's own installation."""
    return _CHANGE_COMMAND_PATTERN.sub(r"\g<0> --demo", text)
