"""Starts a command with the seccomp denials of a container runtime: python container_denials.py COMMAND...

With `--without-landlock` first, the kernel also seems to lack Landlock. With `--unenforced-landlock`, it accepts
Landlock's rules and ignores them.
"""

import ctypes
import errno
import os
import struct
import sys

# The numbers on x86_64 and aarch64. The RuntimeDefault profile of containerd denies these without capabilities.
_DENIED_CALLS = {"unshare": (272, 97), "setns": (308, 268), "mount": (165, 40), "pidfd_getfd": (438, 438)}
_ERRORS_BY_OPTION = {"--without-landlock": {444: errno.ENOSYS}, "--unenforced-landlock": {446: 0}}
_CLONE, _CLONE3, _CLONE_NAMESPACES = (56, 220), 435, 0x7E020000
_LOAD, _JUMP_IF_EQUAL, _JUMP_IF_SET, _RETURN, _FAIL_WITH, _ALLOW = 0x20, 0x15, 0x45, 0x06, 0x50000, 0x7FFF0000


def _install_denials(errors_by_call: dict[int, int]) -> None:
    column = ("x86_64", "aarch64").index(os.uname().machine)
    deny = (_RETURN, 0, 0, _FAIL_WITH | errno.EPERM)
    instructions = [(_LOAD, 0, 0, 0)]
    denials = {numbers[column]: errno.EPERM for numbers in _DENIED_CALLS.values()}
    for number, error in {**denials, _CLONE3: errno.ENOSYS, **errors_by_call}.items():
        instructions += [(_JUMP_IF_EQUAL, 0, 1, number), (_RETURN, 0, 0, _FAIL_WITH | error)]
    instructions += [(_JUMP_IF_EQUAL, 0, 3, _CLONE[column]), (_LOAD, 0, 0, 16)]
    instructions += [(_JUMP_IF_SET, 0, 1, _CLONE_NAMESPACES), deny, (_RETURN, 0, 0, _ALLOW)]
    buffer = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *fields) for fields in instructions))
    program = struct.pack("HP", len(instructions), ctypes.addressof(buffer))
    libc = ctypes.CDLL(None)
    assert libc.prctl(38, *map(ctypes.c_long, (1, 0, 0, 0))) == 0, "PR_SET_NO_NEW_PRIVS"
    assert libc.prctl(22, ctypes.c_long(2), program, None, None) == 0, "PR_SET_SECCOMP"


if __name__ == "__main__":
    command = sys.argv[2:] if sys.argv[1] in _ERRORS_BY_OPTION else sys.argv[1:]
    _install_denials(_ERRORS_BY_OPTION.get(sys.argv[1], {}))
    os.execvp(command[0], command)
