"""A search of code and runbooks finds neither a marker's number nor a part of a hidden value."""

from __future__ import annotations

import re

import pytest

from interlock.core.errors import InterlockError
from tests.support.git_files import commit_files
from tests.support.scripted_product import ANA

PASSWORD = "Kq7horseZ9battery"
ADDRESS = "mara@example.com"
FILES = {
    "main.tf": f'resource "x" "db" {{\n  password = "{PASSWORD}"\n  owner = "{ADDRESS}"\n}}\n',
    "runbooks/db.md": f"# Database is down\n\nLog in with password={PASSWORD} and tell {ADDRESS}.\n",
}
RANKED_TOOLS = ("iac_search", "runbook_search")
SEARCHES = [
    ("iac_grep", "pattern", {}),
    ("iac_grep", "pattern", {"regex": True}),
    ("iac_history", "query", {}),
    ("iac_history", "message", {}),
    ("iac_history", "author", {}),
    ("iac_references", "name", {}),
    ("iac_search", "query", {}),
    ("runbook_search", "query", {}),
]


@pytest.fixture
def search(open_product, tmp_path):
    commit_files(tmp_path / "infra", FILES, f"Set password={PASSWORD}")
    knowledge = {"folders": [str(tmp_path / "infra")], "use_shipped_runbooks": False}
    runner = open_product(knowledge={**knowledge, "embedder": {"provider": "none"}}).runtime.calls(ANA, "")

    def call_tool(tool, **args):
        try:
            return runner.call_tool(tool, args).text
        except InterlockError as error:
            return error.message

    return call_tool


@pytest.mark.system
def test_a_right_guess_gets_the_result_of_a_wrong_one(search):
    numbers = re.findall(r"#(\d{12})", search("iac_read", paths=["main.tf"]))
    part_guesses = [(number[:7], number[:7][::-1]) for number in numbers]
    part_guesses += [("Kq7horse", "Kq7zebra"), ("t@exam", "q@exam")]  # the author is test@example.com
    number_guesses = [(number, number[::-1]) for number in numbers]
    for tool, argument, options in SEARCHES:
        # A ranked search finds a typed address by the whole number of its marker.
        for guesses in part_guesses if tool in RANKED_TOOLS else [*part_guesses, *number_guesses]:
            results = {
                search(tool, **{argument: guess}, **options).replace(guess, "GUESS") for guess in guesses
            }
            assert len(results) == 1, (tool, argument, guesses)


def test_a_whole_address_still_finds_its_lines_and_commits(search):
    assert search("iac_grep", pattern=ADDRESS).startswith("2 matching lines")
    assert search("iac_grep", pattern="<secret:").startswith("2 matching lines")
    for author in ("test@example.com", "test <Test@example.com>"):
        assert "Set password" in search("iac_history", author=author)
