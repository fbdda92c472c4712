"""The script of the chart's Git containers, against Git's own server."""

from __future__ import annotations

import os
import random
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from interlock.index.git.fetch_time import FETCH_STAMP_NAME
from tests.fakes.certificates import Authority
from tests.fakes.git_server import GitServer
from tests.fakes.http_service import served
from tests.support.chart import CHART
from tests.support.processes import wait_for

pytestmark = pytest.mark.system


def run_git(folder: Path, *arguments: str) -> str:
    command = ["git", "-c", "user.name=Ana", "-c", "user.email=ana@example.com", *arguments]
    environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}
    return subprocess.check_output(command, cwd=folder, env=environment, text=True).strip()


@dataclass(frozen=True)
class Origin:
    folder: Path
    url: str
    home: Path

    def commit_file(self, name: str, content: bytes = b"text") -> str:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_bytes(content)
        run_git(self.folder, "add", "--all")
        run_git(self.folder, "commit", "--quiet", "--message", f"Write {name}")
        return run_git(self.folder, "rev-parse", "HEAD")

    def wait_for_log(self, text: str) -> None:
        wait_for(lambda: text in (self.home / "log").read_text())

    @contextmanager
    def pull(self, ref: str, history_mb: int = 500) -> Iterator[Path]:
        clone = self.home / "pages"
        clone.mkdir(exist_ok=True)
        command = ["sh", str(CHART / "files/pull.sh"), self.url, ref, "900", str(history_mb), "0.2"]
        variables = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.home),
            "GIT_SSL_CAINFO": f"{self.home}/ca.crt",
        }
        with (self.home / "log").open("wb") as log:
            process = subprocess.Popen(
                command, cwd=clone, env=variables, stdout=log, stderr=log, start_new_session=True
            )
        try:
            self.wait_for_log(" is at ")
            yield clone
        finally:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


@pytest.fixture
def origin(tmp_path: Path) -> Iterator[Origin]:
    run_git(tmp_path, "init", "--quiet", "--initial-branch=main", "infra")
    tls = Authority(tmp_path).server("git", ["127.0.0.1"])
    (tmp_path / ".netrc").write_text("machine 127.0.0.1 login git password token\n")
    with served(GitServer(tmp_path, "token"), tls, keep_alive=False) as url:
        yield Origin(tmp_path / "infra", f"{url}/infra", tmp_path)


@pytest.mark.parametrize("ref", ["main", "HEAD", "refs/heads/main"])
def test_the_clone_has_the_history_its_tags_and_the_usual_names(origin: Origin, ref: str) -> None:
    first_commit = origin.commit_file("a")
    run_git(origin.folder, "tag", "v1")
    origin.commit_file("b")
    with origin.pull(ref) as clone:
        newest_commit = origin.commit_file("c")
        origin.wait_for_log(newest_commit)
        assert run_git(clone, "rev-parse", "HEAD", "main", "origin/main").split() == [newest_commit] * 3
        assert run_git(clone, "rev-list", "--count", "HEAD") == "3"
        assert run_git(clone, "rev-parse", "v1") == first_commit
        assert run_git(clone, "config", "remote.origin.url") == origin.url
        assert not (clone / ".git/shallow").exists()


def test_a_check_that_finds_no_change_records_its_time_and_fetches_nothing(origin: Origin) -> None:
    origin.commit_file("a")
    with origin.pull("main", history_mb=0) as clone:
        stamp = clone / ".git" / FETCH_STAMP_NAME
        wait_for(stamp.exists)
        fetch_time = (clone / ".git/FETCH_HEAD").stat().st_mtime_ns
        stamp.unlink()
        wait_for(stamp.exists)
        assert (clone / ".git/FETCH_HEAD").stat().st_mtime_ns == fetch_time


def test_a_tag_that_is_named_like_the_branch_is_not_taken_for_it(origin: Origin) -> None:
    reviewed_commit = origin.commit_file("a")
    run_git(origin.folder, "checkout", "--quiet", "--detach")
    origin.commit_file("unreviewed")
    run_git(origin.folder, "tag", "main")
    with origin.pull("main") as clone:
        assert run_git(clone, "rev-parse", "refs/remotes/origin/main") == reviewed_commit
        assert not (clone / "unreviewed").exists()


@pytest.mark.parametrize("kind", ["tag", "commit"])
def test_a_tag_or_a_commit_can_be_pinned(origin: Origin, kind: str) -> None:
    pinned_commit = origin.commit_file("a")
    run_git(origin.folder, "tag", "--message", "First", "v1")
    origin.commit_file("b")
    with origin.pull("v1" if kind == "tag" else pinned_commit) as clone:
        assert run_git(clone, "rev-parse", "HEAD") == pinned_commit


def test_a_history_that_is_too_large_leaves_the_newest_files(origin: Origin) -> None:
    origin.commit_file("dump", random.Random(1).randbytes(3_000_000))
    origin.commit_file("dump", b"small")
    with origin.pull("main", history_mb=1) as clone:
        origin.wait_for_log("raise historyMb")
        origin.wait_for_log(origin.commit_file("a"))
        assert (clone / "dump").read_bytes() == b"small"
        assert (clone / ".git/shallow").exists()


def test_only_a_link_that_stays_inside_the_clone_is_a_link(origin: Origin) -> None:
    inner_links = {"envs/prod/shared.tf": "../../shared.tf", "envs/prod/top": "../..", "-same": "./shared.tf"}
    inner_links |= {"envs/prod/dot": "./../../shared.tf", "envs/back": "prod/..//.././shared.tf"}
    outer_links = {
        "absolute": "/etc/hostname",
        "envs/above": "../../log",
        "chained": "envs/prod/top/../log",
        "config": ".git/config",
        "envs/dot": "./.././../log",
        'quoted"\nname': "/etc/hostname",
    }
    (origin.folder / "envs/prod").mkdir(parents=True)
    for name, target in (inner_links | outer_links).items():
        (origin.folder / name).symlink_to(target)
    origin.commit_file("shared.tf")
    with origin.pull("main") as clone:
        origin.wait_for_log(origin.commit_file("a"))
        assert all((clone / name).readlink() == Path(target) for name, target in inner_links.items())
        assert not any(os.path.lexists(clone / name) for name in outer_links)


def test_a_link_is_removed_when_a_folder_on_its_way_becomes_a_link(origin: Origin) -> None:
    (origin.folder / "through").symlink_to("folder/../log")
    origin.commit_file("folder/a")
    with origin.pull("main") as clone:
        assert (clone / "through").is_symlink()
        run_git(origin.folder, "rm", "--quiet", "-r", "folder")
        (origin.folder / "folder").symlink_to(".")
        origin.wait_for_log(origin.commit_file("b"))
        assert (clone / "folder").is_symlink()
        assert not os.path.lexists(clone / "through")


def test_a_restarted_container_goes_on_despite_a_lock_that_was_left(origin: Origin) -> None:
    origin.commit_file("a")
    with origin.pull("main") as clone:
        pass
    (clone / ".git/index.lock").touch()
    origin.commit_file("b")
    with origin.pull("main"):
        assert (clone / "b").exists()
