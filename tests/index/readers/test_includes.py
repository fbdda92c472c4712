"""Included files, generated copies, and answers from passages without a model or a cluster."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from interlock.agent.answers.answer import DANGER_PREFIX
from interlock.agent.answers.events import AnswerEvent
from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.messaging.events import ToolFinished
from interlock.core.settings import Settings
from interlock.index.readers.includes import Include
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.included_files import MAX_INCLUDED_LINES, IncludeResolver
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.pages import render_page_excerpts
from tests.support.database.migrated import migrated

TAGGED_TEXT = "drop\n# tag::up[] [start:up] ANCHOR: up\npromote\n# end::up[] [end:up] ANCHOR_END: up\ndrop\n"


def resolve_page(sources, text):
    resolver = IncludeResolver(KnowledgeBase(sources, clean=lambda text: text.replace("hunter2", "[hidden]")))
    excerpt = resolver.add_includes({"path": "docs/page.md", "folder": str(sources[0].path), "text": text})
    return render_page_excerpts({"pieces": [excerpt]}), resolver.limits


@pytest.fixture
def ask_question(write, tmp_path):
    def ask_about_files(question, files):
        with open_runtime(
            Settings({"knowledge": {"use_shipped_runbooks": False}}),
            principal=Principal("local:ana"),
            knowledge=[write(files)],
            state_dir=migrated(tmp_path / "state"),
            cache_dir=tmp_path / "cache",
            environment={"HOME": str(tmp_path)},
        ) as runtime:
            events = list(runtime.ask(question))
        assert not [event for event in events if isinstance(event, ToolFinished) and event.error]
        answer = next(
            event.answer.model_dump(mode="json") for event in events if isinstance(event, AnswerEvent)
        )
        assert all(claim["verified"] for claim in answer["claims"])
        return answer

    return ask_about_files


@pytest.mark.parametrize(
    ("directive", "path"),
    [
        ("include::partial$step.adoc[]", "partials/step.adoc"),
        (".. include:: ../step.rst", "step.rst"),
        ("```{include} step.md\n```", "docs/step.md"),
        ('--8<-- "docs/step.md"', "docs/step.md"),
        ("--8<--\nstep.md\n--8<--", "step.md"),
        ("1. {% include step.md %}", "_includes/step.md"),
        ('{{% readfile file="/static/step.md" %}}', "static/step.md"),
        ("<%= partial 'shared/step' %>", "shared/_step.html.md.erb"),
        ("{!step.md!}", "docs/step.md"),
        ("[!INCLUDE [step](./step.md)]", "docs/step.md"),
    ],
)
def test_an_include_is_redacted_and_cited_from_its_file(write, directive, path):
    root = write({path: "promote hunter2\r\n".encode("utf-16")})
    text, limits = resolve_page([KnowledgeSource(root)], directive)
    assert f"\n{path}:1 promote [hidden]" in text
    assert not limits


@pytest.mark.parametrize(
    "directive",
    [
        "include::a.sh[tag=up]",
        "include::a.sh[lines=3..3]",
        '--8<-- "a.sh:up"',
        "{{#include a.sh:3:3}}",
        ".. literalinclude:: a.sh\n   :lines: 3",
        ".. include:: a.sh\n   :start-after: [start:up]\n   :end-before: [end:up]",
    ],
)
def test_only_the_selected_lines_are_included(write, directive):
    text, _ = resolve_page([KnowledgeSource(write({"a.sh": TAGGED_TEXT}))], directive)
    assert [line for line in text.split("\n") if line.startswith("a.sh")] == ["a.sh:3 promote"]


@given(st.lists(st.sampled_from(["lines=", "tag=", "up", "..", *"019:;,- "])).map("".join))
def test_any_selection_stays_inside_the_file(options):
    ranges = Include("a.sh", options).select_line_ranges(TAGGED_TEXT.splitlines())
    assert all(1 <= numbers[0] <= numbers[-1] <= 5 for numbers in ranges)


@pytest.mark.parametrize(
    "target", ["../../hr/pay.md", "pay.md", "ROOT/hr/pay.md", "link.md", "draft.md", "a.key"]
)
def test_an_include_reads_only_what_its_own_source_shows(write, target):
    root = write(dict.fromkeys(["hr/pay.md", "ops/draft.md", "ops/a.key"], "salary"))
    (root / "ops/link.md").symlink_to(root / "hr/pay.md")
    sources = [KnowledgeSource(root / "ops", exclude=("draft.md",)), KnowledgeSource(root / "hr")]
    text, (limit,) = resolve_page(sources, f"include::{target.replace('ROOT', str(root))}[]")
    assert "salary" not in text
    assert "was not read" in limit


def test_a_cycle_and_a_long_include_are_cut_and_named(write):
    root = write({"a.md": "{!a.md!}\n" + "step\n" * MAX_INCLUDED_LINES})
    _, (length_limit, cycle_limit) = resolve_page([KnowledgeSource(root)], "{!a.md!}")
    assert "401-401" in length_limit
    assert "includes itself" in cycle_limit


@pytest.mark.parametrize(
    "page",
    [
        {
            "a.adoc": "= Fail over the ledger\n\n== Steps\n\n[source,sql]\n----\ninclude::p.sql[]\n----\n\ninclude::z.txt[]"
        },
        {
            "a.rst": "Fail over the ledger\n=====\n\nSteps\n-----\n\n.. literalinclude:: p.sql\n\n.. include:: z.txt"
        },
    ],
)
def test_the_steps_of_an_answer_come_from_the_included_files(ask_question, page):
    files = {**page, "p.sql": "SELECT pg_promote();", "z.txt": "Set the DNS record."}
    answer = ask_question("how do I fail over the ledger?", files)
    (steps,) = answer["parts"]
    assert steps["steps"][0].endswith("\nSELECT pg_promote();\n```\n\nSet the DNS record.")
    (evidence,) = answer["evidence"]
    assert {"p.sql", "z.txt"} <= {locator["path"] for locator in evidence["locators"]}


def test_a_quoted_page_warns_of_its_command(ask_question):
    page = "# Sandbox account cleanup\n\nThe sandbox AWS account is wiped on Fridays:\n\n```\nkubectl delete ns sandbox\n```"
    answer = ask_question("which day is the sandbox account wiped?", {"cleanup.md": page})["answer"]
    assert "cleanup.md:" in answer and "Fridays" in answer
    assert answer.index(DANGER_PREFIX) < answer.index("kubectl delete ns sandbox")


def test_a_question_about_a_cluster_says_that_there_is_none(ask_question):
    answer = ask_question("why is api down?", {"a.md": "# Holidays"})
    assert "No cluster" in answer["brief"]
    assert answer["needs_cluster"]


def test_generated_copies_are_skipped(load):
    copies = [".terragrunt-cache/x/main.tf", "site/index.html", "out/.buildinfo", "out/a.html"]
    originals = ["main.tf", "mkdocs.yml", "docs/site/index.html", "build/a.md"]
    corpus = load(dict.fromkeys(copies + originals, "limpet"))
    assert {chunk.path for chunk in corpus.chunks} == set(originals)
