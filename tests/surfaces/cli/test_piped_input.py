"""Text that is piped into `interlock ask` becomes evidence, and other uses of standard input keep working."""

import json
import os
import subprocess
import sys

import pytest

from interlock.core.errors import BadInput
from interlock.surfaces.cli.piped_input import read_question_input, read_until_idle
from interlock.tools.analysis.sql.inputs import MAX_FILE_BYTES
from tests.support.database.migrated import migrated

LOG = "2026-11-19 INFO Müller password=hunter2abc9xyz\n2026-11-19 ERROR \x1b]0;x\x07disk quota exceeded on /data\n"


@pytest.fixture
def pipe_to_stdin(monkeypatch, tmp_path):
    files = []

    def connect(raw_bytes):
        (tmp_path / "input").write_bytes(raw_bytes)
        files.append((tmp_path / "input").open())
        monkeypatch.setattr("sys.stdin", files[-1])

    yield connect
    for file in files:
        file.close()


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-32"])
def test_every_encoding_and_line_ending_gives_the_same_text(pipe_to_stdin, encoding):
    pipe_to_stdin(LOG.replace("\n", "\r\n").encode(encoding))
    (quote,) = read_question_input(None)
    assert (quote.text, quote.unread_reason) == (LOG, "")


def test_bytes_of_a_legacy_code_page_are_counted(pipe_to_stdin):
    pipe_to_stdin(LOG.encode("cp1252"))
    assert read_question_input(None)[0].unread_reason == "1 characters that are not valid UTF-8"


@pytest.mark.parametrize(
    ("raw_bytes", "count", "reason"),
    [(b"x", MAX_FILE_BYTES + 1, "too large"), (b"PK\x03\x04\0abcdefgh", 1, "not text")],
    ids=["large", "binary"],
)
def test_input_that_is_too_large_or_no_text_is_refused(pipe_to_stdin, raw_bytes, count, reason):
    pipe_to_stdin(raw_bytes * count)
    with pytest.raises(BadInput, match=reason):
        read_question_input(None)


def test_a_pipe_that_stays_open_is_not_waited_for():
    reading, writing = os.pipe()
    assert read_until_idle(reading, 0, 60) == (b"", False)
    os.write(writing, b"a line\n")
    assert read_until_idle(reading, 0, 60) == (b"a line\n", False)
    os.close(writing)
    assert read_until_idle(reading, 0, 60) == (b"", True)
    os.close(reading)


def test_the_error_at_the_end_of_a_long_log_is_cited_and_its_secret_is_not(
    interlock, pipe_to_stdin, tmp_path
):
    migrated(tmp_path / "state")
    pipe_to_stdin(("2026-11-19 INFO a request was served\n" * 1000 + LOG).encode())
    done = interlock("ask", "--json", "why?")
    answer = json.loads(done.out)
    (evidence,) = (evidence for evidence in answer["evidence"] if evidence["tool"] == "chat_read")
    assert "disk quota exceeded on /data" in answer["brief"] and "unverified" not in answer["brief"]
    assert evidence["omitted"]["lines"] and evidence["handle"] and evidence["redactions"]["password"] == 1
    assert "hunter2" not in done.out and "u001b" not in done.out


@pytest.mark.system
def test_a_shell_loop_keeps_its_lines_and_a_pipeline_is_read():
    program = (
        "from interlock.surfaces.cli.piped_input import read_question_input as read; print(len(read(None)))"
    )
    script = 'printf "a\\nb\\n" | while read line; do "$0" -c "$1"; echo "$line"; done; echo log | "$0" -c "$1"; true'
    done = subprocess.run(
        ["sh", "-c", script, sys.executable, program], capture_output=True, text=True, check=True
    )
    assert done.stdout.split() == ["0", "a", "0", "b", "1"]
    assert "--input -" in done.stderr


def test_a_short_log_may_quote_the_bytes_of_a_tls_handshake(pipe_to_stdin):
    pipe_to_stdin(b"WARN bad request \x16\x03\x01\0\xc1\xff\nERROR the ledger is sealed\n")
    assert read_question_input(None)[0].text.endswith("sealed\n")


def test_a_log_with_a_damaged_spot_is_read_and_the_spot_is_counted(pipe_to_stdin):
    pipe_to_stdin(f"{LOG}\0\0\0{LOG}".encode())
    (quote,) = read_question_input(None)
    assert (quote.text, quote.unread_reason) == (LOG * 2, "3 NUL characters")


@pytest.mark.system
def test_an_empty_pipe_is_named_and_the_report_names_its_own_subject(interlock, pipe_to_stdin):
    pipe_to_stdin(b"")
    process = interlock("ask", "--replay", "demo", "--json", "what does this error mean?")
    assert "standard input was empty" in process.err
    assert "this is a fixed report on the cluster" in " ".join(json.loads(process.out)["notices"])
