"""Diagnoses of recorded incidents, through the real registry, with the real log and monitor files."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from interlock.agent.intake.alerts.alert import Alert, parse_alert
from interlock.agent.report.claim_support import is_supported_by_citations
from interlock.core.audit import AuditLog
from interlock.core.clusters.namespace_fallback import PermittedTransport
from interlock.core.clusters.reader import ClusterReader
from interlock.core.clusters.snapshot import SnapshotReader
from interlock.core.clusters.time_limits import TimeLimitedTransport
from interlock.core.evidence.model import Evidence
from interlock.core.identity import Principal
from interlock.core.policy import LocalReadPolicy
from interlock.core.redaction import Redactor
from interlock.core.store import open_default_sqlite_store
from interlock.core.store.evidence import EvidenceStore
from interlock.replay.kube_api.api import ReplayState
from interlock.replay.manifest import Replay
from interlock.replay.transport import ReplayTransport
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.registry import ToolDependencies, ToolRunner
from interlock.tools.sources.logs.jsonl import JsonLinesLogs
from interlock.tools.sources.metrics.monitors import MonitorFile
from tests.fakes.counted_reads import CountedReads, SentRequest
from tests.support.database.migrated import migrated

Json = dict[str, Any]


@dataclass(frozen=True)
class DiagnosisResult:
    """A diagnosis, every evidence it made, and the check of its claims."""

    report: Evidence
    evidence: dict[str, Evidence]
    asked: tuple[SentRequest, ...] = ()
    """What the cluster was asked for."""

    @property
    def data(self) -> Json:
        """What the tool returned."""
        assert isinstance(self.report.data, dict)
        return self.report.data

    @property
    def verdict(self) -> Json:
        """The verdict."""
        return self.data["verdict"]  # type: ignore[no-any-return]

    @property
    def scored(self) -> str:
        """What is scored: summary and cause chain, the first 1,200 characters."""
        return "\n".join([self.verdict["summary"], *self.verdict["cause_chain"]])[:1200]

    @property
    def roots(self) -> list[str]:
        """The first sentence of every chain."""
        return [chain[0] for chain in self.data["chains"]]

    def unverified(self) -> list[str]:
        """Every claim the citation check rejects."""
        found = []
        for claim in self.data["claims"]:
            cited = [self.report if each == "self" else self.evidence[each] for each in claim["evidence"]]
            cited = cited or [self.report]
            if not is_supported_by_citations(claim["text"], cited, [self.report]):
                found.append(f"{claim['text']} [{', '.join(e.tool for e in cited)}]")
        return found


def as_argument(alert: Alert) -> Json:
    """The alert as the surfaces hand it to the tool."""
    return {
        "name": alert.name,
        "status": alert.status,
        "summary": alert.summary,
        "description": alert.description,
        "starts_at": alert.starts_at.isoformat() if alert.starts_at else None,
        "labels": alert.labels,
        "annotations": alert.annotations,
    }


type Diagnose = Callable[..., DiagnosisResult]


def open_replay_transport(replay: Replay) -> TimeLimitedTransport:
    """Read the recorded cluster inside this process, as the product reads a replay."""
    return TimeLimitedTransport(
        PermittedTransport(ReplayTransport(ReplayState.from_replay(replay))), "replay"
    )


@contextmanager
def diagnosing(scratch: Path) -> Iterator[Diagnose]:
    """Diagnoses a recorded incident: by its alert, or by the arguments given."""
    with ExitStack() as stack:
        store = stack.enter_context(closing(open_default_sqlite_store(migrated(scratch / "state"))))

        def run(folder: Path, *more: object, **args: Any) -> DiagnosisResult:
            replay = Replay.load(folder)
            clusters = {}
            transport = None
            if replay.cluster:
                transport = CountedReads(stack.enter_context(closing(open_replay_transport(replay))))
                clusters = {"replay": SnapshotReader(ClusterReader("replay", transport))}
            backends: list[object] = [JsonLinesLogs(replay.logs)] if replay.logs else []
            backends += [MonitorFile(replay.monitors)] if replay.monitors else []
            if replay.iac:
                backends.append(
                    KnowledgeBase(
                        [KnowledgeSource(replay.iac, "iac")],
                        clean=Redactor().clean_text,
                        rules="test",
                        use_shipped_runbooks=False,
                        cache_dir=scratch / "cache",
                    )
                )
            made: dict[str, Evidence] = {}
            wiring = ToolDependencies(
                policy=LocalReadPolicy(),
                redactor=Redactor(),
                clock=replay.clock,
                clusters=clusters,
                default_cluster="replay" if clusters else "",
                backends=(*more, *backends),
                evidence=EvidenceStore(store),
                audit=AuditLog(store, replay.clock),
                on_evidence=lambda evidence: made.__setitem__(evidence.id, evidence),
            )
            if not args and replay.alert:
                args = {"alert": as_argument(parse_alert(replay.alert.read_bytes()))}
            report = ToolRunner(wiring, Principal("local:ana"), "c1").call_tool(
                "diagnose", json.loads(json.dumps(args))
            )
            return DiagnosisResult(report, made, tuple(transport.asked) if transport else ())

        yield run
