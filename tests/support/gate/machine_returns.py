"""The machine with ends: changes go back while executors die, colleagues edit, and somebody rewrites the database.

The model watches the cluster. A write of a return must be the exact reverse of a write that it saw, once.
"""

from __future__ import annotations

import threading
from collections import Counter
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from random import Random
from unittest.mock import patch

from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, rule
from sqlalchemy import update

from interlock.approvals.gate.endings import Ending
from interlock.approvals.gate.execution import preflight
from interlock.approvals.gate.reversal import Reversal
from interlock.approvals.gate.review import end_schedule, returns
from interlock.approvals.gate.rules import signed_return
from interlock.core.clock import format_stored_time, parse_time
from interlock.core.clusters.object_diff import diff_objects, normalize_object
from interlock.core.errors import InterlockError
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.store.tables import change as change_table
from tests.approvals.tasks.gate import build_edit_step
from tests.support.gate.ends import APPLICATIONS, PAUSE, SYNC_POLICY, EndGate, build_scale, build_steps
from tests.support.gate.machine_watch import Died, Violated
from tests.support.gate.world import HEADER, RULES

HOUR = timedelta(hours=1)
FREEZE = {
    "name": "always",
    "dated": [{"since": "2026-11-01 00:00:00", "until": "2027-06-01 00:00:00", "zone": "UTC"}],
}
FORBID_BEN = '@id("x") forbid (principal == Interlock::Person::"oidc:ben", action, resource);'
WEIGHTS = {
    "make": 6,
    "work": 8,
    "reach_end": 6,
    "edit": 2,
    "end_early": 2,
    "keep": 2,
    "upset": 2,
    "calm": 2,
    "rewind": 3,
}


@dataclass
class Write:
    key: tuple[str, str, str]
    fields: list[tuple]
    is_returned: bool = False


@dataclass
class TimedCase:
    id: str
    ends_at: datetime
    duration: timedelta | None = None
    """Counts from the claim, so `ends_at` moves once."""
    writes: list[Write] = field(default_factory=list)
    is_ended_early: bool = False
    is_kept: bool = False
    is_rewound: bool = False

    def __post_init__(self):
        self.ends_at = self.ends_at.replace(microsecond=0)


class ImpatientStop(threading.Event):
    """Ends an executor that would wait for a lock, because its holder runs in the same thread."""

    def wait(self, timeout=None):
        return True


class ReturnMachine(RuleBasedStateMachine):
    tally: Counter[str]

    def __init__(self):
        super().__init__()
        store, folder, self.close_store = self.opener()
        self.gate = gate = EndGate(store, folder)
        self.gate.executor = self.gate.another(stop=ImpatientStop())
        self.cases: dict[str, TimedCase] = {}
        self.keep_requests = {}
        self.obstacles: set[str] = set()
        self.violations: list[str] = []
        self.twist = None
        self.was_edited = False
        self.write_policy()
        store.hook = gate.board.reached = self.pass_point
        gate.board.left = self.note_departure
        gate.board.landed = self.check_write

    def teardown(self):
        self.close_store()

    @rule(data=st.data())
    def happens(self, data):
        name = data.draw(st.sampled_from([None, *Counter(WEIGHTS).elements()]))
        if name is None:
            return
        self.tally["steps"] += 1
        # Hypothesis prefers small numbers, which would break in only upon the first points.
        number = Random(data.draw(st.integers()) + self.gate.board.counter).randrange(100_000)
        with suppress(Died, InterlockError):
            getattr(self, name)(number)
        self.twist = None
        if self.violations:
            raise Violated(self.violations[0])

    # -- what happens

    def make(self, number):
        size = 4 + number % 5
        request = (
            build_scale("ranker", size),
            build_steps(PAUSE, build_scale("mail", size)),
            build_steps(build_edit_step(f"mode{size}"), build_scale("web", 24 + size)),
        )[number // 5 % 3]
        minutes = (30, 120)[number % 2]
        change = self.gate.request_until(request, f"{minutes}m")
        if change.state == "PROPOSED" and change.id not in self.cases:
            self.cases[change.id] = TimedCase(
                change.id, self.gate.clock.now() + timedelta(minutes=minutes), timedelta(minutes=minutes)
            )
            self.gate.approve_change(change)
            self.work(number // 15)

    def work(self, number):
        """A new process makes two passes, and may be broken in upon at one commit, read or write."""
        kind = ("", "", "die", "die", "edit", "overtake", "lose")[number % 7]
        if kind == "lose":
            self.gate.board.fault = ("lost before", "lost after", "not sent")[number // 7 % 3]
        self.twist = [kind, number // 7 % 90] if kind else None
        for _ in range(2):
            self.gate.run_pass(self.gate.another(stop=ImpatientStop()))
        self.gate.clock.pass_by(minutes=number % 4)

    def reach_end(self, number):
        now = self.gate.clock.now()
        end_times = [
            row.ending.at
            for row in self.gate.change_store.list_ending_changes()
            if row.ending and row.ending.at > now
        ]
        self.gate.clock.at = min(end_times, default=now) + timedelta(minutes=(0, 0, 0, 4, 61)[number % 5])
        self.work(number // 5)

    def edit(self, number):
        self.was_edited |= number % 3 == 1
        self.gate.set_replicas_by_hand(("ranker", "mail", "web")[number % 3], 2 + number // 3 % 8)

    def end_early(self, number):
        if case := self.pick_waiting(number):
            name = ("ana", "dan")[number % 2]
            self.gate.request_other_end("end-change", case, by=name)
            case.is_ended_early |= name == "ana"
            self.work(number)

    def keep(self, number):
        if not (case := self.pick_waiting(number)):
            return
        until = {"until": "3h"} if number % 2 else {}
        request = self.gate.request_other_end("keep-change", case, **until)
        if request.state != "PROPOSED":
            return
        self.keep_requests[request.id] = case, case.ends_at + 3 * HOUR if until else None
        self.gate.run_change(request)
        self.note_keeps()
        if number % 3 == 0:
            self.make_due_again(case)

    def note_keeps(self):
        """An approved request to keep a change may have had to wait for its turn."""
        for request_id, (case, ends_at) in list(self.keep_requests.items()):
            if self.gate.change_store.get(request_id)[0].state == "SUCCEEDED":
                del self.keep_requests[request_id]
                case.is_kept = True
                self.tally["keeps"] += 1
                if ends_at:
                    self.cases[request_id] = TimedCase(request_id, ends_at, writes=case.writes)

    def upset(self, number):
        """Something comes between a change and its return."""
        self.pick_waiting(number)
        obstacle = ("halt", "freeze", "right")[number % 3]
        self.obstacles.add(obstacle)
        self.write_policy()
        if obstacle == "halt":
            self.gate.workflow.halt_all_changes(self.gate.who("cho"), "stop")
        self.reach_end(number // 3)
        self.calm(number)

    def calm(self, number):
        """Everything works again. Every change that is past its end must be back, or people must know."""
        gate = self.gate
        gate.board.fault = None
        was_halted = "halt" in self.obstacles
        self.obstacles.clear()
        self.write_policy()
        if was_halted:
            gate.workflow.lift_halt(gate.decider("cho"), "go on")
        overdue_cases = [case for case in self.cases.values() if case.ends_at + HOUR < gate.clock.now()]
        gate.wait(minutes=5)
        gate.wait(minutes=5)
        self.note_keeps()
        for case in overdue_cases:
            is_open = any(not write.is_returned for write in case.writes) and not (
                case.is_kept or case.is_rewound
            )
            ending = gate.reload(case).ending
            if is_open and not (ending and ending.announced_at and ending.state in ("skipped", "returned")):
                self.violations.append(f"a change outlived its end, and nobody was told ({ending})")
        if not gate.change_store.list_ending_changes() or number % 2:
            gate.board.edit(APPLICATIONS, "argocd", "mail", {"spec": {"syncPolicy": SYNC_POLICY}})

    def rewind(self, number):
        if case := self.pick(number):
            self.make_due_again(case)

    def make_due_again(self, case):
        """Somebody marks an end as due again, and a colleague has set the changed values once more."""
        self.gate.clock.at = max(self.gate.clock.now(), case.ends_at)
        for write in case.writes:
            for path, _, value in write.fields:
                if path == ("spec", "replicas") and write.is_returned:
                    self.gate.set_replicas_by_hand(write.key[2], value)
        case.is_rewound = True
        ending = Ending(at=case.ends_at).model_dump(mode="json")
        due_at = format_stored_time(self.gate.clock.now())
        with self.gate.store.write() as connection:
            row = update(change_table).where(change_table.c.id == case.id)
            connection.execute(row.values(ending=ending, ending_due_at=due_at))
        self.tally["rewinds"] += 1
        self.work(0)

    def pick(self, number):
        cases = list(self.cases.values())[-2:]
        return cases[number // 2 % len(cases)] if cases else None

    def pick_waiting(self, number):
        """Make a change if none waits for its end."""
        if case := self.find_waiting_case():
            return case
        self.make(number % 15)
        return self.find_waiting_case()

    def find_waiting_case(self):
        return next((case for case in self.cases.values() if self.gate.reload(case).awaits_end), None)

    def write_policy(self):
        changes = {
            "defaults": {"executions_per_hour": 100},
            "freezes": [FREEZE] * ("freeze" in self.obstacles),
        }
        self.gate.bundle({**HEADER, "changes": changes}, RULES + FORBID_BEN * ("right" in self.obstacles))
        self.gate.rules()

    def pass_point(self, point):
        # Requests of one instant are ordered by their random ids, and a run could not be repeated.
        self.gate.clock.pass_by(microseconds=point == "committed")
        if not self.twist:
            return
        self.twist[1] -= 1
        kind, remaining_points = self.twist
        if remaining_points > 0 or (kind != "die" and point not in ("read", "dry run")):
            return
        self.twist = None
        self.tally[f"twist {kind}"] += 1
        if kind == "die":
            raise Died
        if kind == "edit":
            self.edit(self.gate.board.counter)
        elif kind == "overtake":
            self.gate.run_pass(self.gate.another(stop=ImpatientStop()))

    # -- what must hold

    def note_departure(self, _verb, key, stamp):
        self.departure = normalize_object(self.gate.board.objects[key]), stamp

    def check_write(self, key):
        gate = self.gate
        gate.board.run_controllers(key)
        before, stamp = self.departure
        fields = [(c.path, c.before, c.after) for c in diff_objects(before, gate.board.objects[key]).changes]
        proposal = next(
            row.load_proposal()
            for row in gate.change_store.list_changes_in_states({"CLAIMED"})
            if stamp in (row.digest, *(compute_json_digest([row.digest, step]) for step in (1, 2)))
        )
        if not proposal.returns:
            case = self.cases[proposal.id]
            history = gate.change_store.read_history(case.id)
            claimed_at = next(parse_time(event.at) for event in history if event.event == "claim")
            case.ends_at = claimed_at.replace(microsecond=0) + case.duration
            case.writes.append(Write(key, fields))
            return
        self.tally["returned writes"] += 1
        self.note_keeps()
        case = self.cases[proposal.returns]
        reverse_fields = [(path, after, before) for path, before, after in fields]
        write = next((w for w in case.writes if (w.key, w.fields) == (key, reverse_fields)), None)
        now = gate.clock.now()
        problems = {
            "wrote something else than the reverse": write is None,
            "ran twice": write is not None and write.is_returned,
            "came early": now < case.ends_at and not case.is_ended_early,
            "came over an hour late": now >= case.ends_at + HOUR,
            "took back a kept change": case.is_kept,
            "ran during a halt": "halt" in self.obstacles,
            "ran without its signer's right": "right" in self.obstacles,
            "began during a freeze": "freeze" in self.obstacles and not self.has_begun_earlier(proposal),
            "ended a pause before its steps": key[0] == APPLICATIONS and self.has_lasting_step(case),
        }
        self.violations += [f"a return {name}" for name, holds in problems.items() if holds]
        if write:
            write.is_returned = True

    def has_begun_earlier(self, proposal):
        return any(event.event == "resume" for event in self.gate.change_store.read_history(proposal.id))

    def has_lasting_step(self, case):
        return any(
            not write.is_returned
            and self.gate.count_replicas("mail") == write.fields[0][2]
            and not self.was_edited
            for write in case.writes
            if write.key[0] != APPLICATIONS
        )


def replace_function(*replacements):
    def apply_fault(stack: ExitStack) -> None:
        for owner, name, function in replacements:
            stack.enter_context(patch.object(owner, name, function))

    return apply_fault


def list_no_numbers(*_, **__):
    return set()


def list_all_reversals(_audit, signed_end):
    return list(signed_end.end.reversals)


def list_pause_first(audit, signed_end, list_reversals=signed_return.list_made_reversals):
    return list_reversals(audit, signed_end)[::-1]


def accept_return(
    self, row, proposal, *args, check=preflight.PreflightValidator._require_still_approved, **options
):
    if not proposal.returns:
        check(self, row, proposal, *args, **options)


RETURN_BUGS = {
    "return-moved": (
        "a return overwrites a colleague's edit",
        replace_function(
            (Reversal, "is_applicable_to", lambda self, document: True),
        ),
    ),
    "return-twice": (
        "the audit log is not asked whether a return was sent",
        replace_function(
            (returns, "list_sent_numbers", list_no_numbers),
            (signed_return, "list_sent_numbers", list_no_numbers),
        ),
    ),
    "return-kept": (
        "a return does not ask what was made or kept",
        replace_function(
            (returns, "list_made_reversals", list_all_reversals),
            (signed_return, "list_made_reversals", list_all_reversals),
        ),
    ),
    "return-order": (
        "a pause ends before its steps",
        replace_function(
            (returns, "list_made_reversals", list_pause_first),
            (signed_return, "list_made_reversals", list_pause_first),
        ),
    ),
    "return-signers": (
        "the executor does not check a return's signatures",
        replace_function((preflight.PreflightValidator, "_require_still_approved", accept_return)),
    ),
    "return-silent": (
        "a skipped return is not announced",
        replace_function(
            (end_schedule.EndSchedule, "_skip_return", lambda *_: end_schedule._Step(None, None))
        ),
    ),
}
