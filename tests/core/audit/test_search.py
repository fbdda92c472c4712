"""Selecting audit records by person and day, and showing their questions."""

from datetime import timedelta
from hashlib import sha256

from interlock.agent.answers.turns import Conversations, Turn
from interlock.core.audit import AuditLog
from interlock.core.audit.review import read_latest_audit_records
from interlock.core.audit.search import AuditSelection, find_audit_records
from interlock.core.clock import FixedClock
from interlock.core.identity import Principal
from interlock.surfaces.http.pages.service.audit_questions import add_questions_to_records


def test_a_person_and_a_day_are_found_behind_newer_records(either_store, clock):
    audit_log = AuditLog(either_store, clock)
    first_day = clock.now().date()
    for day, name in enumerate(("oncall", "author", "author", "author")):
        AuditLog(either_store, FixedClock(clock.now() + timedelta(day))).append("signin", {"principal": name})

    def find_numbers(**selection):
        return [record.seq for record in find_audit_records(audit_log, AuditSelection(**selection), 2)]

    assert find_numbers() == [3, 4]
    assert find_numbers(principal="oncall") == [1]
    assert find_numbers(principal="%") == []
    assert find_numbers(first_day=first_day + timedelta(1), last_day=first_day + timedelta(1)) == [2]


def test_the_question_of_another_person_needs_the_setting(store, clock):
    audit_log = AuditLog(store, clock)
    conversations = Conversations(store, clock)
    for name in ("oncall", "author", "erased"):
        question = f"what does {name} run?"
        if name != "erased":
            conversations.add_turn(Turn(name, question, {}), Principal(name))
        digest = sha256(question.encode()).hexdigest()
        audit_log.append("question.answered", {"principal": name, "conversation": name, "sha256": digest})
    records = read_latest_audit_records(audit_log, 3, reader="oncall")

    def list_questions(shows_all):
        shown_records = add_questions_to_records(records, conversations, "oncall", shows_all=shows_all)
        return [record.body["question"].partition(";")[0] for record in shown_records]

    assert list_questions(False) == ["what does oncall run?", "private", "private"]
    assert list_questions(True) == ["what does oncall run?", "what does author run?", "no longer stored"]
