"""Questions as people type them, on recorded clusters: the words that the first lines of the answer have to hold.

Each stands for a kind of question that was once answered wrongly; the recordings lie in evals/asked.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from evals import everyday
from interlock.index.embedding.local import Missing, open_local

ASKED = Path(everyday.__file__).parent / "asked"
SAID = {
    "bank": [
        # The cause lies in a setting of another workload, which that took up when the trouble began.
        ("why are customers not getting their statemnts", "DB_POOL_MAX in ConfigMap account-api was changed at 07:51"),
        ("-who changed that", "Jana K."),
    ],
    "legalai": [
        ("why does the assistant not quote any sources anymore??", "MODEL_NAME in ConfigMap embedder was changed"),
        ("-who did that", "Rurik Aldenhoven"),
    ],
    "drones": [
        # Killed every few hours is not well in between.
        ("why does trackwriter keep restarting", "killed for memory at its limit of 512Mi time and again (9 restarts)"),
        ("did the 4.2.0 release cause the ooms", "It may have: revision 2 of track-writer changed the image from 4.1.6"),
    ],
    "carshare": [
        ("did booking-api 9.7.0 break the bookings?", "Probably not: revision 2 of booking-api"),
        ("RF-0417 sends no position for days, stolen?", "in the workshop without battery"),
    ],
    "fraud": [
        ("can i roll back feature-stream safely", "It may help: revision 27 of feature-stream"),
    ],
    "payagents": [
        ("is doc-vision 2.0 live?", "No: the rollout of doc-vision 2.0.0"),
        ("which version of doc-vision is running", "doc-vision runs 1.8.0: the rollout of 2.0.0 is not done"),
    ],
}  # fmt: skip
"""By recording: a question and what the brief has to say; one that begins with `-` continues the one before."""

BY_MEANING = {
    "skiresort": [("how many pistes are open today", "41 of 52 pistes open")],
    "townhall": [
        ("people book an appointment but never get the confirmation mail, whats going on", "confirmation mail not sent"),
    ],
    "florist": [
        ("why cant customers check out anymore, everyone says no delivery slots", "was changed from 240 to 24 at 07:52 UTC"),
        ("-what was it before", "MAX_ROUTE_MINUTES was 240 until 07:52 UTC"),
        ("image-resizer keeps getting oomkilled all day, raise the limit?", "Not now: one of its 2 pods restarted 3 times"),
        ("if i fix the slot planner configmap do i have to restart smth too", "Yes: slot-planner takes its settings as env"),
    ],
    "vetclinic": [
        ("did xray viewer crash last night", "Yes: one of its 2 pods restarted 1 time, last at 02:10 UTC"),
        ("did the reminder sms go out yesterday", "sent=164 failed=0"),
        ("-and the day before? heard it was 0", "sent=0 failed=0"),
        ("on a quelle version de postgres", "clinic-db runs 15.8"),
        ("why 3 insurance-claims pods when we only want 2", "wants 2 pods and has 3: its rollout is not done"),
    ],
    "printshop": [
        ("who turned proof-mailer off", "It was scaled to 0 at 16:02 UTC"),
        ("how many replicas did proof-mailer have before it got scaled down", "That is not recorded"),
        ("did imposition restart lately", "Not lately: one of its 2 pods restarted 2 times"),
    ],
    "gym": [
        ("did the class reminders go out today", "Not every run did: the one at 13:00 UTC"),
        ("how many people got rejected at the gates today", "42 times, from 14:05 UTC to 17:24 UTC"),
    ],
    "telecom": [("safe to delete the old sim activator pods?", "Better not: new pods of sim-activator do not get ready now")],
    "captionelk": [
        ("ARENA HD IS ON AIR WITHOUT SUBTITLES and the customer is screaming. why", "speech-engine"),
        ("-can i just uncordon it or is somebody still working on that machine", "Yes, it can be resumed: elk-gpu-2"),
    ],
    "gnomeparade": [("did we back up players-db last night? how big", "players-db-backup ran at 03:00 UTC")],
    "bakery": [("how many labels are stuck", "1274 labels waiting")],
    "pharmacy": [("why did someone scale rx-verify down to 0 this morning", "Nobody did: rx-verify runs, 3 of 3 pods ready")],
}  # fmt: skip
"""What only the embedding model tells: which aspect is meant, or which statement answers."""


def briefs(replay: str, asked: list[tuple[str, str]], folder: Path) -> list[str]:
    """The first lines of the answers."""
    rows, before = [], ""
    for number, (question, _) in enumerate(asked):
        follows = before if question.startswith("-") else None
        before = str(number)
        rows.append(
            {
                "id": before,
                "replay": replay,
                "question": question.lstrip("-"),
                "follows": follows,
                "truth": "",
            }
        )
    (folder / "clusters").symlink_to(ASKED / "clusters")
    file = folder / "asked.jsonl"
    file.write_text("\n".join(map(json.dumps, rows)))
    return [answer.said for answer in everyday.answers(file)]


@pytest.mark.parametrize("replay", list(SAID))
def test_the_brief_answers_what_was_asked(replay: str, tmp_path: Path) -> None:
    for (question, wanted), brief in zip(SAID[replay], briefs(replay, SAID[replay], tmp_path), strict=True):
        assert wanted in brief, question


@pytest.mark.parametrize("replay", list(BY_MEANING))
def test_a_question_in_other_words_finds_the_statement_that_answers_it(replay: str, tmp_path: Path) -> None:
    if isinstance(model := open_local(), Missing):
        pytest.skip(f"not run: {model.reason}; {model.hint}")
    for (question, wanted), brief in zip(
        BY_MEANING[replay], briefs(replay, BY_MEANING[replay], tmp_path), strict=True
    ):
        assert wanted in brief, question
