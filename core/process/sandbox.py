"""Uses bubblewrap to limit what a program that reads untrusted input can see and use.

Threat: input (a repository, a chart, a kustomization) makes the program run code, read this machine's files,
make network calls, or exhaust resources.

Mechanism: the program has its own namespaces and no network except through a `proxy`. It sees only programs
and its input, both read-only, and a small empty /tmp that is also HOME. It has no capabilities and cannot
create further namespaces. Memory, files, processes and CPU time are limited. Root drops its privileges first,
because limits and /proc restrictions do not bind root. The program then runs as a separate user that owns
nothing, so files that only root may read cannot be input.

Guarantee: results leave only through standard output, and no child process outlives the program. Out of
scope: kernel flaws and seccomp.
"""

from __future__ import annotations

import math
import os
import resource
import secrets
import shutil
import stat
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from interlock.core.errors import Forbidden, InterlockError, NotFound
from interlock.core.process.connect_proxy import ConnectProxy
from interlock.core.process.supervisor.kernel import create_memory_file

SANDBOX_RULE = "sandbox"
SANDBOX_ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": "/tmp", "LANG": "C.UTF-8", "TZ": "UTC"}  # noqa: S108 - its own
_SYSTEM_ROOT_DIRS = ("/bin", "/sbin", "/lib", "/lib32", "/lib64")
_REQUIRED_ETC_PATHS = ("/etc/alternatives", "/etc/ld.so.cache")
_UNUSED_UID_RANGE = (0x60000000, 0x6FFFFFFF)
_NOBODY_UID = 65534
_ISOLATION_ARGS = (
    "--unshare-ipc",
    "--unshare-pid",
    "--unshare-net",
    "--unshare-uts",
    "--unshare-cgroup-try",
    "--die-with-parent",
    "--new-session",
)
# /proc is made read-only last, because bubblewrap itself must write there. Root could also write there, even
# without capabilities.
_DROP_PRIVILEGES_ARGS = ("--unshare-user", "--disable-userns", "--cap-drop", "ALL")
_SYSTEM_PATH_PREFIXES = ("/usr/", "/bin/", "/sbin/")


@dataclass(frozen=True)
class Sandbox:
    """The files and resources that a sandboxed program may use.

    `read_only` files and folders are visible at their usual paths. `covered` replaces the content of single
    files in them, and `hidden` files and folders appear empty. `memory` limits the addresses of each process,
    `used_memory` the part that it can write to, and `bytes` the size of /tmp and of each file. `proxy` serves
    connections to HTTPS_PROXY and is the only network access. Without it, there is no network.

    `only_reads` says that the program writes no file and starts no process. Landlock and Seatbelt then allow it
    less. A caller that passes paths in /tmp sets `scratch`; see `core.process.scratch`.
    """

    read_only: tuple[Path, ...] = ()
    covered: Mapping[Path, bytes] = field(default_factory=dict)
    hidden: tuple[Path, ...] = ()
    memory: int = 2_000_000_000
    bytes: int = 100_000_000
    processes: int = 64
    files: int = 256
    proxy: ConnectProxy | None = None
    only_reads: bool = False
    scratch: Path | None = None
    used_memory: int | None = None


@dataclass(frozen=True)
class SandboxPrograms:
    """The paths of the programs that set up a sandbox. A path is '' if the program is missing."""

    bwrap: str
    prlimit: str
    setpriv: str


@dataclass(frozen=True)
class SandboxCommand:
    """The argument list that runs a program in its sandbox, and the file descriptors that it must inherit."""

    argv: list[str]
    descriptors: tuple[int, ...]


def find_sandbox_programs(search_path: str) -> SandboxPrograms:
    """Look up bwrap, prlimit and setpriv in `search_path`."""
    bwrap, prlimit, setpriv = (
        shutil.which(name, path=search_path) or "" for name in ("bwrap", "prlimit", "setpriv")
    )
    return SandboxPrograms(bwrap, prlimit, setpriv)


@contextmanager
def wrap_command_in_sandbox(
    tools: SandboxPrograms, argv: Sequence[str], sandbox: Sandbox, cwd: Path | None, seconds: float
) -> Iterator[SandboxCommand]:
    """Yield the command that runs `argv` in a sandbox.

    The content of `sandbox.covered` files exists until the context exits.

    Raises NotFound if a read-only path is relative or does not exist. Raises Forbidden if the caller is root
    and such a path is not readable by everyone. Raises InterlockError if the program does not exist.
    """
    program = resolve_program_path(argv[0])
    non_system_programs = [] if str(program).startswith(_SYSTEM_PATH_PREFIXES) else [program]
    working_dir = str(cwd or "/tmp")  # noqa: S108 - its own
    command = [tools.prlimit, *_build_prlimit_args(sandbox, seconds), "--", str(program), *argv[1:]]
    with ExitStack() as stack:
        cover_args, descriptors = _build_file_override_args(sandbox, stack)
        input_mount_args = [
            *_build_read_only_mount_args([*sandbox.read_only, *non_system_programs]),
            *cover_args,
            *_iter_hidden_path_mount_args(sandbox),
        ]
        mount_args = [*_build_base_filesystem_args(sandbox), *input_mount_args, "--remount-ro", "/"]
        build_argv = _build_bwrap_argv_for_root if os.geteuid() == 0 else _build_bwrap_argv_for_user
        yield SandboxCommand(build_argv(tools, mount_args, working_dir, command), descriptors)


def _build_bwrap_argv_for_user(
    tools: SandboxPrograms, mount_args: list[str], working_dir: str, command: list[str]
) -> list[str]:
    return [
        *(tools.bwrap, *_ISOLATION_ARGS, *_DROP_PRIVILEGES_ARGS, *mount_args, "--remount-ro", "/proc"),
        *("--chdir", working_dir, "--", *command),
    ]


def _build_bwrap_argv_for_root(
    tools: SandboxPrograms, mount_args: list[str], working_dir: str, command: list[str]
) -> list[str]:
    """Build the sandbox command for a caller that is root.

    Root sets up the mounts and switches to an unprivileged user, which then drops the remaining privileges
    like any other user.
    """
    uid = str(_pick_unprivileged_uid())
    return [
        *(
            tools.bwrap,
            *_ISOLATION_ARGS,
            "--cap-drop",
            "ALL",
            "--cap-add",
            "CAP_SETUID",
            "--cap-add",
            "CAP_SETGID",
        ),
        *(*mount_args, "--", tools.setpriv, "--reuid", uid, "--regid", uid, "--clear-groups", "--"),
        *(
            tools.bwrap,
            *_DROP_PRIVILEGES_ARGS,
            "--die-with-parent",
            "--dev-bind",
            "/",
            "/",
            "--remount-ro",
            "/proc",
        ),
        *("--chdir", working_dir, "--", *command),
    ]


def _pick_unprivileged_uid() -> int:
    """Return a random user id from an unused range, or else the id of the user `nobody`.

    The random id is used if this user namespace maps that range. It keeps sandboxes from sharing per-user
    limits.
    """
    uid_mappings = [
        line.split() for line in Path("/proc/self/uid_map").read_text(encoding="ascii").splitlines()
    ]
    if any(int(start) == 0 and int(count) > _UNUSED_UID_RANGE[1] for start, _, count in uid_mappings):
        return secrets.choice(range(*_UNUSED_UID_RANGE))
    return _NOBODY_UID


def _build_base_filesystem_args(sandbox: Sandbox) -> list[str]:
    root_dir_args = [
        argument for root in _SYSTEM_ROOT_DIRS for argument in _build_system_dir_mount_args(Path(root))
    ]
    etc_args = [argument for name in _REQUIRED_ETC_PATHS for argument in ("--ro-bind-try", name, name)]
    return [
        *("--hostname", "sandbox", "--ro-bind", "/usr", "/usr", *root_dir_args),
        *("--perms", "0755", "--dir", "/etc", *etc_args),
        *("--proc", "/proc", "--dev", "/dev", "--remount-ro", "/dev"),
        *("--perms", "1777", "--size", str(sandbox.bytes), "--tmpfs", "/tmp"),  # noqa: S108 - its own
    ]


def _build_system_dir_mount_args(path: Path) -> list[str]:
    if path.is_symlink():
        return ["--symlink", str(path.readlink()), str(path)]
    return ["--ro-bind", str(path), str(path)] if path.exists() else []


def require_input_path(path: Path) -> None:
    """Raise NotFound if a read-only path is relative or does not exist."""
    if not path.is_absolute() or not path.exists():
        raise NotFound(f"{path} is not there to be read in a sandbox")


def _build_read_only_mount_args(paths: Sequence[Path]) -> list[str]:
    for path in paths:
        require_input_path(path)
        if os.geteuid() == 0 and not _is_world_readable(path):
            raise Forbidden(
                f"{path} may be read by its owner only, and a sandbox that root starts is nobody's",
                hint="let others read it (chmod o+rX), or run as its owner instead of root",
            )
    # Mount parents first, because a later mount hides everything under it.
    sorted_paths = sorted(dict.fromkeys(paths), key=lambda path: len(path.parts))
    all_parents = {parent for path in sorted_paths for parent in path.parents}
    parent_dirs = {parent for parent in all_parents if not _is_under_mounted_folder(parent, sorted_paths)}
    mount_points = sorted(map(str, parent_dirs - {Path("/"), Path("/tmp")}))  # noqa: S108 - its own
    # By default, bubblewrap creates the parents of a bound folder so that only their owner can enter them.
    return [
        *(argument for name in mount_points for argument in ("--perms", "0755", "--dir", name)),
        *(argument for path in sorted_paths for argument in ("--ro-bind", str(path), str(path))),
    ]


def _is_world_readable(path: Path) -> bool:
    mode = path.stat().st_mode
    return bool(mode & stat.S_IROTH) and (not stat.S_ISDIR(mode) or bool(mode & stat.S_IXOTH))


def _is_under_mounted_folder(path: Path, folders: Sequence[Path]) -> bool:
    parts = path.parts
    return str(path).startswith("/usr") or any(
        parts[: len(folder.parts)] == folder.parts for folder in folders
    )


def _build_file_override_args(sandbox: Sandbox, stack: ExitStack) -> tuple[list[str], tuple[int, ...]]:
    argv: list[str] = []
    descriptors: list[int] = []
    for path, content in sandbox.covered.items():
        # Unbuffered, so that the content is already written when the descriptor is inherited.
        file = stack.enter_context(os.fdopen(create_memory_file(), "wb", buffering=0))
        file.write(content)
        file.seek(0)
        descriptors.append(file.fileno())
        argv += ["--perms", "0444", "--ro-bind-data", str(file.fileno()), str(path)]
    return argv, tuple(descriptors)


def _iter_hidden_path_mount_args(sandbox: Sandbox) -> Iterator[str]:
    for path in sandbox.hidden:
        empty_mount_args = (
            ("--tmpfs", str(path), "--remount-ro") if path.is_dir() else ("--ro-bind", "/dev/null")
        )
        yield from (*empty_mount_args, str(path))


def _build_prlimit_args(sandbox: Sandbox, seconds: float) -> list[str]:
    limits = {
        "as": sandbox.memory,
        "data": sandbox.used_memory or sandbox.memory,
        "fsize": sandbox.bytes,
        "nproc": sandbox.processes,
        "nofile": sandbox.files,
        "cpu": math.ceil(seconds) + 1,
        "core": 0,
    }
    return [f"--{name}={_cap_resource_limit(name, limit)}" for name, limit in limits.items()]


def _cap_resource_limit(name: str, limit: int) -> int:
    """Lower a limit, such as `as`, to the hard limit that this process inherited, which no child can raise."""
    ceiling = resource.getrlimit(getattr(resource, f"RLIMIT_{name.upper()}"))[1]
    return limit if ceiling == resource.RLIM_INFINITY else min(limit, ceiling)


def describe_inherited_memory_limit() -> str | None:
    """Return a hint for a program that ran out of memory, if this process has a limit that binds its children."""
    for option, kind in (("-v", resource.RLIMIT_AS), ("-d", resource.RLIMIT_DATA)):
        ceiling = resource.getrlimit(kind)[1]
        if ceiling != resource.RLIM_INFINITY:
            return f"Interlock was started with a memory limit of {ceiling // 10**6:,} MB; raise `ulimit {option}`"
    return None


def resolve_program_path(name: str) -> Path:
    """Return the path of the program `name`.

    Raises InterlockError if there is no such program.
    """
    path = shutil.which(name)
    if path is None:
        raise InterlockError(f"cannot start {name}: no such program")
    # Keep a system program's path, because a program with several names checks which one it was called by.
    # Any other program is bound as its real file.
    return Path(path) if path.startswith(_SYSTEM_PATH_PREFIXES) else Path(path).resolve()
