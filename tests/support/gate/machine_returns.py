"""The machine with ends: changes go back while executors die, colleagues edit, and somebody rewrites the database.

The model watches the cluster. A write of a return must be the exact reverse of a write that it saw, once.
It must not touch a field that a later signed change has set for good, also after a backup was restored.
A change that writes back the newest temporary value needs no keep, and the returns beneath it are still owed.
No undo makes a temporary value last with a lower quorum, and no return uncordons a drained node.
"""

from __future__ import annotations

import threading
from collections import Counter
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from random import Random
from unittest.mock import patch

from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, rule
from sqlalchemy import update

from interlock.approvals.gate import cancelled_fields
from interlock.approvals.gate.endings import Ending
from interlock.approvals.gate.execution import preflight
from interlock.approvals.gate.own_writes import StoredOwnWrites
from interlock.approvals.gate.reversal import Reversal
from interlock.approvals.gate.review import end_schedule, returns
from interlock.approvals.gate.review.restored import restore_backup
from interlock.approvals.gate.rules import cancelling, signed_return
from interlock.core.clock import format_stored_time, parse_time
from interlock.core.clusters.object_diff import diff_objects, normalize_object
from interlock.core.errors import InterlockError
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.store.backup import write_database_backup
from interlock.core.store.tables import change as change_table
from tests.approvals.tasks.gate import build_edit_step, build_step
from tests.support.gate.ends import APPLICATIONS, PAUSE, SYNC_POLICY, EndGate, build_scale, build_steps
from tests.support.gate.machine_watch import Died, Violated
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.properties.shop import AUTOSCALERS, DEPLOYMENTS, build_edit
from tests.support.gate.world import RULES

HOUR = timedelta(hours=1)
FREEZE = {
    "name": "always",
    "dated": [{"since": "2026-11-01 00:00:00", "until": "2027-06-01 00:00:00", "zone": "UTC"}],
}
FORBID_BEN = '@id("x") forbid (principal == Interlock::Person::"oidc:ben", action, resource);'
RANKER = DEPLOYMENTS, "shop", "ranker"
WEB = DEPLOYMENTS, "shop", "web"
AUTOSCALER = AUTOSCALERS, "shop", "api"
NODE = "nodes", "", "busy"
WEIGHTS = {
    "make": 8,
    "work": 8,
    "reach_end": 6,
    "edit": 3,
    "end_early": 2,
    "keep": 2,
    "upset": 2,
    "calm": 2,
    "rewind": 3,
    "outlast": 5,
    "outlast_with_earlier_request": 1,
    "undo_lasting": 1,
    "write_back": 2,
    "redo_zero": 1,
    "drain": 1,
    "back_up": 1,
    "restore": 2,
}


@dataclass(eq=False)
class Write:
    """One field that a change with an end wrote."""

    key: tuple[str, str, str]
    path: tuple[str, ...]
    earlier: object
    written: object
    is_returned: bool = False
    is_outlasted: bool = False
    """Whether a later signed change has set the field for good, or has written it back."""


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
    is_restored: bool = False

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
        store, folder, close_store = self.opener()
        self.stores = ExitStack()
        self.stores.callback(close_store)
        self.gate = gate = EndGate(store, folder)
        self.gate.executor = self.gate.another(stop=ImpatientStop())
        self.cases: dict[str, TimedCase] = {}
        self.keep_requests = {}
        self.writes: list[Write] = []
        self.set_fields: dict[str, list[tuple]] = {}
        """The objects and paths that each lasting change sets."""
        self.backup = None
        self.backup_obstacles: set[str] = set()
        self.obstacles: set[str] = set()
        self.violations: list[str] = []
        self.twist = None
        self.was_edited = False
        self.write_policy()
        store.hook = gate.board.reached = self.pass_point
        gate.board.left = self.note_departure
        gate.board.landed = self.check_write

    def teardown(self):
        self.stores.close()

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
            build_step("hpa-limits", name="api", min_replicas=size, max_replicas=64 + size),
        )[number // 5 % 4]
        self.make_timed(request, minutes=(30, 120)[number % 2], twist_number=number // 20)

    def make_timed(self, request, *, minutes, twist_number):
        change = self.gate.request_until(request, f"{minutes}m")
        if change.state == "PROPOSED" and change.id not in self.cases:
            self.cases[change.id] = TimedCase(
                change.id, self.gate.clock.now() + timedelta(minutes=minutes), timedelta(minutes=minutes)
            )
            self.gate.approve_change(change)
            self.work(twist_number)

    def outlast(self, number):
        """A lasting change sets a field that is to go back, often to the value that it has. It may fail."""
        case = self.pick_waiting(number)
        writes = [write for write in case.writes if write.key in (RANKER, WEB, AUTOSCALER)] if case else []
        if not writes:
            return
        random = Random(number)
        write = random.choice(writes)
        there_and_back = [write.written + 1, write.written]
        for value in random.choice([[write.written], there_and_back, [write.earlier, write.written]]):
            if change := self.request_lasting(write.key, write.path, value, random):
                self.gate.approve_change(change)
                self.gate.board.fault = random.choice([None, None, "answered", "not sent"])
                self.work(random.randrange(1000))
        if number % 2:
            self.reach_end(number // 2)

    def outlast_with_earlier_request(self, number):
        """A lasting change is proposed first and runs last, on a field that a colleague has set back."""
        count = self.gate.count_replicas()
        if change := self.request_lasting(RANKER, ("spec", "replicas"), count + 1, Random(number)):
            self.make_timed(build_scale("ranker", count + 1), minutes=30, twist_number=0)
            self.gate.set_replicas_by_hand("ranker", count)
            self.gate.approve_change(change)
            self.work(0)
            self.reach_end(0)

    def request_lasting(self, key, path, value, random):
        """Return the proposal of one of the routes that set this field, or None if it is refused."""
        resource, _, name = key
        named_request = build_scale(name, value)
        if key == AUTOSCALER:
            argument = {"minReplicas": "min_replicas", "maxReplicas": "max_replicas"}[path[-1]]
            named_request = build_step("hpa-limits", name=name, **{argument: value})
        request = random.choice([named_request, build_edit(resource, name, **{path[-1]: value})])
        if random.randrange(3) == 0:
            note = build_step("annotate", kind="Deployment", name="api", annotations={"note": str(value)})
            request = build_steps(note, request)
        change = self.gate.request_action(request)
        if change.state != "PROPOSED":
            return None
        self.set_fields[change.id] = [(key, path)]
        return change

    def undo_lasting(self, number):
        """The undo of a lasting change brings the temporary value back, now for good."""
        case = self.pick_waiting(number)
        write = next((write for write in case.writes if write.key in (RANKER, WEB)), None) if case else None
        change = write and self.request_lasting(write.key, write.path, write.written + 1, Random(number))
        if change and self.gate.run_change(change).state == "SUCCEEDED":
            undo = self.gate.request_undo(change)
            self.set_fields[undo.id] = self.set_fields[change.id]
            self.gate.run_change(undo)

    def write_back(self, number):
        """A second temporary change lies on the first, and is undone, or its earlier value is requested."""
        count = self.gate.count_replicas()
        self.make_timed(build_scale("ranker", count + 1), minutes=120, twist_number=0)
        self.make_timed(build_scale("ranker", count + 2), minutes=30, twist_number=0)
        path = ("spec", "replicas")
        awaited_writes = self.list_awaited_writes(RANKER, path)
        if not awaited_writes:
            return
        if number % 2:
            change = self.request_lasting(RANKER, path, awaited_writes[-1].earlier, Random(number))
        else:
            case = next(case for case in reversed(self.cases.values()) if awaited_writes[-1] in case.writes)
            change = self.gate.request_undo(case)
            self.set_fields[change.id] = [(RANKER, path)]
        if change and change.state == "PROPOSED":
            self.gate.run_change(change)
            self.work(0)

    def redo_zero(self, number):
        """A workload is stopped for a while and started again, perhaps after a missed return. That is undone."""
        path = ("spec", "replicas")
        count = self.gate.count_replicas()
        self.make_timed(build_scale("ranker", 0), minutes=30, twist_number=0)
        if self.gate.count_replicas():
            return
        if number % 2:
            self.gate.wait(hours=2)
        change = self.request_lasting(RANKER, path, count + number // 2 % 2, Random(number))
        if change and self.gate.run_change(change).state == "SUCCEEDED":
            undo = self.gate.request_undo(change)
            self.set_fields[undo.id] = [(RANKER, path)]
            self.tally["redone zeros"] += 1
            if undo.state == "PROPOSED" and self.gate.load_proposal(undo).undo_quorum:
                self.violations.append("an undo would make a temporary value last with a lower quorum")

    def drain(self, number):
        """A node is cordoned for a while, perhaps uncordoned for a shorter one, and then drained."""
        node_args = {"name": NODE[2]}
        self.gate.board.edit(*NODE, {"spec": {"unschedulable": None}})
        self.make_timed({"action": "cordon", "args": node_args}, minutes=120, twist_number=0)
        if number % 3:
            self.make_timed({"action": "uncordon", "args": node_args}, minutes=30, twist_number=0)
        change = self.gate.request_action({"action": "drain", "args": node_args})
        if change.state == "PROPOSED":
            self.set_fields[change.id] = [(NODE, ("spec", "unschedulable"))]
            # A node that is cordoned already gets no write for the model to watch.
            if (outcome := self.gate.run_change(change).outcome) and outcome.changed:
                mark_outlasted(self.writes, NODE, ("spec", "unschedulable"))
            self.reach_end(0)
            self.reach_end(0)

    def back_up(self, number):
        """The backup may hold a return that is requested, approved or claimed."""
        if case := self.pick_waiting(number):
            if number % 3:
                self.gate.request_other_end("end-change", case)
                case.is_ended_early = True
            if number % 3 == 2:
                self.twist = ["die", number // 3 % 40]
                with suppress(Died):
                    self.gate.run_pass(self.gate.another(stop=ImpatientStop()))
                self.twist = None
        self.backup = self.gate.folder / f"{self.tally['steps']}.backup"
        self.backup_obstacles = set(self.obstacles)
        write_database_backup(self.gate.store, self.backup)

    def restore(self, number):
        """The database goes back to its backup, and the cluster does not."""
        if not self.backup:
            self.back_up(number)
            if number // 3 % 2:
                self.outlast_return()
        self.note_keeps()
        store, _, close_store = self.opener()
        restore_backup(store, self.backup, self.gate.clock)
        self.stores.callback(close_store)
        self.backup = None
        self.gate.use_store(store)
        self.gate.executor = self.gate.another(stop=ImpatientStop())
        self.obstacles = self.backup_obstacles  # A halt and the policy are in the database too.
        self.write_policy()
        store.hook = self.pass_point
        stored_ids = {row.id for row in self.gate.change_store.list_changes_in_states(())}
        self.cases = {id: case for id, case in self.cases.items() if id in stored_ids}
        self.keep_requests = {id: keep for id, keep in self.keep_requests.items() if id in stored_ids}
        for case in self.cases.values():
            case.is_restored = True
        self.tally["restores"] += 1
        self.work(0)
        self.reach_end(number)

    def outlast_return(self):
        """A change goes back, and then its value is signed for good."""
        case = self.find_waiting_case()
        self.reach_end(0)
        for write in case.writes if case else ():
            if write.key in (RANKER, WEB, AUTOSCALER):
                change = self.request_lasting(write.key, write.path, write.written, Random(0))
                if change:
                    self.gate.run_change(change)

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
                    continue
                for write in case.writes:
                    mark_outlasted(self.writes[: self.writes.index(write)], write.key, write.path)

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
            has_open_write = any(not (write.is_returned or write.is_outlasted) for write in case.writes)
            ending = gate.reload(case).ending
            # A restored database may never learn that the change was made.
            is_open = has_open_write and not (
                case.is_kept or case.is_rewound or (case.is_restored and not ending)
            )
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
            if write.path == ("spec", "replicas") and write.is_returned:
                self.gate.set_replicas_by_hand(write.key[2], write.written)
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
        self.make(number % 20)
        return self.find_waiting_case()

    def find_waiting_case(self):
        for case in self.cases.values():
            # The whole change costs far more to read than its row.
            ending = self.gate.change_store.read_row(case.id).ending
            if ending and ending.state == "pending" and self.gate.reload(case).awaits_end:
                return case
        return None

    def write_policy(self):
        changes = {
            "defaults": {"executions_per_hour": 100},
            "freezes": [FREEZE] * ("freeze" in self.obstacles),
            "urgent_fixes": True,
        }
        activate_signed_bundle(self.gate, changes, RULES + FORBID_BEN * ("right" in self.obstacles))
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
        if key[0] == "pods":  # A drain has evicted it.
            return
        gate.board.run_controllers(key)
        before, stamp = self.departure
        fields = [(c.path, c.before, c.after) for c in diff_objects(before, gate.board.objects[key]).changes]
        proposal = next(
            row.load_proposal()
            for row in gate.change_store.list_changes_in_states({"CLAIMED"})
            if stamp in (row.digest, *(compute_json_digest([row.digest, step]) for step in (1, 2)))
        )
        self.note_keeps()
        if proposal.id in self.set_fields:
            for set_key, path in self.set_fields[proposal.id]:
                if set_key == key:
                    self.check_lasting_field(proposal, key, path, fields)
            return
        if not proposal.returns:
            case = self.cases[proposal.id]
            history = gate.change_store.read_history(case.id)
            claimed_at = next(parse_time(event.at) for event in history if event.event == "claim")
            case.ends_at = claimed_at.replace(microsecond=0) + case.duration
            new_writes = [Write(key, *changed_field) for changed_field in fields]
            case.writes += new_writes
            self.writes += new_writes
            return
        self.tally["returned writes"] += 1
        for path, written, earlier in fields:
            self.check_returned_field(proposal, key, (path, earlier, written))

    def list_awaited_writes(self, key, path):
        """Return the writes of this field that are still to go back, oldest first."""
        awaited_writes = [
            write
            for case in self.cases.values()
            if not case.is_kept and (ending := self.gate.reload(case).ending) and ending.is_awaited
            for write in case.writes
            if (write.key, write.path) == (key, path) and not (write.is_returned or write.is_outlasted)
        ]
        return [write for write in self.writes if write in awaited_writes]

    def find_skipped_write_on_top(self, key, path):
        """Return the newest write of this field that is still in place, if its return was skipped."""
        open_writes = [
            write
            for write in self.writes
            if (write.key, write.path) == (key, path) and not (write.is_returned or write.is_outlasted)
        ]
        for case in self.cases.values():
            if open_writes and open_writes[-1] in case.writes and not case.is_kept:
                ending = self.gate.change_store.read_row(case.id).ending
                return open_writes[-1] if ending and ending.state == "skipped" else None
        return None

    def check_lasting_field(self, proposal, key, path, changed_fields):
        awaited_writes = self.list_awaited_writes(key, path)
        new_values = [after for changed_path, _, after in changed_fields if changed_path == path]
        needs_keep = any(implied.action == "keep-change" for implied in proposal.implied_actions)
        skipped_write = self.find_skipped_write_on_top(key, path)
        if skipped_write and new_values == [skipped_write.earlier] and not needs_keep:
            awaited_writes.append(
                skipped_write
            )  # It is written back late, and the returns beneath it stay owed.
        is_written_back = bool(awaited_writes) and new_values == [awaited_writes[-1].earlier]
        # A row that somebody made due again may raise what a change needs.
        is_rewound = any(case.is_rewound for case in self.cases.values())
        if is_written_back and proposal.action != "drain" and not (needs_keep and is_rewound):
            self.tally["written back"] += 1
            awaited_writes[-1].is_outlasted = True
            cancelled_ids = {entry.change for entry in proposal.cancels}
            cancelled_writes = [
                write for id in cancelled_ids & {*self.cases} for write in self.cases[id].writes
            ]
            if any(write in cancelled_writes for write in awaited_writes[:-1]):
                self.violations.append("a change that wrote a value back cancelled a return beneath it")
            if needs_keep:
                self.violations.append("a change that only wrote a value back was rated as a keep")
            return
        if awaited_writes and new_values and not needs_keep:
            self.violations.append("a change outlasted a return without the signatures of a keep")
        self.tally["outlasted writes"] += mark_outlasted(self.writes, key, path)

    def check_returned_field(self, proposal, key, reverse_field):
        case = self.cases[proposal.returns]
        writes = (write for write in case.writes if write.key == key)
        write = next((w for w in writes if (w.path, w.earlier, w.written) == reverse_field), None)
        now = self.gate.clock.now()
        problems = {
            "wrote something else than the reverse": write is None,
            "ran twice": write is not None and write.is_returned,
            "overwrote a later signed write": write is not None and write.is_outlasted,
            "ran by itself after a restore": case.is_restored,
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
            and self.gate.count_replicas("mail") == write.written
            and not self.was_edited
            for write in case.writes
            if write.key[0] != APPLICATIONS
        )


def mark_outlasted(writes, key, path):
    """Return how many of these writes a lasting change of the field outlasts."""
    open_writes = [
        write for write in writes if (write.key, write.path) == (key, path) and not write.is_returned
    ]
    for write in open_writes:
        write.is_outlasted = True
    return len(open_writes)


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


def mark_all_written_back(set_fields, *args, mark=cancelling.mark_written_back, **options):
    is_written_back = any(entry.is_written_back for entry in mark(set_fields, *args, **options))
    return [replace(entry, is_written_back=is_written_back) for entry in set_fields]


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
    "return-outlasted": (
        "a return does not ask what later changes have set",
        replace_function((cancelled_fields, "_judge_write", lambda *_: "unwritten")),
    ),
    "return-unwritten": (
        "a later change cancels a return without having written",
        replace_function((cancelled_fields, "_judge_write", lambda *_: "written")),
    ),
    "return-beneath": (
        "a change that writes one value back also cancels the returns beneath it",
        replace_function((cancelling, "mark_written_back", mark_all_written_back)),
    ),
    "return-grown": (
        "a change that was proposed earlier runs without naming the return",
        replace_function(
            (preflight, "describe_unsigned_cancellation", lambda *_: ""),
            (StoredOwnWrites, "list_lasting_paths", lambda *_, **__: ()),
        ),
    ),
    "return-restored": (
        "a return runs after a restore",
        replace_function(
            *(
                (module, "predates_restore", lambda *_: False)
                for module in (signed_return, returns, end_schedule)
            )
        ),
    ),
    "return-silent": (
        "a skipped return is not announced",
        replace_function(
            (end_schedule.EndSchedule, "_skip_return", lambda *_: end_schedule._Step(None, None))
        ),
    ),
}
