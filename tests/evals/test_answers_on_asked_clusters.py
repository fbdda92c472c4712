"""What blind questions found out once stays answered, on the recorded clusters that they were asked of."""

from __future__ import annotations

from pathlib import Path

import pytest

from evals.everyday import folder_of
from evals.runner import ASKER, answered, opened
from interlock.agent.question import Question
from interlock.core.store.conversations import new_conversation_id

WAITS = "why does run-worker wait all the time?"

ANSWERS = [
    ("loomwick", [WAITS], "set variable TOKENS_PER_MINUTE of model-gateway back to 600000"),
    ("loomwick", [WAITS, "who did that"], "changed TOKENS_PER_MINUTE from 600000 to 60000"),
    ("quarrymind", ["is it ok to restart slate-runner quickly"], "would hang"),
    ("pfandhain", ["did interest run last night?", "can i run it again to be sure"], "never run it twice"),
    ("campsol", ["why can't people upload pictures to guests-web?"], "refuses it with 413"),
    ("hivemoor", ["is shop-orders ok?"], 'logs "order failed: 500 tax table 2026b has no rate for CH"'),
    ("oakprompt", ["calender agent keeps crashing, why"], "which is its setting MAX_STEPS"),
    (
        "vexlantern",
        ["Is the missing GPU also the reason the agents are stuck?"],
        "No: they have separate causes",
    ),
    ("ostrail", ["what is wrong with waybill-scanner"], "fills the disk of its node"),
    ("chessloft", ["why is lessons slow"], "lowered the limit from 2 to 150m"),
    ("kornspeicher", ["is silo-sensors ok?"], "Yes: silo-sensors (silo) is well"),
    ("glasshopper", ["summer-festival-bins is at 0/0 pods. Did somebody delete it?"], "on purpose"),
    ("sootfinch", ["would a rollback of round-planner fix it?"], "does not help to roll back"),
    ("altocielo", ["Who killed the other pods of frame-stacker?"], "Nobody: its autoscaler"),
    ("kelpwharf", ["why does catch-reports keep crashing?"], "SEND_EVERY"),
    ("vitrinova", ["can i roll out player-api 7.3.0 again tonight"], "Better not"),
    ("centavia", ["so what can i stop to free up a gpu"], "may be stopped"),
    ("bindorra", ["do brevio parcels get labels at least?"], "It seems so"),
    ("rastvik", ["is plate-reader ok?"], "No: plate-reader"),
    (
        "rastvik",
        ["barriers at park 7 dont open by themselves anymore, drivers need to type codes"],
        "park 7: camera hub refuses us",
    ),
    ("rastvik", ["do all bookings fail or only some?"], "Only some: reserve-api"),
    ("hemalpin", ["donors say they get no confirmation mail"], "mail-out (core) crashes"),
    (
        "brinkara",
        ["dispute drafts are crawling today, merchants complain. whats wrong?", "who started that job"],
        "Runa Ekholm",
    ),
    (
        "whetmoor",
        ["Since yesterday our customers get the mail that their knives are ready twice."],
        "both run at `0 7 * * *`",
    ),
    (
        "wolkenkorb",
        ["We've been selling vouchers like mad since Monday, but our bank account hasn't seen a cent of it."],
        "uses a test system",
    ),
    (
        "splitharrier",
        ["runners complain they get no text messages from us"],
        "lets it reach only pods of the cluster",
    ),
    ("splitharrier", ["why are 2 live-results pods stuck in pending", "who did that??"], "Tomasz Wilk"),
    ("scoopvan", ["what is wrong?"], "sends port 80 to 8080, and its pods listen on 9000"),
    (
        "astwart",
        [
            "Our crews stood in the yard this morning and had no plan for the day. It's normally in their mail before they start."
        ],
        "changed at 09:20 UTC on 9 Mar",
    ),
    ("imkerpost", ["what is wrong?"], "sends all requests to honey-catalogue-test"),
    ("crustfalcon", ["who set GEO_CACHE_HOURS to 0 and why"], "Nele Fischer"),
    ("cantinelo", ["is it safe to force delete rabbitmq-0"], "Only once Node olla-3 is certainly off"),
    (
        "umzugsdachs",
        ["did the website release go thru this morning", "top cpu pods?"],
        "Most cpu is used by photo-estimator",
    ),
    ("umzugsdachs", ["did the website release go thru this morning"], "Yes: website 2026.45.0 is out"),
    ("cantinelo", ["are all nodes healthy", "what was running on it"], "rabbitmq"),
    ("hufkoppel", ["lesson-reminder came at 6 instead of 7 o'clock, why?"], "is read in UTC"),
]


@pytest.mark.parametrize(("cluster", "asked", "said"), ANSWERS, ids=[f"{a[0]}-{len(a[1])}" for a in ANSWERS])
def test_the_answer_says(cluster: str, asked: list[str], said: str, repo_root: Path, tmp_path: Path) -> None:
    folder = folder_of(repo_root / "evals" / "asked" / "any.jsonl", cluster, tmp_path)
    conversation = new_conversation_id()
    with opened(tmp_path / "state", folder) as runtime:
        briefs = [
            answered(runtime, Question(text, ASKER, conversation=conversation))["brief"] for text in asked
        ]
    assert said in str(briefs[-1])
