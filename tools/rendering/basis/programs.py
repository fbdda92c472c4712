"""Runs a renderer on a copy of chosen files.

Threat: the files make the program run commands, read this machine or call the network.
Mechanism: the sandbox shows it only the read-only copy, with no network and no inherited variable.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Mapping, Sequence
from pathlib import Path

from interlock.core.errors import BadInput, NotServed
from interlock.core.formats.file_tree import Files
from interlock.core.process import Sandbox, run
from interlock.core.process.sandbox import resolve_program_path
from interlock.core.process.scratch import move_to_scratch, open_scratch_folder
from interlock.tools.drift.comparison.render import MAX_OUTPUT_BYTES, RENDER_TIMEOUT_SECONDS
from interlock.tools.edits.rendering import copy_to_temp_directory

_MAX_MEMORY_BYTES = 4_000_000_000
_MAX_REASON_CHARS = 240
_KUSTOMIZE_WRAPPER_PATTERN = re.compile(r"recursed accumulation of path '[^']{1,500}': ")
"""Kustomize puts this before the cause, once for each overlay that it passed."""


class ProgramFailed(BadInput):
    """A program refused its input. `stderr` is its whole message."""

    def __init__(self, program: str, stderr: str) -> None:
        reason = " ".join(stderr.partition("Use --debug")[0].split())
        cause = _KUSTOMIZE_WRAPPER_PATTERN.split(reason)[-1]
        if len(cause) > _MAX_REASON_CHARS:
            cause = "… " + cause[-_MAX_REASON_CHARS:].split(" ", 1)[-1]
        super().__init__(f"{program} failed: {cause}")
        self.stderr = stderr


def find_program(*names: str) -> Path:
    """Return the first of the programs that is installed. Raises NotServed if none is."""
    for name in names:
        if shutil.which(name):
            return resolve_program_path(name)
    raise NotServed(f"{' or '.join(names)} is not installed")


def run_on_files(
    argv: Sequence[str | Path],
    files: Files,
    *,
    stdin: str = "",
    variables: Mapping[str, str] | None = None,
    error_marker: str = "",
    only_reads: bool = False,
) -> str:
    """Run a program in the root of the files, and return its output. Each `Path` in `argv` is a program.

    Raises ProgramFailed if it fails or writes `error_marker` to standard error.
    """
    if any(path.startswith("/") or ".." in path.split("/") for path in files):
        raise BadInput("a path leads out of the repository")
    programs = [argument for argument in argv if isinstance(argument, Path)]
    with copy_to_temp_directory(files) as root, open_scratch_folder() as scratch:
        process = run(
            [str(part) if isinstance(part, Path) else move_to_scratch(part, scratch) for part in argv],
            environment={"GOMAXPROCS": "2", **(variables or {})},
            sandbox=Sandbox(
                (root, *programs[1:]), memory=_MAX_MEMORY_BYTES, only_reads=only_reads, scratch=scratch
            ),
            cwd=root,
            given=stdin.encode(),
            seconds=RENDER_TIMEOUT_SECONDS,
            limit=MAX_OUTPUT_BYTES,
        )
    stderr = process.err.decode(errors="replace").replace(f"{root}/", "")
    if process.cut:
        raise BadInput(f"{programs[0].name} printed more than {MAX_OUTPUT_BYTES:,} bytes")
    if process.code or (error_marker and error_marker in stderr):
        raise ProgramFailed(programs[0].name, stderr)
    return process.out.decode(errors="replace")
