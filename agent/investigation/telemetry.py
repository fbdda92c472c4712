"""Selects the digests of traces, databases, queues and metrics that a language model receives about a fault.

The anomalies of the subject's dependencies come first; other lines follow while there is room, and the rest is counted.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from interlock.agent.investigation.calls import CompletedCall, Fact
from interlock.agent.investigation.cloud import CLOUD_TOOL
from interlock.agent.investigation.names import CONTROLLER_KINDS
from interlock.agent.investigation.reader import Reader
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import format_count, format_name_list
from interlock.tools.analysis.dependencies.candidates import RankingReport
from interlock.tools.sources.shared.digest import Digest, ServerReport

TRACE_TOOL, SERVER_TOOLS = "trace_digest", ("database_status", "queue_status")
RANKING_TOOL = "metrics_rank"
TELEMETRY_TOOLS = frozenset({TRACE_TOOL, RANKING_TOOL, CLOUD_TOOL, *SERVER_TOOLS})
MAX_CHARACTERS, _MAX_CHARACTERS_OF_ANOMALIES = 3000, 4000
_MAX_TRACED_WORKLOADS, _MAX_TRACE_IDS, _MAX_UNRELATED_ANOMALIES = 20, 2, 2
_MAX_CANDIDATES = 3
_TRACE_ID_PATTERN = re.compile(
    r"(?i)\btrace(?:[ _.-]?id|parent)?\W{1,4}(?:00-)?([0-9a-f]{32}|[0-9a-f]{15,16})\b"
)
_BARE_TRACE_ID_PATTERN = re.compile(r"(?i)\b([0-9a-f]{32})\b")
_PROBLEM_LINE_PATTERN = re.compile(r"(?i)error|warn|fatal|fail|time.?out|slow")


@dataclass(frozen=True)
class _CitedDigest:
    digest: Digest
    call: CompletedCall
    is_related: bool

    def rank_lines(self) -> Iterator[tuple[tuple[int, int], str]]:
        """Yield each line with its priority. Sorted by it, the lines of all digests take turns."""
        gaps = [f"not read: {gap}" for gap in self.digest.not_read]
        if self.is_related:
            tiers = {0: self.digest.anomalies, 1: gaps, 3: self.digest.facts}
        else:
            tiers = {2: self.digest.anomalies[:_MAX_UNRELATED_ANOMALIES]}
        for tier, lines in tiers.items():
            yield from (((tier, position), line) for position, line in enumerate(lines))


def iter_telemetry_facts(
    reader: Reader,
    question: str,
    tools: Collection[str],
    *,
    namespaces: Sequence[str],
    workloads: Sequence[ObjectRef],
    dependencies: Sequence[ObjectRef],
) -> Iterator[Fact]:
    """Yield the digests for a subject. `tools` are those of `TELEMETRY_TOOLS` that the user can call.

    Without `workloads` the subject is all of `namespaces`, and without those the whole cluster.
    """
    if not tools:
        return
    subjects = workloads or [
        ref for ref in reader.names.objects if ref.kind in CONTROLLER_KINDS and ref.namespace in namespaces
    ]
    subject_names = list(dict.fromkeys(f"{ref.namespace}/{ref.name}" for ref in subjects))
    related_names = list(
        dict.fromkeys([*subject_names, *(f"{ref.namespace}/{ref.name}" for ref in dependencies)])
    )
    calls = []
    if TRACE_TOOL in tools:
        trace_ids = _find_trace_ids(question) or _find_logged_trace_ids(reader)[:1]
        calls += [
            reader.calls.call_tool(TRACE_TOOL, trace_id=trace_id) for trace_id in trace_ids[:_MAX_TRACE_IDS]
        ]
        calls.append(
            reader.calls.call_tool(TRACE_TOOL, service=",".join(subject_names[:_MAX_TRACED_WORKLOADS]))
        )
    calls += [
        reader.calls.call_tool(tool, services=",".join(related_names))
        for tool in SERVER_TOOLS
        if tool in tools
    ]
    yield from (
        Fact(f"not read: {call.refusal or call.error}", ()) for call in calls if call.evidence is None
    )
    yield from _select_facts(
        [
            _CitedDigest(digest, call, _is_digest_related(digest, related_names))
            for call in calls
            for digest in call.parse_data(ServerReport).digests
        ]
    )
    if omitted_names := [name for call in calls for name in call.parse_data(ServerReport).omitted]:
        yield Fact(f"not read, until a call names them as source: {format_name_list(omitted_names, 10)}", ())
    for namespace in namespaces if RANKING_TOOL in tools else ():
        ranking = reader.calls.call_tool(RANKING_TOOL, namespace=namespace)
        for candidate in ranking.parse_data(RankingReport).candidates[:_MAX_CANDIDATES]:
            yield ranking.build_fact(f"by the metrics of {namespace}, not a cause, {candidate.text}")


def _find_trace_ids(text: str) -> list[str]:
    return list(dict.fromkeys([*_TRACE_ID_PATTERN.findall(text), *_BARE_TRACE_ID_PATTERN.findall(text)]))


def _find_logged_trace_ids(reader: Reader) -> list[str]:
    """Return the trace ids in the lines about problems, among the results that were read for this question."""
    return [
        trace_id
        for call in reader.calls
        if call.evidence and call.call.tool not in TELEMETRY_TOOLS
        for line in call.evidence.text.split("\n")
        if _PROBLEM_LINE_PATTERN.search(line)
        for trace_id in _TRACE_ID_PATTERN.findall(line)
    ]


def _is_digest_related(digest: Digest, related_names: Sequence[str]) -> bool:
    """Return whether the subject may depend on a server: by its Service, or because it is a client."""
    if not related_names or not digest.services:
        return True
    names = {*related_names, *(name.partition("/")[2] for name in related_names)}
    return not names.isdisjoint((*digest.services, *digest.workloads))


def _select_facts(digests: Sequence[_CitedDigest]) -> Iterator[Fact]:
    ranked_lines = sorted(
        (priority, index, line)
        for index, cited in enumerate(digests)
        for priority, line in cited.rank_lines()
    )
    selected_lines: list[list[str]] = [[] for _ in digests]
    size = sum(len(cited.digest.heading) for cited in digests if cited.is_related)
    for (tier, _), index, line in ranked_lines:
        if size + len(line) <= (_MAX_CHARACTERS_OF_ANOMALIES if tier <= 1 else MAX_CHARACTERS):
            selected_lines[index].append(line)
            size += len(line)
    for cited, lines in sorted(
        zip(digests, selected_lines, strict=True),
        key=lambda pair: (not pair[0].is_related, not pair[0].digest.anomalies),
    ):
        digest = cited.digest
        if not (cited.is_related or lines):
            continue
        notes = [] if cited.is_related else ["not known to be a dependency"]
        if omitted_count := len(digest.anomalies) + len(digest.facts) + len(digest.not_read) - len(lines):
            notes.append(f"{format_count(omitted_count, 'more line')} in {cited.call.display_id}")
        yield Fact(f"{'; '.join([digest.heading, *notes])}:", ())
        # The name keeps equal lines of two servers apart.
        yield from (cited.call.build_fact(f"in {digest.source}, {line}") for line in lines)
