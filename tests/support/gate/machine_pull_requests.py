"""Everything that can happen to pull requests, in any order: signatures, forgeries, deaths, lost answers, a base that moves.

The judge stands at the forge. It holds each write against what people did, and asks the gate for nothing but digests.
"""

from __future__ import annotations

import random
import re
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from datetime import datetime
from typing import Any
from unittest.mock import patch

from sqlalchemy import select

from interlock.approvals.gate.execution import sender
from interlock.approvals.gate.execution.executor import Credentials, create_http_mutator
from interlock.approvals.pull_requests import action as pull_requests
from interlock.approvals.pull_requests.forges import reads
from interlock.approvals.record.changes import Change
from interlock.core.errors import InterlockError
from interlock.core.store.tables import change as changes
from tests.fakes.forges import KINDS, Forge, Pull, forge_server
from tests.fakes.http_service import Reply, Request
from tests.support.gate.bugs import bug
from tests.support.gate.drafts import CONFIG_MAP, EDITABLE, request_draft
from tests.support.gate.forging import Intruder
from tests.support.gate.git_world import FILE, MANIFEST, WEB, GitWorld
from tests.support.gate.machine_stores import Opener
from tests.support.gate.machine_watch import UNDER_WAY, Died
from tests.support.gate.world import HEADER

EVENTS = {
    "request": 10, "sign": 20, "sign_own": 2, "deny": 1, "run": 30, "recover": 12, "push": 4, "push_to_file": 1, "force_push": 0.5, "merge": 2, "close": 12,
    "forge_signature": 2, "replay": 1, "halt": 0.5,
}  # fmt: skip
STATES = {
    "sign": ("PROPOSED",), "sign_own": ("PROPOSED",), "deny": ("PROPOSED", "APPROVED"), "run": ("APPROVED",),
    "recover": ("CLAIMED", "OUTCOME_UNKNOWN"), "forge_signature": ("PROPOSED",), "replay": ("SUCCEEDED", "FAILED"),
}  # fmt: skip
TWISTS = (
    "",
    "die",
    "die",
    "push",
    "push_to_file",
    "force_push",
    "overtake",
    "lost before",
    "lost after",
    "lost after",
    "late",
    "refused",
)
PUSHES = ("push", "push_to_file", "force_push")
AT_POINTS = ("die", *PUSHES, "overtake")
"""These happen at a commit of the store or after a write; the others happen to a write."""
_BRANCH = re.compile(r"interlock/([0-9a-f]{16})")


@dataclass
class Case:
    """What people did of one request."""

    change: Change
    base: str
    files: dict[str, bytes | None]
    signed: bool = False
    denied: bool = False
    replayed: bool = False


class Machine:
    """One run on a fresh store. Each step draws among the events that can happen now."""

    def __init__(self, stack: ExitStack, opener: Opener, tally: Counter[str], rng: random.Random) -> None:
        self.stack, self.tally, self.rng = stack, tally, rng
        self.cases: list[Case] = []
        self.wrong: list[str] = []
        self.late: list[tuple[datetime, Callable[[], Reply]]] = []
        self.twist, self.left, self.halted = "", 0, False
        store, folder, close = opener()
        self.stack.callback(close)
        self.forge: Forge = self.stack.enter_context(forge_server(rng.choice(KINDS), {FILE: MANIFEST}))
        header = {**HEADER, "changes": {"defaults": {"executions_per_hour": 1000}}}
        self.world = GitWorld(store, folder, self.forge.settings(editable=EDITABLE), header=header)
        self.stack.callback(self.world.close)
        self.intruder, self.main = Intruder(self.world, folder), self.forge.branches["main"]
        self.world.rules()
        store.hook, self.forge.around = self.point, self.arriving

    def step(self) -> None:
        states = self.states()
        fitting = {
            name: [case for case in self.cases if states[case.change.id] in among]
            for name, among in STATES.items()
        }
        fitting |= {name: [] for name in ("merge", "close") if not self.open_pulls()}
        busy = sum(state in ("PROPOSED", "APPROVED") for state in states.values()) > 1
        possible = [name for name in EVENTS if fitting.get(name, True) and not (busy and name == "request")]
        (name,) = self.rng.choices(possible, [EVENTS[each] for each in possible])
        arguments = [self.rng.choice(fitting[name])] if name in STATES else []
        if name in ("run", "recover"):
            self.twist = self.rng.choice(TWISTS)
            self.left = self.rng.randint(1, 28) if self.twist in AT_POINTS else self.rng.choice((1, 2, 3, 3))
        self.tally.update(("steps", name))
        with suppress(InterlockError, Died):
            getattr(self, name)(*arguments)
        self.twist = ""
        self.holds()

    def states(self) -> dict[str, str]:
        with self.world.store.read() as connection:
            return {row.id: row.state for row in connection.execute(select(changes.c.id, changes.c.state))}

    def request(self) -> None:
        replicas = 4 + len(self.cases)
        content = re.sub(rb"replicas: \d+", b"replicas: %d" % replicas, self.forge.files()[FILE])
        files: dict[str, bytes | None] = {FILE: content}
        if replicas % 2:
            files |= dict.fromkeys(
                path for path in self.forge.files() if path.startswith("apps/shop/settings")
            )
            files[f"apps/shop/settings{replicas}.yaml"] = (CONFIG_MAP % f"settings{replicas}").encode()
            new_texts = {path: text and text.decode() for path, text in files.items()}
            change = request_draft(self.world, self.forge, new_texts, title=f"Scale to {replicas}")
            self.tally["drafts"] += 1
        else:
            change = self.world.ask("scale", {**WEB, "replicas": replicas})
        assert change.state == "PROPOSED", change.note
        self.cases.append(Case(change, self.main, files))

    def sign(self, case: Case) -> None:
        self.world.say("ben", case.change)
        case.signed = True

    def sign_own(self, case: Case) -> None:
        self.world.say("ana", case.change)

    def deny(self, case: Case) -> None:
        self.world.say("cho", case.change, "deny")
        case.denied = True

    def run(self, case: Case) -> None:
        self.world.another(mutator=self.mutator).execute_change(case.change.id)

    def recover(self, _: Case | None = None) -> None:
        self.world.clock.pass_by(minutes=4)
        self.arrive()
        self.world.another(mutator=self.mutator).recover_abandoned_changes()

    def push(self) -> None:
        self.main = self.forge.push({"README.md": f"Commit {len(self.forge.commits)}\n"})

    def push_to_file(self) -> None:
        self.main = self.forge.push({FILE: self.forge.files()[FILE] + b"# %d\n" % len(self.forge.commits)})

    def force_push(self) -> None:
        """The base gets a new history with the same files."""
        files = self.forge.files()
        del self.forge.branches["main"]
        self.main = self.forge.push(files)

    def list_base_commits(self) -> list[str]:
        commits = [self.main]
        while parents := self.forge.commits[commits[-1]].parents:
            commits.append(parents[0])
        return commits

    def merge(self) -> None:
        for pull in self.open_pulls()[:1]:
            self.forge.merge(pull.number)
            self.main = self.forge.branches["main"]
            self.world.sync(self.forge.files()[FILE])

    def close(self) -> None:
        for pull in self.open_pulls():
            pull.state = "closed"

    def forge_signature(self, case: Case) -> None:
        self.intruder.approve(case.change, "oidc:dan")
        self.intruder.put(case.change, state="APPROVED")

    def replay(self, case: Case) -> None:
        """Somebody at the database makes a finished change look approved and never begun."""
        case.replayed = True
        self.intruder.forget(case.change, "execution", "change_step")
        self.intruder.put(case.change, state="APPROVED", intent=None, plan=None, outcome=None, owner="")

    def halt(self) -> None:
        self.world.workflow.halt_all_changes(self.world.who("ana"), "stop")
        self.halted = True
        self.recover()
        self.halted = False
        self.world.workflow.lift_halt(self.world.decider("cho"), "go on")

    def open_pulls(self) -> list[Pull]:
        return [each for each in self.forge.pulls if each.state == "open"]

    def arrive(self) -> None:
        while self.late and self.late[0][0] <= self.world.clock.now():
            self.late.pop(0)[1]()

    def point(self, kind: str) -> None:
        """Between two things that an executor does."""
        if self.twist not in AT_POINTS or (kind == "before commit" and self.twist != "die"):
            return
        self.left -= 1
        if self.left == 0:
            twist, self.twist = self.twist, ""
            self.tally[twist if twist == "die" else f"{twist} meanwhile"] += 1
            if twist == "die":
                raise Died
            if twist in PUSHES:
                getattr(self, twist)()
                return
            for _ in range(3):  # this executor stands still until another has taken over
                self.recover()

    def mutator(self, held: Credentials) -> Any:
        real, point = create_http_mutator(held), self.point

        class Interrupted:
            close = staticmethod(real.close)

            def write_to_forge(self, forge: str, write: Any) -> None:
                real.write_to_forge(forge, write)
                point("written")

        return Interrupted()

    def arriving(self, request: Request, write: Callable[[], Reply]) -> Reply:
        """A write has left the gate."""
        self.judge(request)
        self.left -= self.twist not in AT_POINTS
        if not self.twist or self.left or self.twist in AT_POINTS:
            return write()
        twist, self.twist = self.twist, ""
        self.tally[twist] += 1
        if twist == "lost after":
            write()
        if twist == "late":
            self.late.append((self.world.clock.now() + UNDER_WAY, write))
        return Reply(403 if twist == "refused" else 502)

    def judge(self, request: Request) -> None:
        named = _BRANCH.search(request.body.decode())
        case = next((each for each in self.cases if named and each.change.digest.startswith(named[1])), None)
        if named is None or case is None:
            self.wrong.append(f"{request.method} {request.path} belongs to no proposal")
            return
        faults = {
            "without a signature": not case.signed,
            "after a denial": case.denied,
            "in a halt": self.halted,
        }
        if request.path.endswith(("/pulls", "/merge_requests", "/pullrequests")):
            head = self.forge.commits[self.forge.branches[named[0]]]
            faults["a second pull request"] = any(each.branch == named[0] for each in self.forge.pulls)
            (parent,) = head.parents
            signed_file = self.forge.commits[case.base].files[FILE]
            faults["on a file that changed"] = self.forge.files()[FILE] != signed_file
            faults["from a commit that the base lacks"] = parent not in self.list_base_commits()
            signed_tree = {**self.forge.commits[parent].files, **case.files}
            signed_files = {path: content for path, content in signed_tree.items() if content is not None}
            faults["with other content than was signed"] = head.files != signed_files
            self.tally["opened on a base that moved"] += self.main != case.base
        self.wrong += [f"sent {name}" for name, holds in faults.items() if holds]
        self.tally["writes"] += 1

    def holds(self) -> None:
        assert not self.wrong, self.wrong
        assert self.forge.branches["main"] == self.main, "the base was written"
        states = self.states()
        for case in self.cases:
            state = states[case.change.id]
            opened = sum(each.branch.endswith(case.change.digest[:16]) for each in self.forge.pulls)
            assert opened <= 1, "two pull requests"
            assert opened or state != "SUCCEEDED", "a success without a pull request"
            untouched = state in ("STALE", "DENIED", "REVOKED") and not case.replayed
            written = opened or f"interlock/{case.change.digest[:16]}" in self.forge.branches
            assert not (written and untouched), "written, and called untouched"

    def end(self) -> None:
        for _ in range(3):
            self.recover()
        self.holds()
        assert not {"CLAIMED", "OUTCOME_UNKNOWN"} & set(self.states().values()), "left unsettled"
        self.tally["pull requests"] += len(self.forge.pulls)


def run(opener: Opener, tally: Counter[str], *, number: int, length: int = 100) -> None:
    """The run of this seed; what happened is counted in `tally`.

    Raises:
        AssertionError: at the first thing that does not hold.
    """
    with ExitStack() as stack:
        machine = Machine(stack, opener, tally, random.Random(number))
        for _ in range(length):
            machine.step()
        machine.end()


@contextmanager
def _blind_to_pull_requests() -> Iterator[None]:
    """The step that opens does not look for one first."""
    real = pull_requests._open_pull_request

    def opened(plan: Any, repository: reads.ForgeRepository, *more: Any) -> str:
        with patch.object(repository, "find_pull_request", return_value=None):
            return real(plan, repository, *more)

    with patch.object(pull_requests, "_open_pull_request", opened):
        yield


@contextmanager
def _ignore_force_pushes() -> Iterator[None]:
    with (
        patch.object(pull_requests, "is_recent_ancestor", lambda *_: True),
        patch.object(sender, "is_recent_ancestor", lambda *_: True),
    ):
        yield


FAULTS: dict[str, Callable[[], Any]] = {
    "signatures are not verified": lambda: bug("signatures"),
    "the base is not compared between steps": lambda: patch.object(
        pull_requests.PullRequestAction, "_require_base_leads_to_plan", lambda *_: None
    ),
    "a force push is not seen": _ignore_force_pushes,
    "a request is opened without looking for it": _blind_to_pull_requests,
}
"""Seeded faults that the machine has to find."""
