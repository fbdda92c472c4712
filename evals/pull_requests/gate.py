"""The gate with pull requests: its state machine, kill -9 before a real Gitea, and a walk of the forges' APIs.

INSTALLED holds the conda environment `gitea`. GITHUB_API is api.github.com.json of the npm package @octokit/openapi.
The machine and the trials lie with the tests, so this needs a checkout.
"""

from __future__ import annotations

import itertools
import json
import random
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import closing, contextmanager
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING

import click

from evals.bench.report import Figure, report
from evals.platforms import servers
from evals.pull_requests.api_walk import Json, walked
from interlock.approvals.pull_requests.forge_writes import ForgeKind
from interlock.core.store import open_default_sqlite_store

if TYPE_CHECKING:
    import httpx  # noqa: TID251 - the type of the server's client

PARTS = ("walk", "way", "deaths", "drafts", "machine")
_ROOT = "/repos/release/gitops"


@click.command(help=__doc__)
@click.argument("installed", type=click.Path(exists=True, file_okay=False, path_type=Path))
@click.argument("github_api", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--steps", default=2000, show_default=True, help="Of the state machine.")
@click.option("--seed", default=1, show_default=True)
@click.option("--only", multiple=True, type=click.Choice(PARTS), help="This part alone.")
def main(installed: Path, github_api: Path, steps: int, seed: int, only: tuple[str, ...]) -> None:
    """Prove, and report."""
    parts, figures = only or PARTS, []
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        with servers.gitea(installed, folder) as owner:
            wanted = {"name": "interlock", "scopes": ["write:repository"]}
            token = owner.post("/users/release/tokens", json=wanted).raise_for_status().json()["sha1"]
            if "deaths" in parts:
                figures += _deaths(owner, token, random.Random(seed))
            if "drafts" in parts:
                figures += _kill_draft_executors(owner, token, random.Random(seed))
            if "way" in parts:
                figures.append(_whole_way(owner, token, folder))
            if "walk" in parts:
                figures.append(_walk("gitea", owner.get(f"{_address(owner)}/swagger.v1.json").json()))
                figures.append(_walk("github", json.loads(github_api.read_bytes())))
        if "machine" in parts:
            figures += _machine(folder / "runs", steps, seed)
    report(figures)
    sys.exit(0 if all(figure.holds for figure in figures) else 1)


def _address(owner: httpx.Client) -> str:
    return str(owner.base_url).partition("/api/")[0]


def _walk(kind: ForgeKind, description: Json) -> Figure:
    walk = walked(kind, description)
    for fault in walk.faults:
        click.echo(f"FAULT {kind}: {fault}")
    peer = f"{kind}: {walk.operations} operations write, {walk.deciding} of them merge, approve or review; reached: {', '.join(sorted(walk.reached))}"
    return Figure(
        f"{kind} ways to merge",
        len(walk.faults),
        "operations",
        "0",
        peer,
        not walk.faults and walk.deciding > 0,
    )


def _whole_way(owner: httpx.Client, token: str, folder: Path) -> Figure:
    """Open, close, open, merge, reverse and add a page, against a base whose name has a slash."""
    git = import_module("tests.support.gate.git_world")
    base, text = "env/prod", git.MANIFEST.replace("\n", "\r\n")
    servers.commit(owner, git.FILE, text, base)
    place = {"runbook": {"repository": "release/gitops", "folder": "runbooks"}}
    forge = {
        "kind": "gitea",
        "url": _address(owner),
        "repositories": ["release/gitops"],
        "token_variable": "TOKEN",
        "documents": place,
    }
    (folder / "state").mkdir()
    with (
        closing(open_default_sqlite_store(folder / "state")) as store,
        closing(git.GitWorld(store, folder / "state", forge, {"TOKEN": token})) as world,
    ):
        world.deliver(git.SOURCE | {"targetRevision": base})
        client, ana = world.change_client, world.who("ana")

        def content(change: object, path: str = git.FILE) -> str:
            return owner.get(f"{_ROOT}/raw/{path}", params={"ref": change.outcome.pull_request.branch}).text  # type: ignore[attr-defined]

        first = world.carry_out(world.ask(cause="web is killed for its memory"))
        raised = content(first)
        results = {
            "one line": raised == text.replace("128Mi  #", "256Mi  #"),
            "not twice": "open already" in world.ask().note,
        }
        results["closed"] = (
            world.carry_out(client.request_undo(ana, first.id, reason="not now")).outcome.pull_request.state
            == "closed"
        )
        second = world.carry_out(world.ask())
        merge = {"Do": "squash", "delete_branch_after_merge": True}
        while (
            answer := owner.post(f"{_ROOT}/pulls/{second.outcome.pull_request.number}/merge", json=merge)
        ).status_code == 405:
            time.sleep(0.5)  # it still checks for conflicts
        answer.raise_for_status()
        world.sync(raised)
        results["reversed"] = (
            content(world.carry_out(client.request_undo(ana, second.id, reason="it did not help"))) == text
        )
        page = {"cluster": "prod", "kind": "runbook", "name": "memory", "text": "# Memory\n"}
        added = world.carry_out(client.request_change(ana, "pull-request-page", page, reason="a draft"))
        results["page"] = content(added, "runbooks/memory.md") == "# Memory\n"
    click.echo(results)
    return Figure(
        "right on a real Gitea",
        sum(results.values()),
        "steps",
        str(len(results)),
        ", ".join(results),
        all(results.values()),
    )


@contextmanager
def _cluster() -> Iterator[object]:
    yield from import_module("tests.support.cluster.plugin").own_cluster()


def _deaths(owner: httpx.Client, token: str, rng: random.Random) -> list[Figure]:
    lane = import_module("tests.system.crash.approvals.pull_requests")
    with _cluster() as cluster, lane.forge_bench(cluster, owner, token) as bench:
        trials = [bench.killed(spot, rng) for spot in lane.SPOTS]
        trials += [bench.killed(spot, rng, again=True) for spot in rng.sample(lane.SPOTS, 8)]
        trials += [bench.killed(spot, rng, halt=True) for spot in rng.sample(lane.SPOTS, 8)]
        trials += [bench.killed_and_base_moved(spot) for spot in lane.MOVED]
    faults = [f"{each.spot}: {fault}" for each in trials for fault in each.faults]
    for fault in faults:
        click.echo(f"FAULT {fault}")
    ends = ", ".join(
        f"{count} {state}" for state, count in sorted(Counter(each.state for each in trials).items())
    )
    peer = f"{len(trials)} changes: {len(lane.SPOTS)} spots, 8 killed again, 8 then halted, {len(lane.MOVED)} with a moved base; {ends}"
    deaths = sum(each.died for each in trials)
    return [
        Figure("killed executors", deaths, "deaths", f">={len(lane.SPOTS)}", peer, deaths >= len(lane.SPOTS)),
        Figure("faults after a kill", len(faults), "changes", "0", peer, not faults),
    ]


def _kill_draft_executors(owner: httpx.Client, token: str, rng: random.Random) -> list[Figure]:
    """Kill the executor of a draft that changes, adds and deletes a file, once at each spot."""
    lane = import_module("tests.system.crash.approvals.pull_requests")
    with _cluster() as cluster, lane.forge_bench(cluster, owner, token) as bench:
        bench.uses_drafts = True
        trials = [bench.killed(spot, rng) for spot in lane.SPOTS]
    faults = [f"{trial.spot}: {fault}" for trial in trials for fault in trial.faults]
    for fault in faults:
        click.echo(f"FAULT {fault}")
    state_counts = Counter(sorted(trial.state for trial in trials))
    peer = ", ".join(f"{count} {state}" for state, count in state_counts.items())
    death_count = sum(trial.died for trial in trials)
    return [
        Figure(
            "killed executors of drafts",
            death_count,
            "deaths",
            str(len(trials)),
            peer,
            death_count == len(trials),
        ),
        Figure("faults of drafts after a kill", len(faults), "changes", "0", peer, not faults),
    ]


def _machine(home: Path, steps: int, seed: int) -> list[Figure]:
    machine, opener = (
        import_module("tests.support.gate.machine_pull_requests"),
        import_module("tests.support.gate.machine_stores").on_sqlite(home),
    )

    def violation(tally: Counter[str]) -> str:
        for number in itertools.count(seed):
            if tally["steps"] >= steps:
                break
            try:
                machine.run(opener, tally, number=number)
            except AssertionError as error:
                return str(error).partition("\n")[0] or "an assertion failed"
        return ""

    tally: Counter[str] = Counter()
    broken, caught = violation(tally), 0
    click.echo(broken or "nothing was violated")
    for name, fault in machine.FAULTS.items():
        with fault():
            seen = violation(Counter())
        caught += bool(seen)
        click.echo(f"{name}: {seen or 'NOT FOUND'}")
    peer = ", ".join(f"{count} {name}" for name, count in tally.most_common())
    return [
        Figure("machine violations", bool(broken), f"in {tally['steps']} steps", "0", peer, not broken),
        Figure(
            "seeded faults found",
            caught,
            "faults",
            str(len(machine.FAULTS)),
            peer,
            caught == len(machine.FAULTS),
        ),
    ]
