"""Lets a triage make the diagnosis that people will ask for, so that one trouble gets one diagnosis.

Threat: an alert's text reaches somebody who may not see it, or a triage reports another trouble than its own.

Mechanism: the triage first diagnoses the alerts' namespace, without the alerts, and only that call is shared. It
takes the result if that shows the alerts' trouble and no other. Otherwise it diagnoses the alerts themselves.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress

from pydantic import JsonValue

from interlock.agent.incidents.causes import are_problems_those_of_alerts
from interlock.agent.turn.shared_reads import SharedReads
from interlock.agent.turn.state import ActiveTurn
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.tools.diagnose.inputs.scope import AlertIn, build_diagnosis_scope
from interlock.tools.diagnose.problem import parse_problems


class TriageReads:
    """The calls of one triage."""

    def __init__(self, turn: ActiveTurn, cluster: str) -> None:
        self._turn = turn
        self._cluster = cluster
        self._runner = turn.tool_runner.copy_for_cluster(cluster) if cluster else turn.tool_runner

    def call_tool(self, name: str, args: Mapping[str, JsonValue]) -> Evidence:
        if name == "diagnose" and "alert" in args:
            with suppress(InterlockError):  # The diagnosis of the alerts then reports the failure.
                if diagnosis := self._diagnose_namespace(AlertIn.model_validate(args["alert"])):
                    return diagnosis
        return self._runner.call_tool(name, args)

    def _diagnose_namespace(self, alert: AlertIn) -> Evidence | None:
        scope = build_diagnosis_scope("", "", "", alert)
        if len(scope.namespaces) != 1 or not scope.names_by_kind or not alert.firing:
            return None
        shared_reads = SharedReads(self._turn, self._runner.resolve_cluster_name(self._cluster))
        trace = shared_reads.read_for_colleagues("diagnose", {"namespace": scope.namespaces[0]})
        if not are_problems_those_of_alerts(parse_problems(trace.result.data), alert):
            self._turn.limit_cluster_reads(self._turn.runtime.limits.initial_read_seconds)
            return None
        self._runner.adopt_trace(trace)
        return trace.result
