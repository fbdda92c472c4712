"""A table is redacted as if every cell were rated as a name, and every row were rebuilt."""

import random
from itertools import chain

import pytest

from interlock.core.redaction import Redactor, names
from interlock.core.redaction.control import strip_control_characters
from interlock.core.redaction.rules.documents import _read_secret_name, map_secret_names

REDACTOR = Redactor(marker_key=b"key")
WORD_SETS = [
    sorted(" ".join(entry) if isinstance(entry, tuple) else entry for entry in value)
    for name, value in vars(names).items()
    if (isinstance(value, set) and value) or name == "_SECRET_WORD_ENDINGS"
]
OTHER_NAMES = ["api key", "access key id", "value_wo", "password for Jörg", "cost", "größe", "vm-17"]
INSERTS = ["(old)", "()", "\u200b", "\u3164", "\ufe0f", "\x1b[0m", "\x1b]0;", "`", "*", "\t", "\r", "\n", "é"]
VALUES = ["Xk3v" + "Pq9LmZ27", "plum42x", "4711", "", "ann@example.com", "eu-west-1", "two words"]


def draw_name(generator):
    phrases = [generator.choice(generator.choice([*WORD_SETS, *[OTHER_NAMES] * 3])) for _ in range(2)]
    words = " ".join(phrases[: generator.randint(1, 2)]).split()
    spell_word = generator.choice([str.lower, str.upper, str.title])
    name = generator.choice(["", " ", "_", "-", ".", "  "]).join(map(spell_word, words))
    position = generator.randint(0, len(name))
    return name[:position] + generator.choice([*INSERTS, *[""] * 20]) + name[position:]


def rate_every_cell(cells):
    visible_cells = {cell: " ".join(strip_control_characters(cell).text.split()) for cell in cells}
    ratings = {cell: _read_secret_name(text.encode()) for cell, text in visible_cells.items()}
    return {cell: name for cell, name in ratings.items() if name}


def test_the_prefilter_drops_no_name_of_a_secret():
    generator = random.Random(1)
    cells = [draw_name(generator) for _ in range(20_000)]
    secret_names = rate_every_cell(cells)
    assert map_secret_names(cells) == secret_names
    assert len(secret_names) > 2_000


@pytest.mark.parametrize("seed", [1, 2])
def test_rows_are_redacted_as_if_every_cell_were_rated_and_rebuilt(seed):
    generator = random.Random(seed)
    changed_count = 0
    for _ in range(200):
        width = generator.randint(1, 3)
        rows = [
            [
                draw_name(generator) if generator.random() < share else generator.choice(VALUES)
                for _ in range(width)
            ]
            for share in (0.9, 0.2, 0.2)
        ]
        visible_rows = [[strip_control_characters(cell).text for cell in row] for row in rows]
        # An address changes the last row, so all are rebuilt.
        plain_rows = [*visible_rows, [""], ["bob@example.com"]]
        expected_rows = REDACTOR.clean_rows(plain_rows, rate_every_cell(chain(*plain_rows)))[:-2]
        assert REDACTOR.clean_rows(rows) == expected_rows, rows
        assert REDACTOR.clean_rows(rows, map_secret_names(chain(*rows))) == expected_rows, rows
        changed_count += expected_rows != visible_rows
    assert 50 < changed_count < 170
