"""Property: a requester who may not read a namespace learns nothing of it from a change with an end.

The two worlds differ in the values that the change replaces, and in what somebody else sets meanwhile.
"""

import json
import re
from contextlib import closing
from random import Random

import pytest

from interlock.approvals.record.change_text import render_change_text
from interlock.core.errors import InterlockError
from tests.support.gate.ends import EndGate, build_scale, build_steps
from tests.support.gate.machine_stores import on_sqlite
from tests.support.gate.properties.shop import DEPLOYMENTS, build_edit
from tests.support.gate.world import HEADER, PEOPLE, RULES

READ_BAN = """
@id("no-shop") forbid(principal == Interlock::Person::"oidc:ana", action == Interlock::Action::"read", resource)
when { context.namespace == "shop" };
"""
NEW_VARIABLE = {"name": "app", "env": [{"name": "AREA", "value": "scratch"}]}
EDIT = build_edit(DEPLOYMENTS, "web", template={"spec": {"containers": [NEW_VARIABLE]}})
REQUESTS = {"edit": EDIT, "steps": build_steps(build_scale("ranker", 9), EDIT)}


def set_hidden_values(gate, random):
    area = "".join(random.choices("klmnopqrstu", k=12))
    container = gate.get_workload("web")["spec"]["template"]["spec"]["containers"][0]
    container["env"] = [{"name": "AREA", "value": area}]
    gate.board.edit(DEPLOYMENTS, "shop", "web", {})


def let_it_return(gate, change, random):
    gate.wait(hours=2)
    assert gate.reload(change).ending.state == "returned"


def let_it_be_skipped(gate, change, random):
    set_hidden_values(gate, random)
    gate.wait(hours=2)
    assert gate.reload(change).ending.state == "skipped"


def let_a_colleague_keep_it(gate, change, random):
    keep = gate.request_other_end("keep-change", change, by="dan", until="1h")
    gate.run_change(keep)
    assert gate.reload(change).ending.state == "kept"
    gate.wait(hours=3)


@pytest.fixture(scope="module")
def open_store(tmp_path_factory):
    return on_sqlite(tmp_path_factory.mktemp("worlds"))


def read_requester_views(open_store, request, course, seed):
    """Return the replies and refusals that Ana gets, also for the return that is requested in her name."""
    random = Random(seed)
    store, folder, _ = open_store()
    with closing(store):
        gate = EndGate(store, folder)
        gate.bundle(HEADER, RULES + READ_BAN)
        gate.restart(PEOPLE)
        gate.board.workload("ranker", replicas=2 + seed).update(apiVersion="apps/v1")
        set_hidden_values(gate, random)
        ana = gate.who("ana")
        args = {"cluster": "prod", **request["args"], "until": "2h"}
        change = gate.change_client.request_change(
            ana, request["action"], args, reason="a test", conversation="own"
        )
        views = [change.to_json(), render_change_text(change, "")]
        gate.run_change(change)
        for action in ("end-change", "keep-change"):
            with pytest.raises(InterlockError) as refusal:
                gate.request_other_end(action, change)
            views.append([refusal.value.message, refusal.value.hint])
        course(gate, change, random)
        for row in gate.change_store.list_changes_in_states(()):
            if "oidc:ana" in row.request["requesters"]:
                view = gate.change_client.get_requested_change(ana, row.id)
                views += [view.to_json(), render_change_text(view, "")]
    text = json.dumps(views, indent=1, default=str).replace("\\n", "\n")
    return re.sub(r"\b[0-9a-f]{12,}\b", "ID", text).splitlines()


@pytest.mark.parametrize(
    ("name", "course"),
    [
        ("edit", let_it_return),
        ("edit", let_it_be_skipped),
        ("edit", let_a_colleague_keep_it),
        ("steps", let_it_return),
    ],
)
def test_both_worlds_look_the_same(open_store, name, course):
    first_lines = read_requester_views(open_store, REQUESTS[name], course, seed=1)
    second_lines = read_requester_views(open_store, REQUESTS[name], course, seed=2)
    assert first_lines == second_lines
