"""A name that reads like an outcome changes nothing that a surface says of a change, apart from that name."""

import json
import re
from dataclasses import dataclass, replace
from random import Random
from types import SimpleNamespace

import pytest

from interlock.agent.changes.follow_up.job_end import list_failed_jobs, list_started_jobs, poll_job_ends
from interlock.agent.team.memory import format_card_args
from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.record.follow_ups import Progress
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.identity.display_names import DisplayNames
from interlock.surfaces.change_json import build_change_document
from interlock.surfaces.cli.changes import format_change_details, format_change_summary_line
from interlock.surfaces.http.pages.change import render_change_page
from interlock.surfaces.http.pages.forms import ChangePageView
from interlock.surfaces.http.pages.navigation import Site
from interlock.surfaces.slack.change_status import describe_request_outcome, describe_setback
from interlock.surfaces.slack.changes import build_change_message
from tests.approvals.tasks.gate import SETTINGS, build_scale_step, build_step, build_task_step
from tests.support.change_routes import open_store
from tests.support.gate.action_cases import (
    CLUSTER_REQUESTS,
    FORGE_REQUESTS,
    FurnishedGate,
    list_plain_actions,
)
from tests.support.gate.world import HEADER

OUTCOME_WORDS = ("failed", "skipped", "applied", "completed", "done", "failed-payments")
LINK = "https://interlock.example/changes"
REQUESTS = {
    **{action: CLUSTER_REQUESTS[action] for action in list_plain_actions() if action not in FORGE_REQUESTS},
    "with an end": build_scale_step(5, until="2h"),
    "steps with Jobs": {
        "action": "steps",
        "args": {
            "steps": [build_task_step(), build_step("cronjob-run", name="nightly"), build_scale_step(5)]
        },
    },
}
JOB_REQUESTS = ("cronjob-run", "rerun-job", "run-task", "steps with Jobs")
# Ids, digests and the ends of Jobs' names are random. Seals and audit hashes are left out.
RANDOM_PART = re.compile(r"(?<![a-z])[0-9a-f]{5,}(?![a-z])")


@dataclass(frozen=True)
class Renaming:
    old_name: str
    new_name: str

    def rename_in(self, document):
        pattern = rf"(?<![\w.]){re.escape(self.old_name)}(?![\w.])"
        return json.loads(re.sub(pattern, self.new_name, json.dumps(document)))


def list_names(request):
    """Return the cluster, and the namespace, object, container and task that a request names."""
    steps = request["args"].get("steps", [request])
    names = {step["args"].get(key) for step in steps for key in ("namespace", "name", "container", "task")}
    return sorted({"prod", *names} - {None})


def open_renamed_gate(place, renaming):
    gate = FurnishedGate(*place)
    gate.settings = ApprovalsSettings.model_validate(renaming.rename_in(SETTINGS))
    gate.board.name = renaming.rename_in(gate.board.name)
    entries = renaming.rename_in(list(gate.board.objects.items()))
    gate.board.objects = {tuple(key): document for key, document in entries}
    gate.bundle(renaming.rename_in(HEADER))
    return gate


def follow_jobs(gate, change):
    def call_tool(_, args):
        return SimpleNamespace(data=gate.board.get("jobs.batch", args["name"], args["namespace"]).raw)

    progress = poll_job_ends(change, Progress(), call_tool, gate.clock.now())
    return replace(change, follow_up=progress.to_follow_up()), list_failed_jobs(progress)


def render_surfaces(gate, change):
    document = build_change_document(change, LINK)
    history = gate.change_client.get_change_history(gate.who("ana"), change.id)
    view = ChangePageView(Site(), gate.clock.now(), refusals={"approve": None, "deny": None})
    texts = {
        "page": render_change_page(change, history, view),
        "terminal": [format_change_summary_line(document), *format_change_details(document)],
        "MCP and the model": [render_change_text(change, LINK), format_card_args(change)],
        "JSON": document,
    }
    for is_hidden in (False, True):
        texts[f"Slack, hidden: {is_hidden}"] = [
            build_change_message(change, LINK, hidden=is_hidden, names=DisplayNames()),
            describe_setback(change, hidden=is_hidden),
            describe_request_outcome(change, hidden=is_hidden),
        ]
    return texts


def play_change(request, renaming, job_condition):
    """Return what each surface says of the change while it waits, after its run, and after its follow-up."""
    with open_store() as place:
        gate = open_renamed_gate(place, renaming)
        gate.board.job_condition = job_condition
        request = renaming.rename_in({**request, "args": {"cluster": "prod", **request["args"]}})
        change = gate.request_action(request)
        texts = {"proposed": render_surfaces(gate, change)}
        change = gate.run_change(change)
        texts["executed"] = render_surfaces(gate, change)
        if list_started_jobs(change) and change.state == "SUCCEEDED":
            change, failed_jobs = follow_jobs(gate, change)
            texts["followed"] = render_surfaces(gate, change) | {"failed Jobs": list(map(str, failed_jobs))}
        texts["audit"] = {"log": [[record.kind, record.body] for record in gate.audit.since()]}
    return {
        (moment, surface): RANDOM_PART.sub("ID", json.dumps(text, ensure_ascii=False))
        for moment, text_by_surface in texts.items()
        for surface, text in text_by_surface.items()
    }


def require_same_texts(request, old_name, word, job_condition):
    # This name is as long as the word and sorts like it, so both are cut and ordered alike.
    neutral_name = f"{word[:2]}zq{word[4:]}"
    neutral_texts = play_change(request, Renaming(old_name, neutral_name), job_condition)
    texts = play_change(request, Renaming(old_name, word), job_condition)
    assert texts.keys() == neutral_texts.keys()
    for place, text in texts.items():
        assert text == neutral_texts[place].replace(neutral_name, word), place


@pytest.mark.parametrize("case", REQUESTS)
def test_renaming_an_object_changes_no_outcome(case):
    random = Random(case)
    old_name = random.choice(list_names(REQUESTS[case]))
    require_same_texts(REQUESTS[case], old_name, random.choice(OUTCOME_WORDS), "Complete")


@pytest.mark.parametrize("case", JOB_REQUESTS)
@pytest.mark.parametrize(
    ("word", "job_condition"), [("failed-payments", "Complete"), ("completed", "Failed")]
)
def test_the_namespace_of_a_job_does_not_say_how_it_ended(case, word, job_condition):
    require_same_texts(REQUESTS[case], "shop", word, job_condition)
