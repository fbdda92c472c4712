"""A PostgreSQL server of the tests' own: made in a temporary folder, on a free port, stopped with the session.

As root the server's programs run as the user `postgres`, since they refuse to run as root.
"""

from __future__ import annotations

import os
import pwd
import shutil
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

PACKAGE = "postgresql"
# Only a power failure needs fsync. What a killed server wrote stays in the kernel's cache.
_TEST_OPTIONS = "-c max_connections=60 -c fsync=off"


class NotHere(Exception):
    """There are no PostgreSQL programs."""


@dataclass(frozen=True)
class Postgres:
    """A running server."""

    port: int
    data: Path
    bin: Path
    options: str = _TEST_OPTIONS

    def url(self, database: str = "postgres") -> str:
        """The SQLAlchemy URL of a database."""
        return f"postgresql+psycopg://interlock@127.0.0.1:{self.port}/{database}"

    def execute(self, statement: str) -> None:
        """Run one statement outside a transaction."""
        import psycopg

        with psycopg.connect(
            f"host=127.0.0.1 port={self.port} user=interlock dbname=postgres", autocommit=True
        ) as connection:
            connection.execute(statement.encode())

    def kill(self) -> None:
        """Stop the server and its children at once, as a machine that goes down would."""
        _run([str(self.bin / "pg_ctl"), "-D", str(self.data), "-m", "immediate", "-w", "stop"])
        assert not (self.data / "postmaster.pid").exists()

    def create_standby(self) -> Postgres:
        """Start a copy beside this server. From then on, a commit here waits until the copy has it."""
        standby = replace(self, port=find_free_port(), data=self.data.with_name(f"{self.data.name}-standby"))
        source = f"host=127.0.0.1 port={self.port} user=interlock"
        _run([str(self.bin / "pg_basebackup"), "-d", source, "-D", str(standby.data), "-RN", "-c", "fast"])
        standby.start()
        self.execute("ALTER SYSTEM SET synchronous_standby_names = '*'")
        self.execute("SELECT pg_reload_conf()")
        return standby

    def promote(self) -> None:
        _run([str(self.bin / "pg_ctl"), "-D", str(self.data), "-w", "promote"])

    def start_as_standby(self) -> None:
        """Start a stopped primary that follows nobody, so it refuses writes and serves old rows."""
        (self.data / "standby.signal").touch()
        self.start()

    def start(self) -> None:
        """Start it (again), and wait until it answers."""
        options = f"-p {self.port} -c listen_addresses=127.0.0.1 -k {self.data} {self.options}"
        log = str(self.data / "log.txt")
        _run([str(self.bin / "pg_ctl"), "-D", str(self.data), "-l", log, "-w", "-o", options, "start"])


@contextmanager
def running(folder: Path, options: str = _TEST_OPTIONS) -> Iterator[Postgres]:
    """A fresh server in `folder`, a temporary folder of its own that the user `postgres` can reach.

    Raises:
        NotHere: without the programs.
    """
    programs = _programs()
    data = folder / "pg"
    data.mkdir()
    if os.geteuid() == 0:
        for path in (folder, data):
            shutil.chown(path, "postgres")
    _run(
        [
            str(programs / "initdb"),
            "-D",
            str(data),
            "-U",
            "interlock",
            "--auth=trust",
            "--no-sync",
            "-E",
            "UTF8",
        ]
    )
    server = Postgres(find_free_port(), data, programs, options)
    server.start()
    try:
        yield server
    finally:
        _run([str(programs / "pg_ctl"), "-D", str(data), "-m", "immediate", "-w", "stop"], check=False)


def _programs() -> Path:
    found = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"), key=lambda p: p.parts[-3])
    on_path = shutil.which("initdb")
    if found:
        return found[-1].parent
    if on_path:
        return Path(on_path).resolve().parent
    raise NotHere(f"not run: no PostgreSQL programs (Debian package {PACKAGE})")


def _run(argv: list[str], *, check: bool = True) -> None:
    as_user = {}
    if os.geteuid() == 0:
        account = pwd.getpwnam("postgres")
        as_user = {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": []}
    done = subprocess.run(
        argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, cwd="/", check=False, timeout=60, **as_user
    )  # fmt: skip
    assert not check or done.returncode == 0, f"{argv[0]}: {done.stdout}{done.stderr}"


def find_free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])
