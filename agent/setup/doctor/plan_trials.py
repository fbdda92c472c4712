"""Makes trial plans in the background, and remembers how they ended.

A trial opens the workspace and runs Terraform by the same code as a plan.

Guarantee: a process makes one trial at a time, however often the health page is loaded. A trial opens no connection.

It finds missing providers, modules, programs and variables. In a workspace with a `network`, it covers no resource.
"""

from __future__ import annotations

import hashlib
import math
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import Context, ContextVar
from dataclasses import dataclass
from typing import TYPE_CHECKING

from interlock.core.cancellation import BackgroundCall, call_with_timeout, raise_if_stopped
from interlock.core.context_variables import set_for_block
from interlock.core.errors import BadInput, InterlockError
from interlock.tools.iac.terraform.code.requirements import find_required_providers
from interlock.tools.iac.terraform.code.tree import build_module_tree
from interlock.tools.iac.terraform.run.logins import describe_missing_login

if TYPE_CHECKING:
    from interlock.tools.iac.terraform.run.model import TerraformRun
    from interlock.tools.iac.terraform.workspaces import Workspaces

_COMMAND_WAIT_SECONDS = 120.0
_MAX_TRIAL_SECONDS = 90
_SUCCESS_MEMORY_SECONDS = 3600
_FAILURE_MEMORY_SECONDS = 60
_UNREAD_ROUND_SECONDS = 300
WAIT_SECONDS: ContextVar[float] = ContextVar("plan_trial_wait_seconds", default=10.0)
"""How long one health check waits for trials."""


@dataclass(frozen=True)
class TrialOutcome:
    """A trial has succeeded if it has neither an error nor a reason why it proved nothing."""

    error: InterlockError | None = None
    untried_reason: str = ""

    @property
    def is_success(self) -> bool:
        return not self.error and not self.untried_reason


@dataclass(frozen=True)
class _RememberedTrial:
    inputs_digest: str
    outcome: TrialOutcome
    expiry_time: float


class _Round:
    """The trials of some workspaces, one after the other."""

    def __init__(self, trials: PlanTrials, workspaces: Workspaces, names: Sequence[str], setup: str) -> None:
        self.outcomes: dict[str, TrialOutcome] = {}
        self.expiry_time = math.inf
        # In an empty context, the round outlasts the request that started it.
        self.call = Context().run(
            BackgroundCall, lambda: self._try_workspaces(trials, workspaces, names, setup)
        )

    def _try_workspaces(
        self, trials: PlanTrials, workspaces: Workspaces, names: Sequence[str], setup: str
    ) -> None:
        try:
            for name in names:
                self.outcomes[name] = trials.try_workspace(workspaces, name, setup)
        finally:
            self.expiry_time = time.monotonic() + _UNREAD_ROUND_SECONDS


class PlanTrials:
    """The trials of one process. Thread-safe."""

    def __init__(self) -> None:
        self._rounds: dict[tuple[str, ...], _Round] = {}
        self._rounds_lock = threading.Lock()
        self._trials_by_name: dict[str, _RememberedTrial] = {}
        self._trial_lock = threading.Lock()

    def collect_outcomes(
        self, workspaces: Workspaces, names: Sequence[str], *, setup: str, deadline: float
    ) -> dict[str, TrialOutcome]:
        """Return the outcomes that are known by the deadline. The other trials go on, for the next call.

        `setup` describes the settings and the program. When it changes, earlier outcomes do not count.
        """
        key = (setup, *names)
        with self._rounds_lock:
            trial_round = self._rounds.get(key)
            if trial_round is None or trial_round.expiry_time < time.monotonic():
                trial_round = _Round(self, workspaces, names, setup)
                self._rounds[key] = trial_round
        remaining_seconds = max(0.0, deadline - time.monotonic())
        if trial_round.call.wait(remaining_seconds):
            trial_round.expiry_time = -math.inf
            trial_round.call.peek_result()
        return dict(trial_round.outcomes)

    def cancel_rounds(self) -> None:
        """End the running trials, and wait until they have removed their files."""
        with self._rounds_lock:
            rounds = list(self._rounds.values())
            self._rounds.clear()
        for trial_round in rounds:
            trial_round.call.cancel()
        for trial_round in rounds:
            trial_round.call.wait()

    def try_workspace(self, workspaces: Workspaces, name: str, setup: str) -> TrialOutcome:
        """Open the workspace, and run Terraform unless it has recently run on the same inputs."""
        with self._trial_lock:
            raise_if_stopped()
            try:
                job = _open_job(workspaces, name)
            except InterlockError as error:
                return TrialOutcome(error)
            inputs_digest = _hash_inputs(job, setup)
            trial = self._trials_by_name.get(name)
            if trial and trial.inputs_digest == inputs_digest and time.monotonic() < trial.expiry_time:
                return trial.outcome
            outcome = _run_trial(workspaces, job)
            memory_seconds = _SUCCESS_MEMORY_SECONDS if outcome.is_success else _FAILURE_MEMORY_SECONDS
            expiry_time = time.monotonic() + memory_seconds
            self._trials_by_name[name] = _RememberedTrial(inputs_digest, outcome, expiry_time)
            return outcome


PLAN_TRIALS = PlanTrials()


@contextmanager
def finish_plan_trials() -> Iterator[None]:
    """Wait longer for trials during the block, and end them after it, because a command is not reloaded."""
    try:
        with set_for_block(WAIT_SECONDS, _COMMAND_WAIT_SECONDS):
            yield
    finally:
        PLAN_TRIALS.cancel_rounds()


def _open_job(workspaces: Workspaces, name: str) -> TerraformRun:
    if workspaces.has_network(name):
        # A connection that is not recorded is not opened.
        workspace = workspaces.open_with_network(name, record_connection=lambda _: False)
        _require_provider_login(workspaces, workspace.job)
    else:
        workspace = workspaces.open_workspace(name)
    if workspace.missing_state_reason:
        raise BadInput(workspace.missing_state_reason, hint="name its state in the workspace's `backend`")
    return workspace.job.grant_secret_variables()


def _require_provider_login(workspaces: Workspaces, job: TerraformRun) -> None:
    providers = find_required_providers(build_module_tree(job.inputs.files, job.code, job.inputs.links))
    if problem := describe_missing_login(workspaces.settings.workspaces[job.configured_name], providers):
        raise BadInput(problem, hint="a plan cannot use `az`, `gcloud` or a metadata service")


def _hash_inputs(job: TerraformRun, setup: str) -> str:
    """Hash the files, which include the fetched modules and the outputs of dependencies."""
    file_digests = {name: hashlib.sha256(content).hexdigest() for name, content in job.inputs.files.items()}
    description = repr((setup, file_digests, job.inputs.links))
    return hashlib.sha256(description.encode()).hexdigest()


def _run_trial(workspaces: Workspaces, job: TerraformRun) -> TrialOutcome:
    try:
        call_with_timeout(_MAX_TRIAL_SECONDS, lambda: workspaces.create_runner().try_plan(job))
    except TimeoutError:
        return TrialOutcome(untried_reason=f"the trial was ended after {_MAX_TRIAL_SECONDS} s")
    except InterlockError as error:
        if job.network and job.network.log.reached_counts:
            return TrialOutcome(untried_reason="a trial may not use the network")
        # A copy, because the traceback would keep the files and the state in memory.
        return TrialOutcome(InterlockError(error.message, hint=error.hint))
    return TrialOutcome()
