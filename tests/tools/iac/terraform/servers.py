"""The servers of a team, on loopback: moto for S3 and DynamoDB, and Git behind a login."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.fakes.certificates import Authority
from tests.fakes.git_server import GitServer
from tests.fakes.http_service import Answer, served
from tests.support.lanes import missing
from tests.tools.iac.terraform.runs import CONDA, configuration

MOTO = CONDA.parents[1] / "moto-5.2.5" / "bin" / "moto_server"
GIT_TOKEN = "planted-git-token-0123456789"


@contextmanager
def moto(log: Path) -> Iterator[str]:
    """The URL of a running moto, which writes each request to `log`."""
    if not MOTO.exists():
        missing("no moto: `make test-deps` installs it")
    command = [str(MOTO), "-H", "127.0.0.1", "-p", "0"]
    environment = {"MOTO_EC2_LOAD_DEFAULT_AMIS": "false"}
    with subprocess.Popen(
        command, stderr=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True, env=environment
    ) as server:
        assert server.stderr
        try:
            yield next(
                match[0] for line in server.stderr if (match := re.search(r"http://127.0.0.1:\d+", line))
            )
        finally:
            server.kill()
            log.write_text(server.stderr.read())


@contextmanager
def trusted(answer: Answer, folder: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """The URL of an HTTPS service whose authority this process trusts."""
    folder.mkdir(exist_ok=True)
    authority = Authority(folder)
    monkeypatch.setenv("SSL_CERT_FILE", str(authority.file))
    monkeypatch.setenv("NO_PROXY", "127.0.0.1")
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    with served(answer, authority.server("git", ["127.0.0.1"])) as url:
        yield url


@contextmanager
def git_server(folder: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[tuple[GitServer, str]]:
    """A Git server and its URL."""
    server = GitServer(folder, GIT_TOKEN)
    with trusted(server, folder, monkeypatch) as url:
        yield server, url


def written(folder: Path, files: Mapping[str, str]) -> Path:
    """A folder with these files."""
    for name, text in files.items():
        configuration((folder / name).parent, text, (folder / name).name)
    return folder
