"""A typed fix is one of a few fixed phrases, and the whole message."""

import pytest

from interlock.agent.report.typed_fixes import parse_typed_fix


@pytest.mark.parametrize(
    ("order", "values"),
    [
        ("Scale checkout-api to 4", {"name": "checkout-api", "replicas": "4"}),
        (
            "please scale deployment/checkout-api to 5 replicas in checkout",
            {"kind": "deployment", "name": "checkout-api", "replicas": "5", "outer": "checkout"},
        ),
    ],
)
def test_a_phrase_gives_its_action_and_its_values(order, values):
    fix = parse_typed_fix(order)
    assert fix.action == "scale"
    assert {name: value for name, value in fix.values.items() if value} == values


@pytest.mark.parametrize(
    "order",
    [
        "scale ledger-api by 2",
        "scale ledger-api to 2.5",
        "scale ledger-api to 4 tomorrow",
        "do not restart ledger-api",
        "rollback ledger-api to 1.9.3",
        "restart ledger-api and settlement-export",
        "should I restart ledger-api?",
    ],
)
def test_a_message_that_says_more_or_something_else_is_no_fix(order):
    assert parse_typed_fix(order) is None
