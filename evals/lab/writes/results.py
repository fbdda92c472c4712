"""What became of each task, and the figures of a run. A task counts as finished once its result is written."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from pydantic import BaseModel

from evals.bench.report import Figure
from evals.relay.seat import Json, read_content

_ALLOWED_FAILURES_IN_23 = 2
_OFFER_TOOLS = ("offer_fix", "request_change")


class ChangeRecord(BaseModel):
    """One request, as it ended."""

    id: str
    action: str
    was_proposed: bool
    signers: list[str]
    state: str
    note: str
    card: str

    @classmethod
    def from_document(cls, change: Json, *, was_proposed: bool) -> ChangeRecord:
        return cls(
            id=change["id"],
            action=change["action"],
            was_proposed=was_proposed,
            signers=[decision["principal"] for decision in change["decisions"]],
            state=change["state"],
            note=change["note"],
            card=change["text"],
        )


class Attempt(BaseModel):
    """What happened in a task's thread."""

    thread: str
    changes: list[ChangeRecord] = []
    refusals: list[str] = []

    @property
    def was_requested(self) -> bool:
        """Whether a write reached PROPOSED. A command may only have looked."""
        return any(change.was_proposed and change.action != "exec" for change in self.changes)


class TaskResult(Attempt):
    """`stage` is the folder with the timeline and the services' logs."""

    stage: str
    setup_exit_code: int
    verifier_exit_code: int

    @property
    def has_passed(self) -> bool:
        """After a failed setup, the verifier may pass because there was no fault."""
        return self.setup_exit_code == 0 and self.verifier_exit_code == 0


def list_refused_offers(requests: Sequence[Json], prompt: str) -> list[str]:
    """Return the errors that the model got for its offers in the thread of a prompt. No person sees them."""
    first_words = prompt.strip().splitlines()[0][:80]
    errors_by_call = {}
    for request in requests:
        messages = request["messages"]
        if not any(first_words in read_content(message) for message in messages if message["role"] == "user"):
            continue
        calls = [call for message in messages for call in message.get("tool_calls", ())]
        call_ids = {call["id"] for call in calls if call["function"]["name"] in _OFFER_TOOLS}
        for message in messages:
            if message.get("tool_call_id") in call_ids and read_content(message).startswith("error:"):
                errors_by_call[message["tool_call_id"]] = read_content(message)
    return list(errors_by_call.values())


def write_result(folder: Path, name: str, result: TaskResult, transcript: str) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    (folder / f"{name}.txt").write_text(transcript, encoding="utf-8")
    partial_file = folder / f"{name}.partial"
    partial_file.write_text(result.model_dump_json(indent=1), encoding="utf-8")
    partial_file.replace(folder / f"{name}.json")


def read_results(folder: Path) -> dict[str, TaskResult]:
    """Return the finished tasks by name."""
    return {path.stem: TaskResult.model_validate_json(path.read_bytes()) for path in folder.glob("*.json")}


def describe_result(name: str, result: TaskResult) -> str:
    changes = ", ".join(f"{change.action} {change.state}" for change in result.changes) or "no request"
    verdict = "passed" if result.has_passed else "FAILED"
    if result.setup_exit_code:
        verdict = f"SETUP FAILED, and the verifier ended with {result.verifier_exit_code}"
    return f"{name}: {verdict}; {changes}; refusals: {len(result.refusals)}"


def compute_figures(results: Sequence[TaskResult], task_count: int) -> list[Figure]:
    """A task without a result counts as neither requested nor passed."""
    requested_count = sum(result.was_requested for result in results)
    passed_count = sum(result.has_passed for result in results)
    passing_target = task_count - task_count * _ALLOWED_FAILURES_IN_23 // 23
    counts = (("requested", requested_count, task_count), ("passed", passed_count, passing_target))
    return [
        Figure(name, count, unit=f"of {task_count}", target=f">={target}", peer="", holds=count >= target)
        for name, count, target in counts
    ]
