"""The runner of the suites: cases are read strictly, outcomes counted by group, too few right ones end with 1."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import click
import pytest
from click.testing import CliRunner, Result
from pydantic import ValidationError

from evals.result import collecting
from evals.rows import Counts
from evals.runner import Scored, read_cases, scored, totals
from interlock.core.strict_model import StrictModel


class Case(StrictModel):
    id: str
    ask: str = ""


SCORES = [
    Scored("a", "how many?", "right", group="counts"),
    Scored("b", "which?", "wrong", "expected x", "it is y", "names"),
    Scored("c", "who?", "abstained", "no verified claim", group="names"),
]


@click.command("suite")
@scored({"": 0.3, "counts": 1.0})
def enough() -> Iterator[Scored | str]:
    """A suite that reaches its shares."""
    yield "three cases follow"
    yield from SCORES


@click.command("suite")
@scored({"names": 0.5})
def too_few() -> Iterator[Scored | str]:
    """A suite in which a group falls short."""
    yield from SCORES


def run(suite: click.Command, *arguments: str) -> Result:
    return CliRunner().invoke(suite, list(arguments))


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.jsonl", '{"id": "1", "ask": "x"}\n\n{"id": "2"}\n'),
        ("a.yaml", "[{id: '1', ask: x}, {id: '2'}]"),
        ("b.yaml", "about: {}\ncases: [{id: '1', ask: x}, {id: '2'}]"),
    ],
)
def test_cases_are_read_from_json_lines_and_yaml(name: str, text: str, tmp_path: Path) -> None:
    (tmp_path / name).write_text(text)
    under = "cases" if name == "b.yaml" else ""
    assert read_cases(tmp_path / name, Case, under=under) == [
        Case(id="1", ask="x"),
        Case(id="2"),
    ]


def test_a_slip_in_a_case_is_refused(tmp_path: Path) -> None:
    (tmp_path / "a.yaml").write_text("[{id: '1', aks: x}]")
    with pytest.raises(ValidationError, match="aks"):
        read_cases(tmp_path / "a.yaml", Case)


def test_outcomes_are_counted_by_group_and_in_all() -> None:
    assert list(totals(SCORES)) == [
        "counts, of 1: right 1 (100.0%), partly 0 (0.0%), wrong 0 (0.0%), abstained 0 (0.0%)",
        "names, of 2: right 0 (0.0%), partly 0 (0.0%), wrong 1 (50.0%), abstained 1 (50.0%)",
        "of 3: right 1 (33.3%), partly 0 (0.0%), wrong 1 (33.3%), abstained 1 (33.3%)",
    ]


def test_what_is_not_right_is_printed_with_its_reason_and_the_rest_on_request() -> None:
    short, long = run(enough), run(enough, "--all")
    assert (short.exit_code, long.exit_code) == (0, 0)
    assert "three cases follow" in short.output
    assert "expected x\n          said: it is y" in short.output
    assert "how many?" not in short.output
    assert "how many?" in long.output


def test_a_group_with_too_few_right_answers_ends_with_1() -> None:
    assert run(too_few).exit_code == 1


def test_a_hidden_case_is_counted_and_never_printed() -> None:
    @click.command("suite")
    @scored()
    def suite() -> Iterator[Scored]:
        yield Scored("secret", "why?", "partly", "no cause", "it fails", hidden=True)

    with collecting() as result:
        printed = run(suite, "--all").output
    assert result.counts == Counts(partly=1)
    assert "secret" not in printed and "it fails" not in printed
