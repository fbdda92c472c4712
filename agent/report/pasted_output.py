"""Separates pasted output from the user's question, and finds the workloads that produced the output.

Only a whole name or a matching log line links output to a workload. Single words never do, because a log
contains too many of them.
"""

from __future__ import annotations

from interlock.agent.intake.words import extract_content_words
from interlock.agent.investigation.logs import rate_log_line_severity
from interlock.agent.investigation.names import CONTROLLER_KINDS, iter_candidate_object_names
from interlock.agent.investigation.reader import Reader
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.sources.logs.message import extract_log_message

_CODE_FENCE = "```"
_OUTPUT_LINE_PATTERN = compile_linear(
    r"^(?:\[?\d{2,4}[-:/]\d\d|\{|Traceback |(?:INFO|WARN|WARNING|ERROR|FATAL)\b|NAME {2})"
)
_EXCEPTION_PATTERN = compile_linear(r"\b[\w.]*\w(?:Error|Exception): .+")
_VARIABLE_PART_PATTERN = compile_linear(r"\S*\d\S*")
_MAX_SEARCH_WORDS = 8


def split_pasted_output(text: str) -> tuple[str, str]:
    """Split a message into the user's own text and the pasted output, which is '' if there is none.

    The output is the content of the fenced code blocks. Without such blocks, it starts at the first line that
    looks like a log line or a table header, provided that the message has several lines.
    """
    pieces = text.split(_CODE_FENCE)
    # A block of one word is only a name.
    if len(pieces) > 1 and any(" " in block.strip() for block in pieces[1::2]):
        return " ".join(pieces[::2]).strip(), "\n".join(pieces[1::2]).strip()
    lines = text.splitlines()
    start = next((number for number, line in enumerate(lines) if _OUTPUT_LINE_PATTERN.search(line)), None)
    if start is None or len(lines) == 1:
        return text, ""
    questions = [line for line in lines[start:] if line.endswith("?")]
    return "\n".join([*lines[:start], *questions]).strip(), "\n".join(lines[start:])


def find_main_error_line(output: str) -> str:
    """Return the line that best explains the failure in pasted output, or '' if there is no error.

    This is the first exception, because later exceptions follow from it. Without an exception, it is the
    first of the most severe lines.
    """
    if exception := _EXCEPTION_PATTERN.search(output):
        return exception[0].strip()
    most_severe_line = max(output.splitlines(), key=rate_log_line_severity, default="")
    return (
        " ".join(extract_log_message(most_severe_line).split())
        if rate_log_line_severity(most_severe_line)
        else ""
    )


def find_source_workloads(output: str, reader: Reader) -> list[ObjectRef]:
    """Return the workloads that logged the main error line of the output.

    If there are none, return the workloads that the output names.
    """
    line = find_main_error_line(output)
    template = _mask_variable_parts(line)
    words = [word for word in extract_content_words(line) if word.isalpha()][:_MAX_SEARCH_WORDS]
    logging_workloads = [
        passage.workload
        for passage in (reader.search_passages(words) if words else ())
        if passage.workload and passage.kind == "log" and template in _mask_variable_parts(passage.value)
    ]
    # A one-word name, such as `server`, could match any word of a log by chance.
    names = {name for name in iter_candidate_object_names(output) if "-" in name or f"{name}-" in output}
    named_workloads = [
        ref for ref in reader.names.objects if ref.kind in CONTROLLER_KINDS and ref.name in names
    ]
    return list(dict.fromkeys(logging_workloads or named_workloads))


def _mask_variable_parts(line: str) -> str:
    return " ".join(_VARIABLE_PART_PATTERN.sub("#", line).split())
