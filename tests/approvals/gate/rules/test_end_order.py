"""Which ends concern each other, and in which order they may come."""

from dataclasses import FrozenInstanceError, replace
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest

from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import Target
from interlock.approvals.contract.writes import Patch
from interlock.approvals.gate.endings import Ending
from interlock.approvals.gate.proposal import End
from interlock.approvals.gate.returned_fields import ReturnedField
from interlock.approvals.gate.reversal import Reversal
from interlock.approvals.gate.rules import end_order
from interlock.core.errors import BadInput, PolicyDenied
from tests.support.gate.ends import APPLICATIONS

NOON = datetime(2026, 11, 23, 12, tzinfo=UTC)
WEB = Target("prod", "deployments.apps", "shop", "web")
APPLICATION = Target("prod", APPLICATIONS, "argocd", "mail")


def build_end(origin, hours=0, *, target=WEB, path=("spec", "replicas"), record=5, **fields):
    write = Patch(target.kind, target.namespace, target.name, {})
    reversal = Reversal(1, write, "uid", (ReturnedField(list(path), 1, "digest"),))
    return End(NOON + timedelta(hours=hours), (reversal,), (), origin=origin, origin_record=record, **fields)


def build_row(end, **fields):
    proposal = SimpleNamespace(id=end.origin, end=end)
    row = {
        "id": end.origin,
        "cluster": "prod",
        "ending": Ending(at=end.at),
        "load_proposal": lambda: proposal,
    }
    return SimpleNamespace(**(row | fields))


def hold_rows(*rows):
    return SimpleNamespace(
        list_ending_changes=lambda: rows, audit=SimpleNamespace(of_kind=lambda *_, **__: [])
    )


def refuse_content():
    raise PolicyDenied("it is forged", rule="digest")


def test_only_genuine_awaited_ends_of_the_cluster_count():
    end = build_end("chg-1")
    store = hold_rows(
        build_row(end, cluster="dev"),
        build_row(end, ending=None),
        build_row(end, ending=Ending(at=NOON, state="returned")),
        build_row(end, id="chg-copy"),
        build_row(end, load_proposal=lambda: SimpleNamespace(id="chg-1", end=None)),
        build_row(end, load_proposal=refuse_content),
        build_row(end),
    )
    [awaited] = end_order.iter_awaited_ends(store, "prod")
    assert awaited == end_order.AwaitedEnd("chg-1", NOON, end, {(WEB, "spec.replicas")}, ())
    with pytest.raises(FrozenInstanceError):
        awaited.id = "chg-2"


@pytest.mark.parametrize(
    ("fields", "is_related"),
    [
        ({"path": ["spec", "env"]}, True),
        ({"path": ["spec"]}, True),
        ({"path": ["spec", "env", {"name": "A"}]}, True),
        ({"path": ["spec", "envFrom"]}, False),
        ({"path": ["spec", "env"], "target": replace(WEB, name="api")}, False),
    ],
)
def test_ends_are_related_through_a_field_or_what_lies_in_it(fields, is_related):
    other_end = build_end("chg-1", path=["spec", "env"])
    other_end = replace(other_end, reversals=(*other_end.reversals, *build_end("", path=["x"]).reversals))
    store, end = (
        hold_rows(build_row(build_end("chg-2", **fields)), build_row(other_end)),
        build_end("chg-2", **fields),
    )
    assert [other.id for other in end_order.iter_related_ends(store, "prod", end)] == ["chg-1"] * is_related


def describe_refusal(other_end, end):
    try:
        end_order.require_nested_end(hold_rows(build_row(other_end)), "prod", end)
    except BadInput as refusal:
        return refusal.message
    return None


PAUSE_END = build_end("chg-1", target=APPLICATION)
NEEDS_PAUSE = {"deployers": (APPLICATION,)}
AT_NOON = "at 2026-11-23 12:00:00 UTC"
PAUSE_RULE = "a change during it is allowed if it ends no later than the pause"


@pytest.mark.parametrize(
    ("other_end", "end", "message"),
    [
        (build_end("chg-1"), build_end("", 1, record=0), f"chg-1 sets the same field back {AT_NOON}"),
        (build_end("chg-1"), build_end("chg-2", 1), f"chg-1 sets the same field back {AT_NOON}"),
        (build_end("chg-1"), build_end("", 0), None),
        (
            build_end("chg-1"),
            build_end("chg-0", -1, record=4),
            f"chg-1 was made on top of it, and goes back {AT_NOON}",
        ),
        (build_end("chg-1"), build_end("chg-0", 0, record=4), None),
        (build_end("chg-1"), build_end("chg-0", 1, record=4), None),
        (PAUSE_END, build_end("", 1, **NEEDS_PAUSE), f"chg-1 ends its pause {AT_NOON}; {PAUSE_RULE}"),
        (PAUSE_END, build_end("", 1), None),
        (
            build_end("chg-1", **NEEDS_PAUSE),
            build_end("chg-0", -1, target=APPLICATION, record=4),
            f"chg-1 was made on top of it, and goes back {AT_NOON}",
        ),
    ],
)
def test_a_later_change_goes_back_no_later_than_an_earlier_one(other_end, end, message):
    assert describe_refusal(other_end, end) == message


def test_only_a_change_that_was_made_on_top_must_go_back_first():
    store = hold_rows(build_row(build_end("chg-1")))
    assert end_order.find_nested_end(store, "prod", build_end("chg-0", record=4)).id == "chg-1"
    assert end_order.find_nested_end(store, "prod", build_end("chg-2", record=6)) is None
    [other] = end_order.iter_awaited_ends(store, "prod")
    assert other.describe_return(None) == f"chg-1 sets the same field back {AT_NOON}"


def test_a_change_during_pauses_needs_an_end_within_the_first():
    ends = (build_end("chg-2", 1, target=APPLICATION), PAUSE_END, build_end("chg-3", -1))
    store = hold_rows(*map(build_row, ends))
    pauses = end_order.list_live_pauses(store, "prod")
    assert [pause.id for pause in pauses] == ["chg-2", "chg-1"]
    with pytest.raises(PolicyDenied, match="chg-1 has paused"):
        end_order.require_end_within_pause(pauses, "")
    end_order.require_end_within_pause(pauses, "1h")
    end_order.require_end_within_pause([], "")


def test_a_pause_of_two_deployers_opens_only_the_wanted_one():
    other_reversals = build_end("", target=replace(APPLICATION, name="other")).reversals
    end = replace(PAUSE_END, reversals=(*other_reversals, *PAUSE_END.reversals))
    [pause] = end_order.list_live_pauses(hold_rows(build_row(end)), "prod", APPLICATION.__eq__)
    context = end_order.open_paused_deployers(ActionContext(None, None, None), pause.deployers)
    assert context.paused_deployers == ((APPLICATIONS, "argocd", "mail"),)


def test_the_targets_of_an_end_are_those_of_its_reversals():
    end = replace(PAUSE_END, reversals=(*build_end("").reversals, *PAUSE_END.reversals) * 2)
    assert end_order.list_end_targets(SimpleNamespace(end=end, target=WEB)) == (APPLICATION, WEB)
    assert end_order.list_end_targets(SimpleNamespace(end=None, target=WEB)) == ()


def test_ends_that_need_or_pause_different_deployers_are_not_related():
    other_end = build_end("chg-1", deployers=(replace(APPLICATION, name="other"),))
    assert not list(
        end_order.iter_related_ends(hold_rows(build_row(other_end)), "prod", replace(PAUSE_END, origin=""))
    )
