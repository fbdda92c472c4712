"""Tells an action what Interlock itself did earlier, where the cluster no longer shows it."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime

from sqlalchemy import select

from interlock.approvals.clusters.actions.rerun_job import RerunJob
from interlock.approvals.clusters.job_starts import JOBS
from interlock.approvals.contract.model import Target
from interlock.approvals.contract.writes import compute_step_stamp
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.gate.targets import Operation, read_target_record
from interlock.approvals.record.card import parse_stored_card
from interlock.approvals.record.written_paths import list_written_back_paths, omit_differences
from interlock.approvals.sequences.manifests import MAX_OBJECTS
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import NotFound, PolicyDenied
from interlock.core.formats.canonical_json import Digest
from interlock.core.formats.json_view import JsonView
from interlock.core.store.tables import execution


@dataclass(frozen=True)
class StoredOwnWrites:
    """Answers from the proposals and their executions."""

    change_store: ChangeStore

    def has_paused(self, cluster: str, resource: str, deployer: KubeObject) -> bool:
        target = Target(cluster, resource, deployer.namespace, deployer.name)
        stamp = deployer.annotations.get(PROPOSAL_ANNOTATION, "")
        # After a restore, the database lacks the later pauses. Their stamps are all that is left of them.
        if stamp and not self.is_known_stamp(cluster, stamp):
            return True
        for row in self.change_store.list_ending_changes():
            if row.ending is None or not (row.ending.is_awaited or row.ending.is_paused):
                continue
            with suppress(PolicyDenied):  # Anyone who can insert rows can store any content.
                end = row.load_proposal().end
                for reversal in end.reversals if end else ():
                    write = reversal.write
                    if Target(row.cluster, write.kind, write.namespace, write.name) == target:
                        return True
        return False

    def count_reruns(self, cluster: str, jobs: Sequence[KubeObject]) -> int:
        targets = [Target(cluster, JOBS, job.namespace, job.name) for job in jobs]
        operations = tuple(Operation(RerunJob.name, target) for target in targets)
        creation_times = [job.get_time("metadata", "creationTimestamp") for job in jobs]
        since = min(filter(None, creation_times), default=datetime.fromtimestamp(0, UTC))
        with self.change_store.store.read() as connection:
            record = read_target_record(connection, "", operations, since=since)
        # A change that runs now may be the one that asks.
        finished_entries = [entry for entry in record if entry.ran_at and entry.state != "CLAIMED"]
        return sum(operation in operations for entry in finished_entries for operation in entry.operations)

    def list_lasting_paths(self, stamp: str, *, after_record: int) -> Sequence[str]:
        for record in self.change_store.audit.of_kind("change.intend", after=after_record):
            intent = JsonView(record.body)
            digest, step_number = Digest(intent.get_text("digest")), intent.get_int("step") or 0
            if stamp != (compute_step_stamp(digest, step_number) if step_number else digest):
                continue
            with suppress(
                NotFound, PolicyDenied, ValueError
            ):  # Anyone who can insert rows can store any content.
                row = self.change_store.read_row(intent.get_text("change"))
                proposal = row.load_proposal()
                if not (proposal.end or proposal.returns):
                    card = parse_stored_card(row.card or {})
                    differences = omit_differences(
                        card.differences, list_written_back_paths(proposal.cancels)
                    )
                    return [
                        entry.path for entry in differences if entry.is_field and entry.step == step_number
                    ]
        return ()

    def is_known_stamp(self, cluster: str, stamp: str) -> bool:
        """Return whether the database has the change, or the step of one, that left this stamp on an object."""
        query = select(execution.c.digest).where(execution.c.cluster == cluster)
        with self.change_store.store.read() as connection:
            digests = connection.scalars(query.order_by(execution.c.at.desc())).all()
        numbers = range(1, MAX_OBJECTS + 1)
        step_stamps = (compute_step_stamp(digest, number) for digest in digests for number in numbers)
        return stamp in digests or any(step_stamp == stamp for step_stamp in step_stamps)
