"""A report quotes a clearly matching runbook whole, with its author's numbers, below three lines about the problems."""

from __future__ import annotations

import random
from textwrap import indent

import pytest

from evals.runner import answered, opened
from interlock.agent.answers.parts import render_part_lines
from interlock.agent.investigation.search import FileLine
from interlock.agent.report.procedure_layout import build_procedure_parts
from interlock.agent.report.runbook_markup import convert_lines_to_markdown
from interlock.agent.report.runbook_steps import split_runbook_sections
from interlock.surfaces.answers import MAX_PART_LINES
from tests.support.database.migrated import migrated

STEPS = [f"Check segment {number} of the catalogue." for number in range(1, 41)]
WARNING = "Never restore while the import runs."
LONG_STEPS = [
    f"Move shard group {number} to the spare node, and wait until it is green." for number in range(1, 151)
]
LONG_PAGE = "\n".join(
    [
        "# Relocate the shards",
        "> Never relocate during a snapshot.",
        "## Move the shard groups",
        *(f"{number}. {step}" for number, step in enumerate(LONG_STEPS, 1)),
    ]
)
PAGE = "\n".join(
    [
        "# Restore the catalogue",
        WARNING,
        "## Steps",
        *(f"{number}. {step}" for number, step in enumerate(STEPS, 1)),
    ]
)


def lay_out(text):
    lines = [FileLine("ledger.md", number, line, "E1") for number, line in enumerate(text.split("\n"), 1)]
    return list(
        build_procedure_parts(split_runbook_sections(convert_lines_to_markdown(lines, "ledger.md")), ("E1",))
    )


@pytest.fixture(scope="module")
def runtime(tmp_path_factory, replay):
    folder = tmp_path_factory.mktemp("procedures")
    (folder / "pages").mkdir()
    (folder / "pages" / "restore.md").write_text(PAGE)
    (folder / "pages" / "shards.md").write_text(LONG_PAGE)
    (folder / "pages" / "owners.md").write_text("# Owners\nThe wish list team owns wish-api.\n")
    (folder / "pages" / "_open.mdx").write_text("1. Run `bao operator open` thrice.\n")
    (folder / "pages" / "vault.mdx").write_text(
        "import Open from './_open.mdx';\n\n# Unseal the vault\n\n<Open />\n"
    )
    for place in ("prod", "staging"):
        (folder / "pages" / place).mkdir()
        (folder / "pages" / place / "_steps.mdx").write_text(f"1. Run `pgctl promote --cluster {place}`.\n")
        (folder / "pages" / place / "replica.mdx").write_text(
            "import Steps from './_steps.mdx';\n\n# Promote the standby\n\n<Steps />\n"
        )
    migrated(folder / "state")
    with opened(folder, replay, knowledge=[folder / "pages"]) as opened_runtime:
        yield opened_runtime


def test_the_problem_leads_and_the_whole_procedure_follows_directly(runtime):
    answer = answered(runtime, "how do I restore the catalogue?")
    assert answer["brief"].startswith("cart-api (shop) is killed for memory")
    pointer, introduction, steps, *_ = answer["parts"]
    assert pointer["sentences"][0].startswith("pages/restore.md:1 matches your words.")
    assert (introduction["sentences"], steps["steps"]) == ([WARNING], STEPS)


def test_a_section_that_is_too_long_for_the_search_is_quoted_whole(runtime):
    parts = answered(runtime, "how do I move the shard groups to the spare node?")["parts"]
    assert [step for part in parts for step in part.get("steps", [])][-150:] == LONG_STEPS
    assert "Never relocate during a snapshot." in str(parts)


def test_a_page_that_only_names_the_workload_is_not_quoted(runtime):
    parts = answered(runtime, "is wish-api ok?")["parts"]
    assert not any("wish list team" in str(part) for part in parts)


def test_the_short_form_cuts_no_step():
    _, steps = lay_out(PAGE)
    assert len(render_part_lines(steps, MAX_PART_LINES)) == len(STEPS)


def test_a_list_of_warnings_never_becomes_steps():
    text = "Never do any of these:\n\n- Purge it:\n  ```sh\n  purge\n  ```\n\n- Delete the queue."
    (part,) = lay_out(f"## Limits\n{text}")
    assert part.steps == (text,)


def test_numbered_headings_are_the_steps():
    introduction, steps = lay_out(
        "# Ledger\n## Restore\nLog in:\n```sh\nlogin\n```\n### 1. Pick\nEither:\n1. List.\n2. Choose.\n"
        "### 2. Create\n#### By hand\nRun it.\n### 3. Open the restored ledger backup\nWait."
    )
    assert introduction.steps == ("Restore:\nLog in:\n```sh\nlogin\n```",)
    assert steps.steps == (
        "Pick\n\nEither:\n\n1. List.\n\n2. Choose.",
        "Create\n\nBy hand:\nRun it.",
        "Open the restored ledger backup\n\nWait.",
    )


@pytest.mark.parametrize("second_number", [1, 2])
def test_other_text_does_not_shift_the_numbers_of_a_list(second_number):
    restore, undo = lay_out(
        f"## Restore\n1. Pick a backup.\n\nIt is slow.\n\n{second_number}. Load it.\n## Undo\n1. Drop it."
    )
    assert (restore.title, restore.steps) == ("Restore", ("Pick a backup.\n\nIt is slow.", "Load it."))
    assert (undo.title, undo.steps) == ("Undo", ("Drop it.",))


@pytest.mark.parametrize("seed", range(30))
def test_every_line_is_shown_in_order_and_each_step_keeps_its_number(seed):
    chance = random.Random(seed)
    lines, expected_lines, number = [], [], 0
    for section in range(chance.randint(1, 5)):
        lines += [f"## Part {section}", ""]
        number = chance.choice([0, number])
        for position in range(chance.randint(1, 4)):
            text = f"Text {section}-{position}."
            if chance.random() < 0.6:
                number += 1
                expected_lines.append((f"{number}. ", text))
                lines += [f"{number}. {text}", ""]
            else:
                expected_lines.append(("", text))
                lines += [text, ""]
    shown_text = "\n".join(line for part in lay_out("\n".join(lines)) for line in render_part_lines(part))
    for prefix, text in expected_lines:
        before, separator, shown_text = shown_text.partition(text)
        assert separator and prefix in before, (text, lines)


TAB_LAYOUTS = [
    lambda label, body: f'<TabItem value="x" label="{label}">\n\n{body}\n\n</TabItem>',
    lambda label, body: f"  <TabItem\n    value='{label}'\n  >\n{indent(body, '    ')}\n  </TabItem>",
    lambda label, body: f'=== "{label}"\n\n{indent(body, "    ")}\n',
    lambda label, body: f"/// tab | {label}\n{body}\n///",
    lambda label, body: f'{{{{% tab name="{label}" %}}}}\n{body}\n{{{{% /tab %}}}}',
    lambda label, body: (
        f'{{{{< tabs >}}}}\n{{{{< tab "{label}" >}}}}\n{body}\n{{{{< /tab >}}}}\n{{{{< /tabs >}}}}'
    ),
    lambda label, body: f'{{% tab title="{label}" %}}\n{body}\n{{% endtab %}}',
]


@pytest.mark.parametrize("write_tab", TAB_LAYOUTS)
@pytest.mark.parametrize(
    "body", ["1. Run `{0} stop`.\n2. Run `{0} start`.", "```sh\n# a comment\n{0} drop\n```"]
)
def test_tabs_read_like_the_same_alternatives_under_headings(write_tab, body):
    def write_page(write_alternative, ending):
        alternatives = [
            write_alternative(label, body.format(label.lower())) for label in ("Staging", "Production")
        ]
        return "\n".join(["# Reset", "Choose one.", "", *alternatives, ending, "Tell the channel."])

    parts = lay_out(write_page(write_tab, ""))
    assert parts == lay_out(write_page(lambda label, text: f"## {label}\n{text}", "# Reset"))
    assert [part.title for part in parts] == ["Reset", "Staging", "Production", "Reset"]


def test_an_imported_page_stands_where_its_tag_does(runtime):
    parts = str(answered(runtime, "how do I unseal the vault?")["parts"])
    assert "bao operator open" in parts and "import Open" not in parts
    excerpt = runtime.call_tool("runbook_read", {"path": "vault.mdx", "start_line": 5})
    assert "_open.mdx:1 1. Run" in excerpt.text


@pytest.mark.parametrize("place", ["prod", "staging"])
def test_of_pages_with_one_title_the_one_in_the_named_folder_is_quoted(runtime, place):
    assert f"--cluster {place}" in str(
        answered(runtime, f"how do I promote the standby in {place}?")["parts"]
    )


def test_only_a_shipped_runbook_says_that_it_is_generic(runtime):
    assert (
        "generic runbook" in runtime.call_tool("runbook_search", {"query": "KubeJobFailed", "limit": 1}).text
    )
    assert (
        "generic runbook"
        in runtime.call_tool("runbook_read", {"path": "job-failed.md", "start_line": 12}).text
    )
    assert "generic runbook" not in runtime.call_tool("runbook_read", {"path": "restore.md"}).text
    assert "generic runbook" in str(answered(runtime, "what is the runbook for KubeJobFailed?")["parts"])
