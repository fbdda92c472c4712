"""Tracks which clusters and sources contributed data to a question.

For each model call, these origins decide whether the text may go to a hosted model.

The tracking errs on the safe side. A source counts from the moment it is queried, whatever the outcome. A
tool that no source declares, and an earlier turn with unknown origins, count as data from everything that is
configured.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.access.source_contract.registry import find_sources_owning_tool, list_all_origins
from interlock.agent.answers.turns import Turn
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.core.policy.egress import Origins
from interlock.tools.summaries import load_tool_summaries

if TYPE_CHECKING:
    from interlock.agent.access.visibility.audience import VisibilityServices

Call = Callable[[str, Mapping[str, JsonValue]], Evidence]


class OriginTracker:
    """The origins of the data that a question has used so far.

    The set only grows, and tools may update it from several threads.
    """

    def __init__(
        self, runtime: VisibilityServices, default_cluster: str, named_clusters: Sequence[str] = ()
    ) -> None:
        """Start with the clusters that the question names, because it may quote them, or else with the default.

        `default_cluster` is the target of calls that name no cluster, or '' if there is none.
        """
        self._sources = runtime.sources
        self._clusters = frozenset(runtime.clusters.names)
        self._default_cluster = default_cluster
        self._lock = threading.Lock()
        self._origins = Origins(frozenset(filter(None, named_clusters or [default_cluster])))

    def get_origins(self) -> Origins:
        """Return all origins recorded so far."""
        with self._lock:
            return self._origins

    def add_turn_origins(self, previous_turns: Sequence[Turn]) -> None:
        """Add the origins of the earlier turns that are sent to the model."""
        for turn in previous_turns:
            self.add_origins(_parse_stored_origins(turn) or list_all_origins(self._sources))

    def wrap_tool_call(self, call: Call, default_cluster: str = "") -> Call:
        """Wrap `call` so that the clusters and sources that a tool may read are recorded before it runs.

        An error message may also contain their data. If the call raises an InterlockError, also record the
        origins that such an error may quote.
        """

        def call_and_track_origins(name: str, args: Mapping[str, JsonValue]) -> Evidence:
            self._add_predicted_origins(name, args, default_cluster)
            try:
                return call(name, args)
            except InterlockError:
                if not args.get("cluster") and _takes_cluster(name):
                    self.add_origins(Origins(self._clusters & {default_cluster or self._default_cluster}))
                for source in find_sources_owning_tool(self._sources, name):
                    self.add_origins(source.find_error_origins())
                raise

        return call_and_track_origins

    def add_evidence_origins(self, evidence: Evidence) -> None:
        """Add the origins of a piece of evidence."""
        if not find_sources_owning_tool(self._sources, evidence.tool):
            self.add_origins(list_all_origins(self._sources))
        self._add_predicted_origins(evidence.tool, evidence.args)
        for source in self._sources:
            self.add_origins(source.find_evidence_origins(evidence))

    def add_origins(self, origins: Origins) -> None:
        with self._lock:
            self._origins |= origins

    def to_json(self) -> dict[str, JsonValue]:
        """Return the origins in the form in which they are stored with the turn."""
        origins = self.get_origins()
        return {"clusters": [*sorted(origins.clusters)], "sources": [*sorted(origins.sources)]}

    def _add_predicted_origins(
        self, tool: str, args: Mapping[str, JsonValue], default_cluster: str = ""
    ) -> None:
        if isinstance(cluster := args.get("cluster"), str):
            self.add_origins(Origins(self._clusters & {cluster}))
        for source in find_sources_owning_tool(self._sources, tool):
            self.add_origins(source.predict_origins(tool, args, default_cluster or self._default_cluster))


def _takes_cluster(tool: str) -> bool:
    """A tool outside the registry is assumed to."""
    summary = load_tool_summaries().get(tool)
    return summary is None or "cluster" in summary.schema["properties"]


def _parse_stored_origins(turn: Turn) -> Origins | None:
    if turn.origins is None:
        return None
    clusters, sources = turn.origins.get("clusters"), turn.origins.get("sources")
    if not isinstance(clusters, list) or not isinstance(sources, list):
        return None
    return Origins(frozenset(map(str, clusters)), frozenset(map(str, sources)))
