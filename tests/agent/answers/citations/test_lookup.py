"""The facts of a sentence in free words stand in the lines that it cites, or the sentence is not even read again."""

from __future__ import annotations

import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from evals.claims.score import SENTENCES, CitedSentence, passes
from evals.runner import read_cases
from interlock.agent.answers.citations.lookup import IndexedText, find_missing_values, select_related_lines
from interlock.agent.answers.citations.values import extract_checkable_values

ROWS = read_cases(SENTENCES, CitedSentence)
NOTE = (
    "ConfigMap chargers/gateway: annotation changed = 17 May: PING_INTERVAL 50s -> 600s, too much data. Torben Lykke\n"
    'Pod chargers/gateway-x at 2027-05-17T15:14:27Z: logged “level=warn msg="closed" err="reset by peer" idle=2m0s n=1,204”\n'
    "Deployment chargers/gateway: 2 of 3 replicas ready"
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
    assert passes(text, [NOTE])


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
    ],
)
def test_a_fact_that_stands_nowhere_is_found(text: str) -> None:
    assert not passes(text, [NOTE])


def test_the_offset_of_a_time_is_no_time() -> None:
    line = "gateway closed at 2027-05-17T15:14:27+02:00"
    assert passes("The gateway closed at 15:14.", [line])
    assert not passes("The gateway closed at 02:00.", [line])


def test_other_languages_write_nouns_large() -> None:
    said = "Seit dem 17 May um 15:14 UTC verliert das Gateway seine Verbindungen."
    assert not find_missing_values(extract_checkable_values(said, english=False), [IndexedText(NOTE)])
    assert find_missing_values(extract_checkable_values(said), [IndexedText(NOTE)])


def test_the_lines_behind_a_sentence_are_its_own() -> None:
    assert select_related_lines("Torben Lykke changed PING_INTERVAL.", IndexedText(NOTE), 1) == [
        NOTE.split("\n", maxsplit=1)[0]
    ]


def test_every_value_brings_its_line_whatever_the_limit() -> None:
    statement = "Torben Lykke changed PING_INTERVAL before 15:14:27."
    assert select_related_lines(statement, IndexedText(NOTE), 1) == NOTE.split("\n")[:2]


@pytest.mark.parametrize(
    ("statement", "line"),
    [
        ("It returns 5xx.", "GET /pay 503"),
        ("The INSERTs wait.", "STATEMENT: INSERT INTO orders"),
        ("It began at 23:28.", "2026-03-01T23:28:33.120Z failed"),
        ("It began at 23:28:33.", '[01/Mar/2026:23:28:33 +0000] "GET /"'),
        ("Run scheduled__2026-01-05T02:00:00+00:00 failed.", "id scheduled__2026-01-05T02:00:00+00:00"),
        ("It answers with 401s.", "status=401 ms=12"),
        ("`payments.id` is a serial.", "CREATE TABLE payments (id serial)"),
        ("It runs v2.8.0 on Postgres.", "image app:2.8.0, postgresql"),
        ("It has `POOL_SIZE=6`.", "env[POOL_SIZE].value: 6"),
        ("It takes 4.2 s.", '{"duration_ms": 4213}'),
        ("It takes 50-60 ms.", "median ms 50 60"),
        ("It uses 0.5 GiB.", "limit 512Mi"),
        ("It sends ~200/min.", "rate 207"),
        ("The errors ran 23:28-23:30.", "23:28:01 a 23:30:09 b"),
        ('It logs "could not … slots".', "FATAL: could not get slots"),
    ],
)
def test_another_spelling_or_rounding_is_the_same_value(statement: str, line: str) -> None:
    assert extract_checkable_values(statement) and passes(statement, [line])
    assert not passes(statement, ["nothing of it, 1"])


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
    passes(text, [line])
    assert set(select_related_lines(text, IndexedText(line), 30)) <= {*line.split("\n")}


@pytest.mark.parametrize("window", ["02:00-04:30", "2:00-4:30", "02:00:00-04:30:00", "02:00Z-04:30Z"])
def test_the_end_of_a_range_is_a_time(window: str) -> None:
    assert passes("The window ends at 04:30.", [f"window {window}"])
    assert passes(f"The window is {window}.", [f"window {window}"])
    assert not passes(f"The window is {window}.", ["window 02:00:00 to 05:00:00"])


@pytest.mark.parametrize("time", ["2027-05-17T15:14-05:00", "2027-05-17 15:14:27-05:00", "15:14:27.12-05:00"])
def test_a_negative_offset_is_not_the_end_of_a_range(time: str) -> None:
    assert not passes("The gateway closed at 05:00.", [f"gateway closed at {time}"])
