"""A memory limit is cut, and two people mend it from the alert's thread: through Git, directly, and once in vain."""

from __future__ import annotations

import secrets
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import click

from evals.bench.report import Figure, report
from evals.lab.cluster import Cluster, ClusterOptions, open_cluster
from evals.lab.cluster import report as progress
from evals.lab.fixes.picture import Panels
from evals.lab.fixes.team import Message, Team, shown, team
from evals.lab.gitops import GitOps, open_gitops, running_node
from evals.lab.programs import interruptible, uninterrupted
from evals.lab.scenarios import LabError, load_app

HERE = Path(__file__).parent
CASES = ("git", "direct", "in-vain")
PRICES, REST = ((HERE / name).read_text(encoding="utf-8") for name in ("prices.yaml", "rest.yaml"))
CUT = PRICES.replace("memory: 192Mi", "memory: 48Mi")
_VERDICTS = ("Fixed:", "This did not help:", "The symptom is back:", "Not known whether this helped:")


@dataclass(frozen=True)
class Shop:
    """The two workloads in a namespace of their own, deployed by Argo CD or by kubectl."""

    cluster: Cluster
    namespace: str
    gitops: GitOps | None

    def deploy(self, files: dict[str, str], title: str) -> None:
        """Bring files into the cluster; with Git, by a pull request that a person merges."""
        if self.gitops is None:
            self.cluster.kubectl(
                "-n", self.namespace, "apply", "-f", "-", stdin="\n---\n".join(files.values())
            )
            return
        branch = secrets.token_hex(3)
        self.gitops.commit({f"shop/{name}": text for name, text in files.items()}, title, branch=branch)
        self.gitops.merge(self.gitops.open_pull_request(branch, title))
        self.gitops.sync()

    def errors(self, seconds: int) -> int:
        """Count the checkout's errors of the last seconds, without Interlock."""
        log = self.cluster.kubectl("-n", self.namespace, "logs", "deployment/checkout", f"--since={seconds}s")
        return log.count("ERROR")


@click.command()
@click.argument("cases", nargs=-1, type=click.Choice(CASES))
@click.option(
    "--node", type=click.Path(path_type=Path), help="The folder of a node that runs, with the shop's images."
)
@click.option(
    "--cache", type=click.Path(path_type=Path), help="Without --node: keep programs and images here."
)
@click.option(
    "--picture", type=click.Path(dir_okay=False, path_type=Path), help="Draw the case `git` into this file."
)
@click.option(
    "--logs", type=click.Path(file_okay=False, path_type=Path), help="Keep the servers' logs and state here."
)
def main(
    cases: tuple[str, ...], node: Path | None, cache: Path | None, picture: Path | None, logs: Path | None
) -> None:
    """Prove it; 0 when it holds."""
    from tests.support.browser.chromium import running

    figures: list[Figure] = []
    try:
        with ExitStack() as stack:
            stack.enter_context(interruptible())
            scratch = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="lab-fixes-")))
            own = open_cluster(load_app("shop"), ClusterOptions(cache=cache))
            cluster = running_node(node, scratch) if node else stack.enter_context(own)
            (scratch / "browser").mkdir()
            browser = stack.enter_context(running(scratch / "browser"))
            for case in cases or CASES:
                panels = Panels(browser) if picture and case == "git" else None
                with (
                    _shop(cluster, case) as shop,
                    team(cluster, shop.namespace, shop.gitops, (logs or scratch) / case) as people,
                ):
                    figures += _run(case, shop, people, browser, panels)
                if panels and picture and all(each.holds for each in figures):
                    panels.save(picture)
    except LabError as error:
        raise click.ClickException(str(error)) from None
    report(figures)
    raise SystemExit(0 if all(each.holds for each in figures) else 1)


@contextmanager
def _shop(cluster: Cluster, case: str) -> Iterator[Shop]:
    name = {"git": "store", "direct": "store-direct", "in-vain": "store-in-vain"}[case]
    with ExitStack() as stack:
        gitops = None if case == "direct" else stack.enter_context(open_gitops(cluster, name))
        shop = Shop(cluster, name, gitops)
        if gitops:
            gitops.commit({"shop/prices.yaml": PRICES, "shop/rest.yaml": REST}, "Add the shop")
            gitops.add_application(name, "shop", name, self_heal=True)
            gitops.sync()
        else:
            cluster.kubectl("create", "namespace", name)
            stack.callback(_delete, cluster, name)
            shop.deploy({"prices.yaml": PRICES, "rest.yaml": REST}, "")
        for workload in ("prices", "checkout"):
            cluster.kubectl("-n", name, "rollout", "status", f"deployment/{workload}", "--timeout=300s")
        yield shop


def _delete(cluster: Cluster, namespace: str) -> None:
    with uninterrupted():
        cluster.kubectl("delete", "namespace", namespace, "--timeout=600s")


def _run(case: str, shop: Shop, people: Team, browser: Any, panels: Panels | None) -> list[Figure]:  # noqa: ANN401
    tab = browser.tab()
    people.sign_in(browser.tab(), "UONCALL")
    people.sign_in(tab, "UAPPROVER")
    shop.deploy({"prices.yaml": CUT}, "Save memory on prices")
    cut = time.monotonic()
    alert = _said(people.message("[Request: "))
    offered = time.monotonic()
    people.press("UONCALL", alert, "Request: ")
    direct_message = _said(people.message("waits for your decision", channel="DUAPPROVER"))
    asked = time.monotonic()
    tab.open(people.press("UAPPROVER", direct_message, "Decide")["url"])
    if panels:
        panels.slack("The alert gets its cause. One press requests the fix.", alert)
        panels.page("Another person signs the exact difference.", tab)
    approve_on_page(tab, people, "the old limit worked")
    checks = {"the cause is named": all(word in shown(alert) for word in ("prices", "192Mi", "48Mi"))}
    if shop.gitops:
        checks["one line differs"] = _merge(case, shop, shop.gitops, people, panels)
    if case == "in-vain":
        _said(people.message("Synced:"))
        people.crash()
    else:
        _said(people.message("The symptom is gone:", *_VERDICTS))
    gone = time.monotonic()
    last = _said(people.message(*_VERDICTS))
    presses = len(people.presses)
    cards = [m for m in people.slack.thread(last["channel"], alert["ts"]) if "[Open]" in shown(m)]
    checks["one message tells it all"] = len(cards) == 1
    checks |= _in_vain(shop, people, last) if case == "in-vain" else _fixed(shop, people, last)
    if panels:
        panels.slack("The thread hears that it worked, and that it lasted.", last)
    times = {"cut to button": offered - cut, "press to approver": asked - offered}
    times |= {} if case == "in-vain" else {"press to symptom gone": gone - offered}
    return [
        Figure(f"{case}: presses", presses, "", "<=4", "", presses <= 4),
        *(
            Figure(f"{case}: {name}", seconds, "s", "<=300", "", seconds <= 300)
            for name, seconds in times.items()
        ),
        *(Figure(f"{case}: {name}", holds, "", "1", "", holds) for name, holds in checks.items()),
    ]


def approve_on_page(tab: Any, people: Team, reason: str) -> None:  # noqa: ANN401
    tab.tab_to("Your reason (saved in the audit log)")
    tab.type(reason)
    tab.press("Tab")
    people.presses.append(tab.focused())
    tab.submit()


def _merge(case: str, shop: Shop, gitops: GitOps, people: Team, panels: Panels | None) -> bool:
    """Merge the pull request as a maintainer; whether it sets the limit back and touches nothing else."""
    _said(people.message("Waits for a merge:"))
    (pull,) = gitops.api("GET", "pulls?state=open")
    files = gitops.api("GET", f"pulls/{pull['number']}/files")
    one_line = [(each["additions"], each["deletions"]) for each in files] == [(1, 1)]
    restores = gitops.read("shop/prices.yaml", pull["head"]["sha"]) == PRICES
    if panels:
        panels.pull_request("One line changes in Git. A person merges it.", gitops, pull["number"])
    if case == "in-vain":
        shop.deploy({"rest.yaml": REST.replace('MB: "60"', 'MB: "300"')}, "Load all prices")
    gitops.merge(pull["number"])
    people.presses.append("Merge")
    gitops.sync()
    return one_line and restores


def _fixed(shop: Shop, people: Team, last: Message) -> dict[str, bool]:
    change = next(word.rstrip(":") for word in shown(last).split() if word.startswith("chg-"))
    fixed = shown(last).startswith("Fixed:")
    return {
        "says fixed, and errors stopped": fixed and shop.errors(60) == 0,
        "the incident remembers it": fixed and change in shown(_said(people.message("Fixed by: "))),
    }


def _in_vain(shop: Shop, people: Team, last: Message) -> dict[str, bool]:
    honest = shown(last).startswith("This did not help:") and shop.errors(20) > 0
    people.press("UONCALL", last, "Request the undo")
    undo = _said(people.message("is PROPOSED: pull-request-undo", "is DENIED"))
    return {
        "says it did not help, after kill -9": honest,
        "one press requests the undo": "PROPOSED" in shown(undo),
    }


def _said(message: Message) -> Message:
    progress(f"\n{shown(message)}\n")
    return message
