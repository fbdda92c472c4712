"""Exact search, reading and history over several repositories, and what they must not reveal."""

from __future__ import annotations

import random
import re
from pathlib import Path

import pytest

from interlock.agent.llm.checking.review_evidence import select_review_lines
from interlock.core.errors import BadInput, NotFound
from interlock.core.redaction import Redactor
from interlock.index.code.line_search import LinePattern
from interlock.index.git.forge_links import build_forge_url
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase
from tests.fakes.replays import MakeCalls
from tests.fakes.repositories import Repo
from tests.support.git_files import commit_files

pytestmark = pytest.mark.sandbox

API = 'replicas: 2\nenv:\n  - name: POOL_SIZE\n    value: "5"\n'
SECRET = "apiVersion: v1\nkind: Secret\nmetadata:\n  name: db\nstringData:\n  first: one\n  login: {}\n"


def create_repository(folder: Path) -> Repo:
    folder.mkdir(parents=True)
    repository = Repo(folder)
    repository.git("init", "-q", "-b", "main")
    repository.git("remote", "add", "origin", f"https://bot:s3cret@github.com/acme/{folder.name}.git")
    repository.commit("Start", api_yaml=API, **{"README.md": f"# About {folder.name}\n"})
    return repository


def open_library(
    *folders: Path, exclude: tuple[str, ...] = (), cache_dir: Path | None = None
) -> KnowledgeBase:
    sources = [KnowledgeSource(folder, exclude=exclude) for folder in folders]
    return KnowledgeBase(
        sources, clean=Redactor().clean_text, rules="test", use_shipped_runbooks=False, cache_dir=cache_dir
    )


@pytest.fixture
def shop(tmp_path: Path) -> Repo:
    return create_repository(tmp_path / "clones/shop")


@pytest.fixture
def call(calls: MakeCalls, shop: Repo, tmp_path: Path):
    billing = create_repository(tmp_path / "clones/billing")
    runner = calls(open_library(shop.path, billing.path, exclude=("private/",)))
    return lambda tool, **args: runner.call_tool(tool, args)


def test_a_search_counts_the_matches_that_it_does_not_show(call) -> None:
    assert call("iac_grep", pattern="replicas", limit=1, context_lines=1).text.splitlines() == [
        "2 matching lines in 2 files, of 4 searched for replicas",
        "shop/api.yaml:1 replicas: 2",
        "2 env:",
        "1 are not shown (use paths or offset):",
        "billing/api.yaml (1 line)",
    ]
    assert "billing/api.yaml:1 " in call("iac_grep", pattern="replicas", limit=1, offset=1).text


def test_pictures_are_counted_and_leave_a_search_of_the_text_complete(call, shop) -> None:
    for name in ("a.png", "b.JPG", "c.gif"):
        (shop.path / name).write_bytes(b"\0kafka")
    evidence = call("iac_grep", pattern="kafka")
    assert select_review_lines(evidence, ["No page mentions kafka."]) == [
        "0 matching lines in 0 files, of 4 searched for kafka",
        "only text was searched: 3 pictures not read",
    ]
    (shop.path / "steps.bin").write_bytes(b"\0kafka")
    assert call("iac_grep", pattern="kafka").limits == ("1 file not read: binary, such as shop/steps.bin",)


def test_an_empty_search_names_the_deleted_files_that_visibly_had_the_text(call, shop) -> None:
    files = {
        "old.yaml": "queue: kafka\n",
        "private/plan.md": "kafka\n",
        "db.yaml": SECRET.format("kafka-Zq81x"),
    }
    commit_files(shop.path, files)
    commit_files(shop.path, dict.fromkeys(files))
    evidence = call("iac_grep", pattern="KAFKA|rabbit", regex=True, ignore_case=True)
    assert [file["path"] for file in evidence.data["deleted_files"]] == ["shop/old.yaml"]
    assert f"shop/old.yaml had it, until commit {shop.git('rev-parse', 'HEAD')[:12]}" in evidence.text
    assert "had it" not in call("iac_grep", pattern="kafka", paths=["*.md"]).text
    assert "had it" not in call("iac_grep", pattern="Zq81").text


def test_paths_select_files_and_a_mistyped_path_is_an_error(call) -> None:
    assert call("iac_grep", paths=["*.{md,txt}"], exclude=["shop"]).text == "1 file\nbilling/README.md"
    with pytest.raises(NotFound):
        call("iac_grep", pattern="replicas", paths=["shopp"])
    with pytest.raises(BadInput, match="regular expression"):
        call("iac_grep", pattern="(", regex=True)


def test_a_count_alone_ties_the_result_to_its_repositories(call) -> None:
    locators = call("iac_grep", pattern="replicas", files_only=True).locators
    assert {locator.repository for locator in locators} == {"shop", "billing"}


def test_a_line_links_to_the_forge_until_its_file_is_edited(call, shop: Repo) -> None:
    url = f"https://github.com/acme/shop/blob/{shop.git('rev-parse', 'HEAD')}/api.yaml#L3"
    assert call("iac_grep", pattern="POOL_SIZE").locators[0].url == url
    (shop.path / "api.yaml").write_bytes(f"# new\n{API}".replace("\n", "\r\n").encode("utf-16"))
    locator = call("iac_grep", pattern="POOL_SIZE$", regex=True).locators[0]
    assert (locator.start_line, locator.url) == (4, "")


@pytest.mark.parametrize(
    ("remote", "url"),
    [
        ("git@gitlab.com:a/b/c.git", "https://gitlab.com/a/b/c/-/blob/f00/x.tf#L1-2"),
        ("https://codeberg.org/a/b", "https://codeberg.org/a/b/src/commit/f00/x.tf#L1-L2"),
        ("git@ssh.dev.azure.com:v3/a/b/c", "https://dev.azure.com/a/b/_git/c?path=/x.tf"),
        ("/srv/git/a.git", ""),
    ],
)
def test_each_forge_gets_its_form_of_link(remote: str, url: str) -> None:
    assert build_forge_url(remote, "f00", "x.tf", 1, 2).partition("&")[0] == url


def test_the_path_of_a_hit_opens_that_file_and_not_its_namesake(call) -> None:
    path = call("runbook_search", query="about billing").text.split("\n")[1].partition(":")[0]
    assert "About billing" in call("runbook_read", path=path).text


def test_a_folder_named_like_the_only_source_keeps_its_paths(calls: MakeCalls, shop: Repo) -> None:
    shop.commit("Add", **{"shop/README.md": "# Inner\n"})
    call_tool = calls(open_library(shop.path)).call_tool
    assert "Inner" in call_tool("runbook_read", {"path": "shop/README.md"}).text
    assert "Inner" in call_tool("iac_read", {"paths": ["shop/shop/README.md"]}).text


def test_one_call_reads_several_files_and_names_a_missing_one(call) -> None:
    evidence = call("iac_read", paths=["billing/README.md", "shop/api.yaml:2-2", "absent.tf"])
    assert (
        evidence.text
        == "billing/README.md:1-1 of 1 line\n1 # About billing\nshop/api.yaml:2-2 of 4 lines\n2 env:"
    )
    assert evidence.limits == ("no file matches absent.tf",)


def test_every_place_that_sets_a_name_is_listed(call, shop: Repo) -> None:
    files = {f"env{number}.tfvars": f"node_count = {number}\ncount = 1\n" for number in range(13)}
    shop.commit(
        "Add", **files, **{"production.tfvars": "node_count = 40\n", "a.tf": 'variable "node_count" {}\n'}
    )
    assert call("iac_references", name="node_count", wanted="set").text.count(".tfvars:") == 14


def test_a_search_starts_with_the_value_in_the_named_environment(call, shop: Repo) -> None:
    files = {
        "dev.tfvars": "node_count = 1\n",
        "production.tfvars": "node_count = 40\n",
        "a.tf": 'variable "node_count" {}\n',
    }
    shop.commit("Add", **files)
    assert call("iac_search", query="node_count in prod").text.splitlines()[1].endswith("node_count = 40")


def test_a_unit_with_a_conditional_source_uses_the_module(call, shop: Repo) -> None:
    unit = (
        'terraform {\n  source = get_env("A") == "b" ? "git::https://example.org/x" : "../../aws//rds"\n}\n'
    )
    shop.commit("Add", **{"env/dev/terragrunt.hcl": unit, "aws/rds/main.tf": 'variable "a" {}\n'})
    assert "called by 1 block" in call("iac_references", name="rds", kind="module", wanted="used").text


@pytest.mark.parametrize("name", ["replicas", "POOL_SIZE"])
def test_a_name_finds_the_commit_that_changed_its_value_with_the_reason(call, shop: Repo, name: str) -> None:
    shop.commit("Grow\n\nThe sale starts on Friday.", 2, api_yaml=API.replace("2", "3").replace("5", "9"))
    assert "The sale starts on Friday." in call("iac_history", query=name).text


def test_a_missing_object_costs_only_its_own_file(call, shop: Repo) -> None:
    shop.commit("Grow", 2, api_yaml=API.replace("2", "3"), big_yaml="size: 1\n")
    blob = shop.git("rev-parse", "HEAD:big.yaml")
    (shop.path / ".git/objects" / blob[:2] / blob[2:]).unlink()
    for evidence in (call("iac_history", query="replicas"), call("iac_history")):
        assert "+replicas: 3" in evidence.text
        assert evidence.limits


def test_a_deleted_file_is_listed_and_read(call, shop: Repo) -> None:
    shop.git("rm", "-q", "api.yaml")
    sha = shop.commit("Retire the API (#412)", 2)
    for args in ({"deleted": True}, {"path": "shop/api.yaml"}, {"message": "#412"}, {"commit": sha[:8]}):
        assert "shop/api.yaml deleted" in call("iac_history", **args).text
    assert "1 replicas: 2" in call("iac_read", paths=[f"shop/api.yaml@{sha[:8]}^"]).text


def test_blame_ranges_dates_and_renames_work_in_a_folder_of_clones(calls: MakeCalls, shop: Repo) -> None:
    shop.commit("Grow", 2, api_yaml=API.replace("2", "3"))
    sha = shop.commit("Grow again", 3, api_yaml=API.replace("2", "4"))
    shop.git("mv", "api.yaml", "web.yaml")
    shop.commit("Rename", 4)
    call_tool = calls(open_library(shop.path.parent)).call_tool
    assert (
        "Grow again\n1 replicas: 4\n@" in call_tool("iac_read", {"paths": ["web.yaml"], "blame": True}).text
    )
    assert re.findall(".replicas: .", call_tool("iac_history", {"commit": f"{sha}~2..{sha}"}).text) == [
        "-replicas: 2",
        "+replicas: 4",
    ]
    log = call_tool("iac_history", {"path": "shop/web.yaml", "since": "2026-03-02", "until": "2026-03-02"})
    assert [commit["subject"] for commit in log.data["commits"]] == ["Grow"]


def test_a_merge_is_found_by_its_message_and_shows_what_it_brought(call, shop: Repo) -> None:
    shop.git("checkout", "-qb", "grow")
    shop.commit("Grow", 2, api_yaml=API.replace("2", "3"))
    shop.git("checkout", "-q", "main")
    with pytest.raises(NotFound):
        call("iac_read", paths=["shop/api.yaml@grow"])
    shop.git("merge", "--no-ff", "-m", "Merge pull request #7", "grow")
    for path in ("", "shop/api.yaml"):
        assert "+replicas: 3" in call("iac_history", message="#7", path=path).text


@pytest.mark.parametrize(
    ("tool", "argument"), [("iac_grep", "pattern"), ("iac_history", "query"), ("iac_history", "message")]
)
def test_a_part_of_a_secret_gets_the_same_answer_as_a_wrong_guess(
    call, shop: Repo, tool: str, argument: str
) -> None:
    shop.commit(
        "Add", 2, db_yaml=SECRET.format("walrus-old"), private__a_yaml="walrus: 1\n", **{"a.pem": "walrus\n"}
    )
    shop.commit("Rotate\n\npassword=walrus-9x7Qk2", 3, db_yaml=SECRET.format("walrus-new"))
    right_guess = call(tool, **{argument: "walru"})
    wrong_guess = call(tool, **{argument: "zebra"})
    assert right_guess.text.replace("walru", "zebra") == wrong_guess.text
    assert (right_guess.limits, right_guess.locators) == (wrong_guess.limits, wrong_guess.locators)


def test_one_changed_line_of_a_secret_is_redacted_in_every_view(call, shop: Repo) -> None:
    sha = shop.commit(
        "Add", 2, db_yaml=SECRET.format("walrus-old"), private__a_yaml="walrus: 1\n", **{"a.pem": "walrus\n"}
    )
    shop.commit("Rotate", 3, db_yaml=SECRET.format("walrus-new"))
    for args in ({}, {"path": "db.yaml", "start_line": 7}, {"commit": sha}):
        text = call("iac_history", **args).text
        assert "login" in text and "walrus" not in text
    paths = [f"shop/{path}@{sha}" for path in ("db.yaml:7-7", "a.pem", "private/a.yaml", "../shop/a.pem")]
    assert "walrus" not in call("iac_read", paths=paths, blame=True).text


def test_the_stored_text_is_redacted_and_may_be_damaged(calls: MakeCalls, shop: Repo, tmp_path: Path) -> None:
    shop.commit("Add", db_yaml=SECRET.format("walrus-old"))
    for _ in range(2):
        runner = calls(open_library(shop.path, cache_dir=tmp_path / "texts"))
        assert runner.call_tool("iac_grep", {"pattern": "login"}).data["matching_lines"] == 1
        (cache_file,) = (tmp_path / "texts").rglob("text-*")
        assert b"walrus" not in cache_file.read_bytes()
        cache_file.write_bytes(cache_file.read_bytes()[:-9])


def test_a_pattern_matches_the_same_lines_as_a_search_of_each_line() -> None:
    generator = random.Random(1)
    for regex in ("^$", "a$", "^b", r"a\s+b", "[^a]b", "é.", "x*"):
        for _ in range(200):
            text = "".join(generator.choices("ab é\n", k=generator.randrange(12)))
            numbers = [number for number, line in enumerate(text.splitlines(), 1) if re.search(regex, line)]
            assert LinePattern(regex, is_regex=True).find_line_numbers(text.encode()) == numbers


def test_the_map_says_how_old_each_repository_is(call, shop: Repo) -> None:
    date = shop.git("log", "-1", "--format=%cs").strip()
    assert f"the newest commit of shop is from {date}" in call("iac_grep").text


def test_matches_in_very_large_files_come_last(call, shop: Repo) -> None:
    shop.commit("Add a schema", **{"a.txt": "replicas\n" + "a line of a schema\n" * 15_000})
    assert call("iac_grep", pattern="replicas").text.splitlines()[-1] == "shop/a.txt:1 replicas"


def test_a_commit_names_the_merge_that_brought_it_to_the_branch(call, shop: Repo) -> None:
    shop.git("checkout", "-q", "-b", "topic")
    for number in (7, 8):
        shop.git("checkout", "-q", "topic")
        shop.commit(f"Scale to {number}", api_yaml=f"replicas: {number}\n")
        shop.git("checkout", "-q", "main")
        shop.git("merge", "-q", "--no-ff", "-m", f"Merge #{number}", "topic")
    commits = call("iac_history", path="shop/api.yaml").data["commits"]
    merges = {commit["subject"]: commit["merge_subject"] for commit in commits}
    assert merges == {"Scale to 8": "Merge #8", "Scale to 7": "Merge #7", "Start": ""}
