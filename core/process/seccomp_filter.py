"""Writes the seccomp filter that goes with Landlock. The first rule that matches decides, and any other call fails."""

from __future__ import annotations

import errno
import os
import socket
import stat
import struct
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache

from interlock.core.process.supervisor.call_numbers import (
    HARMLESS_CALLS,
    get_architecture_id,
    list_call_numbers,
)

# From linux/filter.h and linux/seccomp.h.
_LOAD_WORD, _JUMP_IF_EQUAL, _AND, _RETURN = 0x20, 0x15, 0x54, 0x06
_NUMBER_OFFSET, _ARCHITECTURE_OFFSET, _ARGUMENTS_OFFSET = 0, 4, 16
_ALLOW, _KILL, _FAIL_WITH, _ASK_SUPERVISOR = 0x7FFF0000, 0x80000000, 0x00050000, 0x7FC00000
_SUCCEED_WITHOUT_EFFECT = _FAIL_WITH | 0

_CLONE_THREAD, _CLONE_PARENT, _CLONE_NAMESPACES = 0x10000, 0x8000, 0x7E020000
_ACCESS_MODE_MASK, _SOCKET_TYPE_MASK = 3, 0xF
_FCNTL_DESCRIPTOR_COMMANDS = (0, 1, 2, 3, 4, 1030)
"""F_DUPFD, F_GETFD, F_SETFD, F_GETFL, F_SETFL and F_DUPFD_CLOEXEC. Some others send signals."""
_FCNTL_LOCK_COMMANDS = (5, 6, 7)
_IOCTL_COMMANDS = (0x541B, 0x5421, 0x5450, 0x5451)
"""FIONREAD, FIONBIO, FIONCLEX and FIOCLEX. Some others change a file that is open only for reading."""
_PRCTL_COMMANDS = (1, 15, 16)
"""PR_SET_PDEATHSIG, PR_SET_NAME and PR_GET_NAME."""

_Instruction = tuple[int, int, int, int]


@dataclass(frozen=True)
class _Argument:
    """The condition that the argument at `index` has `value` in the bits of `mask`."""

    index: int
    value: int
    mask: int = 0xFFFFFFFF


@dataclass(frozen=True)
class _Rule:
    call: str
    action: int
    conditions: tuple[_Argument, ...] = ()


@cache
def build_seccomp_filter(*, only_reads: bool, has_proxy: bool) -> bytes:
    """Return the filter's instructions. Raises OSError on an unknown architecture."""
    rules = [*(_Rule(name, _ALLOW) for name in HARMLESS_CALLS), *_iter_reading_rules()]
    if not only_reads:
        rules += [*_iter_writing_rules(), *_iter_child_process_rules(), *_iter_socket_rules(has_proxy)]
    numbers = list_call_numbers()
    instructions = [
        (_LOAD_WORD, 0, 0, _ARCHITECTURE_OFFSET),
        (_JUMP_IF_EQUAL, 1, 0, get_architecture_id()),
        (_RETURN, 0, 0, _KILL),
        (_LOAD_WORD, 0, 0, _NUMBER_OFFSET),
    ]
    for rule in rules:
        if rule.call in numbers:
            instructions += _compile_rule(rule, numbers[rule.call])
    # With ENOSYS, the C library falls back from a newer call such as clone3 to one that has a rule.
    instructions.append((_RETURN, 0, 0, _FAIL_WITH | errno.ENOSYS))
    return b"".join(struct.pack("HBBI", *instruction) for instruction in instructions)


def _iter_reading_rules() -> Iterator[_Rule]:
    # Landlock before version 3 lets a program truncate a file that it opens for reading, and no version checks
    # the access mode 3.
    for name, index in (("open", 1), ("openat", 2)):
        yield _allow(name, _Argument(index, os.O_RDONLY, mask=_ACCESS_MODE_MASK | os.O_TRUNC))
        yield _allow(name, _Argument(index, os.O_WRONLY, mask=_ACCESS_MODE_MASK))
        yield _allow(name, _Argument(index, os.O_RDWR, mask=_ACCESS_MODE_MASK))
    yield from (_allow("fcntl", _Argument(1, command)) for command in _FCNTL_DESCRIPTOR_COMMANDS)
    yield from (_allow("ioctl", _Argument(1, command)) for command in _IOCTL_COMMANDS)
    yield _Rule("ioctl", _FAIL_WITH | errno.ENOTTY)
    for name in ("getxattr", "lgetxattr", "listxattr", "llistxattr"):
        yield _Rule(name, _FAIL_WITH | errno.ENOTSUP)
    yield from (_allow("prctl", _Argument(0, command)) for command in _PRCTL_COMMANDS)
    yield _allow("prlimit64", _Argument(0, 0))
    yield _allow("clone", _Argument(0, _CLONE_THREAD, mask=_CLONE_THREAD | _CLONE_NAMESPACES))
    yield from (_Rule(name, _ASK_SUPERVISOR) for name in ("kill", "tkill", "tgkill"))


def _iter_writing_rules() -> Iterator[_Rule]:
    # Folders stay open to their owner, so that they can be measured and removed.
    yield _allow("mkdir", _Argument(1, stat.S_IRWXU, mask=stat.S_IRWXU))
    yield _allow("mkdirat", _Argument(2, stat.S_IRWXU, mask=stat.S_IRWXU))
    yield _allow("umask", _Argument(0, 0, mask=stat.S_IRWXU))
    yield _allow("flock")
    yield from (_allow("fcntl", _Argument(1, command)) for command in _FCNTL_LOCK_COMMANDS)
    # Landlock controls neither modes, owners nor times. `tar` sets all three, but only modes matter.
    yield from (_Rule(name, _ASK_SUPERVISOR) for name in ("chmod", "fchmod", "fchmodat"))
    for name in ("chown", "fchown", "lchown", "fchownat", "utime", "utimes", "utimensat"):
        yield _Rule(name, _SUCCEED_WITHOUT_EFFECT)


def _iter_child_process_rules() -> Iterator[_Rule]:
    yield _allow("clone", _Argument(0, 0, mask=_CLONE_NAMESPACES | _CLONE_PARENT))
    yield _allow("fork")
    yield _allow("vfork")
    # Every process stays in the supervisor's group, so one signal ends them all.
    yield _Rule("setsid", _SUCCEED_WITHOUT_EFFECT)
    yield _Rule("setpgid", _SUCCEED_WITHOUT_EFFECT)


def _iter_socket_rules(has_proxy: bool) -> Iterator[_Rule]:
    # A datagram socket could send to any address without `connect`.
    is_stream = _Argument(1, socket.SOCK_STREAM, mask=_SOCKET_TYPE_MASK)
    yield _allow("socket", _Argument(0, socket.AF_UNIX), is_stream)
    yield _allow("socketpair", _Argument(0, socket.AF_UNIX), is_stream)
    if has_proxy:
        yield _Rule("socket", _ASK_SUPERVISOR, (_Argument(0, socket.AF_INET), is_stream))
    yield _Rule("socket", _FAIL_WITH | errno.EACCES)
    yield _Rule("bind", _ASK_SUPERVISOR)
    yield _Rule("connect", _ASK_SUPERVISOR)
    yield _Rule("setsockopt", _SUCCEED_WITHOUT_EFFECT)
    for name in ("getsockname", "getpeername"):
        yield _Rule(name, _ASK_SUPERVISOR if has_proxy else _ALLOW)


def _allow(call: str, *conditions: _Argument) -> _Rule:
    return _Rule(call, _ALLOW, conditions)


def _compile_rule(rule: _Rule, number: int) -> list[_Instruction]:
    """Return instructions that expect the call's number in the accumulator, and leave it there for the next rule."""
    body = [(_RETURN, 0, 0, rule.action)]
    for condition in reversed(rule.conditions):
        body = [
            (_LOAD_WORD, 0, 0, _ARGUMENTS_OFFSET + 8 * condition.index),
            (_AND, 0, 0, condition.mask),
            (_JUMP_IF_EQUAL, 0, len(body), condition.value),
            *body,
        ]
    if rule.conditions:
        body.append((_LOAD_WORD, 0, 0, _NUMBER_OFFSET))
    return [(_JUMP_IF_EQUAL, 0, len(body), number), *body]
