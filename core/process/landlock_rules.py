"""Writes the Landlock rules of a sandbox. Every access to a file is denied unless a rule allows it."""

from __future__ import annotations

import os
import stat
import struct
from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from interlock.core.errors import BadInput
from interlock.core.process.sandbox import Sandbox
from interlock.core.process.supervisor.kernel import call_libc

MAX_VERSION_VARIABLE = "INTERLOCK_LANDLOCK_MAX_VERSION"
"""Makes a kernel seem older: 1 is Linux 5.13, and 0 has no Landlock. The guarantees need only version 1."""

# From linux/landlock.h. The system calls have these numbers on every architecture.
_CREATE_RULESET, _ADD_RULE = 444, 445
_ASK_FOR_VERSION = _RULE_PATH_BENEATH = 1
_EXECUTE, _WRITE_FILE, _READ_FILE, _READ_DIR = 1, 2, 4, 8
_REMOVE_DIR, _REMOVE_FILE, _MAKE_DIR, _MAKE_FILE, _MAKE_LINK = 1 << 4, 1 << 5, 1 << 7, 1 << 8, 1 << 12
_RIGHTS_OF_VERSION_1 = (1 << 13) - 1
_MOVE_BETWEEN_FOLDERS = 1 << 13
"""Since version 2. Before, such a move fails as it does between two disks."""
_READ = _EXECUTE | _READ_FILE | _READ_DIR
_WRITE = (
    _WRITE_FILE | _REMOVE_DIR | _REMOVE_FILE | _MAKE_DIR | _MAKE_FILE | _MAKE_LINK | _MOVE_BETWEEN_FOLDERS
)
_RIGHTS_OF_FILES = _EXECUTE | _WRITE_FILE | _READ_FILE

_SYSTEM_PATHS = (
    *("/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/etc/ld.so.cache"),
    *("/dev/zero", "/dev/random", "/dev/urandom"),
)


@contextmanager
def open_ruleset(sandbox: Sandbox, program: Path, scratch: Path) -> Iterator[int]:
    """Yield the descriptor of the rules. Raises OSError if the kernel does not offer Landlock."""
    handled_rights = _RIGHTS_OF_VERSION_1
    if _find_version() >= 2:
        handled_rights |= _MOVE_BETWEEN_FOLDERS
    ruleset = call_libc("syscall", _CREATE_RULESET, struct.pack("Q", handled_rights), 8, 0)
    try:
        for path, rights in _iter_rules(sandbox, program, scratch):
            _add_rule(ruleset, path, rights & handled_rights)
        yield ruleset
    finally:
        os.close(ruleset)


def _find_version() -> int:
    try:
        version = call_libc("syscall", _CREATE_RULESET, 0, 0, _ASK_FOR_VERSION)
    except OSError as error:
        raise OSError(f"Landlock is missing, switched off or filtered out: {error.strerror}") from error
    max_version = os.environ.get(MAX_VERSION_VARIABLE) or str(version)
    if not max_version.isdecimal():
        raise BadInput(f"{MAX_VERSION_VARIABLE} must be a number")
    if int(max_version) == 0:
        raise OSError(f"{MAX_VERSION_VARIABLE} is 0")
    return min(version, int(max_version))


def _iter_rules(sandbox: Sandbox, program: Path, scratch: Path) -> Iterator[tuple[Path, int]]:
    denied_paths = {path.resolve() for path in (*sandbox.hidden, *sandbox.covered)}
    for path in (*map(Path, _SYSTEM_PATHS), program, *sandbox.read_only):
        yield from _iter_reading_rules(path.resolve(), denied_paths)
    yield Path(os.devnull), _READ_FILE | _WRITE_FILE
    yield scratch, _READ if sandbox.only_reads else _READ | _WRITE


def _iter_reading_rules(path: Path, denied_paths: Collection[Path]) -> Iterator[tuple[Path, int]]:
    """Landlock cannot deny a part of an allowed folder, so allow the other entries one by one."""
    if any(path.is_relative_to(denied_path) for denied_path in denied_paths):
        return
    denied_parts = [denied_path for denied_path in denied_paths if denied_path.is_relative_to(path)]
    if not denied_parts:
        yield path, _READ
        return
    # The right to list a folder also holds for the folders in it.
    if not any(part.is_dir() for part in denied_parts):
        yield path, _READ_DIR
    for entry in path.iterdir():
        if not entry.is_symlink():
            yield from _iter_reading_rules(entry, denied_parts)


def _add_rule(ruleset: int, path: Path, rights: int) -> None:
    # Not every system has every folder, and Git removes its lock files at any time.
    with suppress(FileNotFoundError):
        descriptor = os.open(path, os.O_PATH | os.O_NOFOLLOW)
        try:
            if not stat.S_ISDIR(os.fstat(descriptor).st_mode):
                rights &= _RIGHTS_OF_FILES
            rule = struct.pack("=Qi", rights, descriptor)
            call_libc("syscall", _ADD_RULE, ruleset, _RULE_PATH_BENEATH, rule, 0)
        finally:
            os.close(descriptor)
