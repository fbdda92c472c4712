"""What a command printed is redacted before it is sized, and what is left out is counted."""

from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.approvals.contract.command_writes import MAX_CAPTURED_BYTES, CapturedStream, CommandResult
from interlock.approvals.record.command_output import MAX_STREAM_CHARACTERS, redact_command_result
from interlock.core.redaction import Redactor

TOKEN = b"ghp_" + b"Zq9Xk2mVb7Lw4Rt8Yc3Nd6Hs1Jf5Pg0Ua2Ke"
KEY_LINE = b"MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7VJTUt9Us8cKj"


def redact_output(stdout, stderr=b"", end="exit"):
    result = CommandResult(end, 0 if end == "exit" else None, CapturedStream(), CapturedStream())
    result.stdout.append_bytes(stdout)
    result.stderr.append_bytes(stderr)
    return redact_command_result(result, Redactor())


@settings(max_examples=20)
@given(st.sampled_from([MAX_STREAM_CHARACTERS // 2, MAX_CAPTURED_BYTES]), st.integers(0, len(TOKEN) + 1))
def test_no_limit_leaves_a_part_of_a_secret(limit, overlap):
    start = (b"y\n" * limit)[: limit - overlap - 1]
    text = redact_output(start + b"\n" + TOKEN + b"\n" + b"y\n" * MAX_STREAM_CHARACTERS).render_text()
    assert "ghp" not in text and "Zq9" not in text and "Ua2Ke" not in text
    assert len(text) < MAX_STREAM_CHARACTERS + 200


@given(st.binary(max_size=200), st.sampled_from(["exit", "time limit"]))
def test_any_bytes_become_text_without_an_escape_code(content, end):
    text = redact_output(b"\x1b[2J" + content, end=end).render_text()
    assert text.encode() and "\x1b" not in text and "\0" not in text


def test_what_is_left_out_is_counted():
    stream = redact_output(b"y\n" * MAX_CAPTURED_BYTES).stdout
    assert stream.omitted_bytes == MAX_CAPTURED_BYTES
    assert stream.omitted_characters == MAX_CAPTURED_BYTES - 1 - MAX_STREAM_CHARACTERS


def test_output_with_a_nul_byte_is_only_counted():
    text = redact_output(b"A=b\0PASSWORD=hunter2\0").render_text()
    assert text == "(21 bytes of binary output, which is not shown)"


def test_a_private_key_without_its_end_is_hidden():
    output = redact_output(b"-----BEGIN PRIVATE KEY-----\n" + (KEY_LINE + b"\n") * 3, end="time limit")
    assert KEY_LINE.decode() not in output.render_text()


def test_a_secret_that_one_stream_names_is_hidden_in_the_other():
    output = redact_output(b"DB_PASSWORD=Zq9Xk2mVb7Lw4Rt8\n", b"cannot use Zq9Xk2mVb7Lw4Rt8\n")
    assert "Zq9" not in output.render_text()
