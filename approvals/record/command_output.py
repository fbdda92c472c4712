"""Defines what a command printed, as it is stored with its change.

Guarantee: it is redacted before it is sized, and no line that was cut is kept. It is no part of `Change`, so no
list, message or record can repeat it. Only `client/command_outputs.py` returns it.
"""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import JsonValue, ValidationError

from interlock.approvals.contract.command_writes import CapturedStream, CommandResult
from interlock.core.redaction import Redactor
from interlock.core.store.tables import COMMAND_OUTPUT_KEY
from interlock.core.strict_model import StrictModel
from interlock.core.text.untrusted import Untrusted
from interlock.core.text.wording import format_count

MAX_STREAM_CHARACTERS = 16_000


class StreamText(StrictModel):
    """The redacted text of one stream, and what it lacks."""

    text: str = ""
    omitted_characters: int = 0
    """Left out of the middle, after redaction."""
    omitted_bytes: int = 0
    """Left out at the end, before redaction."""
    is_binary: bool = False

    def render_text(self) -> str:
        if self.is_binary:
            return f"({format_count(self.omitted_bytes, 'byte')} of binary output, which is not shown)"
        omission = f"(left out at the end: {format_count(self.omitted_bytes, 'byte')})"
        return "\n".join(filter(None, (self.text, omission if self.omitted_bytes else "")))


class CommandOutput(StrictModel):
    """Untrusted text. Without an `exit_code`, Interlock stopped listening at a limit."""

    exit_code: int | None
    stdout: StreamText
    stderr: StreamText

    def render_text(self) -> str:
        sections = [self.stdout.render_text()]
        if error_text := self.stderr.render_text():
            sections.append(f"standard error:\n{error_text}")
        return "\n\n".join(filter(None, sections)) or "(no output)"

    def redact_again(self, redactor: Redactor) -> CommandOutput:
        stdout = self.stdout.model_copy(update={"text": redactor.clean_text(self.stdout.text)})
        stderr = self.stderr.model_copy(update={"text": redactor.clean_text(self.stderr.text)})
        return CommandOutput(exit_code=self.exit_code, stdout=stdout, stderr=stderr)


def redact_command_result(result: CommandResult, redactor: Redactor) -> CommandOutput:
    has_exited = result.end == "exit"
    # One stream may name a secret that the other repeats without its name.
    both_streams = (result.stdout.content + b"\n" + result.stderr.content).decode(errors="replace")
    redactor = redactor.copy_with_known_secrets(redactor.learn_secrets(both_streams))
    return CommandOutput(
        exit_code=result.exit_code,
        stdout=_redact_stream(result.stdout, redactor, has_exited=has_exited),
        stderr=_redact_stream(result.stderr, redactor, has_exited=has_exited),
    )


def parse_stored_output(outcome: Mapping[str, JsonValue] | None) -> CommandOutput | None:
    try:
        return CommandOutput.model_validate((outcome or {}).get(COMMAND_OUTPUT_KEY))
    except ValidationError:  # Anyone who can insert rows can store any content.
        return None


def _redact_stream(stream: CapturedStream, redactor: Redactor, *, has_exited: bool) -> StreamText:
    content = stream.content
    # The redactor drops NUL, and would then miss the names in a file such as /proc/1/environ.
    if b"\0" in content:
        return StreamText(omitted_bytes=stream.byte_count, is_binary=True)
    if len(content) < stream.byte_count or not has_exited:
        # The last line may end inside a secret, which the redactor would not recognise.
        content = content[: content.rfind(b"\n") + 1]
    text = redactor.clean(Untrusted(content.decode(errors="replace"))).text.rstrip("\n")
    omitted_characters = max(len(text) - MAX_STREAM_CHARACTERS, 0)
    if omitted_characters:
        edge_length = MAX_STREAM_CHARACTERS // 2
        omission = f"(left out here: {format_count(omitted_characters, 'character')})"
        text = f"{text[:edge_length]}\n{omission}\n{text[-edge_length:]}"
    omitted_bytes = stream.byte_count - len(content)
    return StreamText(text=text, omitted_characters=omitted_characters, omitted_bytes=omitted_bytes)
