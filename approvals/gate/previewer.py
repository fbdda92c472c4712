"""Previews changes with server-side dry runs.

Threat: a preview changes something. Mechanism: one function adds `dryRun=All` to every request, and the last
check before sending requires it. No argument turns it off. The previewer has no methods for services that
lack a dry run.
"""

from __future__ import annotations

from typing import Literal

from interlock.approvals.edit_settings import NO_EDITS, EditSettings
from interlock.approvals.gate.http_writer import WRITE_TIMEOUT_SECONDS, HttpClusterWriter
from interlock.core.connections.endpoint import Endpoint


class ClusterPreviewer(HttpClusterWriter):
    """A cluster writer that sends only dry runs.

    `endpoint` may have a credential that admission control limits to dry runs.
    """

    only_dry_runs: Literal[True] = True

    def __init__(
        self,
        endpoint: Endpoint,
        *,
        timeout_seconds: float = WRITE_TIMEOUT_SECONDS,
        edits: EditSettings = NO_EDITS,
    ) -> None:
        super().__init__(endpoint, dry_run=True, timeout_seconds=timeout_seconds, edits=edits)
