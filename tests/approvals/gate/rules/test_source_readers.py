"""A change that shows a source is only for those who may read that source."""

from __future__ import annotations

import pytest

from interlock.approvals.gate.rules.source_readers import refuse_source_lookup, require_source_reader
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.identity import Principal
from interlock.core.policy.source_access import SourceAccess
from tests.support.gate.policy_values import NOW, FakePolicy, effective_policy


@pytest.mark.parametrize(
    ("tool", "rule"), [("knowledge", "repository-readers"), ("http_get", "source-readers")]
)
def test_one_readable_source_does_not_open_the_next(tool, rule):
    policy = FakePolicy(may={"ana": {"read"}})
    open_source = SourceAccess("handbook", readers=())
    closed_source = SourceAccess("payroll", readers=("finance",), tool=tool)
    require_source_reader(policy, Principal("ana"), [open_source])
    with pytest.raises(PolicyDenied) as refusal:
        require_source_reader(policy, Principal("ana"), [open_source, closed_source])
    assert refusal.value.rule == rule


def test_a_service_without_sources_does_not_guess_the_readers():
    with pytest.raises(BadInput, match="does not know who may read"):
        refuse_source_lookup("https://git.example.com/shop.git")


def test_a_new_reader_cannot_read_an_older_request_and_learns_why():
    policy = effective_policy(
        FakePolicy(may={"ana": {"read"}}), find_current_rule=lambda rule: SourceAccess(rule.label, readers=())
    )
    with pytest.raises(PolicyDenied) as refusal:
        policy.require_readable_sources(Principal("ana"), [SourceAccess("payroll", readers=("finance",))])
    assert refusal.value.hint.startswith("the request predates")


@pytest.mark.parametrize(
    ("login_group", "issued_at", "newest_group", "can_read"),
    [
        ("finance", NOW, "finance", True),
        ("finance", NOW, "dev", False),
        ("dev", NOW, "finance", False),
        ("finance", None, "dev", True),
    ],
)
def test_a_newer_sign_in_can_only_take_a_source_away(login_group, issued_at, newest_group, can_read):
    policy = effective_policy(
        FakePolicy(may={"ana": {"read"}}), update_login_groups=lambda *_: (newest_group,)
    )
    reader = Principal("ana", groups=(login_group,), groups_issued_at=issued_at)
    assert policy.can_read_sources(reader, [SourceAccess("payroll", readers=("finance",))]) is can_read
