"""A sentence whose parts stand in the evidence, each in another event, object or field, is false and is refused."""

from __future__ import annotations

import pytest

from interlock.agent.builtin.grammar import CitedText, check_claim, one_occurrence

POD = CitedText(
    "E1",
    """Pod shop/cart-5d8f-q2
status.phase: Running
status.conditions[Ready].type: Ready
status.conditions[Ready].status: False
status.conditions[Ready].lastTransitionTime: 2026-05-02T08:01:34Z
status.conditions[PodScheduled].type: PodScheduled
status.conditions[PodScheduled].status: True
status.conditions[PodScheduled].lastTransitionTime: 2026-05-02T08:01:30Z
status.containerStatuses[cart].restartCount: 7
status.containerStatuses[cart].state.waiting.reason: CrashLoopBackOff
status.containerStatuses[cart].lastState.terminated.exitCode: 137
status.containerStatuses[cart].lastState.terminated.reason: OOMKilled
status.containerStatuses[cart].lastState.terminated.finishedAt: 2026-05-02T08:19:32Z
status.containerStatuses[mesh].restartCount: 1
status.containerStatuses[mesh].lastState.terminated.exitCode: 143
status.containerStatuses[mesh].lastState.terminated.reason: Completed
status.containerStatuses[mesh].lastState.terminated.finishedAt: 2026-05-02T08:02:10Z""",
    "object",
    "Pod shop/cart-5d8f-q2",
)
EVENTS = CitedText(
    "E2",
    """2026-05-02T08:12:40Z Warning BackOff Pod/cart-5d8f-q2 x14: Back-off restarting failed container (first seen 2026-05-02T08:02:09Z)
2026-05-02T08:13:30Z Warning FailedMount Pod/ingest-9 x2: secret "ingest-tls" not found""",
    "event",
)
HISTORY = CitedText(
    "E3",
    """revision 2 (2026-05-02T08:01:30Z, ReplicaSet shop/cart-5d8f): spec.containers[cart].resources.limits.memory: 512Mi -> 128Mi
revision 2 (2026-05-02T08:01:30Z, ReplicaSet shop/cart-5d8f): spec.containers[cart].resources.limits.cpu: 2 -> 500m""",
    "report",
    "Deployment shop/cart",
)
LOG = CitedText(
    "E4",
    """cart-5d8f-q2/cart:16 2026-05-02T08:14:05Z connection to ledger-db:5432 refused after 3 attempts
cart-5d8f-q2/cart:19 2026-05-02T08:16:31Z delivered 42 messages to mail-svc""",
    "log",
    "Pod shop/cart-5d8f-q2",
)
TABLE = CitedText(
    "E5",
    """NAMESPACE   NAME           READY   STATUS             RESTARTS   AGE
shop        cart-5d8f-q2   0/1     CrashLoopBackOff   7          40m
shop        cart-5d8f-w7   1/1     Running            0          41m""",
    "table",
    "Pods",
)

PLANTED = {
    "the time of a start with the state of another": (
        "At 2026-05-02T08:01:34Z container cart of Pod shop/cart-5d8f-q2 was OOMKilled with exit code 137.",
        POD,
    ),
    "the end of one container with the reason of another": (
        "Container mesh of Pod shop/cart-5d8f-q2 was OOMKilled at 2026-05-02T08:02:10Z.",
        POD,
    ),
    "the scheduling of a pod with its failing readiness": (
        "Condition Ready of Pod shop/cart-5d8f-q2 changed to False at 2026-05-02T08:01:30Z.",
        POD,
    ),
    "the time of a transition with a later count": (
        "At 2026-05-02T08:01:34Z container cart of Pod shop/cart-5d8f-q2 had 7 restarts.",
        POD,
    ),
    "the first time of an event with its later count": (
        "At 2026-05-02T08:02:09Z the back-off of Pod cart-5d8f-q2 had been seen 14 times.",
        EVENTS,
    ),
    "the last time of an event as its first": (
        'Pod cart-5d8f-q2 first reported "Back-off restarting failed container" at 2026-05-02T08:12:40Z.',
        EVENTS,
    ),
    "the last time of an event as its beginning": (
        "Pod cart-5d8f-q2 reports BackOff since 2026-05-02T08:12:40Z.",
        EVENTS,
    ),
    "the count of an event as one of restarts": ("Pod cart-5d8f-q2 was restarted 14 times.", EVENTS),
    "the time of one event with the text of another": (
        'At 2026-05-02T08:12:40Z Pod ingest-9 reported "secret "ingest-tls" not found".',
        EVENTS,
    ),
    "the old value of one field with the path of another": (
        "Revision 2 of Deployment shop/cart changed spec.containers[cart].resources.limits.cpu from 512Mi to 500m.",
        HISTORY,
    ),
    "the new value of one field with the path of another": (
        "Revision 2 changed the memory limit from 512Mi to 500m.",
        HISTORY,
    ),
    "the time of one log line with the words of another": (
        'At 2026-05-02T08:16:31Z cart-5d8f-q2 logged "connection to ledger-db:5432 refused".',
        LOG,
    ),
    "the count of one pod with the name of another": ("Pod cart-5d8f-w7 has 7 restarts.", TABLE),
}
TRUE = {
    "an end at its own time": (
        "At 2026-05-02T08:19:32Z container cart of Pod shop/cart-5d8f-q2 was OOMKilled with exit code 137.",
        POD,
    ),
    "the end of the other container": (
        "Container mesh of Pod shop/cart-5d8f-q2 terminated with exit code 143 at 2026-05-02T08:02:10Z.",
        POD,
    ),
    "a transition at its own time": (
        "Condition Ready of Pod shop/cart-5d8f-q2 changed to False at 2026-05-02T08:01:34Z.",
        POD,
    ),
    "a count that holds now": ("Container cart of Pod shop/cart-5d8f-q2 had 7 restarts.", POD),
    "an event at its last time": (
        "At 2026-05-02T08:12:40Z the back-off of Pod cart-5d8f-q2 had been seen 14 times.",
        EVENTS,
    ),
    "an event at its first time": (
        'At 2026-05-02T08:02:09Z Pod cart-5d8f-q2 first reported "Back-off restarting failed container".',
        EVENTS,
    ),
    "a field with its own values": (
        "Revision 2 of Deployment shop/cart changed spec.containers[cart].resources.limits.cpu from 2 to 500m.",
        HISTORY,
    ),
    "a log line at its own time": (
        'At 2026-05-02T08:14:05Z cart-5d8f-q2 logged "connection to ledger-db:5432 refused".',
        LOG,
    ),
    "a pod with its own count": ("Pod cart-5d8f-q2 has 7 restarts.", TABLE),
}


@pytest.mark.parametrize("name", PLANTED)
def test_parts_of_different_events_do_not_make_a_true_sentence(name: str) -> None:
    text, source = PLANTED[name]
    assert not check_claim(text, [source]).verified


@pytest.mark.parametrize("name", TRUE)
def test_the_same_parts_from_one_event_are_accepted(name: str) -> None:
    text, source = TRUE[name]
    verdict = check_claim(text, [source])
    assert verdict.verified, verdict.reasons


@pytest.mark.parametrize(
    ("text", "holds"),
    [
        (
            "2026-05-02T08:01:34Z Container cart of Pod shop/cart-5d8f-q2 is in CrashLoopBackOff with 7 restarts",
            False,
        ),
        (
            "2026-05-02T08:02:10Z Container cart of Pod shop/cart-5d8f-q2 was OOMKilled with exit code 137",
            False,
        ),
        ("2026-05-02T08:01:30Z Deployment shop/cart has 0 of 2 replicas ready", False),
        (
            "2026-05-02T08:19:32Z Container cart of Pod shop/cart-5d8f-q2 terminated with reason OOMKilled",
            True,
        ),
        (
            '2026-05-02T08:02:09Z Pod shop/cart-5d8f-q2 first reported "Back-off restarting failed container"',
            True,
        ),
    ],
)
def test_a_dated_inference_rests_on_one_occurrence_of_what_it_cites(text: str, holds: bool) -> None:
    assert one_occurrence(text, [POD, EVENTS]) is holds


def test_the_kind_of_a_named_object_is_no_reason_that_has_to_stand_beside_the_time() -> None:
    job = CitedText(
        "E5",
        "CronJob shop/report\nstatus.lastSuccessfulTime: 2026-05-02T08:01:34Z",
        "object",
        "CronJob shop/report",
    )
    assert one_occurrence("CronJob shop/report last succeeded at 2026-05-02T08:01:34Z", [job])
    assert not one_occurrence("CronJob shop/report had BackoffLimitExceeded at 2026-05-02T08:01:34Z", [job])
