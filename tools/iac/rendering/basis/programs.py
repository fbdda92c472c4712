"""Runs a renderer on a copy of chosen files.

Threat: the files make the program run commands, read this machine, call the network or fill the memory.
Mechanism: the sandbox shows it only the read-only copy, with no network and no inherited variable. All renderers of
this process share one budget of memory.
"""

from __future__ import annotations

import os
import re
import shutil
import tempfile
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from contextvars import ContextVar
from dataclasses import dataclass
from pathlib import Path

from interlock.core.context_variables import set_for_block
from interlock.core.errors import BadInput, NotServed
from interlock.core.formats.file_tree import Files, iter_parent_folders
from interlock.core.process import Finished, Sandbox, run
from interlock.core.process.confined_calls import delegate_to_parent
from interlock.core.process.launch import MemoryExceeded
from interlock.core.process.sandbox import describe_inherited_memory_limit, resolve_program_path
from interlock.core.process.scratch import move_to_scratch, open_scratch_folder
from interlock.core.slots import SlotPool
from interlock.index.code.cache_file import CacheFolder
from interlock.tools.iac.rendering.basis.setup import get_rendering_settings

MEMORY_VARIABLE = "INTERLOCK_RENDER_MEMORY_MB"
_DEFAULT_MEMORY_MB = 450
"""With the service itself, this fits the chart's pod of 1Gi."""
_MIN_MEMORY_MB = 300
_MAX_ADDRESS_BYTES = 16_000_000_000
"""Go reserves far more addresses than it uses."""
_GO_VARIABLES = {"GOMAXPROCS": "2", "GOGC": "400"}
_MIN_TIMEOUT_SECONDS = 30.0
_MAX_OUTPUT_BYTES = 20_000_000
_MAX_REASON_CHARS = 240
_LOG_ENTRY_PATTERN = re.compile(r'"command failed" err="(.*)')
"""Newer versions of kubectl log their error, with a time and a line of their source."""
_KUSTOMIZE_WRAPPER_PATTERN = re.compile(r"recursed accumulation of path '[^']{1,500}': ")
"""Kustomize puts this before the cause, once for each overlay that it passed."""
_OUT_OF_MEMORY_PATTERN = re.compile(
    rb"(?m)^(?:fatal error: .*(?:out of|allocate) memory|runtime(?:/cgo)?: (?:out of memory|pthread_create failed)|SIGSEGV)"
)
_SLOTS = SlotPool(2)
_ALL_SLOTS_LOCK = threading.Lock()
_RESULT_CACHE: ContextVar[CacheFolder | None] = ContextVar("renderings", default=None)


class ProgramMissing(NotServed):
    """A renderer is not installed."""


class ProgramFailed(BadInput):
    """A program refused its input. `stderr` is its whole message."""

    def __init__(self, program: str, stderr: str) -> None:
        reason = " ".join(stderr.partition("Use --debug")[0].split())
        if log_entry := _LOG_ENTRY_PATTERN.search(reason):
            reason = log_entry[1].removesuffix('"').replace('\\"', '"')
        cause = _KUSTOMIZE_WRAPPER_PATTERN.split(reason)[-1]
        if len(cause) > _MAX_REASON_CHARS:
            cause = "… " + cause[-_MAX_REASON_CHARS:].split(" ", 1)[-1]
        super().__init__(f"{program} failed: {cause}")
        self.stderr = stderr


@dataclass(frozen=True)
class _Job:
    argv: Sequence[str | Path]
    files: Files
    stdin: str
    variables: Mapping[str, str]
    only_reads: bool

    @property
    def programs(self) -> list[Path]:
        return [argument for argument in self.argv if isinstance(argument, Path)]

    def iter_cache_key(self) -> Iterator[bytes]:
        versions = [(status.st_size, status.st_mtime_ns) for status in map(os.stat, self.programs)]
        yield ascii((versions, self.argv, self.stdin, self.variables)).encode()
        for path in sorted(self.files):
            yield from (os.fsencode(path), self.files[path])


def use_result_cache(cache: CacheFolder | None) -> AbstractContextManager[None]:
    """Reuse and store what the programs print and what discovery finds. The files must be redacted."""
    return set_for_block(_RESULT_CACHE, cache)


def get_result_cache() -> CacheFolder | None:
    return _RESULT_CACHE.get()


@delegate_to_parent
def locate_program(name: str) -> Path | None:
    return resolve_program_path(name) if shutil.which(name) else None


def find_program(*names: str) -> Path:
    """Return the first of the programs that is installed. Raises ProgramMissing if none is."""
    for name in names:
        if path := locate_program(name):
            return path
    raise ProgramMissing(f"{' or '.join(names)} is not installed")


@delegate_to_parent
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

    Raises ProgramFailed if it fails or writes `error_marker` to standard error, and NotServed if it needs too
    much memory.
    """
    if any(path.startswith("/") or ".." in path.split("/") for path in files):
        raise BadInput("a path leads out of the repository")
    if any("\0" in str(argument) for argument in argv):
        raise BadInput("an argument holds a null character")
    job = _Job(argv, files, stdin, variables or {}, only_reads)
    cache = _RESULT_CACHE.get()
    if cache is None:
        return _run_job(job, error_marker).decode(errors="replace")
    key = list(job.iter_cache_key())
    refusal_key = [b"refusal", error_marker.encode(), *key]
    if refusal := cache.read_result(refusal_key):
        raise ProgramFailed(job.programs[0].name, refusal.decode())
    try:
        return cache.read_or_compute(key, lambda: _run_job(job, error_marker)).decode(errors="replace")
    except ProgramFailed as error:
        # A failure that names no line of the input may be one of this machine, and pass.
        if error_marker and any(f" on {path} line " in error.stderr for path in files):
            cache.write_result(refusal_key, error.stderr.encode())
        raise


@contextmanager
def copy_to_temp_directory(files: Files) -> Iterator[Path]:
    """Write the files to a temporary folder and yield its path.

    The sandbox user can read the files, but only this process's user can enter the enclosing folder.
    """
    with tempfile.TemporaryDirectory(prefix="interlock-edit-") as private_folder:
        root = Path(private_folder, "repository")
        folders = {folder for path in files for folder in iter_parent_folders(path)}
        for folder in sorted({"", *folders}):
            (root / folder).mkdir(exist_ok=True)
            (root / folder).chmod(0o755)
        for path, content in files.items():
            with open(f"{root}/{path}", "wb") as stream:  # noqa: PTH123 - a `Path` costs as much as the write
                os.fchmod(stream.fileno(), 0o644)
                stream.write(content)
        yield root


def _run_job(job: _Job, error_marker: str) -> bytes:
    """Two programs run side by side with half of the memory each. One that needs more runs again, alone."""
    name = job.programs[0].name
    budget_mb = _read_memory_budget()
    with copy_to_temp_directory(job.files) as root:
        for slot_count in range(1, _SLOTS.capacity + 1):
            with _hold_slots(slot_count), suppress(MemoryExceeded):
                process = _run_in_sandbox(job, root, budget_mb * slot_count // _SLOTS.capacity)
                if not (process.code and _OUT_OF_MEMORY_PATTERN.search(process.err)):
                    break
        else:
            raise NotServed(
                f"{name} needs more than {budget_mb} MB, the limit that {MEMORY_VARIABLE} sets",
                hint=describe_inherited_memory_limit(),
            )
    stderr = process.err.decode(errors="replace").replace(f"{root}/", "")
    if process.cut:
        raise BadInput(f"{name} printed more than {_MAX_OUTPUT_BYTES:,} bytes")
    if process.code or (error_marker and error_marker in stderr):
        raise ProgramFailed(name, stderr)
    return process.out


def _read_memory_budget() -> int:
    text = os.environ.get(MEMORY_VARIABLE) or str(_DEFAULT_MEMORY_MB)
    if not text.isdecimal() or int(text) < _MIN_MEMORY_MB:
        raise NotServed(f"{MEMORY_VARIABLE} must be a number of megabytes, at least {_MIN_MEMORY_MB}")
    return int(text)


@contextmanager
def _hold_slots(count: int) -> Iterator[None]:
    with ExitStack() as stack:
        if count > 1:  # two callers that each held one slot would wait for each other
            stack.enter_context(_ALL_SLOTS_LOCK)
        for _ in range(count):
            _SLOTS.wait_for_slot()
            stack.callback(_SLOTS.release_slot)
        yield


def _run_in_sandbox(job: _Job, root: Path, memory_mb: int) -> Finished:
    with open_scratch_folder() as scratch:
        sandbox = Sandbox(
            (root, *job.programs[1:]),
            memory=_MAX_ADDRESS_BYTES,
            used_memory=memory_mb * 10**6,
            only_reads=job.only_reads,
            scratch=scratch,
        )
        return run(
            [str(part) if isinstance(part, Path) else move_to_scratch(part, scratch) for part in job.argv],
            # Go collects its garbage early enough only if it knows the limit. Far below that, it need not.
            environment={**_GO_VARIABLES, "GOMEMLIMIT": f"{memory_mb // 2}MiB", **job.variables},
            sandbox=sandbox,
            cwd=root,
            given=job.stdin.encode(),
            seconds=max(_MIN_TIMEOUT_SECONDS, get_rendering_settings().max_seconds / 4),
            limit=_MAX_OUTPUT_BYTES,
        )
