"""Runs the watch of one merge, and stores its report as a turn before anything is posted.

A run that starts again finds that turn, so every replica posts the same report.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from hashlib import sha256
from typing import Protocol

from pydantic import JsonValue

from interlock.agent.access.interfaces import HasRepositories
from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.access.visibility.call_records import add_call_records
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.answer import build_plain_answer, build_shown_evidence
from interlock.agent.answers.offers import Offer
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.answers import IncidentServices
from interlock.agent.intake.watches import FollowedMerge, Subscriber, Watch
from interlock.agent.investigation.names import parse_object_ref
from interlock.agent.watches.merges.commits import MAX_BRANCH_COMMITS, list_forge_repositories
from interlock.agent.watches.merges.health import has_recovered
from interlock.agent.watches.merges.incident import (
    build_alerts_principal,
    open_merge_incident,
    resolve_merge_incident,
)
from interlock.agent.watches.merges.revert import offer_revert
from interlock.agent.watches.merges.status import ReadMergeStatus
from interlock.agent.watches.merges.verdict import MergeCheck, check_merge
from interlock.agent.watches.store import StoredWatch, WatchStore
from interlock.agent.watches.tool import stop_watch
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clock import Clock
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import InterlockError, StoreFailed
from interlock.core.evidence.model import Evidence
from interlock.core.identity import Principal
from interlock.tools.knowledge.local_copies import GitCopy
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.platforms.sources import Platforms

_PULL_REQUEST_DELAY = timedelta(minutes=3)
"""How long a forge may take to link a new commit to its pull request."""


class MergeServices(IncidentServices, HasRepositories, Protocol):
    """What following a merge needs."""


@dataclass(frozen=True)
class MergeFollower:
    """`period` is how long the workloads are watched after the deployment."""

    runtime: MergeServices
    watches: WatchStore
    clock: Clock
    period: timedelta

    @property
    def team_principal(self) -> Principal:
        return build_alerts_principal(self.runtime)

    def add_team_watch(self, merge: FollowedMerge, cluster: str, channel: str = "") -> Watch:
        """Store a watch of the alerts' principal, unless it exists."""
        watch_id = "w" + sha256(repr((str(merge), cluster, channel)).encode()).hexdigest()[:12]
        if stored_watch := self.watches.get(watch_id):
            return stored_watch.watch
        watch = Watch(
            id=watch_id,
            owner=self.team_principal.id,
            subscriber=Subscriber(user="", channel=channel),
            created=self.clock.now(),
            cluster=cluster,
            merge=merge,
        )
        self.runtime.audit.note("watch.created", {"principal": watch.owner, "watch": watch_id})
        return self.watches.add(watch).watch

    def follow_new_merges(self, stored_watch: StoredWatch, name: str) -> None:
        """Start a watch for each pull request that has reached the default branch since the last run."""
        watch = stored_watch.watch
        platforms = (self.runtime.platforms or Platforms(())).seen_by(
            self.runtime.policy, self.team_principal
        )
        forge, repository = list_forge_repositories(platforms, name)[0]
        commits = platforms.query_platform(
            forge, lambda _: forge.fetch_commits(repository, "HEAD", "", MAX_BRANCH_COMMITS)
        )
        started_at = watch.created.replace(microsecond=0)
        known_hashes = {commit.sha for commit in commits if commit.at and commit.at < started_at}
        if stored_watch.finding_digests:
            known_hashes = set(stored_watch.finding_digests[0])
        for commit in commits:
            if commit.sha in known_hashes:
                continue
            if number := forge.attach_pull_request(commit).pull_request:
                merge = FollowedMerge(repository=name, number=number)
                self.add_team_watch(merge, watch.cluster, watch.subscriber.channel)
            if number or commit.at is None or self.clock.now() - commit.at > _PULL_REQUEST_DELAY:
                known_hashes.add(commit.sha)
        self.watches.save_finding_digests(
            watch.id, [[commit.sha for commit in commits if commit.sha in known_hashes]]
        )

    def poll_report(self, watch: Watch, owner: Principal, conversation: str) -> Turn | None:
        """Check the merge, and return its report once there is one. A team's watch reports only harm."""
        runtime = self.runtime
        key = f"watch:{watch.id}:report"
        if report := runtime.conversations.find_turn_by_delivery_key(key):
            return report
        evidence: list[Evidence] = []
        tools = {ReadMergeStatus.name: ReadMergeStatus()}
        tool_runner = runtime.calls(owner, "", evidence.append, cluster=watch.cluster, more=tools)
        check = check_merge(
            tool_runner, watch, self.period, self.clock.now(), self._list_open_harms(watch.cluster)
        )
        if check.verdict is None:
            self.watches.save_progress(watch.model_copy(update={"merge": check.merge}))
        elif watch.is_team_watch and check.verdict != "worse":
            stop_watch(runtime, watch.id, watch.owner, check.verdict)
        elif self.watches.get(watch.id):
            lines, offers = self._write_report(check, tool_runner)
            answer = self._build_answer(check, lines, offers, evidence, tool_runner)
            origins = OriginTracker(runtime, watch.cluster)
            for entry in evidence:
                origins.add_evidence_origins(entry)
            report = Turn(conversation, f"How did {watch.merge} go?", answer, origins.to_json(), key=key)
            runtime.conversations.add_turn(report, owner, shared=True)
        return runtime.conversations.find_turn_by_delivery_key(key)

    def open_incident(self, watch: Watch, report: Turn) -> str:
        """Open the incident of a report of harm, and return the sentence about it, or ''."""
        harmed = tuple(filter(None, map(parse_object_ref, report.answer.about)))
        if not (harmed and watch.merge):
            return ""
        if not can_see_answer(self.runtime, self.team_principal, report.answer):
            return "I opened no incident, because alerts.principal may not read this."
        merge = watch.merge.model_copy(update={"harmed": harmed, "harmed_at": None})
        recovery_watch = self.add_team_watch(merge, watch.cluster)
        return f"This is incident {open_merge_incident(self.runtime, recovery_watch, report)}."

    def check_recovery(self, watch: Watch) -> None:
        """Resolve the incident's alert and end the watch, if each harmed object has recovered."""
        assert watch.merge
        tool_runner = self.runtime.calls(self.team_principal, "", cluster=watch.cluster)
        harmed_at = watch.merge.deployed_at or watch.created
        if all(has_recovered(tool_runner, ref, harmed_at) for ref in watch.merge.harmed):
            resolve_merge_incident(self.runtime, watch, self.clock.now())
            stop_watch(self.runtime, watch.id, watch.owner, "done")

    def _list_open_harms(self, cluster: str) -> list[tuple[ObjectRef, datetime]]:
        watches = (stored.watch for stored in self.watches.list_watches_by_owner(self.team_principal.id))
        return [
            (ref, watch.created)
            for watch in watches
            if watch.merge and watch.cluster == cluster
            for ref in watch.merge.harmed
        ]

    def _write_report(self, check: MergeCheck, tool_runner: ToolRunner) -> tuple[list[str], list[Offer]]:
        lines = check.list_report_lines()
        if not check.harms:
            return lines, []
        if all(harm.other_cause for harm in check.harms):
            return [
                *lines,
                f"I offer no revert, because {check.harms[0].other_cause}. Ask me for the cause.",
            ], []
        try:
            offer = self._offer_revert(check, tool_runner)
        except StoreFailed:
            raise
        except InterlockError as error:
            return [*lines, f"I cannot offer the revert: {error.format_with_hint()}"], []
        if harms := [harm for harm in check.harms if harm.symptom]:
            subjects = tuple(dict.fromkeys(str(harm.ref) for harm in harms))
            offer = offer.model_copy(update={"symptom": harms[0].symptom, "subjects": subjects})
        return lines, [offer]

    def _offer_revert(self, check: MergeCheck, tool_runner: ToolRunner) -> Offer:
        settings = self.runtime.settings.get_section(ApprovalsSettings)
        for local_copy in self.runtime.knowledge.layouts.copies:
            if isinstance(local_copy, GitCopy):  # its last fetch may be older than the merge
                local_copy.fetch_updates()
        return offer_revert(tool_runner, settings, check.merge, check.revisions)

    def _build_answer(
        self,
        check: MergeCheck,
        lines: Sequence[str],
        offers: Sequence[Offer],
        evidence: Sequence[Evidence],
        tool_runner: ToolRunner,
    ) -> dict[str, JsonValue]:
        text = self.runtime.redactor.clean_text("\n".join(lines))
        answer = build_plain_answer(text, text)
        details = {
            "evidence": [
                build_shown_evidence(f"E{number}", entry) for number, entry in enumerate(evidence, 1)
            ],
            "limits": list(dict.fromkeys(limit for entry in evidence for limit in entry.limits)),
            "about": list(dict.fromkeys(str(harm.ref) for harm in check.harms)),
            "offers": list(offers),
        }
        answer_json = answer.model_copy(update=details).model_dump(mode="json")
        return add_call_records(
            answer_json, evidence, tool_runner.failed_calls, tool_runner.object_names, self.runtime.sources
        )
