"""What Interlock tells the supervisor."""

from __future__ import annotations

CANNOT_CONFINE = "cannot confine the program: "
PROXY_PORT = 3128


class Job:
    """One confined run. This is no dataclass, because importing that module takes longer than most Git commands.

    `ruleset` is the descriptor of the Landlock rules. `proxy_path` is the Unix socket of the proxy, or ''.
    """

    def __init__(
        self,
        *,
        parent_pid: int,
        ruleset: int,
        seccomp_filter: bytes,
        limits: dict[str, int],
        working_folder: str,
        scratch: str,
        proxy_path: str,
        max_bytes: int,
        max_threads: int,
    ) -> None:
        self.parent_pid = parent_pid
        self.ruleset = ruleset
        self.seccomp_filter = seccomp_filter
        self.limits = limits
        self.working_folder = working_folder
        self.scratch = scratch
        self.proxy_path = proxy_path
        self.max_bytes = max_bytes
        self.max_threads = max_threads
