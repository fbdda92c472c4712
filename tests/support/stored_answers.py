"""Builds a stored answer from the few fields of its evidence that a test is about."""

from interlock.agent.answers.stored import UNREADABLE_TEXT, parse_stored_answer

_EMPTY_EVIDENCE = {
    "id": "E1",
    "ref": "ev_0",
    "tool": "diagnose",
    "args": {},
    "locators": [],
    "text": "",
    "redactions": {},
    "omitted": {"lines": 0, "bytes": 0},
    "handle": None,
}


def build_stored_answer(record):
    evidence = [_EMPTY_EVIDENCE | citation for citation in record["evidence"]]
    answer = parse_stored_answer(record | {"evidence": evidence})
    assert answer.answer != UNREADABLE_TEXT
    return answer
