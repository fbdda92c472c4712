"""A date or a ratio in other words is the same value, and one with another part is not."""

import random
from datetime import date, timedelta
from itertools import product

import pytest

from evals.claims.score import passes

FULL_SPELLINGS = (
    "{0:%Y-%m-%d}",
    "{0:%Y-%m-%d}T20:49:01Z",
    "{0:%Y/%m/%d}",
    "{0:%Y.%m.%d}",
    "{0:%d.%m.%Y}",
    "{0.month}/{0.day}/{0.year}",
    "{0.day} {0:%B %Y}",
    "the {1} of {0:%B, %Y}",
    "{0:%A, %B} {1}, {0.year}",
    "{0:%b}. {0.day} {0.year}",
    "{0:%d-%b-%Y}",
    "{0:%d/%b/%Y}:20:49:01",
    "{0:%a %b} {0.day:2} 20:49:01 {0.year}",
)
YEARLESS_SPELLINGS = ("{0.day} {0:%B}", "{0:%B} the {1}", "{0:%b} {0.day:2} 20:49:01", "{1} {0:%b}")


def spell_date(spelling, day):
    suffix = "th" if 10 < day.day < 14 else {1: "st", 2: "nd", 3: "rd"}.get(day.day % 10, "th")
    return spelling.format(day, f"{day.day}{suffix}")


def is_supported(statement_date, evidence_date):
    return passes(f"It was changed on {statement_date}.", [f"changed {evidence_date} by ana, 20:49:01"])


@pytest.mark.parametrize("seed", range(4))
def test_every_spelling_of_a_date_supports_every_other(seed):
    chance = random.Random(seed)
    for stated, shown in product(FULL_SPELLINGS + YEARLESS_SPELLINGS, repeat=2):
        if stated == FULL_SPELLINGS[-1] and shown in YEARLESS_SPELLINGS:
            continue  # This year stands apart from its date, and is a number that the evidence lacks.
        day = date(2024, 1, 1) + timedelta(chance.randrange(1_000))
        assert is_supported(spell_date(stated, day), spell_date(shown, day)), (stated, shown, day)


@pytest.mark.parametrize("part", ["day", "month", "year"])
def test_a_date_with_another_part_is_refused(part):
    chance = random.Random(part)
    spellings = FULL_SPELLINGS + (YEARLESS_SPELLINGS if part != "year" else ())
    for stated, shown in product(spellings, repeat=2):
        day = date(2026, chance.randint(1, 11), chance.randint(1, 27))
        wrong_day = day.replace(**{part: getattr(day, part) + 1})
        if (wrong_day.day, wrong_day.month, wrong_day.year) != (day.month, day.day, day.year):
            assert not is_supported(spell_date(stated, wrong_day), spell_date(shown, day)), (
                stated,
                shown,
                day,
            )


@pytest.mark.parametrize(
    ("true_text", "false_text", "line"),
    [
        ("in August 2026", "in July 2026", "at 2026-08-16T20:49:01Z"),
        ("in August 2026", "in August 2025", "2026-08  121.40"),
        ("since 2026", "2 s ago", "at 2026-08-16T20:49:01Z"),
        ("on the 16th", "16 times", "at 2026-08-16T20:49:01Z"),
        ("on 16-18 August", "on 15-18 August", "from 2026-08-16 to 2026-08-18"),
        ("between August 16 and 18", "18 times on 16 August", "from 2026-08-16 to 2026-08-18"),
        ("on 2–9 March 2026", "on 3–9 March 2026", "2026-03-02 to 2026-03-09, ready 3/5"),
        ("from March 2 to 9, 2026", "from March 2 to 12, 2026", "2026-03-02 to 2026-03-09, replicas: 12"),
        ("on March 2 to 12 replicas", "on March 2 to 13 replicas", "2026-03-02 replicas: 12"),
        ("from the 2nd to the 9th of May", "from the 4th to the 9th of May", "2026-05-02 2026-05-09 pods: 4"),
        ("Jan. 3-5 in prod", "Jan. 3-7 in prod", "2027-01-03 to 2027-01-05, restarts: 7"),
        ("on 31 December 2026", "from 30 to 31 December 2026", "2025-12-30 2026-12-31"),
        ("on December 31, 2026", "December 30-31, 2026", "2025-12-30 2026-12-31"),
        ("on August 16", "on August 12", "log.md:12 August 16, 2026"),
        ("at the 95th percentile", "at the 99th percentile", "p95 latency"),
        ("for 2 that may fail", "on 2 May", "2 may fail"),
        ("for 100,000 series", "for 10,000 series", "up to 100K series"),
        ("on 1.20", "on 1.21", "kubelet v1.20.2 at 10.1.21.4"),
        ("after 5 minutes", "after 5 hours", "Wait five minutes."),
    ],
)
def test_a_part_of_a_value_or_another_spelling_of_it_is_found(true_text, false_text, line):
    assert passes(f"It ran {true_text}.", [line])
    assert not passes(f"It ran {false_text}.", [line])


RATIO_SPELLINGS = (
    *(f"{{}} {words} {{}}" for words in ("of", "of its", "of all", "out of the", "of their last", "in", "/")),
    "{}/{}",
    "features={1} defaulted={0}",
)


@pytest.mark.parametrize(("part", "whole"), [("6", "9"), ("14", "250"), ("1,200", "3,000")])
def test_every_spelling_of_a_ratio_supports_every_other(part, whole):
    spellings = [spelling for spelling in RATIO_SPELLINGS if "," not in part or "/" not in spelling]
    for stated, shown in product(spellings, repeat=2):
        lines = [shown.format(part, whole)]
        assert passes(f"It lacks {stated.format(part, whole)} features.", lines), (stated, shown)
        assert not passes(f"It lacks {stated.format(77, whole)} features.", lines), (stated, shown)
        assert not passes(f"It lacks {stated.format(part, 77)} features.", lines), (stated, shown)


def test_a_ratio_may_mix_a_word_and_digits():
    assert passes("It lacks six of 19 features.", ["features=19 defaulted=6"])
    assert not passes("It lacks six of 18 features.", ["features=19 defaulted=6"])
