"""Interlock reaches the server that kubectl reaches, as the same user: both are asked, over many forms of a kubeconfig."""

from __future__ import annotations

import fnmatch
import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from interlock.agent.access.clusters.connections import open_cluster
from interlock.core.errors import InterlockError
from interlock.core.settings import Settings
from tests.core.clusters.kubeconfigs import FORMS, PLUGIN, Form, World, kubectl
from tests.fakes.certificates import Authority
from tests.fakes.proxies import proxy
from tests.fakes.who_api import WhoApi


@pytest.fixture(scope="module")
def world(tmp_path_factory: pytest.TempPathFactory) -> Iterator[World]:
    folder = tmp_path_factory.mktemp("world")
    authority = Authority(folder)
    authority.issue("ana")
    with ExitStack() as stack:
        names = ["127.0.0.1", "api.internal", "one.internal"]
        one = stack.enter_context(WhoApi("one", authority.server("one", names)))
        two = stack.enter_context(WhoApi("two", authority.server("two", ["127.0.0.1"])))
        named = stack.enter_context(WhoApi("named", authority.server("named", ["kube.internal"])))
        plain, default = (stack.enter_context(WhoApi(name)) for name in ("plain", "default"))
        ports = {6443: one.port, 80: plain.port}
        yield World(
            folder,
            one.url,
            two.url,
            named.url,
            plain.url,
            stack.enter_context(proxy("http", ports)),
            stack.enter_context(proxy("socks5", ports)),
            inside="https://api.internal:6443",
            inside_plain="http://api.internal",
            default=default.url,
        )


def environment(form: Form, world: World, home: Path) -> dict[str, str]:
    """What both programs run with; where nothing is configured, kubectl asks $KUBERNETES_MASTER."""
    listed = ":".join(str(home / part) if part else "" for part in form.kubeconfig.split(":"))
    path = f"{home / 'bin'}:{os.environ['PATH']}"
    known = {"HOME": str(home), "PATH": path, "KUBERNETES_MASTER": world.default, **form.environment}
    return known | ({"KUBECONFIG": listed} if form.kubeconfig else {})


def by_kubectl(known: dict[str, str]) -> str:
    """Who kubectl was, and where; '' when it got no answer, or asks for a name and a password."""
    command = [kubectl(), "version", "-o", "json"]
    done = subprocess.run(command, env=known, capture_output=True, check=False, stdin=subprocess.DEVNULL)
    said = done.stdout.decode()
    return json.loads(said if said.startswith("{") else "{}").get("serverVersion", {}).get("gitVersion", "")


def by_interlock(known: dict[str, str], home: Path) -> str:
    """Who Interlock was, and where; '' when it got no answer."""
    settings = Settings({"clusters": {"exec_plugins": ["login", str(home / "bin/login")]}})
    try:
        with closing(open_cluster(settings, environment=known)) as reader:
            return reader.version()
    except InterlockError:
        return ""


@pytest.mark.system
@pytest.mark.parametrize("name", FORMS)
def test_interlock_asks_the_server_that_kubectl_asks_as_the_same_user(
    name: str, world: World, tmp_path: Path
) -> None:
    form = FORMS[name](world)
    for file, content in {**form.files, "bin/login": PLUGIN}.items():
        path = tmp_path / file
        path.parent.mkdir(parents=True, exist_ok=True)
        text = content if isinstance(content, str) else json.dumps(content)
        path.write_text(text, encoding="utf-16-le" if text.startswith("\ufeff") else "utf-8")
    (tmp_path / "bin/login").chmod(0o755)
    known = environment(form, world, tmp_path)
    ours = by_interlock(known, tmp_path)
    assert fnmatch.fnmatchcase(ours, form.right)
    assert ours == by_kubectl(known)
