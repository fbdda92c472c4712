"""The worker follows a change step by step, from the store alone. A recording cannot change, so the test ends the execution."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path

import pytest

from interlock.agent.changes.follow_up.jobs import FOLLOW_UP_JOB_KIND, start_change_follow_up
from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.agent.changes.follow_up.worker import LEASE_DURATION
from interlock.agent.changes.offers.requests import request_offered_change
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.runtime import Runtime
from interlock.agent.team.notes.confirmation import confirm_note
from interlock.agent.team.notes.reader import NoteReader
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.core.clock import FixedClock, SystemClock
from interlock.core.identity import Principal
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.messaging.outbox import Outbox
from interlock.surfaces.slack.changes import build_change_message
from interlock.tools.sources.platforms.settings import PlatformSettings, PlatformsSettings
from interlock.tools.sources.platforms.sources import build_configured_platforms
from tests.fakes.changing import ANA, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.http_service import Reply, served
from tests.fakes.slack_rules import shown
from tests.support.demo_runtime import WHY, ask, opened, settings_in
from tests.support.follow_ups import PULL, FollowUpClock, build_seen_symptom, list_stages, record_execution

pytestmark = pytest.mark.system

LEDGER = {"cluster": "replay", "kind": "Deployment", "namespace": "checkout", "name": "ledger-api"}


@pytest.fixture
def runtime(tmp_path: Path, cache: Path) -> Iterator[Runtime]:
    settings = settings_in(tmp_path)
    settings["approvals"]["watch_seconds"] = 30
    with opened(tmp_path, cache, settings) as product:
        yield product


def scaled(runtime: Runtime, replicas: int = 3, conversation: str = "") -> Change:
    assert runtime.approvals
    args = {**LEDGER, "replicas": replicas}
    return runtime.approvals.change_client.request_change(
        Principal(ANA), "scale", args, reason="load", conversation=conversation
    )


def test_approvers_are_asked_once_and_reminded_once_of_a_request_from_anywhere(runtime: Runtime) -> None:
    change, time = scaled(runtime), FollowUpClock(runtime)
    lasts = (change.expires_at - change.requested_at) / timedelta(minutes=1)
    time.passes(0.1, change.id)
    time.passes(lasts / 2, change.id)
    assert time.calls == ["ask"]
    time.passes(lasts / 2 - 2, change.id)
    time.passes(1, change.id)
    assert time.calls == ["ask", "remind"]
    record_execution(runtime, change.id)
    assert list_stages(time.passes(0.1, change.id)) == []  # nothing was wrong, so nothing is called fixed
    assert time.calls == ["ask", "remind", "release"]


def test_a_symptom_that_still_shows_is_reported_with_the_undo(runtime: Runtime) -> None:
    turn = ask(runtime, WHY)
    change, _ = request_offered_change(runtime, Principal(ANA), turn.reference, 0)
    record_execution(
        runtime, change.id, inverse={"action": "rollout-undo", "args": {**change.args, "revision": 2}}
    )
    time = FollowUpClock(runtime)
    waiting = time.passes(0.1, change.id)
    assert "Not over yet" in render_change_text(waiting, "") and not waiting.should_offer_undo
    ended = time.passes(11, change.id)
    assert list_stages(ended) == ["applied", "not_helped"]
    text = shown(dict(build_change_message(ended, "")))
    assert text.startswith("The symptom still shows: roll feature-store back to revision 1")
    assert "finds out-of-memory kills in feature-store" in text and "[Request the undo]" in text
    assert "feature-store" not in shown(dict(build_change_message(ended, "", hidden=True)))
    assert (
        "The symptom still shows"
        in Outbox(runtime.store).list_conversation_events(turn.conversation)[-1].text
    )


def test_a_change_that_nobody_said_the_purpose_of_is_judged_by_what_was_wrong_with_its_target(
    runtime: Runtime,
) -> None:
    assert runtime.approvals
    args = {**LEDGER, "namespace": "ml-platform", "name": "feature-store"}
    change = runtime.approvals.change_client.request_change(
        Principal(ANA), "rollout-restart", args, reason="try"
    )
    time = FollowUpClock(runtime)
    time.passes(0.1, change.id)
    record_execution(runtime, change.id)
    time.passes(0.1, change.id)
    assert list_stages(time.passes(11, change.id)) == ["applied", "not_helped"]


def test_a_symptom_that_stays_gone_brings_a_note_and_ends_no_incident(runtime: Runtime) -> None:
    incidents = IncidentClient(runtime)
    alert = Alert(
        name="LedgerDown",
        status="firing",
        labels={"alertname": "LedgerDown", "namespace": "checkout"},
        fingerprint="1",
    )
    (incident,) = incidents.receive_alerts([alert], Principal(ANA)).incidents
    change, time = scaled(runtime, conversation="cv_1"), FollowUpClock(runtime)
    start_change_follow_up(runtime.store, change.id, build_seen_symptom())
    record_execution(runtime, change.id)
    time.passes(0.1, change.id)
    assert list_stages(time.passes(1, change.id)) == ["applied", "gone"]
    assert list_stages(time.passes(0.6, change.id)) == ["applied", "gone", "held"]
    assert incidents.incidents.get(incident).fix is None
    (lesson,) = list_follow_up_turns(runtime, change.id)
    assert NoteReader(runtime, Principal(ANA)).list_notes("", 5) == []
    confirm_note(runtime, Principal(ANA), lesson.number, lesson.answer.note.digest)
    (note,) = NoteReader(runtime, Principal("local:colleague")).list_notes("ledger", 5)
    assert note.text.startswith("Changed before it ended: scale ledger-api to 3")


def test_a_note_is_proposed_once_for_each_fault(runtime: Runtime) -> None:
    time = FollowUpClock(runtime)
    turn_counts = []
    for replicas, symptom in (
        (3, build_seen_symptom()),
        (4, build_seen_symptom()),
        (5, build_seen_symptom("oom")),
    ):
        change = scaled(runtime, replicas, conversation=f"cv_{replicas}")
        start_change_follow_up(runtime.store, change.id, symptom)
        record_execution(runtime, change.id)
        time.passes(0.1, change.id)
        time.passes(1, change.id)
        assert list_stages(time.passes(0.6, change.id))[-1] == "held"
        turn_counts.append(len(list_follow_up_turns(runtime, change.id)))
    assert turn_counts == [1, 0, 1]


def test_a_change_that_one_replica_holds_is_left_to_it_until_its_lease_ends(runtime: Runtime) -> None:
    change = scaled(runtime)
    start_change_follow_up(runtime.store, change.id, SymptomToEnd())
    time = FollowUpClock(runtime)
    assert JobQueue(runtime.store, FixedClock(time.now), "dies").lease_next_job(
        lease_duration=LEASE_DURATION, kinds=(FOLLOW_UP_JOB_KIND,)
    )
    time.passes(0.1, change.id)
    assert time.calls == []
    time.passes(0.5, change.id)
    assert time.calls == ["ask"]


def test_a_pull_request_that_cannot_be_read_is_not_called_merged(runtime: Runtime) -> None:
    change, time = scaled(runtime), FollowUpClock(runtime)
    start_change_follow_up(runtime.store, change.id, build_seen_symptom())
    record_execution(runtime, change.id, pull_request=PULL)
    waiting = time.passes(30, change.id)
    assert list_stages(waiting) == ["opened"]
    assert "I cannot read the pull request" in render_change_text(waiting, "")


@pytest.mark.parametrize("merged", [True, False])
def test_a_pull_request_is_followed_until_the_object_has_its_value_or_it_is_closed(
    tmp_path: Path, cache: Path, merged: bool
) -> None:
    pull = {"state": "open", "merged": False, "merge_commit_sha": "abc", "html_url": PULL["url"]}
    with changing_kube() as kube, served(lambda _: Reply.of(pull)) as url:
        forge = {"kind": "gitea", "url": url, "repositories": ["acme/gitops"]}
        settings = sections(kube.url, bundle(tmp_path), split=True) | {
            "platforms": {"sources": {"git": forge}}
        }
        with opened(tmp_path, cache, settings, replay=None) as runtime:
            assert runtime.approvals
            arguments = {"kind": "Deployment", "namespace": "shop", "name": "web", "replicas": 3}
            args = {"cluster": "toy", "change": "scale", "arguments": arguments}
            id = runtime.approvals.change_client.request_change(
                Principal(ANA), "pull-request", args, reason="load"
            ).id
            with ChangeStore(runtime.store, runtime.audit, SystemClock()).open_transaction(id) as transaction:
                transaction.apply_transition("propose", actor="preview")
            record_execution(runtime, id, pull_request=PULL)
            time = FollowUpClock(runtime)
            assert "waits for a person to merge" in render_change_text(time.passes(0.1, id), "")
            pull |= {"state": "closed", "merged": merged}
            assert list_stages(time.passes(3, id)) == ["opened", "merged" if merged else "closed"]
            kube.objects["shop", "web"]["spec"]["replicas"] = 3
            assert list_stages(time.passes(3, id))[-1] == ("synced" if merged else "closed")


@pytest.mark.parametrize(
    ("kind", "answer", "expected"),
    [
        ("github", {"state": "open", "merged": False, "merge_commit_sha": "test"}, ("open", "")),
        ("github", {"state": "closed", "merged": False, "merge_commit_sha": "test"}, ("closed", "")),
        ("gitea", {"state": "closed", "merged": True, "merge_commit_sha": "abc"}, ("merged", "abc")),
        ("gitlab", {"state": "locked"}, ("open", "")),
        ("gitlab", {"state": "closed"}, ("closed", "")),
        ("gitlab", {"state": "merged", "merge_commit_sha": None, "sha": "abc"}, ("merged", "abc")),
    ],
)
def test_each_forge_tells_where_a_pull_request_stands(
    kind: str, answer: dict, expected: tuple[str, str]
) -> None:
    ends = ("/repos/acme/gitops/pulls/7", "/projects/acme/gitops/merge_requests/7")
    with served(lambda request: Reply.of(answer) if request.path.endswith(ends) else Reply(404)) as url:
        source = PlatformSettings.model_validate({"kind": kind, "url": url, "repositories": ["acme/gitops"]})
        (forge,) = build_configured_platforms(PlatformsSettings(sources={"git": source}), {})
        state = forge.fetch_pull_request("acme/gitops", 7)
        forge.close()
    assert (state.state, state.commit) == expected
