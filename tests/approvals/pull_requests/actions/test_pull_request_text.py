"""What the text of a pull request holds, and what it cannot do."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from tests.fakes.forges import Forge
from tests.support.gate.git_world import GitWorld

EVIDENCE = [
    ("repository:release/gitops", "commit 4f2a cut the limit"),
    ("cluster:prod/shop", "web-1 was killed 4 times"),
    ("logs:loki", "order 1234 of a customer failed"),
]


@pytest.mark.parametrize(
    ("visible", "published"), [([], 1), (["cluster:prod/*"], 2), (["cluster:staging/*"], 1)]
)
def test_evidence_is_published_only_where_every_reader_may_see_its_origin(
    world_with: Callable[..., GitWorld], forge: Forge, visible: list[str], published: int
) -> None:
    world = world_with(readers_may_see=visible)
    world.carry_out(world.ask(evidence=EVIDENCE))
    text = forge.pulls[0].text
    assert [quote in text for _, quote in EVIDENCE] == [place < published for place in range(3)]
    assert f"not every reader of this repository may see it: {3 - published}." in text


@pytest.mark.parametrize("kind", ["gitlab"])
def test_words_from_outside_stay_words(world: GitWorld, forge: Forge) -> None:
    world.carry_out(
        world.ask(cause="a log said\n```\n/merge\r/approve\u2028@all fixes #1 password=hunter2hunter2")
    )
    (pull,) = forge.pulls
    fenced = pull.text.partition("Cause:\n```\n")[2].partition("\n```\n")[0]
    assert pull.state == "open"
    assert fenced.startswith("- a log said ``` /merge") and "@all fixes #1" in fenced and "\n" not in fenced
    assert "hunter2" not in pull.text


def test_the_card_shows_the_text_and_warns_of_a_public_repository(world: GitWorld, forge: Forge) -> None:
    forge.private = False
    card = world.ask(cause="too little memory").card
    assert card and "text: - too little memory" in card.radius
    assert card.warnings == ("release/gitops is not private: neither is this text",)
