"""The reviewer gets the line that supports each statement, however long the results are."""

import random

import pytest

from interlock.agent.llm.checking.claims import verify_answer_against_evidence
from tests.support.statement_checks import create_checker

LAYOUTS = {
    "log": ("log", "ERROR worker {name} gave up after {number} attempts: {padding}"),
    "table": ("table", "{name}  Running  {number}  {padding}"),
    "runbook": ("document", "ops.md:{place} If {name} stalls, wait for {number} attempts. {padding}"),
    "code": ("document", 'main.tf:{place}   attempts_of["{name}"] = {number} # {padding}'),
}


def spell_word(chance):
    return "".join(chance.choices("bcdfghklmnpqrtvwxz", k=8))


def build_result(chance, template, line_count):
    """Return lines with their facts. Each name and each number has several lines, but each pair only one."""
    names = [f"{spell_word(chance)}-api" for _ in range(line_count // 10)]
    facts = [(name, number) for name in names for number in chance.sample(range(7_000, 7_040), 10)]
    chance.shuffle(facts)
    return {
        template.format(name=name, number=number, place=place, padding=spell_word(chance) * 20): (
            name,
            number,
        )
        for place, (name, number) in enumerate(facts, 1)
    }


def collect_review_prompt(answer, texts, kind="document"):
    prompts = []
    verify_answer_against_evidence(answer, create_checker(*texts, kind=kind, prompts=prompts))
    return prompts[0]


@pytest.mark.system
@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("seed", range(2))
def test_each_statement_has_its_line_among_many_long_results(layout, seed):
    chance = random.Random(seed)
    kind, template = LAYOUTS[layout]
    results = [build_result(chance, template, chance.choice([60, 100, 150])) for _ in range(6)]
    statements = {}
    for result_number, facts in enumerate(results, 1):
        for line in chance.sample(list(facts), 12):
            name, number = facts[line]
            statements[f"- `{name}` gets {number} attempts [E{result_number}]."] = line
    prompt = collect_review_prompt("\n".join(statements), ["\n".join(facts) for facts in results], kind)
    assert [line for line in statements.values() if line.partition(" ")[2] not in prompt] == []
    assert len(prompt) < 112_000


@pytest.mark.parametrize(
    ("answer", "lines"),
    [
        ("It waits for `POOL_SIZE=77` [E1].", ["- name: POOL_SIZE", "", "", "value: 77"]),
        ('It says "keep the old disk" [E1].', ["# keep the", "# old disk"]),
        ("The worker that copies the table waits for the audit [E1].", ["the audit blocks it"]),
        ("The worker waits 800 s [= 900 - 100] [E1].", ["deadline 900", "used 100"]),
        (
            "For qa-ledger:\n- The worker copies the table in batches of 50 [E1].",
            ["qa-ledger worker copies table in batches of 50"],
        ),
    ],
)
def test_a_line_is_found_across_lines_by_a_rare_word_by_an_operand_or_by_its_parent(answer, lines):
    other_lines = ["worker copies table in batches of 50"] * 900
    prompt = collect_review_prompt(answer, ["\n".join([*other_lines, *lines, *other_lines])])
    assert all(f"| {line}" in prompt for line in lines if line)


def test_a_line_is_found_after_thousands_of_others():
    text = "\n".join([*["ok"] * 12_000, "copied 4711 rows", *["ok"] * 10])
    assert "| copied 4711 rows" in collect_review_prompt("It moved 4711 records [E1].", [text], "log")


@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_result_that_fits_is_read_whole_whatever_the_statement_shares_with_it(layout):
    kind, template = LAYOUTS[layout]
    lines = list(build_result(random.Random(1), template, 150))
    prompt = collect_review_prompt("Nothing else would stop it [E1].", ["\n".join(lines)], kind)
    assert [line for line in lines if line.partition(" ")[2] not in prompt] == []
