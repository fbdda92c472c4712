"""Runs the Socket Mode subprocess (`socket_mode`), reads its status lines, and restarts it when it dies.

Guarantee: acknowledging an event never waits for work on answers. Python runs one thread of a process at a
time, and answers can keep it busy for longer than the three seconds that Slack allows. So a separate process
holds the connection and writes to the same inbox. It gets its settings on standard input, so that no Slack
token appears in an argument or in the environment.
"""

from __future__ import annotations

import logging
import os
import sys
import threading
from collections.abc import Callable
from contextlib import suppress

from pydantic import Field

from interlock.core.errors import BadInput, InterlockError, Unreachable
from interlock.core.process import Talk, talk
from interlock.core.strict_model import StrictModel

CONNECTED, ARRIVED, REFUSED, FAILED = "connected", "arrived", "refused", "failed"
"""The statuses that the subprocess prints, one per line. A reason may follow the status."""
_SOCKET_MODE_MODULE = "interlock.surfaces.slack.socket_mode"
_STARTUP_TIMEOUT_SECONDS, _RESTART_DELAY_SECONDS = 60.0, 5.0
_PROXY_VARIABLES = tuple(
    name
    for lowercase_name in ("https_proxy", "http_proxy", "no_proxy")
    for name in (lowercase_name, lowercase_name.upper())
)
_CONNECTION_VARIABLE_PREFIXES = (
    *_PROXY_VARIABLES,
    "PG",
    "AWS_",
    "AZURE_",
    "INTERLOCK_CA_FILE",
    "REQUESTS_CA_BUNDLE",
)
"""The subprocess logs in to the database as the service does. libpq and the clouds' logins read these."""
_log = logging.getLogger("interlock.chat")


class ListenerTask(StrictModel):
    """The settings for the Socket Mode subprocess.

    `secrets` are redacted from incoming messages. `store` is the database URL.
    """

    app_token: str
    api_url: str
    bot: str
    store: str
    secrets: tuple[str, ...] = ()
    apps: dict[str, tuple[str, ...]] = Field(default_factory=dict)


class SocketListener:
    """Keeps the Socket Mode subprocess running.

    `on_delivery` is called when the subprocess has written to the inbox.
    """

    def __init__(self, task: ListenerTask, on_delivery: Callable[[], None]) -> None:
        self._task, self._on_delivery = task, on_delivery
        self._thread = threading.Thread(target=self._supervise_subprocess, name="slack.socket")
        self._startup_finished, self._shutdown_requested = threading.Event(), threading.Event()
        self._process: Talk | None = None
        self._startup_error: InterlockError | None = None

    def start(self) -> None:
        """Start the subprocess and wait until it connects to Slack.

        Raises BadInput if Slack refuses the app-level token. Raises Unreachable if Slack does not answer.
        """
        self._thread.start()
        if not self._startup_finished.wait(_STARTUP_TIMEOUT_SECONDS):
            self._startup_error = Unreachable("Slack's Socket Mode did not answer in time")
        if self._startup_error:
            self.shut_down()
            raise self._startup_error

    def shut_down(self) -> None:
        """Disconnect from Slack. Slack then sends new events to other replicas, or holds them for a while."""
        self._shutdown_requested.set()
        if process := self._process:
            with suppress(OSError):  # the subprocess has already exited
                os.write(process.into, b"\n")
        self._thread.join()

    def _supervise_subprocess(self) -> None:
        variables = {
            name: value
            for name, value in os.environ.items()
            if name.startswith(_CONNECTION_VARIABLE_PREFIXES)
        }
        while not self._shutdown_requested.is_set():
            try:
                with talk([sys.executable, "-m", _SOCKET_MODE_MODULE], environment=variables) as process:
                    self._process = process
                    self._communicate_with_subprocess(process)
                    self._process = None
                    if not self._startup_finished.is_set():
                        self._report_connection_outcome(
                            Unreachable(f"Slack's listener ended: {process.last_words()[-300:]}")
                        )
            except InterlockError as error:
                self._report_connection_outcome(error)
            self._shutdown_requested.wait(_RESTART_DELAY_SECONDS)

    def _communicate_with_subprocess(self, process: Talk) -> None:
        """Send the settings to the subprocess, and handle its status lines until it exits."""
        for pipe in (process.into, process.out):
            os.set_blocking(pipe, True)
        with suppress(OSError):  # the subprocess exited at once; its final output gives the reason
            os.write(process.into, self._task.model_dump_json().encode() + b"\n")
        if self._shutdown_requested.is_set():
            return
        with open(process.out, "rb", closefd=False) as lines:
            for line in lines:
                status, _, reason = line.decode().strip().partition(" ")
                if status == ARRIVED:
                    self._on_delivery()
                else:
                    self._report_connection_outcome(_convert_status_to_error(status, reason))

    def _report_connection_outcome(self, error: InterlockError | None) -> None:
        """Pass the first connection outcome to `start`, and log later errors.

        After a later error, the subprocess is restarted until it connects.
        """
        if not self._startup_finished.is_set():
            self._startup_error = error
            self._startup_finished.set()
        elif error and not self._shutdown_requested.is_set():
            _log.warning("%s; trying again", error.message, extra={"hint": error.hint})


def _convert_status_to_error(status: str, reason: str) -> InterlockError | None:
    if status == REFUSED:
        hint = "it is an app-level token (xapp-) with the scope connections:write"
        return BadInput(f"Slack refuses slack.app_token: {reason}", hint=hint)
    return Unreachable(f"Slack's Socket Mode did not answer: {reason}") if status == FAILED else None
