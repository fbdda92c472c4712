"""The mutator's stream of a command: its connection, its limits, and what it makes of each ending."""

from contextlib import closing
from dataclasses import replace
from urllib.parse import urlsplit

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.approvals.contract.command_writes import (
    MAX_CAPTURED_BYTES,
    MAX_RECEIVED_BYTES,
    AddDebugContainer,
    RunCommand,
)
from interlock.approvals.contract.errors import ApiStatusError, NotSent, OutcomeUnknown
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.command_permits import DEBUG_RESTRICTIONS
from interlock.approvals.gate.execution.executor import Credentials, create_http_mutator
from interlock.core.connections.endpoint import Endpoint
from tests.fakes.certificates import Authority
from tests.fakes.http_service import Reply, served
from tests.fakes.pod_commands import STDERR, STDOUT, PodCommands, Program, print_bytes
from tests.fakes.proxies import HOST, proxy

EDITS = EditSettings(open=["toy/shop"], debug_images=["tools:1"]).select_cluster("toy")
WRITE = RunCommand("shop", "web", "uid", "app", ("id",), timeout_seconds=120)


def open_mutator(endpoint):
    return closing(create_http_mutator(Credentials(endpoint, edits=EDITS)))


def run_command(commands, write=WRITE):
    with served(commands.answer_exec) as url, open_mutator(Endpoint(url)) as mutator:
        return mutator.run_command(write)


@settings(max_examples=25)
@given(st.lists(st.tuples(st.sampled_from([STDOUT, STDERR]), st.binary(max_size=300))), st.integers(0, 255))
def test_any_frames_arrive_whole_in_their_own_stream_with_the_exit_code(frames, exit_code):
    result = run_command(PodCommands(Program([channel + chunk for channel, chunk in frames], exit_code)))
    for channel, stream in ((STDOUT, result.stdout), (STDERR, result.stderr)):
        assert stream.content == b"".join(chunk for own_channel, chunk in frames if own_channel == channel)
    assert (result.end, result.exit_code) == ("exit", exit_code)


@pytest.mark.parametrize("proxy_kind", ["http", "socks5"])
def test_a_command_uses_the_certificates_login_impersonation_and_proxy_of_other_writes(tmp_path, proxy_kind):
    authority = Authority(tmp_path)
    requests = []

    def answer_request(request):
        requests.append(request)
        return PodCommands(print_bytes(b"hello")).answer_exec(request)

    with (
        served(answer_request, authority.server("api", ["kubernetes"])) as url,
        proxy(proxy_kind, {443: urlsplit(url).port}) as proxy_url,
    ):
        endpoint = Endpoint(
            f"https://{HOST}:443/prefix",
            ca_file=str(authority.file),
            client_cert=tuple(map(str, authority.issue("writer"))),
            token="invented",
            impersonate=("deployer", ()),
            server_name="kubernetes",
            proxy=proxy_url,
        )
        with open_mutator(endpoint) as mutator:
            assert mutator.run_command(WRITE).stdout.content == b"hello"
        with open_mutator(replace(endpoint, server_name="other")) as mutator, pytest.raises(NotSent):
            mutator.run_command(WRITE)
    (request,) = requests
    assert request.path == "/prefix/api/v1/namespaces/shop/pods/web/exec"
    assert (request.headers["authorization"], request.headers["impersonate-user"]) == (
        "Bearer invented",
        "deployer",
    )
    assert "writer" in str(request.client_certificate)


def test_endless_output_ends_the_connection_and_is_counted():
    result = run_command(PodCommands(print_bytes(b"y" * (MAX_RECEIVED_BYTES + 100_000))))
    assert (result.end, result.exit_code, len(result.stdout.content)) == (
        "output limit",
        None,
        MAX_CAPTURED_BYTES,
    )
    assert result.stdout.byte_count > MAX_RECEIVED_BYTES - 100_000


@pytest.mark.parametrize(
    ("commands", "error_class"),
    [
        (PodCommands(refusal=Reply(307, headers={"location": "/again/exec"})), OutcomeUnknown),
        (PodCommands(refusal=Reply.of({}, 200)), OutcomeUnknown),
        (PodCommands(refusal=Reply.of({}, 502)), OutcomeUnknown),
        (PodCommands(refusal=Reply.of({}, 401)), ApiStatusError),
        (PodCommands(Program(end={"status": "Failure", "message": "stream error"})), OutcomeUnknown),
        (PodCommands(Program(end={"message": 'OCI runtime exec failed: "sh": not found'})), ApiStatusError),
    ],
)
def test_only_a_certain_refusal_counts_as_not_run_and_nothing_is_sent_twice(commands, error_class):
    with pytest.raises(error_class):
        run_command(commands)
    assert len(commands.runs) == 1


def test_the_mutator_sends_no_command_to_a_closed_namespace():
    commands = PodCommands()
    with pytest.raises(NotSent, match="not open"):
        run_command(commands, replace(WRITE, namespace="bank"))
    assert commands.runs == []


@pytest.mark.parametrize(
    "fields",
    [
        {"image": "other:1"},
        {"envFrom": [{"secretRef": {"name": "db"}}]},
        {"securityContext": {**DEBUG_RESTRICTIONS, "privileged": True}},
        {"securityContext": {}},
    ],
)
def test_the_mutator_adds_no_container_with_another_image_or_a_right(fields):
    container = {"name": "a", "image": "tools:1", "command": ["sleep", "1"], "targetContainerName": "app"}
    write = AddDebugContainer(
        "shop", "web", "uid", {**container, "securityContext": DEBUG_RESTRICTIONS, **fields}
    )
    with (
        served(PodCommands().answer_exec) as url,
        open_mutator(Endpoint(url)) as mutator,
        pytest.raises(NotSent, match="unprivileged"),
    ):
        mutator.add_debug_container(write, "1")
