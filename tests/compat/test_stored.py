"""What a release stored opens whole: its database, record, backup, policy and recording."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import closing, contextmanager
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.answers.stored import parse_stored_answer
from interlock.approvals.bootstrap import Approvals, open_approval_services
from interlock.approvals.gate.decisions import Signer
from interlock.core.audit.factory import open_audit_log
from interlock.core.audit.keys import load_or_create_signing_key
from interlock.core.clock import FixedClock
from interlock.core.redaction import Redactor
from interlock.core.settings import load_settings
from interlock.core.store import open_configured_store
from interlock.surfaces.answers import render_full_answer
from interlock.tools.analysis.relations import ClusterRelations
from tests.compat.conftest import Upgraded, read_evidence_content
from tests.compat.release import TEMPORARY_FIELDS, WITHOUT_SIGNED_WRITES

pytestmark = pytest.mark.system


def holds(now: Any, then: Any) -> bool:
    """Whether everything that was said then is still said; fields may have come."""
    if isinstance(then, dict):
        return isinstance(now, dict) and all(
            key in now and holds(now[key], each) for key, each in then.items() if key not in TEMPORARY_FIELDS
        )
    if isinstance(then, list):
        return isinstance(now, list) and len(now) == len(then) and all(map(holds, now, then, strict=False))
    return bool(now == then)


@pytest.mark.matrix
@pytest.mark.parametrize(
    ("command", "name"),
    [
        (("proposals",), "proposals"),
        (("history",), "history"),
        (("history", "{SUCCEEDED}"), "history-one"),
        (("show", "{REQUESTED}"), "show-requested"),
        (("show", "{APPROVED}"), "show-approved"),
        (("show", "{SUCCEEDED}"), "show-succeeded"),
        (("token", "list"), "token-list"),
        (("audit", "holds"), "audit-holds"),
    ],
)
def test_what_was_kept_is_read_whole(upgraded: Upgraded, command: tuple[str, ...], name: str) -> None:
    said = upgraded.answer(*(word.format_map(upgraded.ids) for word in command))
    assert holds(said, upgraded.released(name)["out"][0]), said


@contextmanager
def approvals_at(upgraded: Upgraded, now: datetime) -> Iterator[Approvals]:
    """The approvals as `interlock approvals` opens them, at a time when the proposals had not expired."""
    settings, state, clock = (
        load_settings(upgraded.folder / "interlock.yaml"),
        upgraded.folder / "state",
        FixedClock(now),
    )
    with closing(open_configured_store(settings, state)) as store:
        opened = open_approval_services(
            settings,
            store=store,
            audit=open_audit_log(settings, store, clock, state),
            clock=clock,
            redactor=Redactor(),
            relations_factory=ClusterRelations,
            environment={},
            state_dir=state,
            can_decide=True,
            searches_code=False,
        )
        with closing(opened):
            yield opened


def test_what_was_approved_before_the_upgrade_is_made_after_it_or_is_stale(
    upgraded: Upgraded, release: str
) -> None:
    id = upgraded.ids["APPROVED"]
    requested = datetime.fromisoformat(upgraded.answer("show", id)["requested_at"])
    with approvals_at(upgraded, requested + timedelta(hours=2)) as approvals:
        made = approvals.execute_approved_change(id)
    is_written = upgraded.kube.annotations("shop", "approved").get("note") == "after"
    expected_ending = ("STALE", False) if release in WITHOUT_SIGNED_WRITES else ("SUCCEEDED", True)
    assert (made.state, is_written) == expected_ending, made.note


def test_the_signature_of_every_proposal_and_decision_holds(upgraded: Upgraded) -> None:
    signer, decisions = Signer(load_or_create_signing_key(upgraded.folder / "state" / "approvals.key")), 0
    with approvals_at(upgraded, datetime.fromisoformat("2027-01-01T00:00:00+00:00")) as approvals:
        for state, id in upgraded.ids.items():
            kept, signed = approvals.change_store.get(id)
            assert kept.state == state
            if state != "REQUESTED":
                signer.verify_card_seal(id, kept.digest, kept.card)
            decisions += len(signer.verify_all_decisions(signed, id, kept.digest))
    assert decisions == 4


@pytest.mark.matrix("release")
def test_conversations_and_their_evidence_are_read_whole(upgraded: Upgraded) -> None:
    turns = upgraded.stored("turn")
    evidence = [
        row for row in upgraded.stored("evidence") if row["handle"] and row["principal"] == "local:ana"
    ]
    assert len(turns) >= 4 and evidence
    for record in (json.loads(turn["answer"]) for turn in turns):
        answer = parse_stored_answer(record)
        stored_tools = [call["tool"] for call in record.get("uncited") or record["evidence"]]
        assert [call.tool for call in answer.calls] == stored_tools
        assert (answer.answer, bool(answer.finding)) == (record["answer"], "finding" in record)
    with upgraded.served() as client:
        for conversation in {turn["conversation"] for turn in turns if turn["principal"] == "local:ana"}:
            said = client.get(f"/api/v1/conversations/{conversation}/events").raise_for_status().json()
            answers = [json.loads(turn["answer"]) for turn in turns if turn["conversation"] == conversation]
            for answer in answers:
                answer.pop("uncited", None)  # The records that decide who may see it are never shown.
                answer.pop("finding", None)  # 493dcdc05 began to store it, and did not show it either.
            assert [event["answer"] for event in said["events"]] == answers
            assert all(render_full_answer(parse_stored_answer(answer))[0] for answer in answers)
        for row in evidence:
            page = client.get(f"/api/v1/evidence/{row['handle']}").raise_for_status().json()
            assert read_evidence_content(row)["full_text"].startswith(page["text"]) and page["text"]


@pytest.mark.parametrize("release", ["9d8add9e"])
def test_notes_and_answers_keep_their_numbered_markers(upgraded: Upgraded) -> None:
    assert upgraded.run("store", "migrate").code == 0
    [note] = upgraded.stored("team_note")
    assert note["text"] == "<email#1> may approve refunds"
    answers = [parse_stored_answer(json.loads(turn["answer"])) for turn in upgraded.stored("turn")]
    assert any("<email#1> and <email#2> approve refunds" in answer.answer for answer in answers)


@pytest.mark.matrix("release")
def test_a_conversation_goes_on(upgraded: Upgraded) -> None:
    last = upgraded.stored("turn")[-1]["conversation"]
    done = upgraded.run(
        "ask", "--replay", "demo", "--continue", "why is feature-store failing in ml-platform?"
    )
    assert done.code == 0, done.err
    assert [turn["conversation"] for turn in upgraded.stored("turn")][-2:] == [last, last]


def test_the_record_holds_and_is_exported_as_it_was(upgraded: Upgraded) -> None:
    found = upgraded.answer("audit", "verify", "--public-key", "audit.pub")
    assert found["intact"] and found["sealed"] and found["records"] >= found["sealed"]
    exported = upgraded.run("audit", "export")
    assert exported.code == 0
    then = (upgraded.fixtures / "audit.jsonl").read_text().splitlines()
    now = exported.out.splitlines()[: len(then)]
    assert holds([json.loads(line) for line in now], [json.loads(line) for line in then])


def test_a_backup_is_restored_into_an_empty_database(
    upgraded: Upgraded, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("INTERLOCK_STATE_DIR", str(upgraded.folder / "other"))
    done = upgraded.run("store", "restore", "interlock.backup")
    assert done.code == 0, done.err
    assert upgraded.answer("audit", "verify")["intact"]
    shown = upgraded.answer("show", upgraded.ids["SUCCEEDED"])
    assert holds(shown, upgraded.released("show-succeeded")["out"][0])


@pytest.mark.matrix("release")
def test_the_policy_decides_the_same(upgraded: Upgraded) -> None:
    assert upgraded.run("policy", "test", "policy").code == 0
    done = upgraded.run(
        "policy",
        "explain",
        "person:eve",
        "read",
        "--tool",
        "pod_logs",
        "--resource",
        "shop-eu",
        "-n",
        "vault",
    )
    assert done.code == 3 and "no-vault" in done.err + done.out


@pytest.mark.matrix("release")
def test_the_signatures_of_a_policy_let_it_into_force(
    upgraded: Upgraded, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("INTERLOCK_STATE_DIR", str(upgraded.folder / "new"))
    assert upgraded.run("tools", "call", "kubernetes_list", "kind=deployments", "namespace=shop").code == 0
    bundle = Path("policy/signatures.json")
    bundle.write_text(json.dumps(json.loads(bundle.read_text())[:1]))
    monkeypatch.setenv("INTERLOCK_STATE_DIR", str(upgraded.folder / "newer"))
    assert upgraded.run("tools", "call", "kubernetes_list", "kind=deployments", "namespace=shop").code == 3


@pytest.mark.matrix("release")
def test_a_recording_answers_the_same(upgraded: Upgraded) -> None:
    rows = upgraded.answer(
        "tools", "call", "kubernetes_list", "--replay", "recording", "kind=pods", "namespace=ml-platform"
    )
    assert holds(rows["data"], upgraded.released("tools-call")["out"][0]["data"])
