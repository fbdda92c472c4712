"""A statement stands under the parents that a Markdown parser's tree gives it."""

import random
import re
from itertools import count, pairwise
from textwrap import indent

import pytest
from markdown_it import MarkdownIt
from markdown_it.tree import SyntaxTreeNode

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.llm.checking.outline import parse_answer_outline

LINE_TEMPLATES = ("Text {}.", "Text {}.", "**Text {}.**", "Label {}:", "**Title {}**", "**Title {}:**")
ID_PATTERN = re.compile(r"\bs\d+\b")


def write_blocks(chance, ids, depth):
    blocks = []
    for _ in range(chance.randint(0, 3) if depth else 10):
        templates = [*LINE_TEMPLATES, "```text\nline {}\n```", "| name |\n|---|\n| {} |"]
        templates += ["list"] * 3 if depth < 3 else []
        templates += ["## Heading {}", "### Heading {}", "---"] if not depth else []
        template = chance.choice(templates)
        blocks.append(write_list(chance, ids, depth) if template == "list" else template.format(next(ids)))
    return blocks


def write_list(chance, ids, depth):
    marker = chance.choice(["- ", "* ", "1. "])
    list_items = []
    for _ in range(chance.randint(1, 3)):
        body = "\n\n".join([f"Item {next(ids)}", *write_blocks(chance, ids, depth + 1)])
        list_items.append(marker + indent(body, " " * len(marker)).lstrip())
    return chance.choice(["\n", "\n\n"]).join(list_items)


def read_text(node):
    return node.children[0].content if node.type in ("paragraph", "heading") else ""


def rank_node(node):
    """Headings rank by their level, then come titles, labels, other paragraphs, and blocks."""
    if node.type == "heading":
        return int(node.tag[1])
    if node.type == "hr" or "Title" in read_text(node):
        return 7
    if node.type != "paragraph":
        return 10
    return 8 if "Label" in read_text(node) else 9


def list_parent_ids(node):
    """Walk back through the siblings. A label ends at the first paragraph after its list, table or code."""
    if node.is_root:
        return []
    parent_ids = []
    ranks = [rank_node(node)]
    sibling = node.previous_sibling if node.type != "list_item" else None
    while sibling:
        has_ended = rank_node(sibling) == 8 and any(later < 10 == rank for later, rank in pairwise(ranks))
        is_item_text = "Item" in read_text(sibling)
        if is_item_text or (rank_node(sibling) < min(10, *ranks) and not has_ended):
            parent_ids = ID_PATTERN.findall(read_text(sibling)) + parent_ids
        ranks.append(rank_node(sibling))
        sibling = sibling.previous_sibling
    return list_parent_ids(node.parent) + parent_ids


def map_ids_to_parents(text):
    tree = SyntaxTreeNode(MarkdownIt("commonmark").enable("table").parse(text))
    parents_by_id = {}
    for node in tree.walk():
        if node.type in ("paragraph", "heading", "fence", "table"):
            (statement_id,) = {
                name for part in node.walk() if part.token for name in ID_PATTERN.findall(part.content)
            }
            parents_by_id[statement_id] = list_parent_ids(node)
    return parents_by_id


def list_statements(text):
    return [placed.statement for placed in parse_answer_outline(text, EvidenceList()).statements]


def test_each_statement_stands_under_its_parents_in_the_parsers_tree():
    for seed in range(40):
        ids = (f"s{number}" for number in count())
        text = "\n\n".join(write_blocks(random.Random(seed), ids, 0))
        parents_by_id = {
            ID_PATTERN.search(statement.text)[0]: ID_PATTERN.findall(" ".join(statement.lead_ins))
            for statement in list_statements(text)
        }
        assert parents_by_id == map_ids_to_parents(text), text


def test_a_label_needs_no_blank_line_after_a_list():
    statements = list_statements("In prod:\n- It is on.\nIn qa:\n1. It is off.\n  - It was on.")
    assert statements[-1].lead_ins == ("In qa:", "It is off.")


@pytest.mark.parametrize(
    "template", ["**{}.** {}", "**{}. {}**", "### {}. {}", "- **Step {}.** {}", "__{})__ {}"]
)
@pytest.mark.parametrize("first_number", [1, 4])
def test_a_step_number_is_no_statement(template, first_number):
    steps = ["Drain the node.", "Restart the node."]
    text = "\n\n".join(template.format(*step) for step in enumerate(steps, first_number))
    assert [statement.text for statement in list_statements(text)] == steps


def test_a_bold_number_outside_a_sequence_is_still_checked():
    assert list_statements("**14.** That many pods crashed.")[0].text == "14."


def test_a_bold_step_ends_the_step_before_it():
    statements = list_statements("**3. Watch the pod:**\n\nIt starts.\n\n**4. Later**, remove the taint.")
    assert [statement.lead_ins for statement in statements[1:]] == [("3. Watch the pod:",), ()]


@pytest.mark.parametrize("label", ["In prod:", "**In prod**"])
@pytest.mark.parametrize("template", ["**{}.** {}", "**{}**. {}", "**{}. {}**"])
def test_bold_steps_stay_under_their_label(label, template):
    steps = [template.format(1, "Drain."), template.format(2, "Reboot.")]
    text = "\n\n".join([label, *steps, label.replace("prod", "staging"), "Nothing runs."])
    *_, drain, reboot, _, last = list_statements(text)
    assert drain.lead_ins == reboot.lead_ins == (label.strip("*"),)
    assert last.lead_ins == (label.strip("*").replace("prod", "staging"),)
