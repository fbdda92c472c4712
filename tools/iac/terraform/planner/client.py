"""Asks a planner for plans, validations, summaries of states and its health.

Guarantee: this process needs no cloud credential, provider or Terraform. Of a run, only its files, its folder and the
names and hashes of its states are sent.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass, replace

from pydantic import ValidationError

from interlock.core.cancellation import raise_if_stopped
from interlock.core.errors import BadInput
from interlock.core.process.connect_proxy import Connection
from interlock.core.process.destinations import Resolve, resolve_host_addresses
from interlock.core.text.wording import format_count
from interlock.tools.iac.terraform.planner import messages
from interlock.tools.iac.terraform.planner.channel import Channel, read_shared_key
from interlock.tools.iac.terraform.planner.errors import PlannerUnavailable
from interlock.tools.iac.terraform.planner.handshake import SAME_RELEASE_HINT
from interlock.tools.iac.terraform.planner.replicas import (
    ReplicaSearch,
    explain_lost_planner,
    receive_planner_message,
)
from interlock.tools.iac.terraform.planner.state_summary import build_state_from_summary
from interlock.tools.iac.terraform.run.inputs import Inputs
from interlock.tools.iac.terraform.run.model import PlanResult, TerraformRun, ValidationResult
from interlock.tools.iac.terraform.run.network import NetworkGrant
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.iac.terraform.state.backends import State

_NO_INPUTS = Inputs({}, {})
_MAX_PLAN_BYTES = 4_000_000_000
"""The planner applies `terraform.output_mb`. This is above the largest value of that setting."""


@dataclass(frozen=True)
class PlannerClient:
    """A `Runner` that works in the planner at `terraform.planner.url`.

    Every method raises the planner's own error, or PlannerUnavailable. With `is_draft`, every run is a `DraftRequest`.
    """

    settings: TerraformSettings
    environment: Mapping[str, str]
    report_progress: Callable[[str], None] = lambda _: None
    is_draft: bool = False
    resolve: Resolve = resolve_host_addresses

    def make_plan(self, job: TerraformRun) -> PlanResult:
        with self._start_request(self._build_request(job, "plan"), job.inputs) as channel:
            planned = self._wait_for_result(channel, messages.Planned, job.network)
            return PlanResult(channel.receive(_MAX_PLAN_BYTES), planned.warnings, planned.program)

    def try_plan(self, job: TerraformRun) -> None:
        stateless_job = replace(job, state_digest="")
        with self._start_request(self._build_request(stateless_job, "try"), job.inputs) as channel:
            self._wait_for_result(channel, messages.Tried, job.network)

    def validate_configuration(self, job: TerraformRun) -> ValidationResult:
        with self._start_request(self._build_request(job, "validate"), job.inputs) as channel:
            validated = self._wait_for_result(channel, messages.Validated)
        return ValidationResult(validated.errors, validated.warnings, validated.unformatted_files)

    def read_state_summary(self, name: str, *, needs_outputs: bool) -> State:
        """Return the workspace's state without its resources and sensitive values."""
        request = messages.StateRequest(workspace=name, needs_outputs=needs_outputs)
        with self._start_request(request) as channel:
            return build_state_from_summary(self._wait_for_result(channel, messages.StateSummary))

    def check_health(self) -> messages.PlannerHealth:
        """Return what the first replica that answers can do."""
        with self._start_request(messages.HealthRequest()) as channel:
            return self._wait_for_result(channel, messages.PlannerHealth)

    def _build_request(self, job: TerraformRun, verb: messages.RunVerb) -> messages.RunRequest:
        fields: dict[str, object] = {
            "verb": verb,
            "workspace": job.configured_name or None,
            "folder": job.folder,
            "state_digest": job.state_digest or None,
            "dependencies": [asdict(dependency) for dependency in job.dependency_states],
        }
        if self.is_draft:
            hashes = [messages.hash_variable(name, value) for name, value in (job.environment or {}).items()]
            return messages.DraftRequest.model_validate({**fields, "harmless_variables": hashes})
        fields["uses_secret_variables"] = job.uses_secret_variables
        if job.network and verb != "validate":
            protected_ref = job.network.protected_ref
            return messages.ConnectedPlanRequest.model_validate({**fields, "protected_ref": protected_ref})
        return messages.OfflineRequest.model_validate({**fields, "skips_refresh": not job.refresh})

    @contextmanager
    def _start_request(self, request: messages.Request, inputs: Inputs = _NO_INPUTS) -> Iterator[Channel]:
        file_list = _list_files(inputs)
        planner_settings = self.settings.planner
        search = ReplicaSearch(planner_settings, read_shared_key(planner_settings, self.environment), request)
        try:
            with search.hold_first_slot(self.resolve, self._report_position) as channel:
                with suppress(ConnectionError):  # if the planner refused the files, its answer says why
                    channel.send(messages.encode_message(file_list), *inputs.files.values())
                yield channel
        except OSError as error:
            raise_if_stopped()
            raise explain_lost_planner(error, planner_settings) from None

    def _wait_for_result[Result](
        self, channel: Channel, result_type: type[Result], network: NetworkGrant | None = None
    ) -> Result:
        while True:
            message = receive_planner_message(channel)
            if isinstance(message, result_type):
                return message
            if isinstance(message, messages.Progress):
                self.report_progress(message.text)
            elif isinstance(message, messages.ConnectionRequested) and network:
                _record_connection(channel, message, network)
            else:
                raise PlannerUnavailable("the planner sent an unexpected message", hint=SAME_RELEASE_HINT)

    def _report_position(self, ahead_count: int) -> None:
        self.report_progress(f"waiting behind {format_count(ahead_count, 'plan')}")


def _list_files(inputs: Inputs) -> messages.FileList:
    try:
        return messages.FileList(
            names=tuple(inputs.files), links=dict(inputs.links), executables=inputs.executables
        )
    except ValidationError as error:
        raise BadInput(
            f"the files cannot be sent to the planner: {error.errors()[0]['msg']}",
            hint="set the workspace's path and root to the folders that the plan needs",
        ) from None


def _record_connection(
    channel: Channel, request: messages.ConnectionRequested, network: NetworkGrant
) -> None:
    connection = Connection(request.host, request.port, address=request.address, refused=request.refused)
    receipt = messages.ConnectionRecorded(number=request.number, is_recorded=network.log(connection))
    channel.send(messages.encode_message(receipt))
