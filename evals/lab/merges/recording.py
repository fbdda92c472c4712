"""Records a broken cluster as a replay, with what Gitea answers about its history; and serves both again for tests and benches."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from urllib.parse import quote

from pydantic import JsonValue

from evals.lab.gitops import GitOps
from evals.lab.programs import run, this_interlock
from evals.lab.scenarios import RECORDINGS
from evals.runner import ASKER
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay
from interlock.replay.replay_input import unpack_archive
from interlock.replay.server import create_replay_server
from tests.fakes import http_service

Answers = dict[str, tuple[int, str]]
"""Status and body, by `key_of` a request."""


def key_of(path: str, query: Mapping[str, str]) -> str:
    """Return what tells a request from others; `path` is below the repository."""
    return " ".join((path, *(query.get(name, "") for name in ("sha", "path", "ref")))).rstrip()


def record(gitops: GitOps, folder: Path, more: Sequence[str] = ()) -> None:
    """Write the replay of the Applications' namespaces and `more`, and `gitea.json`."""
    namespaces = [f"--namespace={each}" for each in ("argocd", *gitops.applications.values(), *more)]
    command = [str(this_interlock()), "replay", "record", "--logs=all", *namespaces, str(folder.resolve())]
    run(command, environment=gitops.cluster.environment(), cwd=gitops.cluster.scratch)
    answers: Answers = {}
    for path, query in _requests(gitops, answers):
        if key_of(path, query) not in answers:
            answer = gitops.client.get(f"/repos/{gitops.repository}/{path}", params=query)
            answers[key_of(path, query)] = answer.status_code, answer.text
    (folder / "gitea.json").write_text(json.dumps(answers), encoding="utf-8")


@dataclass
class Recorded:
    """A recording that is served on loopback. `requests` are those that Gitea got; each waits for `before_answer`."""

    folder: Path
    state: Path
    cluster_url: str = ""
    gitea_url: str = ""
    requests: list[str] = field(default_factory=list)
    before_answer: Callable[[], object] = lambda: None

    @contextmanager
    def runtime(self, **gitea: JsonValue) -> Iterator[Runtime]:
        """Open Interlock at the time of the recording, with its repository connected and these settings for it."""
        repository = f"lab/{self.folder.name.removeprefix('real-')}"
        source: JsonValue = {"kind": "gitea", "url": self.gitea_url, "repositories": [repository], **gitea}
        with open_runtime(
            Settings({"platforms": {"sources": {"gitea": source}}}), principal=ASKER, cluster_url=self.cluster_url,
            state_dir=self.state, cache_dir=self.state / "cache", environment={},
        ) as opened, closing(replace(opened, clock=Replay.load(self.folder).clock)) as runtime:  # fmt: skip
            yield runtime


@contextmanager
def served(name: str, scratch: Path) -> Iterator[Recorded]:
    """Serve the cluster and the Gitea of `recordings/NAME.tar.xz`. A request that was not recorded gets HTTP 400."""
    unpack_archive(RECORDINGS / f"{name}.tar.xz", scratch)
    recorded = Recorded(scratch / name, scratch / "state")
    answers: Answers = json.loads((recorded.folder / "gitea.json").read_text(encoding="utf-8"))

    def answer_request(request: http_service.Request) -> http_service.Reply:
        key = key_of(request.quoted_path.split("/", 6)[-1], request.query)
        recorded.requests.append(key)
        recorded.before_answer()
        status, body = answers.get(key, (400, f"not recorded: {key}"))
        return http_service.Reply(status, body.encode())

    with (
        create_replay_server(Replay.load(recorded.folder)) as cluster,
        http_service.served(answer_request, methods=("GET",), keep_alive=False) as recorded.gitea_url,
    ):
        recorded.cluster_url = cluster.url
        yield recorded


def _requests(gitops: GitOps, answers: Answers) -> Iterator[tuple[str, dict[str, str]]]:
    """Yield each request; its answer is in `answers` before the next one is made."""
    applications = json.loads(
        gitops.cluster.kubectl("-n", "argocd", "get", "applications", *gitops.applications, "-o", "json")
    )
    for application in applications["items"]:
        status = application["status"]
        for sync in (*status["history"], status["operationState"]["syncResult"]):
            query = {"sha": sync["revision"], "path": sync["source"]["path"]}
            yield "commits", query
            yield "actions/runs", {}
            for commit in json.loads(answers[key_of("commits", query)][1])[
                :-1
            ]:  # the first commit adds everything
                yield f"git/commits/{commit['sha']}.diff", {}
                yield f"commits/{commit['sha']}/pull", {}
                for file in commit["files"]:
                    yield f"contents/{quote(file['filename'], safe='')}", {"ref": commit["sha"]}
    yield "pulls", {"state": "closed", "sort": "recentupdate", "limit": "50"}
    for pull in json.loads(answers["pulls"][1]):
        yield f"pulls/{pull['number']}", {}
        yield f"pulls/{pull['number']}/commits", {"files": "false"}
