"""Real servers for the tests, each on a free port of loopback and in a temporary folder."""

from __future__ import annotations

import atexit
import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import httpx

from tests.support.lanes import missing
from tests.support.scripted_product import SECRET

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "interlock"


@dataclass
class Server:
    port: int
    folder: Path
    process: subprocess.Popen | None = None
    second_port: int = 0

    @property
    def log(self):
        return (self.folder / "log.txt").read_text(errors="replace")


def find_free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def wait_until(get_value, seconds=120):
    """Return the first value that is true. A refused connection counts as not yet."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with suppress(OSError, httpx.TransportError):
            if value := get_value():
                return value
        threading.Event().wait(0.1)
    raise AssertionError("the condition never held")


def find_program(package, name):
    path = CACHE / package / "bin" / name
    if not path.exists():
        path = shutil.which(name, path=f"{os.environ['PATH']}:/usr/sbin") or missing(
            f"no {name}: run make test-deps"
        )
    return str(path)


def is_listening(port):
    socket.create_connection(("127.0.0.1", port), 1).close()
    return True


@contextmanager
def _new_server():
    with tempfile.TemporaryDirectory(prefix="interlock-server-", ignore_cleanup_errors=True) as folder:
        yield Server(find_free_port(), Path(folder))


@contextmanager
def _run(server, argv, port=None, **options):
    with (server.folder / "log.txt").open("ab") as log:
        process = subprocess.Popen(
            argv,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            cwd=server.folder,
            start_new_session=True,
            **options,
        )
    server.process = process
    try:
        wait_until(lambda: process.poll() is not None or is_listening(port or server.port))
        assert process.poll() is None, server.log
        yield server
    finally:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


@contextmanager
def run_pgbouncer(postgres_port, database):
    program = find_program("pgbouncer", "pgbouncer")
    with _new_server() as server:
        server.folder.chmod(0o755)
        (server.folder / "users.txt").write_text(
            "".join(f'"{name}" ""\n' for name in ("monitor", "shop", "admin"))
        )
        (server.folder / "pgbouncer.ini").write_text(
            f"[databases]\n{database} = host=127.0.0.1 port={postgres_port}\n"
            f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {server.port}\nunix_socket_dir =\nauth_type = trust\n"
            "auth_file = users.txt\npool_mode = transaction\ndefault_pool_size = 1\nstats_users = monitor\n"
            "admin_users = admin\nverbose = 1\n"
        )
        with _run(server, [program, "pgbouncer.ini"], user="nobody" if os.geteuid() == 0 else None):
            yield server


@contextmanager
def run_redis(*options):
    program = find_program("redis", "redis-server")
    with (
        _new_server() as server,
        _run(server, [program, "--bind", "127.0.0.1", "--port", str(server.port), "--save", "", *options]),
    ):
        yield server


def _build_mysql_command(data_folder):
    program = find_program("mysql", "mysqld")
    argv = [program, "--no-defaults", f"--datadir={data_folder}", "--innodb-redo-log-capacity=8M"]
    argv += ["--innodb-buffer-pool-size=16M", "--skip-log-bin", "--innodb-flush-log-at-trx-commit=0"]
    argv += ["--user=root"] if os.geteuid() == 0 else []
    return argv


@cache
def _initialize_mysql_data():
    """Return a data folder to copy, because initializing one takes seconds."""
    data_folder = tempfile.mkdtemp(prefix="interlock-mysql-")
    atexit.register(shutil.rmtree, data_folder, ignore_errors=True)
    subprocess.run(
        [*_build_mysql_command(data_folder), "--initialize-insecure"], capture_output=True, check=True
    )
    return data_folder


@contextmanager
def run_mysql(*options):
    with _new_server() as server:
        shutil.copytree(_initialize_mysql_data(), server.folder / "data")
        argv = _build_mysql_command(server.folder / "data")
        argv += [
            f"--port={server.port}",
            "--bind-address=127.0.0.1",
            "--mysqlx=OFF",
            f"--socket={server.folder}/socket",
        ]
        with _run(
            server, [*argv, *options, "--general-log", f"--general-log-file={server.folder}/statements.txt"]
        ):
            yield server


@contextmanager
def run_rabbitmq():
    """`port` is that of the management API, `second_port` that of AMQP. The user `monitor` has the minimal grant."""
    program = Path(find_program("rabbitmq", "rabbitmq-server"))
    users = {"monitor": ("monitoring", "^$"), "plain": ("management", "^$"), "shop": ("administrator", ".*")}
    definitions = {
        "vhosts": [{"name": "/"}],
        "users": [{"name": name, "password": SECRET, "tags": [tag]} for name, (tag, _) in users.items()],
        "permissions": [
            {"user": name, "vhost": "/", "configure": pattern, "write": pattern, "read": pattern}
            for name, (_, pattern) in users.items()
        ],
    }
    with _new_server() as server:
        folder, server.second_port, mapper_port = server.folder, find_free_port(), find_free_port()
        (folder / "definitions.json").write_text(json.dumps(definitions))
        (folder / "plugins").write_text("[rabbitmq_management].")
        (folder / "rabbitmq.conf").write_text(
            f"listeners.tcp.1 = 127.0.0.1:{server.second_port}\nmanagement.tcp.ip = 127.0.0.1\n"
            f"management.tcp.port = {server.port}\ndistribution.listener.interface = 127.0.0.1\n"
            f"load_definitions = {folder}/definitions.json\ncollect_statistics_interval = 500\n"
            f"management.http_log_dir = {folder}/http\nlog.console = true\n"
        )
        environment = {
            "PATH": f"{program.parent}:{os.environ['PATH']}",
            "HOME": str(folder),
            "LANG": "C.UTF-8",
            "ERL_EPMD_PORT": str(mapper_port),
            "RABBITMQ_NODENAME": "rabbit@localhost",
            "RABBITMQ_DIST_PORT": str(find_free_port()),
            "RABBITMQ_CONFIG_FILE": f"{folder}/rabbitmq.conf",
            "RABBITMQ_ENABLED_PLUGINS_FILE": f"{folder}/plugins",
            "RABBITMQ_MNESIA_BASE": f"{folder}/data",
            "RABBITMQ_LOG_BASE": f"{folder}/log",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none",
        }
        mapper = [str(program.with_name("epmd")), "-address", "127.0.0.1", "-port", str(mapper_port)]
        with (
            _run(server, mapper, mapper_port),
            _run(server, [str(program)], server.second_port, env=environment),
        ):
            wait_until(lambda: is_listening(server.port))
            yield server


@contextmanager
def run_jaeger():
    """`port` is that of the query service. `second_port` takes spans in Zipkin's JSON."""
    program = find_program("jaeger", "jaeger-all-in-one")
    with _new_server() as server:
        server.second_port = find_free_port()
        other_listeners = (
            "admin.http.host-port", "collector.grpc-server.host-port", "collector.http-server.host-port",
            "query.grpc-server.host-port", "http-server.host-port", "processor.jaeger-binary.server-host-port",
            "processor.jaeger-compact.server-host-port", "processor.zipkin-compact.server-host-port",
        )  # fmt: skip
        argv = [
            program,
            f"--query.http-server.host-port=127.0.0.1:{server.port}",
            "--collector.queue-size=20000",
        ]
        argv += [f"--collector.zipkin.host-port=127.0.0.1:{server.second_port}"]
        argv += [f"--{flag}=127.0.0.1:{find_free_port()}" for flag in other_listeners]
        with _run(server, argv, env={"JAEGER_DISABLED": "true", "GOGC": "400"}):
            wait_until(lambda: is_listening(server.second_port))
            yield server
