"""Opens Interlock without a language model, connected to what a suggested question is about.

Each `open_*` function takes a `Setup` and returns a function from a question to its answer.
"""

import re
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from evals.team.notes import ask_and_confirm
from interlock.agent.runtime import open_runtime
from interlock.core.identity import local_principal
from interlock.core.settings import Settings
from interlock.surfaces.cli.options import open_replay_folder
from interlock.surfaces.demo.runtime import open_demo_runtime
from tests.fakes.slack_server import running_slack
from tests.fakes.small_cluster import HOUR, SmallCluster, crashing
from tests.support.database.migrated import migrated
from tests.surfaces.slack.conftest import Served, furnished, served_at

SOLO_APPROVALS = {"approvals": {"enabled": True, "solo": True}}
EXAMPLE_WATCH_ID = "w1f0c9a5"
EXAMPLE_NOTE_ID = "note_1f0c9a52b7e4"
FAILOVER_RUNBOOK = "# Fail over the database\n\n1. Promote the standby with `pg_ctl promote`.\n"


@dataclass(frozen=True)
class Setup:
    """Holds the files and servers of one test. All tests share `cache_folder`, and so one search index."""

    folder: Path
    cache_folder: Path
    cleanup: ExitStack

    def open_runtime(self, settings, **options):
        runtime_context = open_runtime(
            Settings(settings),
            principal=local_principal(),
            state_dir=migrated(self.folder / "state"),
            cache_dir=self.cache_folder,
            environment={"KUBECONFIG": str(self.folder / "absent")},
            **options,
        )
        return self.cleanup.enter_context(runtime_context)

    def write_file(self, name, text):
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        return path


def ask_runtime(runtime, question, *, continued=False):
    """Return the short answer, which every surface shows first, and its parts."""
    answer = list(runtime.ask(question, continued=continued))[-1].answer.model_dump(mode="json")
    rows = [" | ".join(row) for part in answer["parts"] for row in part.get("rows", ())]
    steps = [step for part in answer["parts"] for step in part.get("steps", ())]
    sentences = [sentence for part in answer["parts"] for sentence in part.get("sentences", ())]
    return "\n".join([answer["brief"], *rows, *steps, *sentences])


def open_recording_runtime(setup, name):
    if name == "--demo":
        environment = {
            "INTERLOCK_STATE_DIR": str(setup.folder / "state"),
            "INTERLOCK_CACHE_DIR": str(setup.cache_folder),
        }
        return setup.cleanup.enter_context(open_demo_runtime(environment=environment))
    replay = setup.cleanup.enter_context(open_replay_folder(name))
    return setup.open_runtime(SOLO_APPROVALS, replay=replay)


def open_recording(setup, *, name):
    return partial(ask_runtime, open_recording_runtime(setup, name))


def write_shop_cluster(setup):
    """Write a recording with the objects that the guides name. The rollout of `web` is stuck."""
    cluster = SmallCluster().node("node-a").node("node-3")
    earlier_container = {"image": "registry.test/web:0.9"}
    cluster.workload("web", "shop", 2, age=HOUR, before=earlier_container, broken=1, **crashing())
    cluster.workload("ledger-api", "shop", 2, restarts=[1, 5])
    cluster.workload("storefront", "prod", 1, **crashing("Error"))
    cluster.add("Job", "jobs", "import", "shop", {"spec": {"completions": 1}, "status": {"active": 1}})
    return cluster.write(setup.folder / "cluster")


def open_shop(setup):
    setup.write_file("knowledge/database-failover.md", FAILOVER_RUNBOOK)
    knowledge = [setup.folder / "knowledge"]
    runtime = setup.open_runtime(SOLO_APPROVALS, replay=write_shop_cluster(setup), knowledge=knowledge)
    return partial(ask_runtime, runtime)


def open_slack(setup):
    workspace = furnished(setup.cleanup.enter_context(running_slack()))
    service_context = served_at(
        workspace, setup.folder / "state", setup.cache_folder, replay=write_shop_cluster(setup)
    )
    service, runtime = setup.cleanup.enter_context(service_context)
    chat = Served(workspace, service, runtime)
    watch_ids = [EXAMPLE_WATCH_ID]

    def ask_in_slack(question, *, continued=False):
        """Start a new thread. The newest watch stands for the one in the manual."""
        assert not continued
        answer = chat.ask(question.replace(EXAMPLE_WATCH_ID, watch_ids[-1]))
        watch_ids.extend(re.findall(r"\bw[0-9a-f]{7}\b", answer))
        return answer

    return ask_in_slack


def open_notes(setup):
    runtime = setup.open_runtime({}, replay=write_shop_cluster(setup))
    note_ids = []

    def ask_for_full_answer(question):
        return list(runtime.ask(question))[-1].answer.answer

    def ask_about_notes(question, *, continued=False):
        """Confirm a change, and then list the notes about the subjects that the manual names.

        The first note stands for the one in the manual.
        """
        assert not continued
        if question.startswith("list "):
            return ask_for_full_answer(question)
        if note_ids:
            question = question.replace(EXAMPLE_NOTE_ID, note_ids[0])
        note_ids.append(ask_and_confirm(runtime, local_principal(), question))
        return "\n".join(ask_for_full_answer(f"list notes about {name}") for name in ("ledger", "releases"))

    return ask_about_notes
