"""The proof `lab-deployers`: what real Argo CD and real Helm leave behind when they fail, prune, upgrade or are bypassed."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

import click
import yaml

from evals.lab.cluster import Cluster
from evals.lab.gitops import Files, GitOps, open_gitops
from evals.lab.merges.recording import record
from evals.lab.merges.score import FOLDER, asker, node
from evals.lab.programs import run, this_interlock, uninterrupted
from evals.lab.scenarios import Condition, LabError, load_app
from evals.product import brief
from evals.runner import Scored, scored

CANARY = "Zq9Canary7Kx4471"
_SERVER = "echo 'events {} http { access_log off; server { listen 8080; return 200; } }' > /tmp/c; exec nginx -e stderr -c /tmp/c -g 'daemon off;'"
_STUCK = Condition(kubectl="get pods", shows="CreateContainerConfigError|ErrImage|ImagePullBackOff")
_HELM = "deployers-helm"


@dataclass(frozen=True)
class Case:
    """A question, or `changes` and a workload; the output matches all of `says` and none of `never`."""

    name: str
    asked: str
    says: Sequence[str]
    never: Sequence[str] = ()


CASES = (
    Case(
        "refused",
        "why is web in deployers-refused broken?",
        ("Argo CD could not apply ConfigMap flags", r"pull request 1\b"),
    ),
    Case(
        "pruned",
        "why is web in deployers-pruned broken?",
        ("ConfigMap settings was removed from Git", r"pull request 2\b"),
    ),
    Case(
        "gone",
        "is web in deployers-gone healthy?",
        ("path does not exist",),
        ("No check finds a fault",),
    ),
    Case("gone", "changes web", ("Argo CD could not deploy .*path does not exist",)),
    Case("hand", "why is web in deployers-hand broken?", ("1.99",), ("pull request", "Argo CD")),
    Case(
        "helm",
        "why is web in deployers-helm broken?",
        ("1.99", "Helm's deployment of site at revision 3"),
        (CANARY,),
    ),
    Case(
        "helm",
        "changes web",
        (r"1\.99.*\n  Helm could not deploy revision 3", r"48Mi.*\n  Helm deployed revision 2"),
        (CANARY,),
    ),
)


@click.command()
@click.option(
    "--cache", type=FOLDER, help="Keep programs and images in this folder; a node that runs there is used."
)
@click.option(
    "--record",
    "folder",
    type=FOLDER,
    help="Also record the cluster and Gitea's answers into this new folder.",
)
@scored({"": 1})
def main(cache: Path | None, folder: Path | None) -> Iterator[Scored]:
    """Break small applications through Argo CD and Helm, and ask about them."""
    try:
        with node(load_app("shop"), cache) as cluster, open_gitops(cluster, "deployers") as gitops:
            cluster.kubectl("create", "namespace", _HELM)
            try:
                _break_with_argo(gitops)
                _break_with_helm(cluster)
                scores = list(_ask(gitops))
                if folder:
                    record(gitops, folder, [_HELM])
            finally:
                with uninterrupted():
                    cluster.kubectl("delete", "namespace", _HELM)
    except LabError as error:
        raise click.ClickException(str(error)) from None
    yield from scores


def grade(case: Case, said: str) -> Scored:
    """Return whether an output says what it should."""
    faults = [f"lacks {each}" for each in case.says if not re.search(each, said)]
    faults += [f"says {each}" for each in (*case.never, "unverified") if re.search(each, said)]
    return Scored(
        case.name, case.asked, "wrong" if faults else "right", "; ".join(faults) or "as expected", said
    )


def _ask(gitops: GitOps) -> Iterator[Scored]:
    interlock = asker(gitops, this_interlock())
    for case in CASES:
        if case.asked.startswith("changes "):
            yield grade(
                case,
                "\n".join(
                    interlock(*case.asked.split(), "-n", f"deployers-{case.name}").get_string_list("lines")
                ),
            )
        else:
            yield grade(case, brief(interlock("ask", case.asked).raw))


def _break_with_argo(gitops: GitOps) -> None:
    names = [f"deployers-{each}" for each in ("refused", "pruned", "gone", "hand")]
    files = {"web.yaml": _web("settings"), "settings.yaml": _config("settings", "MODE")}
    gitops.commit({f"{name}/{path}": text for name in names for path, text in files.items()}, "Add the sites")
    for name in names:
        gitops.add_application(name, name, name)
    gitops.sync()
    for name in names:
        gitops.cluster.kubectl("-n", name, "rollout", "status", "--timeout=600s", "deployment/web")
    refused, pruned, gone, hand = names
    pulls: tuple[Files, ...] = (
        {
            f"{refused}/web.yaml": _web("settings", "flags"),
            f"{refused}/flags.yaml": _config("flags", "new checkout"),
        },
        {f"{pruned}/settings.yaml": None},
        {f"{gone}/{path}": None for path in files},
        {f"{hand}/web.yaml": _web("settings", memory="48Mi")},
    )
    with gitops.paused():
        for number, changed in enumerate(pulls):
            gitops.commit(changed, "Tidy up", branch=f"change-{number}")
            gitops.merge(gitops.open_pull_request(f"change-{number}", "Tidy up"))
    gitops.sync()
    time.sleep(20)  # a change by hand is told from a sync by its time
    gitops.cluster.kubectl("-n", pruned, "delete", "pods", "-l", "app=web")
    gitops.cluster.kubectl(
        "-n", hand, "set", "image", "deployment/web", "nginx=registry.example.com/library/nginx:1.99"
    )
    for name in (refused, pruned, hand):
        gitops.cluster.wait_for(name, _STUCK)


def _break_with_helm(cluster: Cluster) -> None:
    chart = cluster.scratch / "site"
    (chart / "templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text("apiVersion: v2\nname: site\nversion: 1.0.0\n")
    (chart / "values.yaml").write_text(json.dumps({"tag": "1.22", "memory": "64Mi", "password": CANARY}))
    (chart / "templates/web.yaml").write_text(_web(tag="{{ .Values.tag }}", memory="{{ .Values.memory }}"))
    program = cluster.kubeconfig.parents[1] / "gitops/bin/helm"
    upgrade = [str(program), "upgrade", "--install", "site", str(chart), "-n", _HELM, "--wait"]
    run(upgrade, environment=cluster.environment())
    time.sleep(10)
    run([*upgrade, "--set=memory=48Mi"], environment=cluster.environment())
    time.sleep(10)
    try:
        run([*upgrade, "--set=memory=48Mi,tag=1.99", "--timeout=20s"], environment=cluster.environment())
    except LabError:  # the upgrade is meant to fail
        cluster.wait_for(_HELM, _STUCK, 120)


def _web(*maps: str, tag: str = "1.22", memory: str = "64Mi") -> str:
    container = {
        "name": "nginx", "image": f"registry.example.com/library/nginx:{tag}", "command": ["sh", "-ec", _SERVER],
        "envFrom": [{"configMapRef": {"name": each}} for each in maps],
        "resources": {"requests": {"memory": "16Mi"}, "limits": {"memory": memory}},
    }  # fmt: skip
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}}
    spec = {"selector": {"matchLabels": {"app": "web"}}, "template": template}
    return yaml.safe_dump(
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec}
    )


def _config(name: str, key: str) -> str:
    return yaml.safe_dump(
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {key: "on"}}
    )
