"""What a program can do under Landlock and seccomp, on files and a server that the test sets up."""

from __future__ import annotations

import shutil
import socket
import subprocess
from pathlib import Path

import pytest

from interlock.agent.doctor.checks import check_sandbox_health
from interlock.core.errors import PolicyDenied
from interlock.core.process import Sandbox, run
from interlock.core.process.landlock_self_test import find_landlock_problem
from interlock.core.settings import Settings
from interlock.tools.rendering.kubernetes.kustomizations import run_kustomize
from tests.support.lanes import missing

pytestmark = pytest.mark.system
TOKEN = "only-a-fake-write-token"


@pytest.fixture(autouse=True)
def without_bubblewrap(tmp_path, monkeypatch):
    if problem := find_landlock_problem():
        # No package can add Landlock to a kernel, so CI skips these tests too.
        pytest.skip(problem)
    (tmp_path / "bin").mkdir()
    if kubectl := shutil.which("kubectl"):
        (tmp_path / "bin" / "kubectl").symlink_to(kubectl)
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))


@pytest.fixture
def chart(tmp_path):
    (tmp_path / "token").write_text(TOKEN)
    (tmp_path / "chart").mkdir()
    (tmp_path / "chart" / "values.yaml").write_text("replicas: 2")
    (tmp_path / "chart" / "link").symlink_to(tmp_path / "token")
    return tmp_path / "chart"


def run_script(script: str, folder: Path):
    return run(["/bin/bash", "-c", script], sandbox=Sandbox((folder,), only_reads=True), cwd=folder)


def test_a_program_reads_its_input(chart):
    assert run_script("exec /bin/cat values.yaml", chart).out == b"replicas: 2"


@pytest.mark.parametrize(
    "script",
    [
        "exec /bin/cat ../token",
        "exec /bin/cat link",
        "exec /bin/ls ..",
        "echo more >> values.yaml",
        "echo new > new.yaml",
        "exec /bin/chmod 777 ../token",
        "exec /bin/rm values.yaml",
        "/bin/true; /bin/true",
    ],
)
def test_it_reads_nothing_else_changes_nothing_and_starts_no_process(chart, script):
    finished = run_script(script, chart)
    assert finished.code != 0 and not finished.out
    assert (sorted(path.name for path in chart.iterdir()), (chart / "values.yaml").read_text()) == (
        ["link", "values.yaml"],
        "replicas: 2",
    )


def test_it_cannot_read_or_signal_another_process_of_the_same_user(chart):
    with subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, env={"TOKEN": TOKEN}) as neighbour:
        assert run_script(f"exec /bin/cat /proc/{neighbour.pid}/environ", chart).out == b""
        assert run_script(f"kill -0 {neighbour.pid}", chart).code != 0


def test_it_has_no_network(chart):
    with socket.create_server(("127.0.0.1", 0)) as server:
        script = f"exec 3<>/dev/tcp/127.0.0.1/{server.getsockname()[1]}"
        assert b"socket: Function not implemented" in run_script(script, chart).err
        assert run(["/bin/bash", "-c", script]).code == 0


@pytest.mark.parametrize("options", [{}, {"only_reads": True, "hidden": (Path("/usr/share"),)}])
def test_a_sandbox_that_needs_mounts_or_writes_is_still_refused(chart, options):
    with pytest.raises(PolicyDenied, match="bubblewrap is not installed"):
        run(["/bin/true"], sandbox=Sandbox((chart,), **options))


def test_kustomize_renders_without_bubblewrap():
    if not shutil.which("kubectl"):
        missing("kubectl is not installed")
    files = {"kustomization.yaml": b"configMapGenerator: [{name: settings, files: [a.txt]}]", "a.txt": b"a"}
    assert "kind: ConfigMap" in run_kustomize(files, "")


def test_a_pod_is_healthy_unless_its_settings_need_bubblewrap(monkeypatch):
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
    assert check_sandbox_health(Settings({})).state == "ok"
    health = check_sandbox_health(Settings({"knowledge": {"sources": [{"git": "https://git.example/docs"}]}}))
    assert (health.state, "install" in health.hint) == ("warn", False)
