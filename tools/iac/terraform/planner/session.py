"""Serves one request of the chat in the planner.

One thread listens to the chat, and another does the work. The work stops as soon as the chat hangs up or is silent.

Guarantee: a connection of a plan opens only after the chat has confirmed that it is in the audit log.
"""

from __future__ import annotations

import logging
import queue
import socket
import threading
import time
import traceback
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import asdict

from pydantic import JsonValue, TypeAdapter, ValidationError

from interlock.core.cancellation import Stop, Stopped, use_stop_signal
from interlock.core.errors import BadInput, InterlockError
from interlock.core.process.launch import MemoryExceeded
from interlock.core.strict_model import StrictModel
from interlock.tools.iac.terraform.planner import messages
from interlock.tools.iac.terraform.planner.channel import Channel
from interlock.tools.iac.terraform.planner.errors import PlannerUnavailable
from interlock.tools.iac.terraform.planner.handshake import SAME_RELEASE_HINT
from interlock.tools.iac.terraform.planner.health import inspect_planner
from interlock.tools.iac.terraform.planner.jobs import JobBuilder
from interlock.tools.iac.terraform.planner.plan_queue import PlanQueue
from interlock.tools.iac.terraform.planner.state_summary import summarize_state
from interlock.tools.iac.terraform.run.inputs import Inputs
from interlock.tools.iac.terraform.run.model import TerraformRun
from interlock.tools.iac.terraform.run.network import list_secret_encodings_to_mask, mask_secrets_in_output
from interlock.tools.iac.terraform.run.runner import TerraformRunner, derive_run_settings
from interlock.tools.iac.terraform.settings import TerraformSettings, collect_terraform_secrets

_LOG = logging.getLogger("interlock.planner")
_CONCURRENT_READS = 2
_MAX_WAITING_READS = 50


class Planner:
    """The settings and queues that all sessions share. Reads of states and health do not wait behind plans."""

    def __init__(self, settings: TerraformSettings, environment: Mapping[str, str]) -> None:
        self.settings = settings
        self.environment = environment
        self.run_queue = PlanQueue(
            concurrency=settings.planner.concurrency, queue_length=settings.planner.queue_length
        )
        self.read_queue = PlanQueue(concurrency=_CONCURRENT_READS, queue_length=_MAX_WAITING_READS)

    def serve_channel(self, channel: Channel) -> None:
        """Serve the one request of an authenticated channel. Return when its work has ended."""
        _Session(self, channel).serve_request()

    def close_queues(self) -> None:
        self.run_queue.close()
        self.read_queue.close()


class _Session:
    def __init__(self, planner: Planner, channel: Channel) -> None:
        self._planner = planner
        self._channel = channel
        self._jobs = JobBuilder(planner.settings, planner.environment)
        self._stop = Stop()
        self._expects_files = False
        # None says that the chat is gone.
        self._uploads: queue.SimpleQueue[Inputs | None] = queue.SimpleQueue()
        self._receipts: queue.SimpleQueue[messages.ConnectionRecorded | None] = queue.SimpleQueue()
        self._record_lock = threading.Lock()
        self._connection_count = 0

    def serve_request(self) -> None:
        worker = None
        try:
            request = self._receive_message(messages.REQUEST_PARSER, messages.MAX_REQUEST_BYTES)
            worker = threading.Thread(target=self._answer_request, args=(request,))
            worker.start()
            self._listen_to_chat()
        except BadInput as error:
            _LOG.warning("refused a request: %s", error.message)
            self._send_failure(error)
        except OSError:
            pass  # the chat has its answer, has cancelled, or is gone
        finally:
            self._stop.set()
            self._uploads.put(None)
            self._receipts.put(None)
            if worker:
                worker.join()
            self._channel.end(socket.SHUT_WR)

    def _listen_to_chat(self) -> None:
        while True:
            message = self._receive_message(messages.CHAT_MESSAGE_PARSER, messages.MAX_MESSAGE_BYTES)
            if isinstance(message, messages.ConnectionRecorded):
                self._receipts.put(message)
            elif self._expects_files:
                self._expects_files = False
                self._uploads.put(self._receive_files(message))
            else:
                raise BadInput("the planner has not asked for files", hint=SAME_RELEASE_HINT)

    def _receive_message[Message](self, parser: TypeAdapter[Message], max_bytes: int) -> Message:
        try:
            return parser.validate_json(self._channel.receive(max_bytes))
        except ValidationError as error:
            problem = error.errors()[0]
            field = ".".join(map(str, problem["loc"]))
            raise BadInput(
                f"the planner refuses the request: {field[:200]!r}: {problem['type']}", hint=SAME_RELEASE_HINT
            ) from None

    def _receive_files(self, file_list: messages.FileList) -> Inputs:
        files = {}
        remaining_bytes = messages.MAX_FILE_BYTES
        for name in file_list.names:
            files[name] = self._channel.receive(remaining_bytes)
            remaining_bytes -= len(files[name])
        return Inputs(files, {}, file_list.links, file_list.executables)

    def _answer_request(self, request: messages.Request) -> None:
        start_time = time.monotonic()
        outcome = "done"
        try:
            with use_stop_signal(self._stop):
                self._work_in_slot(request)
        except Stopped, ConnectionError, TimeoutError:
            outcome = "cancelled"
        except InterlockError as error:
            outcome = f"failed with {type(error).__name__}"
            self._send_failure(error)
        except Exception as error:  # its message can quote a state, so only its type and place are logged
            outcome = (
                f"failed with {type(error).__name__}\n{''.join(traceback.format_tb(error.__traceback__))}"
            )
            self._send_failure(
                InterlockError(f"the planner failed with {type(error).__name__}", hint="see its log")
            )
        finally:
            self._channel.end(socket.SHUT_WR)
        subject = " ".join(
            request.model_dump(include={"kind", "verb", "workspace"}, exclude_none=True).values()
        )
        _LOG.info("%s: %s after %.1f s", subject, outcome, time.monotonic() - start_time)

    def _work_in_slot(self, request: messages.Request) -> None:
        planner = self._planner
        is_read = isinstance(request, messages.HealthRequest | messages.StateRequest)
        slots = planner.read_queue if is_read else planner.run_queue
        with slots.hold_slot(self._stop, lambda count: self._send(messages.Waiting(ahead_count=count))):
            inputs = self._ask_for_files()
            if isinstance(request, messages.HealthRequest):
                self._send(inspect_planner(planner.settings, planner.environment))
            elif isinstance(request, messages.StateRequest):
                state = self._jobs.read_state(request.workspace)
                self._send(summarize_state(state, needs_outputs=request.needs_outputs))
            else:
                self._run_terraform(request, inputs)

    def _ask_for_files(self) -> Inputs:
        """Wait until the chat chooses this replica. A request that waits in the queue holds no files in memory."""
        self._expects_files = True
        self._send(messages.Started())
        inputs = self._uploads.get()
        if inputs is None:
            raise Stopped
        return inputs

    def _run_terraform(self, request: messages.RunRequest, inputs: Inputs) -> None:
        job = self._jobs.build_job(request, inputs, self._record_connection)
        is_draft = isinstance(request, messages.DraftRequest)
        settings = derive_run_settings(self._planner.settings, self._planner.environment, is_draft=is_draft)
        # Progress messages can quote the state, which the readers of a draft may not see.
        report_progress = (lambda _: None) if is_draft else self._send_progress
        runner = TerraformRunner(settings, report_progress, limits_total_memory=True)
        try:
            self._send_result(runner, request.verb, job)
        except MemoryExceeded:
            raise PlannerUnavailable(
                f"the plan ran out of memory and was ended; it may use the {settings.memory_mb} MB of terraform.memory_mb, if the planner has as much",
                hint="raise terraform.memory_mb together with the planner's memory limit, or plan modules apart",
            ) from None

    def _send_result(self, runner: TerraformRunner, verb: messages.RunVerb, job: TerraformRun) -> None:
        if verb == "validate":
            self._send(messages.Validated(**asdict(runner.validate_configuration(job))))
            return
        if verb == "try":
            runner.try_plan(job)
            self._send(messages.Tried())
            return
        plan = runner.make_plan(job)
        self._send(messages.Planned(warnings=plan.warnings, program=plan.program), plan.document)

    def _record_connection(self, connection: dict[str, JsonValue]) -> bool:
        with self._record_lock, suppress(OSError, Stopped, queue.Empty):
            self._stop.raise_if_set()
            self._connection_count += 1
            number = self._connection_count
            self._send(messages.ConnectionRequested.model_validate({**connection, "number": number}))
            while receipt := self._receipts.get(timeout=self._planner.settings.planner.silence_seconds):
                if receipt.number == number:  # a late receipt belongs to a connection that was refused
                    return receipt.is_recorded
        return False

    def _send_progress(self, text: str) -> None:
        with suppress(OSError):
            self._send(messages.Progress(text=text))

    def _send_failure(self, error: InterlockError) -> None:
        """Send the error without the planner's credentials, which a backend may quote and the chat cannot know."""
        secrets = collect_terraform_secrets(self._planner.settings, self._planner.environment)
        failure = messages.Failure.from_error(error)
        message = mask_secrets_in_output(
            failure.message.encode(errors="replace"), list_secret_encodings_to_mask(secrets)
        )
        with suppress(OSError):
            self._send(failure.model_copy(update={"message": message.decode()}))

    def _send(self, message: StrictModel, *attachments: bytes) -> None:
        self._channel.send(messages.encode_message(message), *attachments)
