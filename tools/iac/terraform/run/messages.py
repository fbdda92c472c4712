"""Parses the output of a running Terraform.

Log lines become progress messages, and errors become one message with file and line.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

from interlock.core.formats import large_json
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.text.wording import truncate_with_ellipsis

_ERROR_FRAME_PATTERN = re.compile(r"^[╷│╵\s]+", re.MULTILINE)
_TERRAGRUNT_LOG_PATTERN = re.compile(r"^\d\d:\d\d:\d\d\.\d+ .*\n?", re.MULTILINE)
"""Matches a line of Terragrunt's log. Terragrunt lists its own errors last, after Terraform's output."""
_INIT_ERROR_PREAMBLE = "encountered problems during initialisation"
"""Text of the generic first error that Terraform prints before the specific errors."""
_TERRAGRUNT_ERROR_PATTERN = re.compile(r"errors? occurred:\s+\* (?!Failed to execute)(.+)")
_PROGRESS_MESSAGE_TYPES = ("refresh_start", "planned_change", "change_summary", "version")
_REJECTED_VALUE_PATTERN = re.compile(r"\b(got)\b.+", re.DOTALL | re.IGNORECASE)
CLOUD_ERROR_PATTERN = re.compile(
    r"provider configuration:|credential|auth|token|connect|network|dial |lookup |request|remote state|https?://",
    re.IGNORECASE,
)
PREVENTED_DESTRUCTION_PATTERN = re.compile(
    r"cannot be destroyed: Resource (?:instance )?(\S{1,300}+) has (?:lifecycle\.)?prevent_destroy"
)
_MAX_MESSAGE_LENGTH = 400


def parse_json_log_lines(stdout: bytes) -> Iterator[JsonView]:
    """Parse the log lines of `plan -json`. Other lines are skipped."""
    for line in stdout.splitlines():
        if line.startswith(b'{"@level"'):
            try:
                log_record = large_json.parse_large_json(line)
            except ValueError, RecursionError:
                continue
            yield view_json(log_record)


def format_diagnostics(nodes: Iterator[JsonView] | list[JsonView], severity: str) -> list[str]:
    """Format the diagnostics of one severity as lines of the form `main.tf:3: SUMMARY: DETAIL`.

    A rejected value at the end of a message is hidden. The messages are not truncated, so that secrets can
    still be found in them. Call `truncate_message` afterwards.
    """
    return [_format_diagnostic(node) for node in nodes if node.get_text("severity") == severity]


def extract_first_error(stderr: bytes) -> str:
    """Return the first error in a command's human-readable output, as one line."""
    text = stderr.decode("utf-8", "replace").replace("/tmp/work/", "")  # noqa: S108 - where the copy lies in the sandbox
    if terragrunt_error := _TERRAGRUNT_ERROR_PATTERN.search(text):
        return truncate_message(_hide_values_in_error(terragrunt_error[1]))
    text = _ERROR_FRAME_PATTERN.sub("", _TERRAGRUNT_LOG_PATTERN.sub("", text)).partition(
        "\n* Failed to execute"
    )[0]
    errors = [error for error in text.split("Error: ")[1:] if _INIT_ERROR_PREAMBLE not in error] or [text]
    return truncate_message(_hide_values_in_error(" ".join(errors[0].split())))


def truncate_message(text: str) -> str:
    """Truncate a message so that it fits on one line of an answer."""
    return truncate_with_ellipsis(text, _MAX_MESSAGE_LENGTH)


class PlanProgress:
    """Reports the progress of a plan from chunks of its output."""

    def __init__(self, report_progress: Callable[[str], None]) -> None:
        self._report_progress = report_progress
        self._partial_line = b""

    def __call__(self, chunk: bytes) -> None:
        """Process one chunk of output and report the progress messages in it."""
        lines = (self._partial_line + chunk).split(b"\n")
        # The plan itself is a single line of several megabytes. It holds no progress, so it is not buffered.
        self._partial_line = lines.pop() if len(lines[-1]) < 65_536 else b""
        for node in parse_json_log_lines(b"\n".join(lines)):
            if node.get_text("type") in _PROGRESS_MESSAGE_TYPES:
                self._report_progress(node.get_text("@message"))


def _format_diagnostic(diagnostic: JsonView) -> str:
    source_range = diagnostic.get_child("range")
    location_prefix = (
        f"{source_range.get_text('filename')}:{source_range.get_text('start', 'line')}: "
        if source_range
        else ""
    )
    summary, detail = (
        _hide_values_in_error(" ".join(diagnostic.get_text(field_name).split()))
        for field_name in ("summary", "detail")
    )
    return f"{location_prefix}{summary}" + (f": {detail}" if detail else "")


def _hide_values_in_error(text: str) -> str:
    """Hide the rejected value at the end of a provider's error, as in `expected x to be one of [a b], got c`."""
    return _REJECTED_VALUE_PATTERN.sub(r"\1 (hidden)", text)
