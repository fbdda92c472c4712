"""The proof `install`: the demo, the chart without values, what the image weighs, and the admission policy for previews."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import click

from evals.bench.report import Figure, report
from evals.install import browser, page
from evals.install.lab import (
    BROKEN,
    NAMESPACE,
    Lab,
    at_most,
    cache_option,
    fact,
    free_port,
    measured,
    open_lab,
    until,
)
from evals.lab.scenarios import LabError

_RESTRICTED = "pod-security.kubernetes.io/enforce=restricted"
_PACKAGES = "/opt/interlock/lib/python3.14/site-packages"
_PREVIEW = "system:serviceaccount:interlock:interlock-preview"


@click.command()
@cache_option
def main(cache: Path | None) -> int:
    """Run the page's demo and its three commands for one pod. Needs root, buildah, debootstrap and Chromium."""
    with open_lab(cache) as lab:
        figures = [*demo(lab), *one_pod(lab), *sizes(lab), *restore(lab), *preview_policy(lab)]
    report(figures)
    return int(not all(figure.holds for figure in figures))


def demo(lab: Lab) -> Iterator[Figure]:
    """Run the arguments of the `docker run` line in a pod with a read-only root, and ask in Chromium."""
    words = shlex.split(page.block("The demo"))
    image, *arguments = words[words.index("serve") - 1 :]
    container = {
        "name": "demo",
        "image": image,
        "args": arguments,
        "securityContext": {"readOnlyRootFilesystem": True},
        "volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}],
    }
    spec = {
        "containers": [container],
        "volumes": [{"name": "tmp", "emptyDir": {}}],
        "automountServiceAccountToken": False,
    }
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "demo"}, "spec": spec}
    lab.kubectl("-n", "default", "create", "-f", "-", stdin=json.dumps(pod))
    until("the demo", lambda: "listening" in lab.kubectl("-n", "default", "logs", "demo"))
    token = max(re.findall(r"[\w-]+", lab.kubectl("-n", "default", "logs", "demo")), key=len)
    brief = _ask(lab, "kubectl -n default port-forward demo 8080:8080", token, "why does checkout-api fail?")
    lab.kubectl("-n", "default", "delete", "pod/demo")
    yield fact("the demo answers", "feature-store" in brief and "128Mi" in brief, f"demo: {brief}")


def one_pod(lab: Lab) -> Iterator[Figure]:
    """Run the commands under 'One pod', and ask about the broken application in Chromium."""
    commands = page.commands("One pod")
    yield at_most("commands", len(commands), 3, "commands")
    lab.shell(commands[0])
    yield measured(
        "idle memory", lab.measure_memory("interlock-chat-0"), "MiB", "memory is the container's working set"
    )
    yield fact("one pod answers rightly", lab.is_right(brief := _ask_the_pod(lab)), f"one pod: {brief}")
    yield measured("memory after a question", lab.measure_memory("interlock-chat-0"), "MiB")
    account = f"--as=system:serviceaccount:{NAMESPACE}:interlock-chat"
    writes = lab.shell(
        f"kubectl auth can-i --list {account} | grep -v selfsubject | grep -cE 'create|patch|update|delete|^secrets' || true"
    )
    yield at_most("rights to write or to Secrets", int(writes), 0, "rules")
    # The server warns of each running pod that the level would refuse.
    warnings = lab.shell(f"kubectl label namespace {NAMESPACE} {_RESTRICTED} 2>&1").count("Warning")
    yield at_most("warnings of `restricted`", warnings, 0, "warnings")


def sizes(lab: Lab) -> Iterator[Figure]:
    """Measure the image's files from inside the pod."""

    def megabytes(*paths: str) -> dict[str, float]:
        output = lab.kubectl(
            "exec", "interlock-chat-0", "--", "sh", "-c", f"du -sxb {' '.join(paths)} || true"
        )
        return {path: int(size) / 1e6 for size, path in (line.split("\t") for line in output.splitlines())}

    packages = megabytes(f"{_PACKAGES}/*")
    largest = sorted(packages, key=packages.__getitem__, reverse=True)[:6]
    parts = ", ".join(f"{Path(path).name} {packages[path]:.0f} MB" for path in largest)
    yield measured("image, unpacked", megabytes("/")["/"], "MB")
    yield measured("of it, Python packages", sum(packages.values()), "MB", f"largest packages: {parts}")
    yield measured("of it, the embedding model", sum(megabytes("/opt/interlock/models").values()), "MB")


def restore(lab: Lab) -> Iterator[Figure]:
    """Back up SQLite by the CronJob, delete the namespace and restore, by the page's commands for a pod without approvals."""

    def turns() -> str:
        count = "import sqlite3, glob; print(sqlite3.connect(*glob.glob('/state/*.db')).execute('select * from turn').fetchall())"
        return lab.kubectl("exec", "interlock-chat-0", "--", "python", "-c", count)

    before = turns()
    lab.shell(page.block("Back up").replace("approvals-0", "chat-0"))
    lab.shell(f"helm uninstall interlock -n {NAMESPACE}; kubectl delete namespace {NAMESPACE}")
    lab.shell(
        f"kubectl create namespace {NAMESPACE}; kubectl label namespace {NAMESPACE} {_RESTRICTED}; touch values.yaml"
    )
    lab.shell(page.block("Restore").replace("approvals-0", "chat-0"))
    verdict = lab.shell(page.commands("Check")[0]).strip()
    yield fact("SQLite is restored", BROKEN in before and turns() == before, f"audit verify: {verdict}")


def preview_policy(lab: Lab) -> Iterator[Figure]:
    """Send a real write with the preview account's own token, before and after the admission policy is applied."""
    lab.shell("kubectl apply -k deploy/kubernetes; kubectl apply -f deploy/kubernetes/optional/preview.yaml")
    cluster = lab.cluster.kubectl("config", "view", "-o", "jsonpath={.clusters[0].cluster}")
    server = " ".join(f"--{name}={value}" for name, value in json.loads(cluster).items())
    token = lab.kubectl("create", "token", _PREVIEW.rpartition(":")[2]).strip()

    def write(value: str, *flags: str) -> str:
        command = (
            f"kubectl --kubeconfig=/dev/null {server} --token={token} -n {BROKEN} annotate deployment/api"
        )
        return lab.shell(f"{command} --overwrite tried={value} {' '.join(flags)} 2>&1 || true").strip()

    def written() -> str:
        return lab.get("-n", BROKEN, "deployment/api").get_text("metadata", "annotations", "tried")

    write("before")
    if written() != "before":
        raise LabError(
            "the preview account cannot write even without the policy, so a refusal would prove nothing"
        )
    lab.shell("kubectl apply -f deploy/kubernetes/optional/preview-dry-runs-only.yaml")
    until("the policy", lambda: "only make dry runs" in write("meanwhile"), 60)
    before, refusal = written(), write("after")
    yield fact("a real write is refused", "only make dry runs" in refusal and written() == before, refusal)
    yield fact("a dry run passes", "annotated (server dry run)" in write("rehearsed", "--dry-run=server"))


def _ask_the_pod(lab: Lab) -> str:
    _, forward, token = page.commands("One pod")
    return _ask(lab, forward.removesuffix("&"), lab.shell(token), f"what is wrong in {BROKEN}?")


def _ask(lab: Lab, forward: str, token: str, question: str) -> str:
    """Ask through a port-forward, on a free local port in place of 8080."""
    port = free_port()
    log = lab.home / f"forward-{port}.log"
    with (
        lab.background(["bash", "-c", forward.replace("8080:", f"{port}:")], log),
        browser.chromium("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost") as chromium,
    ):
        until("the port-forward", lambda: "Forwarding" in log.read_text(encoding="utf-8"))
        tab = chromium.tab()
        browser.paste_token(tab, f"http://localhost:{port}", token)
        return browser.ask(tab, question)
