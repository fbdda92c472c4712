"""The text of a command's output: its two streams, its limits, and what it says is left out."""

import pytest

from interlock.approvals.contract.command_writes import MAX_CAPTURED_BYTES
from interlock.approvals.record.command_output import StreamText, parse_stored_output, redact_command_result
from interlock.core.redaction import Redactor
from tests.support.gate.commands import POD_PASSWORD, build_result


def redact_output(*streams, **ending):
    return redact_command_result(build_result(*streams, **ending), Redactor())


@pytest.mark.parametrize(
    ("stdout", "stderr", "end", "text"),
    [
        (b"", b"", "exit", "(no output)"),
        (b"a\nX\n", b"", "exit", "a\nX"),
        (b"out", b"err\xff", "exit", "out\n\nstandard error:\nerr\ufffd"),
        (b"", b"err", "exit", "standard error:\nerr"),
        (b"a\nhalf", b"", "time limit", "a\n(left out at the end: 4 bytes)"),
        (b"", b"half", "time limit", "standard error:\n(left out at the end: 4 bytes)"),
        (b"a\0", b"", "exit", "(2 bytes of binary output, which is not shown)"),
    ],
)
def test_the_text_names_standard_error_and_counts_what_is_left_out(stdout, stderr, end, text):
    assert redact_output(stdout, stderr, end=end).render_text() == text


def test_a_long_text_loses_its_middle():
    assert redact_output(b"y " * 8_000).stdout == StreamText(text="y " * 8_000)
    stream = redact_output(b"y " * 4_000 + b".." + b"n " * 4_000).stdout
    assert stream.text == f"{'y ' * 4_000}\n(left out here: 2 characters)\n{'n ' * 4_000}"
    assert stream.omitted_characters == 2


def test_a_line_that_the_capture_cut_is_left_out_also_after_an_exit():
    result = build_result(b"a\nhalf")
    result.stdout.byte_count = MAX_CAPTURED_BYTES
    stream = redact_command_result(result, Redactor()).stdout
    assert stream == StreamText(text="a", omitted_bytes=MAX_CAPTURED_BYTES - 2)


def test_a_secret_at_the_end_of_one_stream_is_hidden_in_the_other():
    output = redact_output(f"DB_PASSWORD={POD_PASSWORD}".encode(), f"cannot use {POD_PASSWORD}".encode())
    assert POD_PASSWORD not in output.render_text()


def test_a_later_redaction_covers_both_streams_and_keeps_the_exit_code():
    redactor = Redactor().copy_with_known_secrets(["quokka-wombat"])
    output = redact_output(b"quokka-wombat", b"quokka-wombat", exit_code=3).redact_again(redactor)
    assert (output.exit_code, output.stdout.text[:7], output.stderr.text[:7]) == (3, "<secret", "<secret")


def test_a_stored_output_opens_again_and_anything_else_is_none():
    output = redact_output(b"a")
    assert parse_stored_output({"output": output.model_dump(mode="json")}) == output
    assert parse_stored_output(None) is parse_stored_output({"output": "a"}) is None
