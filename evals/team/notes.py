"""Fills a database with generated notes about the demo's workloads and others. The templates are model-written."""

from __future__ import annotations

import random
from datetime import timedelta

from sqlalchemy import insert

from evals.places import ROOT
from evals.runner import answered
from interlock.agent.access.visibility.call_records import build_namespace_call
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.intake.model import Question
from interlock.agent.runtime import Runtime
from interlock.agent.team.notes.confirmation import confirm_note
from interlock.agent.team.notes.model import NoteBasis
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.policy.egress import Origins
from interlock.core.store.conversations import generate_conversation_id
from interlock.core.store.tables import team_note

DEMO_REPLAY = ROOT / "replay" / "incidents" / "demo"
_DEMO_WORKLOADS = (("checkout-api", "checkout"), ("ledger-api", "checkout"), ("feature-store", "ml-platform"))
_DEMO_SHARE = 0.3
_DOMAINS = (
    "search",
    "catalog",
    "billing",
    "shipping",
    "fraud",
    "loyalty",
    "reviews",
    "identity",
    "pricing",
    "media",
)
_ROLES = ("api", "worker", "cache", "gateway", "indexer", "exporter")
_TASKS = (
    "the tax export", "the voucher import", "address validation", "the audit feed", "currency rounding",
    "the partner webhook", "session cleanup", "the invoice archive", "schema validation", "the gift card sync",
    "the usage report", "locale fallback", "the consent check", "catalogue warm-up", "the sandbox reset",
)  # fmt: skip
_TEMPLATES = (
    "{workload} logs a deprecation warning during {task}; it is harmless and tracked in {ticket}.",
    "Questions about {task} in {workload} go to the {team} team, who wrote that part.",
    "The dashboard panel for {task} of {workload} lags by {number} minutes, so do not alert on it.",
    "In staging, {workload} uses a mock for {task}; errors there say nothing about production.",
    "Last spring {workload} was slow because {task} missed a database index, fixed in {ticket}.",
    "The test of {task} in the {workload} pipeline is flaky; rerun it once before you revert a commit.",
    "A release of {workload} that touches {task} needs a review by the {team} team.",
    "{workload} keeps the records of {task} for {number} days, as agreed with legal in {ticket}.",
    "To debug {task} in {workload}, search the logs by request id and not by customer.",
    "The feature flag for {task} in {workload} is read every {number} seconds and needs no restart.",
    "The cost of {task} in {workload} is booked to the {team} budget.",
    "Load tests of {workload} skip {task}, because the vendor limits our test account.",
    "An old memory leak of {workload} in {task} was fixed last year; {ticket} has the heap dump.",
    "{workload} retries {task} by itself after a timeout, so nobody needs to be paged for one failure.",
    "The runbook section on {task} for {workload} moved to the wiki space of the {team} team.",
    "Traces of {task} in {workload} are sampled at {number} percent, so a missing span proves nothing.",
    "The credentials that {workload} uses for {task} are rotated every {number} weeks by a job.",
    "We plan to move {task} out of {workload} into its own deployment next year, see {ticket}.",
    "On a laptop, {workload} fails to start {task} unless the local queue container is running.",
    "The latency objective of {workload} excludes {task}, because no user waits for it.",
)


def insert_generated_notes(runtime: Runtime, count: int) -> None:
    """Write the rows directly. Each combination of workload, task and template occurs once, so none disagree."""
    rng = random.Random(1)
    other_workloads = [(f"{domain}-{role}", domain) for domain in _DOMAINS for role in _ROLES]
    topics = [(task, template) for task in _TASKS for template in _TEMPLATES]
    demo_topics = [(workload, topic) for workload in _DEMO_WORKLOADS for topic in topics]
    choices = rng.sample(demo_topics, min(int(count * _DEMO_SHARE), len(demo_topics)))
    choices += rng.sample(
        [(workload, topic) for workload in other_workloads for topic in topics], count - len(choices)
    )
    cluster = runtime.clusters.default
    rows = []
    for (workload, namespace), (task, template) in choices:
        saved_at = runtime.clock.now() - timedelta(days=rng.uniform(1, 150))
        basis = NoteBasis(
            calls=(build_namespace_call(cluster, namespace),), origins=Origins(frozenset({cluster}))
        )
        text = template.format(
            workload=workload,
            task=task,
            team=rng.choice(_DOMAINS),
            number=rng.randint(2, 45),
            ticket=f"OPS-{rng.randint(100, 9999)}",
        )
        rows.append(
            {
                "id": f"note_{rng.getrandbits(48):012x}",
                "principal": f"local:engineer{rng.randint(1, 40)}",
                "at": saved_at.isoformat(),
                "expires_at": (SystemClock().now() + timedelta(days=180)).isoformat(),
                "subject": workload,
                "text": text,
                "basis": basis.model_dump_json(),
            }
        )
    with runtime.store.write() as connection:
        connection.execute(insert(team_note), rows)


def ask_and_confirm(runtime: Runtime, person: Principal, message: str, conversation: str = "") -> str:
    """Send a message, confirm the proposal as a surface does, and return the note's id."""
    conversation = conversation or generate_conversation_id()
    proposal = parse_stored_answer(answered(runtime, Question(message, person, conversation))).note
    turn = runtime.conversations.find_latest_turn(conversation)
    if proposal is None or turn is None:
        raise ValueError("the message led to no proposed note")
    return confirm_note(runtime, person, turn.number, proposal.digest).id
