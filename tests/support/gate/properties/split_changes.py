"""Property: some piece of a split change needs at least as many approvers as the whole change.

A requester who may approve alone under the night rule needs no approver.
"""

from __future__ import annotations

from contextlib import suppress
from random import Random
from typing import get_args

from interlock.core.errors import PolicyDenied
from interlock.core.policy.change_rules import STARTING_SWITCHES, NightAction
from tests.approvals.tasks.gate import build_apply
from tests.support.gate.properties.shop import AMOUNTS, CaseResult, build_sequence, open_shop, wrap_in_steps
from tests.support.night_rule import build_alert, deliver_alert

_NIGHT_RULE = {
    "group": "on-call",
    "actions": list(get_args(NightAction)),
    "max_uses": 10,
    "alert_within": "12h",
}


def check_split_change(open_store, seed):
    random = Random(seed)
    amount = AMOUNTS[seed % len(AMOUNTS)]
    values = _draw_values(random, amount)
    policy = dict(STARTING_SWITCHES)
    if random.random() < 0.5:
        policy["night_rule"] = _NIGHT_RULE
    pause_minutes = random.choice([1, 10, 120])
    pieces = [_draw_request(random, amount, value) for value in values]
    if seed % 3 == 2 and len(values) > 1:  # A run can stop before the step that takes the last piece back.
        pieces[-1] = build_sequence(*(amount.build_requests(value)[0] for value in (values[-1], values[-2])))
    piece_counts = _count_approvers(open_store, policy, pieces, pause_minutes)
    whole_counts = []
    for request in amount.build_requests(values[-1]):
        whole_counts += _count_approvers(open_store, policy, [request], pause_minutes)
    if len(piece_counts) < 2 or not whole_counts:
        return CaseResult(is_compared=False)
    if max(piece_counts) >= min(whole_counts):
        return CaseResult(is_compared=True)
    actions = [piece["action"] for piece in pieces]
    violation = (
        f"{amount.name} from {amount.start} through {values} by {actions} needs {piece_counts} approvers, "
        f"but {min(whole_counts)} at once, under {list(policy)}"
    )
    return CaseResult(is_compared=True, violation=violation)


def _draw_values(random, amount):
    """Draw a way to a distant value in equal factors. Some ways start with a detour."""
    factors = [amount.draw_value(random) / amount.start for _ in range(3)]
    factor = max(factors, key=lambda factor: max(factor, 1 / factor))
    piece_count = random.randint(2, 4)
    exponents = [number / piece_count for number in range(1, piece_count + 1)]
    if random.random() < 0.2:
        exponents.insert(0, -1 / piece_count)
    values = dict.fromkeys(round(amount.start * factor**exponent) for exponent in exponents)
    minimum, maximum = amount.bounds
    return [value for value in values if value != amount.start and minimum <= value <= maximum]


def _draw_request(random, amount, value):
    request = random.choice(amount.build_requests(value))
    if request["action"] == "patch-object" and random.random() < 0.4:
        return build_apply(request)
    if random.random() < 0.2:
        return wrap_in_steps(request, mark=str(value))
    return request


def _count_approvers(open_store, policy, requests, pause_minutes):
    """Run the requests in turn, and return the approvers that each took. Return nothing if one is refused."""
    approver_counts = []
    with open_shop(open_store, policy) as shop:
        deliver_alert(shop.store, shop.clock, build_alert())
        for request in requests:
            change = shop.request_action(request)
            if change.state != "PROPOSED":
                return []
            approver_counts.append(_approve_with_fewest_people(shop, change))
            shop.executor.execute_change(change.id)
            change = shop.change_client.get_redacted_change(change.id)
            assert change.outcome, f"{request} was approved, but ended as {change.state}: {change.note}"
            shop.clock.pass_by(minutes=pause_minutes)
    return approver_counts


def _approve_with_fewest_people(shop, change):
    for approver_count, name in enumerate(("ana", "ben", "cho", "dan")):
        with suppress(PolicyDenied):
            if shop.say(name, change).state == "APPROVED":
                return approver_count
    raise AssertionError(f"nobody can approve {change.card.render_text()}")
