"""Defines the base class of the data sources. `interface.py` has the other methods that a source can override.

A source is a module in `agent/setup/sources` that defines `SOURCE`. Most new integrations need no source, because
they are connectors (`tools/sources/connectors`).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from contextlib import AbstractContextManager
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, Any, Protocol

from pydantic import JsonValue

from interlock.agent.access.interfaces import (
    CallsTools,
    HasApprovals,
    HasClusters,
    HasConversations,
    HasPolicy,
    HasRepositories,
    HasSettings,
    HasStore,
)
from interlock.agent.access.source_contract.interface import HasSources, SourceInterface
from interlock.core.policy import AuthzRequest

if TYPE_CHECKING:
    from interlock.core.evidence.provenance import CallRecord
    from interlock.core.settings import Settings
    from interlock.tools.tool import Tool

RecordPart = Callable[[datetime], dict[str, JsonValue] | None]
"""A function that reads the data for one replay file as of a given time.

It returns None if there is nothing to record.
"""


class SourceServices(
    HasSettings,
    HasStore,
    HasConversations,
    HasPolicy,
    HasClusters,
    HasRepositories,
    HasApprovals,
    HasSources,
    CallsTools,
    Protocol,
):
    """What the data sources and their health checks may use."""

    @property
    def demo(self) -> object | None:
        """The demo's cluster, or None outside the demo."""


@dataclass(frozen=True)
class RecordingRequest:
    """The options of one `interlock replay record` run.

    `optional_parts` are the parts that the user opted in to.
    """

    settings: Settings
    environment: Mapping[str, str]
    cluster: str
    namespaces: tuple[str, ...]
    optional_parts: frozenset[str]
    open_runtime: Callable[[], AbstractContextManager[SourceServices]]
    report: Callable[[str], None]


class Source(SourceInterface):
    """One kind of data source in one runtime. Creating a source opens no connection."""

    def __init__(self, runtime: SourceServices) -> None:
        self.runtime = runtime

    # Called before a runtime exists.

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return this source's credentials, which the redactor removes from every text."""
        return ()

    @classmethod
    def list_default_tools(cls, settings: Settings) -> Iterable[Tool[Any]]:
        """Return the default MCP tools that depend on the code of a configured kind, such as a plug-in.

        Tools that depend only on the settings belong in `surfaces/mcp/toolsets.py`.
        """
        return ()

    @classmethod
    def plan_recording(cls, request: RecordingRequest) -> Mapping[str, RecordPart]:
        """Return the parts that this source adds to a replay, by their key in `replay.yaml`."""
        return {}

    # Audience: who else may see a result.

    def build_authorization_request(self, call: CallRecord) -> AuthzRequest | None:
        """Build a request for the call's tool, cluster and namespace."""
        cluster = call.args.get("cluster") or self.runtime.clusters.default or "*"
        return AuthzRequest(call.tool, cluster, namespace=call.args.get("namespace", ""))
