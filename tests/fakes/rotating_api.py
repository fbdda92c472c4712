"""A cluster whose tokens rotate: a replay behind TLS that answers to the newest token alone.

A token is accepted before anybody can read it, and refused from the moment when every copy of it is replaced, as issuers
do it. Files are replaced at once, as the kubelet does it.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import closing, contextmanager
from datetime import UTC, datetime, timedelta
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from tests.fakes.certificates import Authority
from tests.fakes.http_service import Reply, Request, Service

KINDS = ("file", "plugin", "inline")
"""Where a context's user has its token: in a token file, from a credential plugin, in the kubeconfig itself."""
PLUGIN = "rotating-login"
_V1 = "client.authentication.k8s.io/v1"


class RotatingApi(Service):
    """The running cluster: `kubeconfig` has a context for each of `KINDS`. `refused` counts answers with 401."""

    methods = ("GET", "POST", "PATCH")

    def __init__(self, folder: Path, upstream: str) -> None:
        self.folder = folder
        self.kubeconfig = folder / "config"
        self.refused = self.answered = self.number = 0
        self._accepted: frozenset[str] = frozenset()
        self._authority = Authority(folder)
        self._upstream = upstream
        self.tls = self._authority.server("cluster", ["127.0.0.1"])
        program = folder / "bin" / PLUGIN
        program.parent.mkdir()
        program.write_text(f"#!/bin/sh\necho run >> {folder}/runs\ncat {folder}/credential\n")
        program.chmod(0o755)

    def answer_request(self, request: Request) -> Reply:
        if not self.accepts(request.headers.get("authorization", "")):
            self.refused += 1
            status = {"kind": "Status", "code": 401, "message": "Unauthorized", "reason": "Unauthorized"}
            return Reply.of(status, 401)
        self.answered += 1
        headers = {name: value for name, value in request.header_lines if name in ("accept", "content-type")}
        with closing(HTTPConnection(urlsplit(self._upstream).netloc, timeout=30)) as connection:
            connection.request(request.method, request.target, request.body or None, headers)
            response = connection.getresponse()
            content_type = response.getheader("content-type", "application/json")
            return Reply(response.status, response.read(), {"content-type": content_type})

    def rotate(self, lasts: timedelta = timedelta(hours=1)) -> None:
        """Issue a new token, and refuse the last one."""
        self.number += 1
        token = f"token-{self.number}"
        last, self._accepted = self._accepted, self._accepted | {token}
        expires = (datetime.now(UTC) + lasts).isoformat()
        status = {"token": token, "expirationTimestamp": expires}
        self._replace(
            "credential", json.dumps({"apiVersion": _V1, "kind": "ExecCredential", "status": status})
        )
        self._replace("token", token)
        self._replace("config", json.dumps(self._config(token)))
        self._accepted -= last

    def accepts(self, authorization: str) -> bool:
        """Whether a request may pass."""
        return authorization.removeprefix("Bearer ") in self._accepted

    def runs(self) -> int:
        """How often the credential plugin was started."""
        file = self.folder / "runs"
        return file.read_text().count("run") if file.exists() else 0

    def _replace(self, name: str, text: str) -> None:
        new = self.folder / f"{name}.new"
        new.write_text(text)
        new.replace(self.folder / name)

    def _config(self, token: str) -> dict[str, Any]:
        cluster = {"server": self.url, "certificate-authority": str(self._authority.file)}
        plugin = {"apiVersion": _V1, "command": PLUGIN, "interactiveMode": "Never"}
        users = {"file": {"tokenFile": "token"}, "plugin": {"exec": plugin}, "inline": {"token": token}}
        return {
            "clusters": [{"name": "it", "cluster": cluster}],
            "users": [{"name": kind, "user": user} for kind, user in users.items()],
            "contexts": [{"name": kind, "context": {"cluster": "it", "user": kind}} for kind in KINDS],
            "current-context": "file",
        }


@contextmanager
def rotating_api(folder: Path, upstream: str) -> Iterator[RotatingApi]:
    """A cluster in front of the API at `upstream`, with its files in `folder`."""
    with RotatingApi(folder, upstream) as api:
        api.rotate()
        yield api
