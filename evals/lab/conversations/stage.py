"""Starts all parts of the stage, and gives the actor and the player their commands."""

from __future__ import annotations

import secrets
import shlex
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from functools import wraps
from pathlib import Path

from evals.lab.cluster import report, start_own_node
from evals.lab.conversations.application import Application
from evals.lab.conversations.control import Commands, serve_commands
from evals.lab.conversations.installation import Endpoints, Installation
from evals.lab.conversations.model import ModelQueue
from evals.lab.conversations.pages import Pages
from evals.lab.conversations.timeline import Timeline
from evals.lab.conversations.workspace import PEOPLE, Workspace
from evals.lab.gitops import running_node
from evals.lab.programs import interruptible
from evals.prove.alerting import alertmanager
from evals.relay.seat import Json
from tests.fakes.identity_provider import running_provider
from tests.fakes.openai_server import Reply, serving
from tests.fakes.slack_server import running_slack
from tests.support.database import postgres

_POLL_SECONDS = 0.5
_QUIET_SECONDS = 8


@dataclass
class Stage:
    """The running parts. Transcripts go to `folder`."""

    folder: Path
    timeline: Timeline
    application: Application
    installation: Installation
    workspace: Workspace
    pages: Pages
    model: ModelQueue
    _end_event: threading.Event = field(default_factory=threading.Event)

    def serve_actor(self) -> None:
        """Run the actor's commands until `end`."""
        with serve_commands(self._build_commands(), self.folder / "stage"):
            report(f"the stage is ready: {self.folder / 'stage'} lists the commands")
            while not self._end_event.wait(_POLL_SECONDS):
                self.workspace.record_posts()
            self.write_transcripts()

    def wait_until_idle(self, seconds: str = "540") -> str:
        """Wait until no message or model request is in work and Slack is quiet. Print the news."""
        last_busy_time = time.monotonic()

        def is_idle() -> bool:
            nonlocal last_busy_time
            if self.model.open_count or self.installation.count_unfinished_work():
                last_busy_time = time.monotonic()
            return time.monotonic() - max(last_busy_time, self.workspace.last_change_time) > _QUIET_SECONDS

        return self._wait_for_condition(is_idle, seconds)

    def wait_for_text(self, pattern: str, seconds: str = "540") -> str:
        """Wait until the news match a regular expression, and print them."""
        return self._wait_for_condition(lambda: self.workspace.has_unread_text(pattern), seconds)

    def wait_for_model(self, seconds: str = "120") -> str:
        """Wait until Interlock waits for the model. Print the news."""
        return self._wait_for_condition(lambda: self.model.open_count > 0, seconds)

    def write_transcripts(self) -> str:
        """Write the threads, the changes and the faults as they are now."""
        (self.folder / "threads.txt").write_text(self.workspace.render_threads(), encoding="utf-8")
        (self.folder / "truth.txt").write_text(self.application.describe_faults(), encoding="utf-8")
        (self.folder / "changes.txt").write_text(self.pages.list_changes(), encoding="utf-8")
        return f"{self.folder} has threads.txt, truth.txt, changes.txt, timeline.txt and calls/"

    def end_run(self) -> str:
        """Write the transcripts, remove the stage, and score grades.jsonl."""
        self._end_event.set()
        return "the stage ends"

    def _wait_for_condition(self, condition: Callable[[], bool], seconds: str) -> str:
        deadline = time.monotonic() + float(seconds)
        outcome = "ok"
        while not condition():
            if self._end_event.wait(_POLL_SECONDS) or time.monotonic() > deadline:
                outcome = "TIMED OUT"
                break
        status = f"{time.strftime('%X')} {outcome}; open model requests: {self.model.open_count}"
        return f"{self.workspace.render_news()}\n\n>>> {status}"

    def _build_commands(self) -> Commands:
        recorded_commands: Commands = {
            "press": self.workspace.press_button,
            "enter": self.workspace.enter_text,
            "page": self.pages.read_page,
            "confirm": self.pages.confirm_offer,
            "approve": self.pages.approve_change,
            "deny": self.pages.deny_change,
            "fault": self.application.start_fault,
            "truth": self.application.describe_faults,
            "kubectl": self.application.cluster.kubectl,
            "promql": self.application.query_metrics,
            "hold": self.model.hold_replies,
            "release": self.model.release_replies,
            "restart": self.installation.restart_service,
        }
        return {
            "say": self.workspace.send_message,
            "attach": self.workspace.send_file,
            "wait": self.wait_until_idle,
            "wait-for": self.wait_for_text,
            "wait-model": self.wait_for_model,
            "news": self.workspace.render_news,
            "threads": self.workspace.list_threads,
            "show": self.workspace.render_threads,
            "changes": self.pages.list_changes,
            **{name: self._record_command(name, command) for name, command in recorded_commands.items()},
            "save": self.write_transcripts,
            "end": self.end_run,
        }

    def _record_command(self, name: str, command: Callable[..., str]) -> Callable[..., str]:
        @wraps(command)
        def run_command(*arguments: str) -> str:
            output = command(*arguments)
            self.timeline.record_event(f"actor: {name} {shlex.join(arguments)}\n{output[:4000]}")
            return output

        return run_command


@contextmanager
def open_stage(
    folder: Path,
    player_folder: Path,
    cache: Path | None,
    *,
    application_type: type[Application] = Application,
    ask_model: Callable[[Json], Reply] | None = None,
    init_options: Sequence[str] = (),
) -> Iterator[Stage]:
    """Start the node, the application and Interlock, and remove them after the block. A running node is used."""
    home = folder / "service"
    home.mkdir(parents=True)
    timeline = Timeline(folder / "timeline.txt")
    model = ModelQueue(folder / "calls", timeline)
    with interruptible(), ExitStack() as stack:
        stack.enter_context(serve_commands(model.build_player_commands(), player_folder / "model"))
        scratch = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="lab-")))
        node_folder = cache.resolve() if cache else scratch / "kit"
        if (node_folder / "run/kubeconfig").exists():
            cluster = running_node(node_folder, scratch)
        else:
            cluster = stack.enter_context(start_own_node(node_folder, scratch))
        slack = stack.enter_context(running_slack())
        provider = stack.enter_context(running_provider())
        model_server = stack.enter_context(serving(ask_model or model.ask_player))
        stack.callback(model.close_queue)
        workspace = Workspace(slack, timeline)
        database_folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="lab-database-")))
        database = stack.enter_context(postgres.running(database_folder))
        installation = Installation(cluster, home, slack, database)
        alert_token = secrets.token_hex(24)
        alertmanager_url = stack.enter_context(alertmanager(home, installation.port, alert_token))
        report("deploying the application")
        application = application_type(cluster, node_folder)
        application.require_free_namespaces()
        stack.callback(application.remove_namespaces)
        application.deploy_workloads(alertmanager_port=alertmanager_url.rpartition(":")[2])
        report("starting Interlock")
        endpoints = Endpoints(
            issuer=provider.issuer,
            model_url=model_server.url,
            prometheus_url=application.prometheus_url,
            alertmanager_url=alertmanager_url,
            alert_token=alert_token,
            runbooks=application.runbooks,
        )
        installation.write_settings(endpoints, [*application.init_options.split(), *init_options])
        stack.callback(installation.stop_service)
        timeline.record_event(installation.restart_service())
        pages = Pages(installation.url, provider, installation.approvals_url)
        for person in PEOPLE:  # Interlock learns a person's groups at the first sign-in.
            pages.list_changes(person)
        yield Stage(
            folder=folder,
            timeline=timeline,
            application=application,
            installation=installation,
            workspace=workspace,
            pages=pages,
            model=model,
        )
