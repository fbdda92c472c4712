"""What a preview means for the night rule, and whose approval is an attempt to use it."""

from __future__ import annotations

import pytest

from interlock.approvals.contract.model import Assessment, BlastRadius, Preview
from interlock.approvals.gate.rules.night_gate import NightAttempt, find_night_attempt, judge_night_effect
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.object_diff import Diff
from tests.support.gate.policy_values import NOW, PROPOSAL, decider, effective_policy

POD = {"kind": "Pod", "metadata": {"labels": {"app": "web"}}}
SERVICE = POD | {"kind": "Service"}
NIGHT_CHANGES = {"night_rule": {"group": "on-call", "actions": ["scale"]}}


def judge_effect(versions=((POD, POD),), **assessment_fields):
    preview = Preview(
        target=PROPOSAL.target,
        source="dry run",
        diff=Diff(()),
        preconditions=PROPOSAL.preconditions,
        radius=BlastRadius(),
        assessment=Assessment(**assessment_fields),
        versions=versions,
    )
    return judge_night_effect(preview)


@pytest.mark.parametrize(
    ("rule", "is_final", "effect"),
    [
        ("removed", True, "loses-data"),
        ("removed", False, "harmless"),
        ("volume-grown", True, "harmless"),
        ("data-lost", False, "loses-data"),
        ("new-access", False, "grants-right"),
        ("privileged", False, "grants-right"),
        ("public", False, "grants-right"),
    ],
)
def test_even_a_note_decides_the_effect(rule, is_final, effect):
    finding = ChangeFinding(rule=rule, level="note", subject="web", text="changes", is_final=is_final)
    assert judge_effect(findings=(finding,)) == effect


def test_a_change_is_not_harmless_if_its_objects_or_their_neighbours_were_not_read():
    assert judge_effect() == "harmless"
    assert judge_effect(versions=()) == "has-gaps"
    assert judge_effect(has_gaps=True) == "has-gaps"


@pytest.mark.parametrize(("before", "effect"), [(POD, "has-gaps"), (SERVICE, "harmless")])
def test_new_labels_are_a_gap_only_on_a_pod(before, effect):
    after = before | {"metadata": {"labels": {"app": "db"}}}
    assert judge_effect(versions=((POD, POD), (before, after))) == effect


def test_a_requester_needs_the_night_rule_except_in_solo_mode():
    team_policy = effective_policy(changes=NIGHT_CHANGES)
    solo_policy = effective_policy(changes=NIGHT_CHANGES, solo=True)
    attempt = NightAttempt(PROPOSAL, "ana", "web", login_at=NOW, at=NOW)
    assert find_night_attempt(decider("ana"), PROPOSAL, team_policy, NOW) == attempt
    assert find_night_attempt(decider("ana"), PROPOSAL, solo_policy, NOW) is None


def test_a_new_value_of_a_variable_is_an_effect_of_its_own():
    assert judge_effect(sets_variable=True) == "sets-variable"
