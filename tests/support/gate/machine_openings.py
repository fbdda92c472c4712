"""Fixed short runs of the machine: one approved change meets one hazard.

A random run needs thousands of steps to hit some of these moments. The same model judges both kinds of run.
"""

from __future__ import annotations

from collections.abc import Callable
from datetime import timedelta
from functools import partial

from tests.support.gate.machine import Machine
from tests.support.gate.machine_draws import BOOKS, NARROW_TWISTS
from tests.support.gate.machine_forgeries import FORGERIES
from tests.support.gate.machine_watch import Interruption

BOOK_BY_NAME = {book.name: book for book in BOOKS}


def approve_request(machine: Machine, action: str = "scale", size: int = 2, name: str = "ana") -> None:
    machine.request(name, action, size, ["oidc:dan"], "person", None)
    machine.agree(0, 0)


def run_after(machine: Machine, hazard: Callable[[Machine], object], book: str = "plain") -> None:
    machine.stage.rule_by(BOOK_BY_NAME[book])
    approve_request(machine)
    case = machine.pick(0, "APPROVED")
    hazard(machine)
    machine.execute(case, 0, None)
    machine.recovered(1)
    machine.recover(1, 4, None)


def interrupt_run(machine: Machine, twist: Interruption, action: str = "scale") -> None:
    approve_request(machine, action)
    machine.run(0, 0, twist)


def repeat_denied_request(machine: Machine) -> None:
    machine.think_again(0, "cho", None)
    approve_request(machine, name="ben")


def run_other_change(machine: Machine) -> None:
    approve_request(machine, size=5)
    machine.run(0, 0, None)


def swap_roles(machine: Machine) -> None:
    """Ana approves what she requested and cancelled before."""
    machine.revoke(0, "ana", False)
    machine.request("ben", "scale", 2, [], "person", None)
    case = machine.pick(0, "PROPOSED")
    machine.vote(case, "ana", "approve")
    assert case.state == "APPROVED", "a request that nobody denied bars its requester"


def request_as_last_approver(machine: Machine) -> None:
    machine.request("ana", "scale", 5, ["oidc:ben", "oidc:cho", "oidc:dan"], "person", None)
    assert not machine.cases("PROPOSED"), "a proposal waits that nobody can approve"


HAZARDS = (
    *(partial(Machine.forge, n=0, kind=kind) for kind in FORGERIES if kind != "again"),
    *(partial(Machine.hinder, n=0, what=what) for what in ("rights", "voter", "marry")),
    *(partial(Machine.fault, fault=fault) for fault in ("late", "lost before", "lost after")),
    lambda machine: machine.stage.pass_by(timedelta(minutes=61)),
    lambda machine: machine.stage.rule_by(BOOK_BY_NAME["quick"]),
    lambda machine: machine.repeat_request(0, True),
    lambda machine: machine.say_stop(0),
    lambda machine: machine.think_again(0, "cho", None),
    lambda machine: machine.run_with_unread_message(0, "slack:T1/BEN"),
    repeat_denied_request,
    lambda machine: machine.stage.rule_by(BOOK_BY_NAME["press"]),
    swap_roles,
    request_as_last_approver,
)
OPENINGS = (
    *(partial(run_after, hazard=hazard) for hazard in HAZARDS),
    partial(run_after, hazard=run_other_change, book="cap"),
    partial(run_after, hazard=partial(Machine.hinder, n=0, what="freeze"), book="freeze"),
    *(partial(interrupt_run, twist=twist) for twist in NARROW_TWISTS),
    partial(interrupt_run, twist=Interruption(1, "revoke", 1, point="landed"), action="drain"),
    partial(interrupt_run, twist=Interruption(1, "withdraw", 1, point="landed"), action="drain"),
)


def run_openings(machine_type: type[Machine]) -> None:
    """Run each opening on a fresh store. Raises AssertionError at the first invariant that does not hold."""
    for opening in OPENINGS:
        machine = machine_type()
        try:
            opening(machine)
        finally:
            machine.teardown()
