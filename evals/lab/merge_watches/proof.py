"""A person merges six pull requests in Gitea, Argo CD deploys them, and Interlock follows each by words and by setting.

Slack and sign-in are stand-ins. The model is scripted and only starts the watches.
"""

from __future__ import annotations

import os
import re
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import click

from evals.bench.report import Figure, report
from evals.lab.cluster import KIT, start_own_node
from evals.lab.cluster import report as report_progress
from evals.lab.conversations.control import serve_commands
from evals.lab.conversations.pages import Pages
from evals.lab.fixes.team import CHANNEL, Message, shown
from evals.lab.gitops import running_node
from evals.lab.merge_watches.stage import TEAM_CHANNEL, MergeStage, open_merge_stage
from evals.lab.programs import interruptible, run
from evals.lab.scenarios import LabError
from evals.prove.alerting import until

_HEALTHY_SECONDS = 150
_PATIENCE_SECONDS = 900
_ALARM = "Something got worse"
_ALL_CLEAR = "Nothing got worse"
_API = "deployment-api.yaml"


@dataclass(frozen=True)
class MergeCase:
    """An edit of one shop, and the headline that its report must have."""

    shop: str
    title: str
    file: str
    old: str
    new: str
    headline: str

    @property
    def path(self) -> str:
        return f"apps/{self.shop}/{self.file}"


_CASES = (
    MergeCase("oslo", "Save memory", _API, "128Mi", "32Mi", _ALARM),
    MergeCase("riga", "Use larger batches", _API, '"20"', '"900"', _ALARM),
    MergeCase("bern", "Use the usual port", "service-api.yaml", "8000", "8080", _ALARM),
    MergeCase("lyon", "Accept pounds", _API, "EUR,USD", "EUR,USD,GBP", _ALL_CLEAR),
    MergeCase("cork", "Add a replica", _API, "replicas: 1", "replicas: 2", _ALL_CLEAR),
    MergeCase("graz", "Enlarge the cache", _API, '"40"', '"48"', "I cannot confirm"),
)
_BROKEN_CASE = _CASES[-1]
"""Half of this shop's requests fail before its harmless merge."""


@click.command(help=__doc__)
@click.option(
    "--cache",
    required=True,
    type=click.Path(path_type=Path),
    help="The node's folder. A node that runs is used.",
)
@click.option("--folder", type=click.Path(path_type=Path), help="A new folder for logs, state and messages.")
@click.option("--watch-seconds", default=180, show_default=True, help="slack.merge_watch_seconds")
@click.option("--hold", is_flag=True, help="Merge nothing, and take commands through FOLDER/stage.")
def main(cache: Path, folder: Path | None, watch_seconds: int, hold: bool) -> None:
    """Run the proof, and exit with 0 if it holds."""
    try:
        with ExitStack() as stack:
            stack.enter_context(interruptible())
            scratch = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="lab-merges-")))
            if not (cache / "run").exists():
                stack.enter_context(start_own_node(cache.resolve(), scratch))
            environment = {**os.environ, "LAB": str(cache.resolve())}
            image = run([KIT / "images.sh", "python"], environment=environment).strip()
            run([KIT / "load.sh", image], environment=environment)
            cluster = running_node(cache.resolve(), scratch)
            home = (folder or scratch / "team").resolve()
            shops = [case.shop for case in _CASES]
            stage = stack.enter_context(open_merge_stage(cluster, shops, home, watch_seconds))
            stack.enter_context(serve_commands(_list_commands(stage), home / "stage"))
            report_progress(f"the stage is ready: {home / 'stage'}")
            if hold:
                stage.end_signal.wait()
                return
            figures = _run_cases(stage)
    except LabError as error:
        raise click.ClickException(str(error)) from None
    report(figures)
    raise SystemExit(0 if all(figure.holds for figure in figures) else 1)


def _list_commands(stage: MergeStage) -> dict[str, Callable[..., str]]:
    pages = Pages(stage.team.url, stage.team.provider)
    return {
        "open": stage.open_pull_request,
        "merge": stage.merge_pull_request,
        "sync": stage.sync_applications,
        "say": stage.send_message,
        "read": stage.read_messages,
        "press": stage.press_button,
        "approve": stage.approve_change,
        "restart": stage.restart_service,
        "end": stage.end_stage,
        "page": pages.read_page,
    }


def _run_cases(stage: MergeStage) -> list[Figure]:
    numbers = _merge_cases(stage)
    stage.restart_service()
    slack = stage.team.slack
    for case, number in numbers.items():
        for channel in (CHANNEL, TEAM_CHANNEL) if case.headline == _ALARM else (CHANNEL,):
            messages = slack.until(partial(_list_reports, stage, number, channel), _PATIENCE_SECONDS)
            report_progress(f"{channel}\n{shown(messages[0])}\n")
    pages = Pages(stage.team.url, stage.team.provider)
    is_nothing_requested = pages.list_changes() == "no changes"
    harmful_cases = [case for case in _CASES if case.headline == _ALARM]
    exact_reverts = [_revert_case(stage, case, numbers[case]) for case in harmful_cases]
    slack.until(lambda: stage.read_messages().count("Synced by") >= len(harmful_cases), _PATIENCE_SECONDS)
    is_right = {case: _has_right_reports(stage, case, number) for case, number in numbers.items()}
    checks = {
        "harmful merges reported with an incident and a revert": [is_right[case] for case in harmful_cases],
        "harmless merges without an alarm": [is_right[case] for case in _CASES if case not in harmful_cases],
        "watches that report once after SIGKILL": [
            len(_list_reports(stage, number, CHANNEL)) == 1 for number in numbers.values()
        ],
        "nothing is requested before a press": [is_nothing_requested],
        "approved reverts that restore the file": exact_reverts,
        "every incident resolves after the reverts": [_wait_for_recovery(pages, len(harmful_cases))],
        "the team's channel hears of nothing else": [
            sum(message["channel"] == TEAM_CHANNEL for message in slack.messages) == len(harmful_cases)
        ],
    }
    return [
        Figure(name, sum(results), "", str(len(results)), "", all(results))
        for name, results in checks.items()
    ]


def _merge_cases(stage: MergeStage) -> dict[MergeCase, str]:
    """Every second watch starts while its pull request is open, and the others after the merge, by link."""
    gitops = stage.gitops
    broken_text = gitops.read(_BROKEN_CASE.path).replace("EUR,USD", "EUR")
    gitops.commit({_BROKEN_CASE.path: broken_text}, "Drop dollars")
    gitops.sync()
    ready_at = time.monotonic() + _HEALTHY_SECONDS
    numbers = {case: stage.open_pull_request(case.title, case.path, case.old, case.new) for case in _CASES}
    for case in _CASES[::2]:
        stage.send_message(f"tell me how PR {numbers[case]} goes")
        stage.team.message(f"I follow pull request {numbers[case]} ")
    time.sleep(max(0, ready_at - time.monotonic()))
    for number, style in zip(numbers.values(), ("squash", "merge", "rebase") * 2, strict=True):
        stage.merge_pull_request(number, style)
    gitops.sync()
    report_progress("merged and synced")
    for case in _CASES[1::2]:
        stage.send_message(f"tell me how {gitops.url}/{gitops.repository}/pulls/{numbers[case]} goes")
    for number in numbers.values():
        stage.team.message(f"I follow pull request {number} ")
    return numbers


def _list_reports(stage: MergeStage, number: str, channel: str) -> list[Message]:
    pattern = re.compile(rf"[^\n]*(?:after|that|of) pull request {number} of")
    messages = [message for message in stage.team.slack.messages if message["channel"] == channel]
    return [message for message in messages if pattern.match(shown(message))]


def _has_right_reports(stage: MergeStage, case: MergeCase, number: str) -> bool:
    texts = [
        shown(message)
        for channel in (CHANNEL, TEAM_CHANNEL)
        for message in _list_reports(stage, number, channel)
    ]
    if case.headline != _ALARM:
        return len(texts) == 1 and texts[0].startswith(case.headline) and "Review: " not in texts[0]
    parts = (_ALARM, "incident inc_", f"Review: Revert pull request {number}")
    return len(texts) == 2 and all(part in text for part in parts for text in texts)


def _revert_case(stage: MergeStage, case: MergeCase, number: str) -> bool:
    slack = stage.team.slack
    message = _list_reports(stage, number, CHANNEL)[0]
    old_text = stage.gitops.read(case.path).replace(case.new, case.old)
    stage.press_button(message["ts"])

    def find_change_ids() -> list[str]:
        return re.findall(r"/changes/([\w-]+)", str(slack.thread(CHANNEL, message["thread_ts"])))

    report_progress(stage.approve_change(slack.until(find_change_ids, _PATIENCE_SECONDS)[0]))
    until(lambda: stage.gitops.api("GET", "pulls?state=open"), _PATIENCE_SECONDS)
    (pull,) = stage.gitops.api("GET", "pulls?state=open")
    stage.merge_pull_request(pull["number"])
    stage.gitops.sync(case.shop)
    return stage.gitops.read(case.path) == old_text


def _wait_for_recovery(pages: Pages, incident_count: int) -> bool:
    deadline = time.monotonic() + _PATIENCE_SECONDS
    while time.monotonic() < deadline:
        states = re.findall(r'"state": ?"(\w+)"', pages.read_page("ben", "/api/v1/incidents"))
        if states == ["resolved"] * incident_count:
            return True
        time.sleep(15)
    return False
