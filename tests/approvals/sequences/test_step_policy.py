"""Whatever a policy demands of an action, it also demands of that action as a step."""

from __future__ import annotations

from contextlib import suppress

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from interlock.approvals.gate.rules.checks import RetryLater
from interlock.core.errors import PolicyDenied
from tests.approvals.tasks.gate import build_edit_step, build_scale_step, build_step, build_task_step
from tests.support.gate.world import HEADER, RULES

pytestmark = pytest.mark.system
STEPS = (
    build_scale_step(0),
    build_scale_step(4),
    build_task_step(),
    build_edit_step("new"),
    build_step("patch-object", kind="Deployment", name="web", fields={"spec": {"replicas": 5}}),
)
ACTIONS = ("scale", "run-task", "patch-object")
CONDITIONS = (
    *(f'context.action == "{name}"' for name in ACTIONS),
    'context.risk == "medium"',
    'context.risk == "high"',
)
REFUSED = 99


def measure_quorum(gate, request):
    with suppress(PolicyDenied):
        change = gate.request_action(request)
        if change.state == "PROPOSED":
            gate.workflow.revoke_change(gate.decider("ana").principal, change.id, "")
            return change.card.need["quorum"]
    return REFUSED


@settings(max_examples=25, suppress_health_check=list(HealthCheck))
@given(st.sampled_from(STEPS), st.sampled_from(CONDITIONS), st.sampled_from(ACTIONS), st.booleans())
def test_what_is_refused_alone_is_refused_as_a_step(gate, step, condition, strict_action, is_first):
    gate.board.workload(namespace="bank")
    rule = {"name": "strict", "actions": [strict_action], "namespaces": ["shop"], "quorum": 3}
    prohibition = f'@id("no") forbid (principal, action == Interlock::Action::"request", resource) when {{ {condition} }};'
    gate.bundle({**HEADER, "changes": {"rules": [rule]}}, RULES + prohibition)
    steps = [
        build_step("annotate", namespace="bank", kind="Deployment", name="web", annotations={"note": "x"}),
        step,
    ]
    if is_first:
        steps.reverse()
    assert measure_quorum(gate, {"action": "steps", "args": {"steps": steps}}) >= measure_quorum(gate, step)


def test_each_step_counts_against_the_hourly_cap(gate):
    gate.bundle({**HEADER, "changes": {"defaults": {"executions_per_hour": 3}}})
    assert "has 4 steps" in gate.request_steps(*map(build_edit_step, "abcd")).note
    assert gate.run_change(gate.request_steps(*map(build_edit_step, "ab"))).state == "SUCCEEDED"
    with pytest.raises(RetryLater, match="2 were made"):
        gate.run_change(gate.request_steps(*map(build_edit_step, "cd")))
    assert gate.run_change(gate.request_action(build_edit_step("e"))).state == "SUCCEEDED"
