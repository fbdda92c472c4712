"""A secret that shows only when the fields of a result are put together: no line that is taken from the result has it."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from pydantic import JsonValue

from evals.runner import ASKER, opened
from interlock.agent.answers.claim_support import prepend_omitted_cited_lines
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.parts import Table
from interlock.agent.investigation.calls import QuestionCalls
from interlock.agent.investigation.initial_context import build_initial_context
from interlock.agent.investigation.reader import Reader
from interlock.agent.llm.checking.review_evidence import select_review_lines
from interlock.agent.report.claim_support import is_supported_by_citations
from interlock.agent.report.reply import Reply, Section, Statement
from interlock.agent.report.reply_check import verify_and_render_reply
from interlock.agent.runtime import Runtime
from interlock.agent.spend import Spend
from interlock.core.evidence.model import Evidence
from interlock.tools.sources.kubernetes.search import ClusterSearchArgs, KubernetesSearch
from interlock.tools.tool import Context, Result

SECRET = "Zx9QhT7vLmPq2RsW"
CLAIM = "The ledger is reached with a password."


def row(holder: str, text: str) -> JsonValue:
    return {"about": "setting", "holder": holder, "workload": "", "at": None, "text": text, "score": 1.0}


class Apart(KubernetesSearch):
    """A search whose name and value stand in two fields, in the middle of more than fits."""

    def run(self, args: ClusterSearchArgs, context: Context) -> Result:
        plain = [row(f"ConfigMap shop/c{number}", f"COLOUR = green number {number}") for number in range(900)]
        apart = [row("ledger password", SECRET)]
        texts = [*apart, *plain] if args.words else [*plain[:400], *apart, *plain[400:]]
        return Result(kind="report", subject="", data={"about": "", "count": len(texts), "texts": texts})


@pytest.fixture
def runtime(tmp_path: Path, repo_root: Path) -> Iterator[Runtime]:
    with opened(tmp_path, repo_root / "replay" / "incidents" / "demo") as made:
        yield made


@pytest.fixture
def cut(runtime: Runtime) -> Evidence:
    item = runtime.calls(ASKER, "c", more={Apart.name: Apart()}).call_tool(Apart.name, {})
    assert SECRET in str(item.data) and "ledger" not in item.text
    return item


def test_the_lines_of_a_second_reading_are_redacted_as_text(cut: Evidence) -> None:
    lines = "\n".join(select_review_lines(cut, [CLAIM]))
    assert "ledger password" in lines and SECRET not in lines


def test_cited_lines_that_were_left_out_are_redacted_as_text(cut: Evidence) -> None:
    shown = prepend_omitted_cited_lines(cut, [CLAIM]).text
    assert "ledger password" in shown and SECRET not in shown


def test_a_line_that_was_left_out_still_holds_its_claim(cut: Evidence) -> None:
    line = "ConfigMap shop/c400: COLOUR = green number 400"
    assert line not in cut.text and is_supported_by_citations(line, [cut])


def test_what_was_left_out_is_stored_once(runtime: Runtime, cut: Evidence) -> None:
    assert runtime.evidence.get(cut.id, ASKER).uncut == ""
    assert runtime.evidence.read_full_text_page(str(cut.handle), ASKER, limit=10**6)[0] == cut.full_text


def test_a_first_look_is_redacted_as_text(runtime: Runtime) -> None:
    runner = runtime.calls(ASKER, "c", more={Apart.name: Apart()})
    calls = QuestionCalls(
        runner.call_tool, EvidenceList(), Spend(runtime.limits), lambda _: None, runner.clock.now()
    )
    look = build_initial_context(Reader(calls), "what is the password set to?", runtime.redactor.clean_text)
    assert "ledger password" in look and SECRET not in look


def test_the_report_redacts_what_it_puts_together(runtime: Runtime) -> None:
    runner = runtime.calls(ASKER, "c", more={Apart.name: Apart()})
    evidence = EvidenceList()
    read = Reader(
        QuestionCalls(runner.call_tool, evidence, Spend(runtime.limits), lambda _: None, runner.clock.now())
    )
    fact = read.search_passages(["password"])[0].fact
    assert SECRET in fact.text
    table = Table(columns=("key", "value"), rows=(("ledger password", SECRET),))
    reply = Reply((Statement(fact.text, (fact,)),), parts=(table,), sections=(Section("Found", (fact,)),))
    answer = verify_and_render_reply(reply, evidence, read.now, runtime.redactor.clean_text)
    assert "ledger password" in answer.brief and SECRET not in repr(answer)
