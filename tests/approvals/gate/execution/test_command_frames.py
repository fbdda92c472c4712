"""What the reader of a command's stream makes of its frames, on a connection in memory."""

import json
from base64 import b64decode
from io import BytesIO

import httpcore
import pytest
from websockets.frames import Frame, Opcode

from interlock.approvals.contract.command_writes import MAX_RECEIVED_BYTES, RunCommand
from interlock.approvals.contract.errors import ApiStatusError, OutcomeUnknown
from interlock.approvals.gate.execution.command_stream import build_exec_request, read_command_stream
from tests.fakes.pod_commands import STATUS, STDERR, STDOUT

SUCCESS = STATUS + b'{"status": "Success"}'


class Connection:
    """Serves the frames, and then raises `error` or reports the end of the stream."""

    def __init__(self, *messages, error=None):
        frames = [
            Frame(Opcode.BINARY, message) if isinstance(message, bytes) else message for message in messages
        ]
        self.stream = BytesIO(b"".join(frame.serialize(mask=False) for frame in frames))
        self.error = error
        self.timeouts = []
        self.sent_chunks = []

    def read(self, size, timeout):
        self.timeouts.append(timeout)
        chunk = self.stream.read(size)
        if not chunk and self.error:
            raise self.error
        return chunk

    def write(self, chunk, timeout):
        self.timeouts.append(timeout)
        self.sent_chunks.append(chunk)


def read_status(**status):
    return read_command_stream(Connection(STATUS + json.dumps(status).encode()), 60)


def test_the_request_asks_for_both_streams_and_for_no_terminal_or_input():
    path, query, headers = build_exec_request(RunCommand("shop", "web-1", "uid", "app", ("df", "-h"), 30))
    assert path == "/api/v1/namespaces/shop/pods/web-1/exec"
    assert query == {"container": "app", "command": ("df", "-h"), "stdout": "true", "stderr": "true"}
    assert len(b64decode(headers.pop("sec-websocket-key"))) == 16
    assert headers == {
        "connection": "Upgrade",
        "upgrade": "websocket",
        "sec-websocket-version": "13",
        "sec-websocket-protocol": "v4.channel.k8s.io",
    }


def test_the_streams_stay_apart_and_only_a_status_ends_them():
    connection = Connection(STATUS, STDOUT + b"a", STDERR + b"b", b"\x04other", STDOUT + b"c", SUCCESS)
    result = read_command_stream(connection, 60)
    assert (result.end, result.exit_code) == ("exit", 0)
    assert (result.stdout.content, result.stderr.content) == (b"ac", b"b")


def test_a_ping_is_answered_once_and_no_call_waits_beyond_the_limit():
    connection = Connection(Frame(Opcode.PING, b"a"), SUCCESS)
    assert read_command_stream(connection, 600).end == "exit"
    assert all(0 < timeout <= 600 for timeout in connection.timeouts)
    assert [chunk[0] for chunk in connection.sent_chunks] == [0x80 | Opcode.PONG]


def test_the_time_limit_ends_a_silent_command_and_one_that_goes_on_printing():
    result = read_command_stream(Connection(STDOUT + b"a", error=httpcore.ReadTimeout()), 60)
    assert (result.end, result.exit_code, result.stdout.content) == ("time limit", None, b"a")
    assert read_command_stream(Connection(SUCCESS), 0).end == "time limit"


def test_a_command_with_the_shortest_time_limit_is_read_at_all():
    connection = Connection(SUCCESS)
    read_command_stream(connection, 1)
    assert connection.timeouts


def test_nothing_is_read_after_the_output_limit():
    header_size = 10
    connection = Connection(STDOUT.ljust(MAX_RECEIVED_BYTES - header_size), SUCCESS)
    result = read_command_stream(connection, 600)
    assert (result.end, result.exit_code, connection.stream.tell()) == ("output limit", None, 16_000_000)
    connection = Connection(STDOUT.ljust(MAX_RECEIVED_BYTES - header_size - 3), SUCCESS)
    assert read_command_stream(connection, 600).end == "exit"


@pytest.mark.parametrize("error", [None, httpcore.ReadError(), httpcore.WriteTimeout()])
def test_a_lost_connection_is_an_unknown_outcome(error):
    with pytest.raises(OutcomeUnknown, match="was lost"):
        read_command_stream(Connection(STDOUT + b"a", error=error), 60)


def test_a_close_before_the_status_is_an_unknown_outcome():
    with pytest.raises(OutcomeUnknown, match="was closed"):
        read_command_stream(Connection(Frame(Opcode.CLOSE, (1000).to_bytes(2))), 60)


@pytest.mark.parametrize("code", [3, 3_221_225_477])
def test_an_exit_code_comes_from_its_cause(code):
    causes = [{"reason": "Other", "message": "9"}, {"reason": "ExitCode", "message": str(code)}]
    assert read_status(status="Failure", details={"causes": causes}).exit_code == code


@pytest.mark.parametrize("code", ["none", "1" * 11])
def test_a_status_without_a_usable_exit_code_is_an_unknown_outcome(code):
    with pytest.raises(OutcomeUnknown, match="no exit code: stream error"):
        read_status(message="stream error", details={"causes": [{"reason": "ExitCode", "message": code}]})


def test_a_program_that_did_not_start_is_a_refusal_with_the_reason_of_the_runtime():
    with pytest.raises(ApiStatusError) as refusal:
        read_status(message="rpc error: OCI runtime exec failed: Xorg: not found")
    assert refusal.value.message == "the command did not start: Xorg: not found"
