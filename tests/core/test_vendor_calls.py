"""Telemetry and update checks are off in Interlock's process and in the programs that it starts."""

import re
import subprocess
import sys
from contextlib import closing

import pytest

from interlock.core.process import Sandbox, run
from interlock.core.process.interactive import talk
from interlock.core.settings import SECTIONS
from interlock.core.vendor_calls import OPT_OUT_VARIABLES
from interlock.index.store.chroma import open_local_client

OPT_OUT_LINES = {f"{name}={value}" for name, value in OPT_OUT_VARIABLES.items()}
SECTIONS_WITHOUT_CONNECTIONS = {"mcp", "policy", "redaction", "rendering", "team"}


@pytest.mark.parametrize("package", ["interlock", "evals"])
@pytest.mark.parametrize("inherited_variables", [{}, {"ORT_DISABLE_TELEMETRY": "0"}])
def test_onnx_runtime_loads_with_its_telemetry_off(package, inherited_variables, tmp_path, repo_root):
    # A stand-in, because the real library would call its vendor if this test failed.
    (tmp_path / "onnxruntime.py").write_text("import os\nprint(os.environ['ORT_DISABLE_TELEMETRY'])\n")
    command = [sys.executable, "-c", f"import {package}, onnxruntime"]
    environment = {"PYTHONPATH": f"{tmp_path}:{repo_root / 'src'}:{repo_root}", **inherited_variables}
    assert subprocess.check_output(command, cwd=tmp_path, env=environment) == b"1\n"


def test_hugging_face_reads_its_opt_out():
    from huggingface_hub import constants

    assert constants.HF_HUB_DISABLE_TELEMETRY


@pytest.mark.parametrize("sandbox", [None, pytest.param(Sandbox(), marks=pytest.mark.sandbox)])
def test_a_program_gets_the_opt_outs(sandbox):
    output = run(["env"], sandbox=sandbox).out.decode()
    assert set(output.splitlines()) >= OPT_OUT_LINES


def test_a_program_that_keeps_running_gets_the_opt_outs():
    with talk(["sh", "-c", "env | grep -v ^PATH= >&2"]) as program:
        output = program.last_words()
    assert set(output.splitlines()) >= OPT_OUT_LINES


def test_the_manual_names_every_opt_out(repo_root):
    page = (repo_root / "docs/operate/connections.md").read_text()
    assert [name for name in OPT_OUT_VARIABLES if name not in page] == []


def test_the_manual_names_every_settings_section_that_connects(repo_root):
    page = (repo_root / "docs/operate/connections.md").read_text()
    unnamed_sections = {name for name in SECTIONS if not re.search(rf"`{name}[`.]", page)}
    assert unnamed_sections <= SECTIONS_WITHOUT_CONNECTIONS


@pytest.mark.system
def test_chroma_takes_no_trace_collector_from_the_working_folder(tmp_path, monkeypatch):
    (tmp_path / ".env").write_text("CHROMA_OTEL_COLLECTION_ENDPOINT=unused\n")
    monkeypatch.chdir(tmp_path)
    with closing(open_local_client(str(tmp_path / "vectors"))) as client:
        assert not client.get_settings().chroma_otel_collection_endpoint
