"""The proof `lab-changes`: through the real gate, a change that gets the pod killed is not verified, and a rollback is."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import click

from evals.lab.cluster import Cluster, ClusterOptions, open_cluster
from evals.lab.deploy import deployed
from evals.lab.options import on_cluster
from evals.lab.programs import run, this_interlock
from evals.lab.scenarios import Condition, load_app
from evals.runner import Scored, scored
from interlock.core.formats.json_view import JsonView

NAMESPACE = "orders"
"""Its worker loads 60 MB after it has started, and has no readiness probe."""
_NEEDS_DECISION, _FAILED = 5, 1


@click.command()
@scored({"": 1})
@on_cluster
def main(where: ClusterOptions) -> Iterator[Scored]:
    """Cut a worker's memory to 64Mi and roll it back, with `interlock request` and `interlock approve`."""
    app = load_app("shop")
    with open_cluster(app, where) as cluster, deployed(cluster, app, app.select([NAMESPACE])):
        # As in a real service, the memory is taken some seconds after the pod has become Ready.
        cluster.kubectl("-n", NAMESPACE, "set", "env", "deployment/worker", "WARM_UP_SECONDS=8")
        cluster.kubectl("-n", NAMESPACE, "rollout", "status", "deployment/worker", "--timeout=300s")
        cut = _change(cluster, "set-resources", "container=worker", 'limits={"memory": "64Mi"}')
        cluster.wait_for(NAMESPACE, Condition(kubectl="get pods -l app=worker -o yaml", shows="OOMKilled"))
        rollback = _change(cluster, "rollout-undo", "revision=2")
        cluster.wait_for(NAMESPACE, Condition(kubectl="logs deployment/worker", shows="processed"))
    not_working = (
        (cut.get_text("state"), cut.get_text("note")) == ("FAILED", "made and not working")
        and not cut.get_bool("outcome", "verified")
        and cut.get_text("outcome", "inverse", "args", "limits", "memory") == "192Mi"
    )
    helped = rollback.get_text("state") == "SUCCEEDED" and bool(rollback.get_bool("outcome", "verified"))
    yield _score("64Mi", "is made and not working, and offers its undo", cut, holds=not_working)
    yield _score("rollback", "is verified", rollback, holds=helped)


def _score(name: str, expected: str, change: JsonView, *, holds: bool) -> Scored:
    outcome = (
        f"{change.get_text('state')}, {change.get_text('note')}: {change.get_text('outcome', 'evidence')}"
    )
    return Scored(name, expected, "right" if holds else "wrong", why=outcome)


def _change(cluster: Cluster, action: str, *arguments: str) -> JsonView:
    """Request and approve a change of the worker, and return it as it ended."""
    pairs = (f"namespace={NAMESPACE}", "kind=Deployment", "name=worker", *arguments)
    proposal = _interlock(cluster, "request", action, *(f"--arg={pair}" for pair in pairs))
    return _interlock(cluster, "approve", proposal.get_text("id"), f"--digest={proposal.get_text('digest')}")


def _interlock(cluster: Cluster, *arguments: str) -> JsonView:
    options = ["--reason=lab", "--json", f"--config={_settings(cluster)}"]
    output = run(
        [this_interlock(), *arguments, *options],
        environment=cluster.environment(),
        cwd=cluster.scratch,
        accept=(0, _FAILED, _NEEDS_DECISION),
    )
    return JsonView(json.loads(output))


def _settings(cluster: Cluster) -> Path:
    """Write the settings of one person on a toy cluster; the times are the product's defaults."""
    credential = {
        "kubeconfig": str(cluster.kubeconfig),
        "context": cluster.kubectl("config", "current-context").strip(),
    }
    settings = {
        "clusters": {"default": "lab", "named": {"lab": credential}},
        "approvals": {
            "enabled": True,
            "solo": True,
            "clusters": {"lab": {"write": credential, "rights": "policy"}},
        },
    }
    path = cluster.scratch / "changes.yaml"
    path.write_text(json.dumps(settings), encoding="utf-8")
    return path
