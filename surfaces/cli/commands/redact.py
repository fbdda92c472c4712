"""The `interlock redact` command, which redacts files and pipes with the same redactor that every tool result
goes through.
"""

from __future__ import annotations

import json
import sys

import click

from interlock.core.errors import BadInput
from interlock.core.formats.text_file import SAVE_AS_UTF8_HINT
from interlock.surfaces.cli.options import add_json_option


@click.command(
    epilog="\b\nExamples:\n"
    "  kubectl describe pod api-1 | interlock redact\n"
    "  interlock redact --json < app.log\n"
    "  interlock redact --batch --json < lines.jsonl"
)
@add_json_option
@click.option(
    "--batch", is_flag=True, help="Read JSON lines {id, text}; write one {id, text, spans} per line."
)
def redact(as_json: bool, batch: bool) -> None:
    """Replace secrets and card numbers in standard input.

    Placeholders are stable: the same secret gets the same one within a run.
    """
    from interlock.core.formats.text_stream import decode_text_with_warning, wrap_as_utf8_stream
    from interlock.core.redaction import Redactor
    from interlock.core.text.untrusted import Untrusted

    redactor = Redactor()
    if not batch:
        text, remark = decode_text_with_warning(sys.stdin.buffer.read())
        if remark:
            click.echo(f"note: standard input is {remark}", err=True)
        redacted = redactor.clean(Untrusted(text))
        spans = [{"start": span.start, "end": span.end, "kind": span.kind} for span in redacted.spans]
        click.echo(
            json.dumps({"text": redacted.text, "spans": spans}) if as_json else redacted.text, nl=as_json
        )
        return
    for line_number, line in enumerate(wrap_as_utf8_stream(sys.stdin.buffer), start=1):
        if not line.strip():
            continue
        try:
            row = json.loads(line)
            text = row["text"]
        except UnicodeDecodeError as error:
            raise BadInput(
                f"line {line_number} is not UTF-8: it has the byte 0x{line[error.start]:02X}",
                hint=SAVE_AS_UTF8_HINT,
            ) from None
        except ValueError, KeyError, TypeError, RecursionError:
            raise BadInput(f"line {line_number} is not a JSON object with id and text") from None
        redacted = redactor.clean(Untrusted(str(text)))
        spans = [{"start": span.start, "end": span.end, "kind": span.kind} for span in redacted.spans]
        click.echo(json.dumps({"id": row.get("id"), "text": redacted.text, "spans": spans}))
    sys.stdout.flush()
