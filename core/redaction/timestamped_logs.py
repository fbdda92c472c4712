"""Redacts a container log whose lines begin with the kubelet's timestamps."""

from __future__ import annotations

from interlock.core.redaction.redactor import Redactor


def redact_timestamped_log(text: str, redactor: Redactor) -> str:
    """Redact the secrets in a log whose lines begin with timestamps.

    Timestamps are removed during redaction and added back afterwards, because they would prevent the
    detection of a key that spans several lines. If that changes the number of lines, the log is redacted with
    its timestamps instead.
    """
    split_lines = [line.partition(" ") for line in text.split("\n")]
    redacted_lines = redactor.clean_text("\n".join(message for _, _, message in split_lines)).split("\n")
    if len(redacted_lines) != len(split_lines):
        return redactor.clean_text(text)
    return "\n".join(
        timestamp + space + line
        for (timestamp, space, _), line in zip(split_lines, redacted_lines, strict=True)
    )
