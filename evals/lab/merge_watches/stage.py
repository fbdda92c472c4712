"""Shops that Argo CD deploys from Gitea, and a service that follows their merges."""

from __future__ import annotations

import re
import threading
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from evals.lab.cluster import Cluster
from evals.lab.conversations.pages import Pages
from evals.lab.fixes.team import CHANNEL, PEOPLE, Team, build_settings, shown, start_team
from evals.lab.gitops import GitOps, open_gitops
from evals.lab.scenarios import LabError
from tests.fakes.openai_server import Json, Reply, ToolCall, serving

TEAM_CHANNEL = "CMERGES"
_REQUEST_PATTERN = re.compile(r"tell me how (?:PR )?(\S+) goes")


@dataclass(frozen=True)
class MergeStage:
    """What a person can do on the stage. Every argument is text, so that a shell script can pass it."""

    gitops: GitOps
    team: Team
    clone: Path
    end_signal: threading.Event = field(default_factory=threading.Event)

    def open_pull_request(self, title: str, path: str, old: str, new: str) -> str:
        """Open a pull request that replaces text in a file, or adds the file if OLD is empty."""
        text = self.gitops.read(path) if old else ""
        if old not in text:
            raise LabError(f"{path} does not contain {old}")
        branch = re.sub(r"\W+", "-", title.lower())
        self.gitops.commit({path: text.replace(old, new)}, title, branch=branch)
        return str(self.gitops.open_pull_request(branch, title))

    def merge_pull_request(self, number: str, style: str = "squash") -> str:
        """Merge as a maintainer, by squash, merge or rebase."""
        commit = self.gitops.merge(int(number), style=style)
        self.gitops.clone_repository(self.clone)
        return commit

    def sync_applications(self) -> str:
        """Make Argo CD and the service's clone look at Git now."""
        self.gitops.clone_repository(self.clone)
        self.gitops.sync()
        return "synced"

    def send_message(self, text: str, thread: str = "") -> str:
        """Mention Interlock as the on-call person."""
        return str(self.team.slack.say("UONCALL", CHANNEL, f"<@U0BOT> {text}", thread=thread))

    def read_messages(self) -> str:
        """Show Interlock's messages, each with its id, channel and thread."""
        return "\n\n".join(
            f"{message['ts']} {message['channel']} {message.get('thread_ts', '')}\n{shown(message)}"
            for message in self.team.slack.messages
        )

    def press_button(self, message_id: str, label: str = "Review: ") -> str:
        """Press a button. An offer with a page of its own is confirmed there."""
        message = next(message for message in self.team.slack.messages if message["ts"] == message_id)
        button = self.team.press("UONCALL", message, label)
        if label.startswith("Review: "):
            return Pages(self.team.url, self.team.provider).confirm_offer("ana", button["url"])
        return "pressed"

    def approve_change(self, change: str) -> str:
        """Approve a change on its page, as a colleague."""
        return Pages(self.team.url, self.team.provider).approve_change("ben", change, "the revert is right")

    def restart_service(self) -> str:
        """Kill the service, and start it again with its settings file."""
        self.team.crash()
        return "restarted"

    def end_stage(self) -> str:
        """End a stage that was started with --hold."""
        self.end_signal.set()
        return "ending"


@contextmanager
def open_merge_stage(
    cluster: Cluster, shops: Sequence[str], folder: Path, watch_seconds: int
) -> Iterator[MergeStage]:
    with ExitStack() as stack:
        gitops = stack.enter_context(open_gitops(cluster, "shops"))
        _deploy_shops(gitops, shops)
        clone = gitops.clone_repository(folder / "shops")
        model = stack.enter_context(serving(_reply_by_script))
        settings = _build_merge_settings(gitops, watch_seconds)
        settings["knowledge"] = {"folders": [str(clone)]}
        settings["agent"] = {"model": "openai:scripted", "base_url": model.url}
        team = stack.enter_context(start_team(cluster, gitops, folder, settings))
        team.slack.add_channel(TEAM_CHANNEL, *PEOPLE, "U0BOT")
        stage = MergeStage(gitops, team, clone)
        stack.callback(lambda: (folder / "messages.txt").write_text(stage.read_messages(), encoding="utf-8"))
        yield stage


def _deploy_shops(gitops: GitOps, shops: Sequence[str]) -> None:
    files: dict[str, str] = {}
    for text in Path(__file__).with_name("shop.yaml").read_text(encoding="utf-8").split("---\n"):
        manifest = yaml.safe_load(text)
        file_name = f"{manifest['kind'].lower()}-{manifest['metadata']['name']}.yaml"
        files |= {f"apps/{shop}/{file_name}": text for shop in shops}
    gitops.commit(files, "Add the shops")
    for shop in shops:
        gitops.add_application(shop, f"apps/{shop}", shop)
    gitops.sync()
    for shop in shops:
        gitops.cluster.kubectl("-n", shop, "rollout", "status", "deployment/api", "--timeout=300s")


def _build_merge_settings(gitops: GitOps, watch_seconds: int) -> dict[str, Any]:
    settings = build_settings(gitops.cluster, gitops)
    editable_paths = {"repository": gitops.repository, "paths": ["apps"], "cluster": "lab"}
    settings["approvals"]["forges"]["git"]["editable"] = [editable_paths]
    settings["identity"] = {
        "people": {f"person:{name}": [f"{name}@example.com"] for name, _ in PEOPLE.values()}
    }
    settings["history"] = {"enabled": True}
    settings["slack"] = {
        "merge_watch_seconds": watch_seconds,
        # With a namespace, a question does not begin with a diagnosis of every shop.
        "channels": {CHANNEL: {"namespace": "default"}, TEAM_CHANNEL: {"follow_merges": [gitops.repository]}},
    }
    return settings


def _reply_by_script(request: Json) -> Reply:
    last_message = request["messages"][-1]
    text = str(last_message["content"])
    if last_message["role"] == "tool":
        return Reply(f"```text\n{text}\n```")
    pull_requests = _REQUEST_PATTERN.findall(text)
    if not (pull_requests and request.get("tools")):
        return Reply("Note: this scripted model only starts watches.")
    return Reply(calls=(ToolCall.of("watch", do="follow", pull_request=pull_requests[-1]),))
