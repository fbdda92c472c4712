"""A draft follows the first sentence, and splits no markup and no warning."""

import pytest

from interlock.agent.answers.draft_position import split_text_at_draft
from interlock.agent.answers.stored import parse_stored_answer


@pytest.mark.parametrize(
    ("lead", "separator", "remainder"),
    [
        ("Raise `db.size` to 1.5 TB. [E1]", " ", "Then apply it.\n\n1. Plan."),
        ("**Raise it. It is full.**", " ", "Then apply it."),
        ("Run `rm -r x` (Danger: It deletes x. Pasting it skips approval.) first.", "\n", "- Then this."),
        ("", "", "Run these:\n\n```sh\nmake\n```"),
        ("", "", "> Danger: It deletes x.\n\n```sh\nrm -r x\n```"),
    ],
)
def test_the_text_is_split_after_its_first_whole_sentence(lead, separator, remainder):
    answer = parse_stored_answer({"answer": lead + separator + remainder, "draft": {}})
    assert split_text_at_draft(answer) == (lead, remainder)
