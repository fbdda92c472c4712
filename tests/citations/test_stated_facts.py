"""The facts of a sentence in free words stand in the lines that it cites, or the sentence is not even read again."""

from __future__ import annotations

import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from evals.claims.score import SENTENCES, CitedSentence, passes
from evals.runner import read_cases
from interlock.agent.citations import CitedText
from interlock.agent.citations.stated_facts import facts_stand, lines_behind

ROWS = read_cases(SENTENCES, CitedSentence)
NOTE = CitedText(
    "E1",
    "ConfigMap chargers/gateway: annotation changed = 17 May: PING_INTERVAL 50s -> 600s, too much data. Torben Lykke\n"
    'Pod chargers/gateway-x at 2027-05-17T15:14:27Z: logged “level=warn msg="closed" err="reset by peer" idle=2m0s n=1,204”\n'
    "Deployment chargers/gateway: 2 of 3 replicas ready",
    "report",
)


@pytest.mark.parametrize(
    "text",
    [
        "Torben Lykke raised PING_INTERVAL from 50s to 600s on 17 May.",
        "Since 15:14 UTC on May 17 the gateway loses connections after 2 minutes.",
        'It logs "reset by peer" about 1200 times.',
        "Next: set PING_INTERVAL back to 50s.",
        "The gateway has 2 of 3 replicas.",
        "The half-hourly gateway has closed.",
    ],
)
def test_facts_in_other_words_stand(text: str) -> None:
    assert facts_stand(text, [NOTE])


@pytest.mark.parametrize(
    "text",
    [
        "Rhys Colwyn raised PING_INTERVAL to 600s on 17 May.",
        "Torben Lykke raised PING_INTERVAL from 600s to 50s on 17 May.",
        "Torben Lykke raised PONG_INTERVAL to 600s.",
        "It has lost connections since 15:41 UTC.",
        "It has lost connections since 18 May.",
        'It logs "refused by peer".',
        "It closed after 600 minutes.",
        "It is the root cause.",
        "",
    ],
)
def test_a_fact_that_stands_nowhere_is_found(text: str) -> None:
    assert not facts_stand(text, [NOTE])


def test_the_offset_of_a_time_is_no_time() -> None:
    line = CitedText("E1", "gateway closed at 2027-05-17T15:14:27+02:00", "report")
    assert facts_stand("The gateway closed at 15:14.", [line])
    assert not facts_stand("The gateway closed at 02:00.", [line])


def test_other_languages_write_nouns_large() -> None:
    said = "Seit dem 17 May um 15:14 UTC verliert das Gateway seine Verbindungen."
    assert facts_stand(said, [NOTE], english=False) and not facts_stand(said, [NOTE])


def test_the_lines_behind_a_sentence_are_its_own() -> None:
    assert lines_behind("Torben Lykke changed PING_INTERVAL.", [NOTE], 1) == [NOTE.text.split("\n")[0]]


def test_most_sentences_of_a_model_pass_and_few_with_another_number_time_or_name() -> None:
    kept = [row.id for row in ROWS if passes(row.sentence, row.lines)]
    exact = [row for row in ROWS if row.kind in ("time", "name", "number")]
    wrong = [row.id for row in exact if passes(row.twin, row.lines)]
    assert len(kept) >= 0.9 * len(ROWS) and len(wrong) <= 0.3 * len(exact)


@settings(max_examples=200, deadline=None, derandomize=True)
@given(st.sampled_from(ROWS), st.integers(100_000, 999_999))
def test_no_number_from_nowhere_passes(row: CitedSentence, number: int) -> None:
    if found := re.search(r"(?<![\w.:/-])\d+(?![\w.:/-])", row.sentence):
        changed = row.sentence[: found.start()] + str(number) + row.sentence[found.end() :]
        assert str(number) in " ".join(row.lines) or not passes(changed, row.lines)


@settings(max_examples=200, deadline=None, derandomize=True)
@given(st.text(max_size=200), st.text(max_size=400))
def test_any_text_is_read(text: str, line: str) -> None:
    facts_stand(text, [CitedText("E1", line, "log")])
    assert set(lines_behind(text, [CitedText("E1", line, "log")])) <= {*line.split("\n")}
