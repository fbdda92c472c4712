"""A confined process reads no secret, and its parent accepts only typed answers within limits."""

import io
import json
import os
from functools import partial
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from interlock.core.audit.keys import load_or_create_signing_key
from interlock.core.cancellation import Stop, Stopped, use_stop_signal
from interlock.core.errors import BadInput, InterlockError
from interlock.core.process.channel import (
    MAX_DOCUMENT_BYTES,
    MAX_MESSAGE_BYTES,
    Channel,
    parse_value,
)
from interlock.core.process.confined_calls import CONFINED_CALLER, ConfinedCaller
from interlock.core.process.confined_python import (
    build_python_sandbox,
    is_visible_in_sandbox,
    run_answering_process,
    run_python,
)

READ_FUNCTION = "interlock.core.formats.text_file:read_text_file"
LOOK_AROUND_SCRIPT = """
import contextlib, json, os
readable_paths = []
for path in %r:
    with contextlib.suppress(OSError), open(path, "rb"):
        readable_paths.append(path)
print(json.dumps([readable_paths, list(os.environ)]))
"""


def read_in_child(path, caller=CONFINED_CALLER):
    return caller.call_function(READ_FUNCTION, str, path=path, description="the file")


def frame_document(document):
    return len(document).to_bytes(8) + document


def test_the_process_reads_no_key_database_or_variable_of_its_parent(
    confinement, tmp_path, repo_root, monkeypatch
):
    monkeypatch.setenv("FORGE_TOKEN", "made-up")
    key_path = tmp_path / "approvals.key"
    load_or_create_signing_key(key_path)
    key_path.chmod(0o644)
    with pytest.raises(BadInput, match=r"approvals\.key"):
        read_in_child(key_path)
    database_path = tmp_path / "interlock.db"
    with database_path.open("wb") as database:
        parent_entries = ("environ", f"fd/{database.fileno()}", f"root{key_path}")
        paths = [str(key_path), str(database_path), str(repo_root / "README.md")]
        paths += [f"/proc/{os.getpid()}/{entry}" for entry in parent_entries]
        unconfined_paths, _ = json.loads(run_python(LOOK_AROUND_SCRIPT % paths, None).out)
        confined_paths, variables = json.loads(
            run_python(LOOK_AROUND_SCRIPT % paths, build_python_sandbox()).out
        )
    assert unconfined_paths == paths
    assert confined_paths == []
    assert "FORGE_TOKEN" not in variables


@pytest.mark.system
def test_without_a_sandbox_the_call_works_and_warns(without_landlock, tmp_path, monkeypatch, caplog):
    monkeypatch.setenv("PATH", str(tmp_path))
    (tmp_path / "file").write_text("text")
    assert read_in_child(tmp_path / "file") == "text"
    assert "parsed without a sandbox: bubblewrap is not installed" in caplog.text


@pytest.mark.sandbox
def test_a_process_that_is_late_or_crashes_gives_a_refusal():
    with pytest.raises(BadInput, match="did not finish within"):
        ConfinedCaller(partial(run_answering_process, seconds=0.5)).call_function("signal:pause", str)
    with pytest.raises(BadInput, match=r"it ended with a ModuleNotFoundError$"):
        CONFINED_CALLER.call_function("interlock.missing:function", str)


def test_a_key_beside_the_programs_counts_as_visible(tmp_path):
    assert is_visible_in_sandbox(Path("/usr/local/etc/approvals.key"))
    assert not is_visible_in_sandbox(tmp_path / "approvals.key")


@given(st.dictionaries(st.text(st.characters(min_codepoint=1)), st.binary() | st.none()))
def test_files_arrive_as_they_were_sent(files):
    files = {**files, os.fsdecode(b"caf\xe9"): b"a name that is no UTF-8"}
    stream = io.BytesIO()
    channel = Channel(stream, stream, MAX_MESSAGE_BYTES)
    channel.send_message("files", files)
    stream.seek(0)
    _, value = channel.receive_message()
    assert parse_value(value, dict[str, bytes | None]) == files


def double_number(number: int) -> int:
    return 2 * number


@pytest.mark.parametrize(
    ("answer", "reason"),
    [
        (b"", "ended early"),
        ((MAX_DOCUMENT_BYTES + 1).to_bytes(8), "too large"),
        (frame_document(b'["result", {"\\u0000bytes": %d}]' % MAX_MESSAGE_BYTES), "too large"),
        (frame_document(b"[" * 20_000), "malformed"),
        (frame_document(b"7"), "malformed"),
        (frame_document(b'["result", "seven"]'), "wrong type"),
        (frame_document(b'["os:getcwd", {}]'), "not offered"),
        (frame_document(b'["double_number", {"number": []}]'), "wrong type"),
        (frame_document(b'["double_number", {"other": 1}]'), "wrong arguments"),
        (frame_document(b'["error", [["SystemExit"], "its own words", ""]]'), "its own words"),
    ],
    ids=lambda value: value if isinstance(value, str) else "answer",
)
def test_a_wrong_answer_is_refused(answer, reason):
    def send_answer(descriptor):
        os.read(descriptor, 1000)
        os.write(descriptor, answer)

    with pytest.raises(InterlockError, match=reason):
        ConfinedCaller(send_answer).call_function("module:function", int, [double_number])


def test_a_call_that_is_stopped_before_its_process_starts_does_not_wait_for_it(tmp_path):
    stop = Stop()
    stop.set()
    with use_stop_signal(stop), pytest.raises(Stopped):
        read_in_child(tmp_path / "file")
