"""The relay: an OpenAI-compatible endpoint on loopback for each job, whose requests go to the job's player.

One process runs all jobs, so that the product is loaded once. A job begins when its folder gets a file `start`.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import tempfile
import threading
import traceback
from collections import defaultdict
from collections.abc import Collection
from contextlib import ExitStack, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from pydantic import JsonValue

from evals.coding_agent.client import ask_claude_code
from evals.computing import jobs as computing
from evals.lab.live import LiveAccess
from evals.relay import advice, draft_grading, drafts, mixed, notes, ranking, runbooks
from evals.relay.checkouts import borrow_checkout
from evals.relay.jobs import Job, JobFolder, Played
from evals.relay.peers import ask_holmes, ask_with_shell, write_kubeconfig
from evals.relay.seat import POLL_SECONDS, Seat
from evals.runner import ASKER, answered, opened
from interlock.agent.intake.model import Question
from interlock.agent.llm.checking import second_reading
from interlock.agent.runtime import Runtime
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView
from interlock.core.settings import Settings
from interlock.core.settings.load import resolve_cache_dir
from interlock.surfaces.cli.piped_input import read_question_input
from tests.fakes.model_billing import Meter

MODEL = "openai:relay"
LONGEST_SECONDS = 3600
"""The most that the settings allow; one call then has half of it."""
_PATH = re.compile(r"/(\d+)/v1/chat/completions")
_SYSTEM_PROMPTS = {"reading": second_reading.REVIEW_SYSTEM_PROMPT, "ranking": ranking.SYSTEM}


class Relay(ThreadingHTTPServer):
    """Serves the jobs of a folder to the players' folder. `holmes` and `claude` are the programs of those arms.

    With `kinds`, other jobs are left to another relay. `live` is for the questions that have no recording.
    """

    def __init__(
        self,
        folder: JobFolder,
        players: Path,
        commit: str,
        holmes: Path | None = None,
        *,
        kinds: Collection[str] = (),
        live: LiveAccess | None = None,
        claude: Path | None = None,
    ) -> None:
        super().__init__(("127.0.0.1", 0), _Completions)
        self.seats: dict[int, Seat] = {}
        self.meters: defaultdict[str, Meter] = defaultdict(Meter)
        """By the path of a job, so that no job reads from the cache of another."""
        self._folder, self._players, self._commit, self._holmes = folder, players, commit, holmes
        self._kinds, self._live, self._claude = kinds, live, claude
        self._opening, self._stopping = threading.Lock(), threading.Event()
        players.mkdir(parents=True, exist_ok=True)

    def serve_jobs(self) -> None:
        """Run until `shutdown` or Ctrl-C."""
        try:
            self.serve_forever(POLL_SECONDS)
        finally:
            self._stopping.set()

    def service_actions(self) -> None:
        """Begin each job whose player asks for it. A job that broke off begins anew."""
        for start in self._players.glob("*/start"):
            number = int(start.parent.name) if start.parent.name.isdecimal() else 0
            job = self._folder.read_job(number)
            if job and self._kinds and job.kind not in self._kinds:
                continue
            start.unlink(missing_ok=True)
            if number in self.seats:
                continue
            for file in start.parent.glob("re*-*.txt"):
                file.unlink()
            seat = Seat(start.parent, self._stopping)
            if job is None or self._folder.played(number):
                seat.end(f"DONE. Job {start.parent.name} is finished or does not exist.")
                continue
            self.seats[number] = seat
            threading.Thread(target=self._run_job, args=(number, job, seat), daemon=True).start()

    def _run_job(self, number: int, job: Job, seat: Seat) -> None:
        try:
            with tempfile.TemporaryDirectory(prefix="relay-") as scratch:
                played = self.play_job(
                    job, seat, Path(scratch), f"http://127.0.0.1:{self.server_port}/{number}/v1"
                )
        except Exception:  # the player is told, and the job can be started again
            traceback.print_exc()
            seat.end(f"FAILED. Job {number} broke inside the relay. Stop and report this.")
            return
        finally:
            del self.seats[number]
        counted = {"commit": self._commit, "sizes": tuple(seat.sizes), "tool_calls": seat.tool_calls}
        counted |= {"repairs": seat.repairs, "calls_to_answer": seat.calls_to_answer}
        counted |= {"cold_cents": seat.cold_cents, "warm_cents": seat.warm_cents}
        self._folder.finish(number, played.model_copy(update=counted))
        print(
            f"{number} {job.kind}: {len(seat.sizes)} calls, {seat.tool_calls} tools, {sum(seat.sizes)} bytes",
            flush=True,
        )
        seat.end()

    def play_job(self, job: Job, seat: Seat, scratch: Path, url: str) -> Played:
        """Return the result of one job. `url` is its chat endpoint."""
        if job.kind in _SYSTEM_PROMPTS:
            instructions = ranking.CODE_SYSTEM if job.suite == "repositories" else _SYSTEM_PROMPTS[job.kind]
            if job.suite == drafts.SUITE:
                instructions = draft_grading.READER_PROMPT
            if job.suite == runbooks.SUITE:
                instructions = runbooks.READER_PROMPT
            if job.suite == mixed.SUITE:
                instructions = mixed.READER_PROMPT
            system = {"role": "system", "content": instructions}
            requests = ({"messages": [system, {"role": "user", "content": prompt}]} for prompt in job.prompts)
            return Played(replies=tuple(seat.ask(request)["content"] for request in requests))
        if job.suite in (advice.COMMIT_SUITE, advice.CARD_SUITE):
            return advice.play_advice_job(job, _build_agent_section(url), scratch, seat.ask)
        if job.suite != drafts.SUITE:
            return self._ask_question(job, seat, scratch, url)
        if job.kind == "shell":
            return drafts.edit_with_shell(job, scratch, seat.ask)
        with borrow_checkout(self._folder.path / "checkouts", Path(job.source), job.case) as checkout:
            return self._ask_question(
                job.model_copy(update={"repositories": (checkout,)}), seat, scratch, url
            )

    def _ask_question(self, job: Job, seat: Seat, scratch: Path, url: str) -> Played:
        cluster = Path(job.replay) if job.replay else self._live
        if cluster is None and not job.repositories:
            raise InterlockError("this job asks about the live lab: give serve --live FILE")
        if job.kind == "shell":
            answer = ask_with_shell(
                _hand_files_to_shell(job, scratch), cluster, scratch, seat.ask, job.repositories
            )
            return Played(answer={"answer": answer})
        if job.kind == "claude":
            if self._claude is None:
                raise InterlockError("this job needs Claude Code: give serve --claude PROGRAM")
            return Played(answer={"answer": ask_claude_code(self._claude, job, seat, scratch)})
        if job.kind == "holmes" and cluster:
            if self._holmes is None:
                raise InterlockError("this job needs HolmesGPT: give serve --holmes PROGRAM")
            return Played(answer={"answer": ask_holmes(job.question, cluster, scratch, self._holmes, url)})
        sections = {"agent": _build_agent_section(url)}
        if job.suite in (runbooks.SUITE, mixed.SUITE) and job.replay:
            sections["approvals"] = {"enabled": True, "solo": True}
        environment = {"PATH": os.environ["PATH"]}
        if isinstance(cluster, LiveAccess):
            sections |= cluster.interlock_settings
            environment = cluster.environment | {
                "KUBECONFIG": str(write_kubeconfig(cluster.kubeconfig, scratch))
            }
        replay, cache = cluster if isinstance(cluster, Path) else None, resolve_cache_dir(os.environ)
        with ExitStack() as stack:
            with self._opening:  # Alembic migrates one database at a time in a process
                runtime = stack.enter_context(
                    opened(
                        scratch,
                        replay,
                        knowledge=job.repositories,
                        cache=cache,
                        environment=environment,
                        settings=Settings(sections),
                    )
                )
            if job.suite == notes.SUITE:
                note_id = notes.save_job_note(runtime, job)
                return notes.add_note_use(runtime, _asked(runtime, job.question), note_id)
            quotes = [quote for path in job.attachments for quote in read_question_input(str(path))]
            return _asked(
                runtime, Question(job.question, ASKER, quotes=tuple(quotes)) if quotes else job.question
            )


def _build_agent_section(url: str) -> JsonValue:
    return {"model": MODEL, "models": {MODEL: {"url": url, "stream": False}}, "max_seconds": LONGEST_SECONDS}


def _hand_files_to_shell(job: Job, home: Path) -> str:
    """Return the question, with the names of its files. kubectl cannot read metrics, so they are a file too."""
    if job.suite != computing.SUITE:
        return job.question
    paths = [*job.attachments, Path(job.replay, "metrics.json")]
    for path in paths:
        shutil.copy(path, home)
    return f"{job.question}\n\nFiles in your folder: {', '.join(path.name for path in paths)}"


def _asked(runtime: Runtime, question: str | Question) -> Played:
    answer = dict(answered(runtime, question))
    if answer["mode"] != MODEL:
        raise InterlockError(f"no language model answered: {answer['notices']}")
    cited = [
        runtime.evidence.get(item.get_text("ref"), ASKER)
        for item in JsonView(answer).get_children("evidence")
    ]
    texts = [
        runtime.evidence.read_full_text_page(item.handle, ASKER, limit=2**24)[0] if item.handle else ""
        for item in cited
    ]
    names: list[str] = []
    for kind in ("deployments", "statefulsets", "nodes"):
        with suppress(InterlockError):
            table = runtime.call_tool(
                "kubernetes_list", {"kind": kind, "names_only": True, "limit": 500}
            ).data
            names += [
                row.get_text("name")
                for row in JsonView(table if isinstance(table, dict) else {}).get_children("rows")
            ]
    return Played(
        answer=answer, evidence=tuple(cited), whole_texts=tuple(texts), workloads=tuple(sorted({*names}))
    )


class _Completions(BaseHTTPRequestHandler):
    server: Relay

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length") or 0))
        path = _PATH.fullmatch(self.path)
        seat = self.server.seats.get(int(path[1])) if path else None
        if seat is None:
            self.send_error(404)
            return
        with suppress(ConnectionError):
            request = json.loads(body)
            message = seat.ask(request)
            usage = self.server.meters[self.path].bill_call(request, json.dumps(message))
            finish_reason = "tool_calls" if "tool_calls" in message else "stop"
            choice = {"index": 0, "message": message, "finish_reason": finish_reason}
            completion = {
                "id": "relay",
                "object": "chat.completion",
                "created": 0,
                "model": "relay",
                "choices": [choice],
                "usage": usage.format_for_chat_api(),
            }
            self.send_response(200)
            self.send_header("content-type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(completion).encode())

    def log_message(self, format: str, *args: object) -> None:
        """Print nothing."""
