"""Which new values of a variable are medium risk: a literal that replaces a literal, and that no command expands."""

from copy import deepcopy

import pytest

from interlock.approvals.clusters.edits.field_rules import assess_changed_fields, collect_variable_paths
from interlock.approvals.contract.model import Target
from interlock.core.clusters.object_diff import Diff, FieldChange, diff_objects

DEPLOYMENTS = "deployments.apps"
WEB = Target("prod", DEPLOYMENTS, "shop", "web")


def build_workload(variables, **container):
    entries = [{"name": name, "value": value} for name, value in variables.items()]
    containers = [{"name": "app", "image": "app:1", "env": entries, **container}]
    return {"kind": "Deployment", "spec": {"template": {"spec": {"containers": containers}}}}


def diff_variables(old_variables, new_variables, **container):
    return diff_objects(
        build_workload(old_variables, **container), build_workload(new_variables, **container)
    )


def list_routine_names(diff, resource=DEPLOYMENTS):
    return sorted(path[-2].strip("[]") for path in collect_variable_paths(resource, diff))


def list_implied_risks(assessment):
    return sorted((implied.action, implied.risk) for implied in assessment.implied_actions)


def test_a_new_value_is_medium_risk_only_where_the_policy_accepts_it():
    diff = diff_variables({"POOL": "2"}, {"POOL": "10"})
    accepted = assess_changed_fields(WEB, diff, accepts_variables=True)
    assert (accepted.risk, accepted.sets_variable) == ("medium", True)
    assert ("restore-version", "medium") in list_implied_risks(accepted)
    by_default = assess_changed_fields(WEB, diff)
    assert (by_default.risk, by_default.sets_variable) == ("high", False)
    assert ("restore-version", "high") in list_implied_risks(by_default)


def test_a_new_value_does_not_lower_the_risk_of_another_field():
    diff = diff_objects(build_workload({"POOL": "2"}), build_workload({"POOL": "10"}, workingDir="/srv"))
    assessment = assess_changed_fields(WEB, diff, accepts_variables=True)
    assert (assessment.risk, assessment.sets_variable) == ("high", True)
    assert ("restore-version", "high") in list_implied_risks(assessment)


@pytest.mark.parametrize(
    ("old_variables", "new_variables"),
    [
        ({"POOL": "2"}, {"POOL": "2"}),
        ({"POOL": "2"}, {"POOL": "2", "NEW": "1"}),
        ({"POOL": "2", "OLD": "1"}, {"POOL": "2"}),
        ({"POOL": "2"}, {"POOL": " "}),
        ({"POOL": "2"}, {"POOL": "a-$(DB_PASSWORD)"}),
    ],
)
def test_an_added_removed_blank_or_referring_value_is_not_routine(old_variables, new_variables):
    assert list_routine_names(diff_variables(old_variables, new_variables)) == []


def test_the_text_of_another_field_is_no_variable():
    diff = diff_objects(build_workload({}, workingDir="/a"), build_workload({}, workingDir="/b"))
    assert list_routine_names(diff) == []


def test_only_a_workload_or_a_cronjob_has_routine_variables():
    before, after = (build_workload({"POOL": value}) for value in ("2", "10"))
    assert list_routine_names(diff_objects(before, after), "pools.example.com") == []
    cronjobs = [{"kind": "CronJob", "spec": {"jobTemplate": deepcopy(job)}} for job in (before, after)]
    assert list_routine_names(diff_objects(*cronjobs), "cronjobs.batch") == ["POOL"]


def test_a_value_is_not_routine_if_its_container_is_unknown():
    (change,) = diff_variables({"POOL": "2"}, {"POOL": "10"}).changes
    assert list_routine_names(Diff((FieldChange(change.path, change.before, change.after),))) == []


@pytest.mark.parametrize("reference", ["$(MODE)", "$MODE", "${MODE}", "${!MODE}", "$env:MODE", "%MODE%"])
def test_a_variable_that_a_command_expands_is_not_routine(reference):
    diff = diff_variables({"MODE": "a", "POOL": "2"}, {"MODE": "b", "POOL": "10"}, args=["$HOME", reference])
    assert list_routine_names(diff) == ["POOL"]


def test_a_variable_that_reaches_a_command_through_another_is_not_routine():
    old_variables = {"MODE": "a", "FLAGS": "--mode=$(MODE) $(FLAGS)"}
    new_variables = old_variables | {"MODE": "b"}
    assert list_routine_names(diff_variables(old_variables, new_variables, args=["$(FLAGS)"])) == []
    assert list_routine_names(diff_variables(old_variables, new_variables)) == ["MODE"]
