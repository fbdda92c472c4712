"""Records how far each step got, and derives the report and the undo from that record."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Literal

from pydantic import JsonValue

from interlock.approvals.clusters.job_endings import EndedJob
from interlock.approvals.clusters.ownership import RESUME_ACTION
from interlock.approvals.contract.model import BINDING_ARG, Preconditions, UndoRequest, WriteIntent
from interlock.approvals.edit_settings import NAMESPACES
from interlock.approvals.sequences.arguments import APPLY_ACTION, SEQUENCE_ACTION, SequenceStep
from interlock.approvals.sequences.preview import StepPreview
from interlock.core.formats.json_view import view_json

Stage = Literal["not started", "sending", "not made", "made", "done", "failed"]
_DESCRIPTION_BY_STAGE: Mapping[Stage, str] = {
    "not started": "not started",
    "sending": "sent, with an unknown outcome",
    "not made": "not made",
    "made": "made, but not verified",
    "done": "done",
    "failed": "made, but it failed",
}


@dataclass(frozen=True)
class StepProgress:
    """What was approved for one step, and how far it got. `evidence` is redacted."""

    preconditions: Preconditions
    diff: str
    is_verified_by_next: bool
    stage: Stage = "not started"
    intent: WriteIntent | None = None
    evidence: str = ""
    job: EndedJob | None = None

    @property
    def is_applied(self) -> bool:
        return self.stage in ("made", "done", "failed")


@dataclass(frozen=True)
class StepResult:
    """What became of one step, as people see it. `evidence` is redacted."""

    number: int
    action: str
    stage: Stage
    evidence: str = ""

    def format_evidence_lines(self) -> list[str]:
        return [f"({self.number}) {line}" for line in self.evidence.splitlines()]


def plan_progress(previews: Sequence[StepPreview]) -> list[StepProgress]:
    """Return the record of a run that has not started."""
    targets = [entry.preview.target for entry in previews]
    records = []
    for index, entry in enumerate(previews):
        # A workload with two faults is not Ready after the first fix, so only the last rollout must finish.
        is_verified_by_next = any(
            next_entry.preview.target == targets[index] and change.path[:2] == ("spec", "template")
            for next_entry in previews[index + 1 : index + 2]
            for change in next_entry.preview.diff.changes
            if next_entry.preview.preconditions.uid
        )
        records.append(
            StepProgress(
                preconditions=entry.preview.preconditions,
                diff=entry.preview.diff.digest,
                is_verified_by_next=is_verified_by_next,
            )
        )
    return records


def list_step_results(actions: Iterable[str], records: Sequence[StepProgress]) -> tuple[StepResult, ...]:
    """`actions` has the name of each step's action."""
    pairs = enumerate(zip(actions, records, strict=True), start=1)
    return tuple(
        StepResult(number, action, record.stage, record.evidence) for number, (action, record) in pairs
    )


def format_progress(steps: Sequence[SequenceStep], results: Sequence[StepResult]) -> str:
    """Return one line for each step, and then their evidence, so that a short display loses no step."""
    pairs = zip(steps, results, strict=True)
    lines = [f"{step}: {_DESCRIPTION_BY_STAGE[result.stage]}" for step, result in pairs]
    lines += [line for result in results for line in result.format_evidence_lines()]
    return "\n".join(lines)


def build_sequence_undo(steps: Sequence[SequenceStep], records: Sequence[StepProgress]) -> UndoRequest:
    """Undo the applied steps in reverse order. `reason` names those that cannot be undone."""
    requests: dict[object, JsonValue] = {}
    restarts: dict[object, JsonValue] = {}
    reasons = []
    new_namespaces = set()
    for step, record in zip(steps, records, strict=True):
        if not record.is_applied or record.intent is None or step.target.namespace in new_namespaces:
            continue
        if step.target.kind == NAMESPACES and record.intent.verb == "create":
            new_namespaces.add(step.target.name)  # Its deletion takes the later objects with it.
        inverse = record.intent.inverse
        if step.action.name == "rollout-restart":
            # The pods must start after their configuration is back, so the restart is repeated last.
            restart_args = step.args.model_dump(mode="json", exclude={"restarted_at"})
            restart_args[BINDING_ARG] = record.preconditions.uid
            restarts[step.target] = {"action": step.action.name, "args": restart_args}
        elif inverse.action is None:
            reasons.append(f"{step.label} cannot be undone: {inverse.reason}")
        else:
            # The earliest revision of a workload undoes all later changes of its template.
            key = step.target if inverse.action == "rollout-undo" else step.number
            requests.setdefault(key, {"action": inverse.action, "args": dict(inverse.args)})
    if resumptions := {key: step for key, step in requests.items() if _is_resumption(step)}:
        # What the other steps changed belongs to Git again, so a direct undo would be refused.
        requests, restarts = resumptions, {}
        reasons = ["Its undo only resumes the sync, which then sets the other steps back."]
    reason = "; ".join(reasons)
    if not requests:
        return UndoRequest(None, reason=reason or "a restart leaves nothing to undo")
    cluster = steps[0].args.cluster
    if steps[0].is_named_by_object:
        return UndoRequest(
            APPLY_ACTION, {"cluster": cluster, "steps": _order_object_undos([*requests.values()])}, reason
        )
    undo_steps = [*reversed(requests.values()), *restarts.values()]
    return UndoRequest(SEQUENCE_ACTION, {"cluster": cluster, "steps": undo_steps}, reason)


def _order_object_undos(undo_steps: Sequence[JsonValue]) -> list[JsonValue]:
    """Edits keep their order, so that pods start after their configuration is back. The rest is reversed."""
    creations: list[JsonValue] = []
    edits: list[JsonValue] = []
    deletions: list[JsonValue] = []
    for step in undo_steps:
        action = view_json(step).get_text("action")
        {"create-object": creations, "delete-object": deletions}.get(action, edits).append(step)
    return [*reversed(creations), *edits, *reversed(deletions)]


def _is_resumption(step: JsonValue) -> bool:
    return isinstance(step, dict) and step["action"] == RESUME_ACTION
