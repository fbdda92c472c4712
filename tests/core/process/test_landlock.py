"""What Landlock, seccomp and the supervisor must do themselves, on files and servers that the test sets up.

`test_sandbox.py` has what holds under every confinement.
"""

from __future__ import annotations

import os
import shutil
import signal
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from interlock.agent.setup.doctor.checks import check_python_confinement, check_sandbox_health
from interlock.core.process import ConnectProxy, Destinations, Sandbox, describe_confinement, run
from interlock.core.process.scratch import open_scratch_folder
from interlock.core.settings import Settings
from interlock.tools.iac.rendering.kubernetes.kustomizations import run_kustomize
from tests.support.lanes import missing
from tests.support.processes import list_process_ids, wait_for

pytestmark = pytest.mark.usefixtures("landlock")
OWN_SECONDS = f"302.{os.getpid()}"
"""Other workers run the same tests at the same time."""
TOKEN = "only-a-fake-write-token"
PYTHON = str(Path(sys.executable).resolve())
PROXY = ConnectProxy(Destinations(("a.localhost",), loopback=True), lambda _: True)


@pytest.fixture
def chart(tmp_path):
    (tmp_path / "token").write_text(TOKEN)
    (tmp_path / "chart").mkdir()
    (tmp_path / "chart" / "values.yaml").write_text("replicas: 2")
    (tmp_path / "chart" / "link").symlink_to(tmp_path / "token")
    return tmp_path / "chart"


def run_script(script: str, folder: Path, **options):
    return run(["/bin/bash", "-c", script], sandbox=Sandbox((folder,), **options), cwd=folder)


def run_python(code: str, folder: Path, **options):
    """Run code in `folder`, with `home` as its scratch folder."""
    prelude = "import fcntl, os\nfrom socket import *\nhome = os.environ['HOME']\n"
    sandbox = Sandbox((folder, Path(sys.base_prefix)), **options)
    return run([PYTHON, "-ISc", prelude + code], sandbox=sandbox, cwd=folder)


def describe_files(folder: Path):
    statuses = {path: path.lstat() for path in folder.rglob("*")}
    return {path: (status.st_ctime_ns, status.st_size, status.st_mode) for path, status in statuses.items()}


@pytest.mark.parametrize(
    "script",
    [
        "exec /bin/cat ../token",
        "exec /bin/cat link",
        "exec /bin/ls ..",
        "echo more >> values.yaml",
        "echo new > $HOME/new.yaml",
        "exec /bin/chmod 777 ../token",
        "exec /bin/rm values.yaml",
        "/bin/true; /bin/true",
    ],
)
def test_a_renderer_reads_nothing_else_writes_nothing_and_starts_no_process(chart, script):
    before = describe_files(chart.parent)
    assert run_script("exec /bin/cat values.yaml", chart, only_reads=True).out == b"replicas: 2"
    finished = run_script(script, chart, only_reads=True)
    assert finished.code != 0 and not finished.out
    assert describe_files(chart.parent) == before


@pytest.mark.parametrize(
    "code",
    [
        "os.truncate('../token', 0)",
        "os.open('values.yaml', os.O_RDONLY | os.O_TRUNC)",
        "os.open('../token', 3 | os.O_TRUNC)",
        "os.chmod('../token', 0o777)",
        "os.fchmod(os.open('values.yaml', os.O_RDONLY), 0o777)",
        "os.symlink(os.getcwd(), home + '/link'); os.chmod(home + '/link/values.yaml', 0o777)",
        "os.utime('../token', (0, 0))",
        "os.chown('../token', -1, os.getgid())",
        "os.setxattr('../token', 'user.note', b'x')",
        "os.link('../token', home + '/copy')",
        "os.rename('values.yaml', home + '/moved')",
        "socket(AF_UNIX).bind(os.getcwd() + '/socket')",
        "os.symlink(os.getcwd(), home + '/link'); socket(AF_UNIX).bind(home + '/link/socket')",
    ],
)
def test_a_program_changes_neither_content_nor_metadata_outside(chart, code):
    before = describe_files(chart.parent)
    assert run_python(f"print('started', flush=True); {code}", chart).out == b"started\n"
    assert describe_files(chart.parent) == before


def test_a_program_makes_its_own_file_executable_and_signals_its_own_child(chart):
    script = "cd; cp /bin/sleep .; chmod 600 sleep; chmod 700 sleep; ./sleep 60 & kill $!; wait $!; echo $?"
    assert run_script(script, chart).out == b"143\n"


@pytest.mark.parametrize("only_reads", [False, True])
def test_it_cannot_read_or_signal_another_process_of_the_same_user(chart, only_reads):
    with subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, env={"TOKEN": TOKEN}) as neighbour:
        for pid in (neighbour.pid, "$PPID"):
            assert run_script(f"exec /bin/cat /proc/{pid}/environ", chart, only_reads=only_reads).out == b""
        for pid in (neighbour.pid, "$PPID", 0, -1):
            assert run_script(f"kill -0 -- {pid}", chart, only_reads=only_reads).code != 0


@pytest.mark.parametrize(
    "code",
    [
        "socket(AF_INET6)",
        "socket(AF_INET, SOCK_DGRAM)",
        "socket(AF_UNIX, SOCK_DGRAM)",
        "socketpair(AF_UNIX, SOCK_DGRAM)",
        "socket(AF_NETLINK, SOCK_RAW)",
        "socket().bind(('127.0.0.1', 0))",
        "socket(AF_UNIX).bind('\\0' + home)",
    ],
)
def test_a_proxy_gives_no_other_kind_of_socket(chart, code):
    assert b"OSError" in run_python(code, chart, proxy=PROXY).err.replace(b"PermissionError", b"OSError")


def test_a_connection_to_the_proxy_is_a_unix_socket_that_shows_tcp_addresses(chart):
    code = "s = create_connection(('127.0.0.1', 3128)); print(s.getpeername(), s.getsockopt(SOL_SOCKET, SO_DOMAIN))"
    assert run_python(code, chart, proxy=PROXY).out.decode() == f"('127.0.0.1', 3128) {socket.AF_UNIX}\n"


def test_the_processes_of_a_run_talk_through_a_socket_in_its_scratch_folder(chart):
    code = """
server = socket(AF_UNIX); server.bind(home + '/provider'); server.listen()
if not os.fork():
    client = socket(AF_UNIX); client.connect(server.getsockname()); client.send(b'schema'); os._exit(0)
print(server.accept()[0].recv(9).decode(), os.get_inheritable(server.fileno()))
"""
    assert run_python(code, chart).out == b"schema False\n"


def test_a_run_reaches_neither_the_files_nor_the_sockets_of_another(chart):
    with (
        open_scratch_folder() as other,
        socket.socket(socket.AF_UNIX) as provider,
        socket.socket(socket.AF_UNIX) as agent,
    ):
        (other / "state").write_text(TOKEN)
        provider.bind(str(other / "provider"))
        agent.bind(f"\0{other}")
        for server in (provider, agent):
            server.listen()
        for code in (
            f"open('{other}/state')",
            f"os.listdir('{other}')",
            "os.listdir(home + '/..')",
            f"socket(AF_UNIX).connect('{other}/provider')",
            f"socket(AF_UNIX).connect('\\0{other}')",
            f"os.symlink('{other}/provider', home + '/link'); socket(AF_UNIX).connect(home + '/link')",
        ):
            assert b"PermissionError" in run_python(code, chart).err, code


def test_the_folder_of_the_machine_is_never_the_scratch_folder(chart):
    assert run_script("ls /tmp", chart, scratch=Path("/tmp")).code != 0


def test_a_link_beside_a_covered_file_opens_nothing(chart):
    finished = run_script("cat link values.yaml", chart, covered={chart / "values.yaml": b"ours"})
    assert finished.err.count(b"Permission denied") == 2


@pytest.mark.parametrize(
    ("script", "reason"),
    [
        ("for n in {1..30}; do sleep $seconds & done", b"more than 20 processes"),
        ("for n in {1..30}; do head -c 400000 /dev/urandom > ~/$n; done", b"more than 2 MB"),
    ],
)
def test_a_run_that_passes_a_limit_is_ended(chart, script, reason):
    finished = run_script(
        f"seconds={OWN_SECONDS}; {script}; sleep $seconds", chart, processes=20, bytes=2_000_000
    )
    assert reason in finished.err
    assert finished.code == 128 + signal.SIGKILL
    assert not list_process_ids(OWN_SECONDS)


def test_a_program_cannot_close_a_folder_to_the_measurement(chart):
    code = """
os.mkdir(home + '/a'); os.chmod(home + '/a', 0o300); print(oct(os.stat(home + '/a').st_mode & 0o700))
os.mkdir(home + '/b', 0o300)
"""
    finished = run_python(code, chart)
    assert (finished.out, finished.code) == (b"0o700\n", 1)


def test_the_next_process_removes_the_folder_of_a_killed_one_and_no_other(short_folder):
    opening = "from interlock.core.process.private_folder import open_private_folder as open_folder\n"
    holding = opening + "with open_folder() as folder: print(folder, flush=True); input()"
    options = {
        "env": {**os.environ, "TMPDIR": str(short_folder)},
        "stdin": subprocess.PIPE,
        "stdout": subprocess.PIPE,
    }

    def start_holder():
        holder = subprocess.Popen([sys.executable, "-c", holding], text=True, **options)
        return holder, Path(holder.stdout.readline().strip())

    living, living_folder = start_holder()
    killed, killed_folder = start_holder()
    killed.kill()
    killed.communicate()
    assert killed_folder.exists()
    start_holder()[0].communicate("\n")
    assert list(short_folder.iterdir()) == [living_folder]
    living.communicate("\n")


def test_a_temporary_folder_with_a_long_path_does_not_break_the_sockets(tmp_path):
    (long_folder := tmp_path / ("x" * 100)).mkdir()
    code = "from interlock.core.process import sandbox_problem; print(sandbox_problem())"
    environment = {**os.environ, "TMPDIR": str(long_folder)}
    assert subprocess.check_output([sys.executable, "-c", code], env=environment) == b"\n"


def test_git_clones_within_the_scratch_folder_and_reaches_the_proxy(chart):
    """Terraform fetches modules so. The first version of Landlock moves no file between folders."""
    connections = []
    proxy = ConnectProxy(PROXY.destinations, lambda connection: connections.append(connection) is None)
    script = """cd && git init -q a && echo text > a/file && git -C a add file &&
git -C a -c user.name=a -c user.email=a@example.com commit -qm Start && git clone -q "file://$HOME/a" b && cat b/file
git ls-remote https://b.localhost/module"""
    assert run_script(script, chart, proxy=proxy).out == b"text\n"
    assert [connection.refused for connection in connections] == ["b.localhost:443 is not listed"]


def test_no_process_is_left_if_the_supervisor_is_killed(chart):
    def kill_supervisor(output: bytes) -> None:
        os.kill(int(output), signal.SIGKILL)

    argv = ["sh", "-c", f"setsid sleep {OWN_SECONDS} & echo $PPID; wait"]
    assert run(argv, sandbox=Sandbox(), follow=kill_supervisor).code == -signal.SIGKILL
    wait_for(lambda: not list_process_ids(OWN_SECONDS), seconds=10)


def test_kustomize_renders_without_bubblewrap():
    if not shutil.which("kubectl"):
        missing("kubectl is not installed")
    files = {"kustomization.yaml": b"configMapGenerator: [{name: settings, files: [a.txt]}]", "a.txt": b"a"}
    assert "kind: ConfigMap" in run_kustomize(files, "")


def test_a_pod_with_git_sources_is_healthy_and_names_its_confinement(monkeypatch):
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
    health = check_sandbox_health(Settings({"knowledge": {"sources": [{"git": "https://git.example/docs"}]}}))
    assert health.state == "ok"
    assert describe_confinement() == "Landlock and seccomp" and health.detail.endswith("Landlock and seccomp")


def test_the_doctor_tries_the_confinement_of_sql(monkeypatch):
    assert check_python_confinement().state == "ok"
    monkeypatch.setenv("INTERLOCK_LANDLOCK_MAX_VERSION", "0")
    health = check_python_confinement()
    assert health.state == "warn" and "SQL is refused" in health.detail
