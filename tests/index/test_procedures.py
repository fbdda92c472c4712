"""Whichever piece of a page matches, the result has its whole procedure or says what is left out."""

import random

import pytest

from interlock.index.procedures import join_page_chunks, select_procedure
from interlock.index.sources import split_lines_into_chunks
from interlock.index.splitting.markup import parse_page_markup

SYNTAX_BY_PATH = {
    "a.md": ("# {}", "## {}", "### {}", "1. {}", "> {}"),
    "mkdocs.md": ("# {}", "## {}", "### {}", "- {}\n  ```\n  # run\n  ```", "!!! danger\n\n    {}"),
    "a.mdx": ("# {}", "## {}", "### {}", "1. {}", ":::caution\n\n{}\n\n:::"),
    "a.docx": ("# {}", "## {}", "### {}", "1. {}", "**Achtung:** {}"),
    "a.rst": ("{}\n=====", "{}\n-----", "{}\n~~~~~", "#. {}", ".. warning::\n\n   {}"),
    "a.adoc": ("= {}", "== {}", "=== {}", ". {}", "[WARNING]\n====\n\n{}\n===="),
}


def generate_page(path, seed):
    generator = random.Random(seed)
    title, heading, subheading, step, warning = SYNTAX_BY_PATH[path]
    blocks = [title.format("Ledger"), "hazard of the page"]
    for task in "abcdefgh":
        blocks += [heading.format(f"Task {task}"), warning.format(f"hazard task-{task}")]
        for part in ("Prepare", "Apply"):
            blocks.append(subheading.format(part))
            for _ in range(generator.randint(2, 14)):
                blocks.append(step.format(f"task-{task}" + " word" * generator.randint(5, 40)))
    return "\n\n".join(blocks).split("\n")


def select_lines(path, lines, match, max_bytes=8_000):
    procedure = select_procedure(
        path, lines, parse_page_markup(path, lines), match=match, max_bytes=max_bytes
    )
    numbers = {number for block in (*procedure.earlier_ranges, procedure.lines) for number in block}
    assert sum(len(lines[number - 1]) for number in numbers) <= max_bytes
    return numbers, {number for block in procedure.omitted_warnings for number in block}


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("path", SYNTAX_BY_PATH)
def test_every_piece_brings_its_steps_and_the_earlier_warnings(path, seed):
    lines = generate_page(path, seed)
    chunks, _ = split_lines_into_chunks(path, lines, None)
    assert join_page_chunks(chunks) == lines
    for chunk in random.Random(seed).sample(chunks[1:], 8):
        match = range(chunk.start_line, chunk.end_line + 1)
        task = chunk.heading_path[1].replace("Task ", "task-")
        steps = {number for number, line in enumerate(lines, 1) if task in line}
        warnings = {number for number, line in enumerate(lines[: match.start], 1) if "hazard" in line}
        shown_numbers, _ = select_lines(path, lines, match)
        assert steps | warnings <= shown_numbers
        shown_numbers, reported_numbers = select_lines(path, lines, match, max_bytes=600)
        assert warnings <= shown_numbers | reported_numbers


@pytest.mark.parametrize(
    ("path", "header", "row", "footer"),
    [
        ("a.md", "| Code | Safe |\n|---|---|", "| E1 | yes |", ""),
        ("a.adoc", "|===\n| Code | Safe", "| E1 | yes", "|==="),
        ("a.rst", "==== ====\nCode Safe\n==== ====", "E1   yes", "==== ===="),
        ("a.rst", ".. list-table::\n\n   * - Code\n     - Safe", "   * - E1", ""),
    ],
)
def test_a_late_row_comes_with_its_header(path, header, row, footer):
    lines = "\n".join(["Codes", "", "All codes.", "", header, *[row] * 2_000, footer]).split("\n")
    shown_numbers, _ = select_lines(path, lines, range(1_900, 1_910))
    assert any("Safe" in lines[number - 1] for number in shown_numbers)


@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("a.md", "1. keep\n<!--\n\n2. wipe\n```\nwipe\n```\n-->\n3. keep"),
        ("a.md", "1. keep <!-- wipe\n   wipe --> keep"),
        ("a.md", "1. ~~wipe `wipe`~~\n   ```\n   wipe\n   ```\n2. keep <del>wipe</del>"),
        ("a.md", "`<!--` keep `-->`\n```\n<!-- keep --> ~~keep~~\n```\n\n~~5 keep\n\nkeep~~"),
        ("a.md", "!!! note\n\n    keep ~~wipe~~"),
        ("a.md", "keep\n\n<!--\n1. wipe"),
        ("a.md", "Run keep --since <s> now.\n\nkeep <s>wipe</s>"),
        ("a.mdx", "{/*\n1. wipe\n*/}\nkeep"),
        (
            "a.rst",
            "#. keep\n\n.. #. wipe\n\n   wipe\n\n.. note:: keep\n\nkeep::\n\n  .. keep\n\n..\n\n  keep",
        ),
        ("a.adoc", ". keep\n// . wipe\n////\nwipe\n////\n----\n// keep\n----\n. [.line-through]#wipe#"),
    ],
)
def test_only_commented_and_struck_text_is_withdrawn(path, text):
    lines = text.split("\n")
    live_texts = parse_page_markup(path, lines).live_texts
    live_text = "\n".join(live_texts.get(number, line) for number, line in enumerate(lines, 1))
    assert "wipe" not in live_text
    assert live_text.count("keep") == text.count("keep")
