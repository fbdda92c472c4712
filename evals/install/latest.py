"""Installs a commit in empty environments, and uses the installed program against stand-ins on loopback.

The README's command must give the tested versions. The wheel and the Git URL get the newest that they permit.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess  # noqa: TID251 - starts the installer and the installed program
import tempfile
import tomllib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

import anyio
import click
from mcp import ClientSession, StdioServerParameters, stdio_client

from evals.bench.outage.figures import build_figure
from evals.bench.report import Figure, report
from evals.commits import commit_of_checkout
from evals.install.lab import conda_program
from evals.places import ROOT
from evals.result import current_result
from interlock.agent.llm.access import PROVIDERS
from tests.fakes.model_providers import AWS_KEY_ID, KEY, standing_in
from tests.fakes.small_cluster import SmallCluster
from tests.support.model_settings import LIST, MODELS, build_agent_section, list_then_answer

_ROUTES = ("readme", "wheel", "git")
_TESTS_OF_PRIVATE_NAMES = (
    "tests/agent/llm/test_provider_limits.py::test_a_ping_is_noticed_although_the_library_drops_it",
    "tests/index/documents/test_sharepoint.py",
)
"""The product uses private names of libraries there, so a new version could break it silently."""
_TEST_TOOLS = ("pytest", "pytest-socket", "pytest-xdist", "hypothesis", "websocket-client")
_MAX_SECONDS = 900


@dataclass(frozen=True)
class _Laptop:
    """A home folder in which uv installs its tools."""

    home: Path
    clone: Path

    @property
    def python(self) -> str:
        return str(self.home / "tools/interlock/bin/python")

    @property
    def program(self) -> str:
        return str(self.home / "bin/interlock")

    @property
    def environment(self) -> dict[str, str]:
        return {
            "PATH": "/usr/bin",
            "HOME": str(self.home),
            "ORT_DISABLE_TELEMETRY": "1",
            "HF_HUB_OFFLINE": "1",
            "MODEL_KEY": KEY,
            "AWS_ACCESS_KEY_ID": AWS_KEY_ID,
            "AWS_SECRET_ACCESS_KEY": "stand-in-aws-secret",
            "AWS_EC2_METADATA_DISABLED": "true",
        }

    def run_uv(self, *arguments: str) -> str:
        folders = {"UV_TOOL_DIR": str(self.home / "tools"), "UV_TOOL_BIN_DIR": str(self.home / "bin")}
        return _run_program([str(conda_program("uv", "uv")), *arguments], self.clone, os.environ | folders)


@click.command(help=__doc__, context_settings={"show_default": True})
@click.option("--commit", default="HEAD", help="The commit to install.")
@click.option("--route", "routes", multiple=True, default=_ROUTES, type=click.Choice(_ROUTES))
def main(commit: str, routes: Sequence[str]) -> int:
    if missing_providers := set(PROVIDERS) - {name.partition(":")[0] for name, _, _ in MODELS.values()}:
        raise click.ClickException(f"add {min(missing_providers)} to tests/support/model_settings.py")
    figures = []
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o755)  # as root, the sandbox runs as another user
        clone = Path(folder, "interlock")
        _run_program(["git", "clone", "--quiet", str(ROOT), str(clone)], ROOT)
        _run_program(["git", "checkout", "--quiet", "-B", "installed", commit], clone)
        current_result().commit = commit_of_checkout(clone)
        current_result().model = "scripted"
        for route in routes:
            click.echo(f"installing by the route {route}")
            for figure in _try_route(route, _Laptop(Path(folder, route), clone)):
                report([figure])
                figures.append(figure)
    return int(not all(figure.holds for figure in figures))


def _try_route(route: str, laptop: _Laptop) -> Iterator[Figure]:
    _install_with_all_extras(route, laptop)
    target = "= 0" if route == "readme" else ""
    yield build_figure(f"{route}: untested versions", _count_untested_versions(laptop), "packages", target)
    cluster = SmallCluster()
    cluster.workload("cart-api", "shop")
    cluster.write(laptop.home / "cluster")
    answer_count = sum(_answers_with_tool_call(laptop, provider) for provider in MODELS)
    yield build_figure(f"{route}: answers with a tool call", answer_count, "model APIs", f"= {len(MODELS)}")
    yield build_figure(f"{route}: right results over MCP", anyio.run(_count_mcp_results, laptop), "", "= 2")
    if route == "git":
        yield build_figure(f"{route}: pings and SharePoint's limits hold", _passes_tests(laptop), "", "= 1")


def _install_with_all_extras(route: str, laptop: _Laptop) -> None:
    project = tomllib.loads((laptop.clone / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    extras = f"[{','.join(project['optional-dependencies'])}]"
    source = f"git+{laptop.clone.as_uri()}"
    if route == "readme":
        readme = (laptop.clone / "README.md").read_text(encoding="utf-8")
        [command] = re.findall(r"^\$ uv (tool install .*)", readme, re.MULTILINE)
        command = command.replace("[anthropic,slack]", extras)
        command = re.sub(r"git\+https://[^']+", source, command)
        laptop.run_uv(*shlex.split(command))
        return
    if route == "wheel":
        laptop.run_uv("build", "--wheel", "--out-dir", str(laptop.home))
        source = next(laptop.home.glob("*.whl")).as_uri()
    laptop.run_uv("tool", "install", "--python", project["requires-python"], f"interlock{extras} @ {source}")


def _count_untested_versions(laptop: _Laptop) -> int:
    pin_pattern = re.compile(r"^(\S+)==(\S+)", re.MULTILINE)
    tested_pins = set(pin_pattern.findall((ROOT / "constraints.txt").read_text(encoding="utf-8")))
    installed_pins = set(pin_pattern.findall(laptop.run_uv("pip", "freeze", "--python", laptop.python)))
    return len(installed_pins - tested_pins)


def _answers_with_tool_call(laptop: _Laptop, provider: str) -> bool:
    settings_path = laptop.home / "model.yaml"
    command = [laptop.program, "ask", "which deployments are there?", "--replay", "cluster", "--json"]
    with standing_in(list_then_answer) as server:
        settings = {"agent": build_agent_section(provider, server.url)}
        settings_path.write_text(json.dumps(settings), encoding="utf-8")
        try:
            output = _run_program([*command, "--config", str(settings_path)], laptop.home, laptop.environment)
        except click.ClickException as error:
            click.echo(f"{provider}: {error.message}")
            return False
    answer = json.loads(output)
    if answer["mode"] != MODELS[provider][0] or server.refused:
        click.echo(f"{provider}: {answer['notices']} {server.refused}")
        return False
    return "cart-api" in answer["answer"] and any(request.results for request in server.requests)


async def _count_mcp_results(laptop: _Laptop) -> int:
    """One tool runs in the server's process, and one in a confined process."""
    server = StdioServerParameters(
        command=laptop.program,
        args=["mcp", "--toolset", "all", "--replay", "cluster"],
        env=laptop.environment,
        cwd=laptop.home,
    )
    calls = (LIST, ("sql_query", {"query": "SELECT name FROM pods"}))
    with anyio.fail_after(_MAX_SECONDS):
        async with stdio_client(server) as streams, ClientSession(*streams) as session:
            await session.initialize()
            results = [await session.call_tool(name, arguments) for name, arguments in calls]
    return sum("cart-api" in result.model_dump_json() for result in results)


def _passes_tests(laptop: _Laptop) -> bool:
    """The tests import the installed package, because the clone's root has no folder `interlock`."""
    laptop.run_uv("pip", "install", "--python", laptop.python, *_TEST_TOOLS)
    command = [laptop.python, "-m", "pytest", "-q", *_TESTS_OF_PRIVATE_NAMES]
    try:
        click.echo(_run_program(command, laptop.clone, laptop.environment | {"CI": "true"}))
    except click.ClickException as error:
        click.echo(error.message)
        return False
    return True


def _run_program(command: Sequence[str], folder: Path, environment: Mapping[str, str] | None = None) -> str:
    process = subprocess.run(
        command,
        cwd=folder,
        env=environment,
        input="",
        capture_output=True,
        text=True,
        check=False,
        timeout=_MAX_SECONDS,
    )
    if process.returncode:
        raise click.ClickException(
            f"{shlex.join(command)} failed: {(process.stdout + process.stderr)[-3000:]}"
        )
    return process.stdout
