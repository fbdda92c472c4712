"""What every surface says about the demo. It imports little, because the MCP handshake uses it."""

from __future__ import annotations

from interlock.surfaces.demo.roles import APPROVER

RECORDING_NOTICE = "Demo: the cluster is a recording of a real one, and nothing here reaches yours."
MCP_SERVER_NAME = "interlock-demo"


def list_approval_arguments(change_id: str, digest: str) -> list[str]:
    """Return the arguments, quoted for a shell, that approve a proposal in the second role."""
    return [
        f"approve --demo {change_id}",
        f"--digest {digest[:12]}",
        "--reason 'fits the runbook'",
        f"--as {APPROVER}",
    ]
