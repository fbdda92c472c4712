"""Runs the command lines of a manual on fixtures. With a release's own Python, it records their exit codes.

See README.md. This module imports only what the latest release has too.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import sys
import tempfile
from contextlib import chdir, contextmanager, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from string import Template
from unittest import mock

import click
import yaml

from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.surfaces.cli.main import cli, run_cli
from tests.fakes.http_service import Reply, served
from tests.repository.manual.pages import Page, read_pages
from tests.support.git_files import commit_files, run_git

RELEASES_FOLDER = Path(__file__).parent / "releases"
RESULT_CODES = (0, 5, 6)
"""Any other code says that the fixtures lack something, such as a source or an id."""
_PARSE_ONLY_PATTERN = re.compile(
    r"^(serve|approvals|planner|chat|init|providers|slack(?! manifest)|mcp(?! install)|-)"
    r"|replay serve|fetch-model|config add|watch until|--follow|--model|--investigate|://|[ ='][/~]"
)
"""These lines serve, wait, ask a person, or name a host or a path outside the fixtures."""
_CI_VARIABLES = {"BASE": "origin/main", "GITHUB_BASE_REF": "main", "CHANGE_TARGET": "main"}
_DATABASE = 'resource "aws_db_instance" "database" {\n  publicly_accessible = false\n}\n'
_DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec: {containers: [{name: api, image: "api:1"}]}
"""


def find_parse_error(line):
    """Return why a line does not parse. Prose may leave arguments out, and the named files need not exist."""
    command = cli
    arguments = shlex.split(line)
    while isinstance(command, click.Group) and arguments and not arguments[0].startswith("-"):
        command = command.get_command(click.Context(command), arguments.pop(0))
        if command is None:
            return "no such command"
    try:
        with suppress(click.MissingParameter, click.exceptions.Exit, click.exceptions.NoArgsIsHelpError):
            command.make_context(command.name, arguments).close()
    except click.BadParameter as error:
        return None if isinstance(error.param.type, click.Path | click.File) else error.format_message()
    except click.UsageError as error:
        return error.format_message()
    return None


def _create_origin(folder):
    """Create a repository whose branch `change` makes a database public. `main` accepts the plan's findings."""
    expiry = datetime.now(UTC).date() + timedelta(days=30)
    acceptances = [
        {"rule": rule, "address": "*", "reason": "planned", "owner": "ops", "expires": expiry}
        for rule in ("data-lost", "public")
    ]
    files = {
        ".interlock-accept.yaml": json.dumps(acceptances, default=str),
        ".gitignore": "*.json\n*.log\n",
        "main.tf": _DATABASE,
        "infra/prod/main.tf": _DATABASE,
        "infra/staging/main.tf": _DATABASE,
        "deploy/api.yaml": _DEPLOYMENT,
        "deploy/prod/api.yaml": _DEPLOYMENT,
        "runbooks/failover.md": "# Database failover\n\nPromote the replica.\n",
    }
    shutil.copytree(RELEASES_FOLDER / "9d8add9e/policy", folder / "policies")
    commit_files(folder, files)
    run_git(folder, "switch", "-qc", "change")
    commit_files(folder, {"infra/prod/main.tf": _DATABASE.replace("false", "true")}, "Open it (#412)")
    run_git(folder, "switch", "-q", "main")


def _write_inputs(clone):
    deletion = {"actions": ["delete"], "before": {"identifier": "old"}, "after": None}
    resource = {"address": "aws_db_instance.old", "mode": "managed", "type": "aws_db_instance", "name": "old"}
    plan = {
        "format_version": "1.2",
        "planned_values": {},
        "resource_changes": [resource | {"change": deletion}],
    }
    (clone / "plan.json").write_text(json.dumps(plan))
    (clone / "alert.json").write_text(json.dumps({"labels": {"alertname": "KubePodCrashLooping"}}))
    (clone / "checkout.log").write_text(f"{datetime.now(UTC).isoformat()} ERROR timeout\n")


def _record_cluster(folder):
    workloads = {"api": "shop", "web": "shop", "checkout": "shop", "payments-api": "payments"}
    deployments = [
        yaml.safe_load(re.sub(r"\bapi\b", name, _DEPLOYMENT).replace("shop", namespace))
        for name, namespace in workloads.items()
    ]
    for deployment in deployments:
        deployment["metadata"]["creationTimestamp"] = "2026-03-01T12:00:00Z"
    (folder / "cluster.json").write_text(
        json.dumps({"apiVersion": "v1", "kind": "List", "items": deployments})
    )
    return Replay.load(folder / "cluster.json")


def _answer_as_empty_prometheus(request):
    results = {
        "query": {"resultType": "vector", "result": []},
        "query_range": {"resultType": "matrix", "result": []},
        "targets": {"activeTargets": []},
        "alerts": {"alerts": []},
        "rules": {"groups": []},
        "metadata": {},
    }
    return Reply.of({"status": "success", "data": results.get(request.path.removeprefix("/api/v1/"), [])})


@contextmanager
def open_recipe_runner(folder):
    """Yield a function that runs a line in a new clone of the given kind, and returns its exit code."""
    origin = folder / "origin"
    _create_origin(origin)

    def run_line(line, clone_kind):
        home = Path(tempfile.mkdtemp(dir=folder))
        clone = home / "infra"
        depth_options = ["--depth=1"] if clone_kind == "shallow" else []
        run_git(home, "clone", "-q", "--branch=change", *depth_options, origin.as_uri(), "infra")
        if clone_kind != "shallow":
            run_git(clone, "branch", "-q", "main", "origin/main")
        if clone_kind == "uncommitted-settings":
            (clone / "interlock.yaml").write_text(json.dumps(settings))
        _write_inputs(clone)
        (home / ".config/interlock").mkdir(parents=True)
        (home / ".config/interlock/interlock.yaml").write_text(json.dumps(settings))
        environment = {"HOME": str(home), "PATH": os.environ["PATH"], "LOGNAME": "ana", **_CI_VARIABLES}
        with (
            chdir(clone),
            mock.patch.dict(os.environ, environment, clear=True, ORT_DISABLE_TELEMETRY="1"),
            Path("plan.json" if line == "review" else os.devnull).open() as piped_input,
            mock.patch("sys.stdin", piped_input),
        ):
            if line.startswith(("audit", "store")):
                run_cli(["store", "migrate"])  # These commands refuse a database that does not exist.
            return run_cli(shlex.split(Template(line).safe_substitute(_CI_VARIABLES)))

    with (
        create_replay_server(_record_cluster(folder)) as cluster,
        served(_answer_as_empty_prometheus) as metrics_url,
    ):
        settings = {
            "clusters": {"named": {"prod": {"url": cluster.url}}},
            "approvals": {"enabled": True, "solo": True},
            "metrics": {"sources": {"prometheus": {"url": metrics_url}}},
            "knowledge": {"folders": ["."]},
            "logs": {"sources": {"nginx": {"kind": "files", "paths": ["checkout.log"]}}},
        }
        yield run_line


def _list_documented_lines(checkout):
    lines = set()
    for page in read_pages(checkout):
        text = re.sub(r"(?m)^( *interlock .*?\S)  +\S.*", r"\1", page.text)  # an example's explanation
        text = re.sub(r"script: '(interlock .*?)'", r"\n\1\n", text)  # Jenkins
        text = text.replace("```groovy", "```sh")
        text = text.replace("```text", "```sh")
        lines.update(map(shlex.join, Page(page.name, text).list_commands("interlock")))
    return sorted(lines)


def record_recipes(commit, checkout, prefix=""):
    """Record all lines, or with `prefix` renew only those that start with it."""
    path = RELEASES_FOLDER / commit / "recipes.yaml"
    recipes = {}
    with tempfile.TemporaryDirectory() as folder, open_recipe_runner(Path(folder)) as run_line:
        for line in _list_documented_lines(checkout):
            if not line.startswith(prefix):
                continue
            if error := find_parse_error(line):
                sys.stderr.write(f"left out, because the release refuses it: {line}: {error}\n")
                continue
            recipes[line] = {}
            if _PARSE_ONLY_PATTERN.search(line):
                continue
            is_review = line.startswith("review")
            for clone_kind in ("full", "shallow", "uncommitted-settings") if is_review else ("full",):
                sys.stderr.write(f"running in a {clone_kind} clone: {line}\n")
                exit_code = run_line(line, clone_kind)
                if clone_kind == "full" and exit_code not in RESULT_CODES:
                    break
                recipes[line][clone_kind] = exit_code
    earlier_recipes = yaml.safe_load(path.read_text()) if prefix else {}
    path.write_text(yaml.safe_dump(earlier_recipes | recipes, default_flow_style=None, width=1000))


if __name__ == "__main__":
    record_recipes(sys.argv[1], Path(sys.argv[2]), *sys.argv[3:])
