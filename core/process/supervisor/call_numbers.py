"""The numbers of system calls, from asm/unistd_64.h and asm-generic/unistd.h."""

from __future__ import annotations

import errno
import os

_ARCHITECTURES = {"x86_64": (0, 0xC000003E), "aarch64": (1, 0xC00000B7)}
"""The column in the tables below, and the id from linux/audit.h."""

HARMLESS_CALLS: dict[str, tuple[int, int | None]] = {
    "read": (0, 63), "write": (1, 64), "readv": (19, 65), "writev": (20, 66), "pread64": (17, 67),
    "pwrite64": (18, 68), "lseek": (8, 62), "close": (3, 57), "close_range": (436, 436), "fstat": (5, 80),
    "newfstatat": (262, 79), "statx": (332, 291), "stat": (4, None), "lstat": (6, None), "statfs": (137, 43),
    "fstatfs": (138, 44), "getdents64": (217, 61), "readlink": (89, None), "readlinkat": (267, 78),
    "access": (21, None), "faccessat": (269, 48), "faccessat2": (439, 439), "getcwd": (79, 17),
    "chdir": (80, 49), "fchdir": (81, 50), "dup": (32, 23), "dup2": (33, None), "dup3": (292, 24),
    "pipe": (22, None), "pipe2": (293, 59), "mmap": (9, 222), "munmap": (11, 215), "mprotect": (10, 226),
    "mremap": (25, 216), "madvise": (28, 233), "mincore": (27, 232), "brk": (12, 214),
    "rt_sigaction": (13, 134), "rt_sigprocmask": (14, 135), "rt_sigreturn": (15, 139),
    "rt_sigsuspend": (130, 133), "rt_sigtimedwait": (128, 137), "pause": (34, None), "alarm": (37, None),
    "setitimer": (38, 103), "sigaltstack": (131, 132), "restart_syscall": (219, 128), "futex": (202, 98),
    "set_robust_list": (273, 99), "set_tid_address": (218, 96), "rseq": (334, 293),
    "arch_prctl": (158, None), "sched_yield": (24, 124), "sched_getaffinity": (204, 123),
    "nanosleep": (35, 101), "clock_nanosleep": (230, 115), "clock_gettime": (228, 113),
    "clock_getres": (229, 114), "gettimeofday": (96, 169), "time": (201, None), "times": (100, 153),
    "getrusage": (98, 165), "sysinfo": (99, 179), "epoll_create1": (291, 20), "epoll_ctl": (233, 21),
    "epoll_wait": (232, None), "epoll_pwait": (281, 22), "eventfd2": (290, 19), "poll": (7, None),
    "ppoll": (271, 73), "select": (23, None), "pselect6": (270, 72), "getpid": (39, 172),
    "gettid": (186, 178), "getppid": (110, 173), "getpgrp": (111, None), "getpgid": (121, 155),
    "getuid": (102, 174), "geteuid": (107, 175), "getgid": (104, 176), "getegid": (108, 177),
    "getresuid": (118, 148), "getresgid": (120, 150), "getgroups": (115, 158), "uname": (63, 160),
    "getrandom": (318, 278), "getrlimit": (97, 163), "setrlimit": (160, 164), "execve": (59, 221),
    "wait4": (61, 260), "waitid": (247, 95), "exit": (60, 93), "exit_group": (231, 94),
    # These need a descriptor that is open for writing, or a stream socket that the supervisor has set up.
    "fsync": (74, 82), "fdatasync": (75, 83), "ftruncate": (77, 46), "sendfile": (40, 71),
    "splice": (275, 76), "copy_file_range": (326, 285), "listen": (50, 201), "accept": (43, 202),
    "accept4": (288, 242), "shutdown": (48, 210), "getsockopt": (55, 209), "sendmsg": (46, 211),
    "recvmsg": (47, 212), "sendto": (44, 206), "recvfrom": (45, 207),
    # Every version of Landlock controls these.
    "creat": (85, None), "rmdir": (84, None), "unlink": (87, None), "unlinkat": (263, 35),
    "rename": (82, None), "renameat": (264, 38), "renameat2": (316, 276), "link": (86, None),
    "linkat": (265, 37), "symlink": (88, None), "symlinkat": (266, 36),
}  # fmt: skip
_CALLS = HARMLESS_CALLS | {
    "open": (2, None), "openat": (257, 56), "mkdir": (83, None), "mkdirat": (258, 34), "umask": (95, 166),
    "fcntl": (72, 25), "flock": (73, 32), "ioctl": (16, 29), "chmod": (90, None), "fchmod": (91, 52),
    "fchmodat": (268, 53), "chown": (92, None), "fchown": (93, 55), "lchown": (94, None),
    "fchownat": (260, 54), "utime": (132, None), "utimes": (235, None), "utimensat": (280, 88),
    "clone": (56, 220), "fork": (57, None), "vfork": (58, None), "setsid": (112, 157), "setpgid": (109, 154),
    "kill": (62, 129), "tkill": (200, 130), "tgkill": (234, 131), "prlimit64": (302, 261),
    "prctl": (157, 167), "seccomp": (317, 277), "socket": (41, 198), "socketpair": (53, 199),
    "bind": (49, 200), "connect": (42, 203), "setsockopt": (54, 208), "getsockname": (51, 204),
    "getpeername": (52, 205), "getxattr": (191, 8), "lgetxattr": (192, 9), "listxattr": (194, 11),
    "llistxattr": (195, 12),
}  # fmt: skip


def get_architecture_id() -> int:
    """Return the id by which seccomp knows this machine's architecture."""
    return _get_architecture()[1]


def list_call_numbers() -> dict[str, int]:
    """Return the numbers of the system calls that exist on this machine, by name."""
    column = _get_architecture()[0]
    return {name: number for name, numbers in _CALLS.items() if (number := numbers[column]) is not None}


def _get_architecture() -> tuple[int, int]:
    machine = os.uname().machine
    if machine not in _ARCHITECTURES:
        raise OSError(errno.ENOSYS, f"no seccomp filter for {machine}")
    return _ARCHITECTURES[machine]
