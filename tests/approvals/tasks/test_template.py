"""The format of a task, and the values that its parameters accept."""

from __future__ import annotations

import re
import shlex
from typing import get_args

import pytest
import yaml
from hypothesis import example, given
from hypothesis import strategies as st
from pydantic import ValidationError

from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.catalogue import Task, load_shipped_template, load_template_file
from interlock.approvals.tasks.job import build_task_job
from interlock.approvals.tasks.settings import ShippedTaskName, TaskSettings
from interlock.approvals.tasks.template import TaskParameter, TaskTemplate, describe_validation_error
from interlock.core.errors import BadInput
from tests.approvals.tasks.gate import IMAGE, TEMPLATE

VALUES = st.lists(
    st.sampled_from(["eu", "7", "$(URL)", "$$", *"$'\"`;|&\\\n -=/*{"]) | st.characters(), max_size=4
).map("".join)


def expand_variables(text, variables):
    """Expand as the kubelet does: $$ is a dollar sign, and $(NAME) is a variable."""
    return re.sub(r"\$(\$)|\$\(([^)]*)\)", lambda match: match[1] or variables.get(match[2], match[0]), text)


@given(VALUES)
@example("$(URL)")
@example("eu\n")
def test_parameters_stay_literal(value):
    template = TaskTemplate(**TEMPLATE)
    task = Task("reindex", TaskSettings(template=template, namespace="shop"), template)
    job = build_task_job(task, {"tenant": value})
    [variable] = job["spec"]["template"]["spec"]["containers"][0]["env"]
    assert variable["name"] == "PARAM_TENANT"
    assert expand_variables(variable["value"], {"URL": "secret"}) == value
    variable["value"] = "eu"
    assert job == build_task_job(task, {"tenant": "eu"})
    if template.parameters["tenant"].accepts_value(value):
        assert shlex.quote(value) == value and not value.startswith("-")


@pytest.mark.parametrize(
    ("declaration", "valid_values", "invalid_values", "description"),
    [
        ({"choices": ["eu", "us"]}, ["eu"], ["e", "asia"], "one of eu, us"),
        ({"pattern": "a+|b"}, ["aa", "b"], ["ab", "a" * 256], "one word that matches a+|b"),
        ({"minimum": 2, "maximum": 9}, [2, "9"], [1, 10, "07", "x", 2.0], "a whole number from 2 to 9"),
        ({"maximum": 9}, [0], [-1], "a whole number from 0 to 9"),
        ({"pattern": ".+"}, ["x"], [None], "one word that matches .+"),
    ],
)
def test_a_value_must_have_its_type(declaration, valid_values, invalid_values, description):
    template = TaskTemplate(**TEMPLATE | {"parameters": {"tenant": declaration}})
    for value in valid_values:
        assert template.validate_parameters({"tenant": value}) == {"tenant": str(value)}
    for value in invalid_values:
        with pytest.raises(
            BadInput, match=re.escape(f": it has no parameter sql; tenant must be {description}")
        ):
            template.validate_parameters({"tenant": value, "sql": "x"})


@pytest.mark.parametrize(
    "declaration",
    [
        {},
        {"pattern": "("},
        {"pattern": "a", "maximum": 1},
        {"choices": ["DROP TABLE"]},
        {"maximum": 1, "default": 2},
        {"minimum": -1, "maximum": 1},
    ],
)
def test_a_parameter_needs_one_valid_type(declaration):
    with pytest.raises(ValueError, match="validation error"):
        TaskParameter(**declaration)


@pytest.mark.parametrize(
    "fields",
    [
        {"image": "tools:latest"},
        {"command": []},
        {"command": ["$(PARAM_TENANT)"]},
        {"command": ["sh", "-ec", "$(PARAM_TENANT)"]},
        {"command": ["psql", "DELETE FROM $(PARAM_TENANT)"]},
        {"command": ["reindex", "$(PARAM_OTHER)"]},
        {"deadline_seconds": 3601},
        {"deadline_seconds": 0},
        {"risk": "low"},
        {"memory": "much"},
        {"hostNetwork": True},
    ],
)
def test_an_unsafe_template_is_refused_with_its_file(tmp_path, fields):
    path = tmp_path / "task.yaml"
    path.write_text(yaml.safe_dump(TEMPLATE | fields))
    with pytest.raises(BadInput, match=r"task\.yaml is invalid"):
        load_template_file(path)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_short_file_gets_strict_defaults(tmp_path, encoding):
    path = tmp_path / "task.yaml"
    path.write_text(
        f"description: X\r\nimage: {IMAGE}\r\ncommand: [run]\r\nparameters: {{days: {{maximum: 9, default: 3}}}}",
        encoding,
    )
    template = load_template_file(path)
    assert (template.risk, template.deadline_seconds, template.memory) == ("high", 120, "256Mi")
    assert template.validate_parameters({}) == {"days": "3"}


def test_each_shipped_task_can_be_bound_to_several_servers():
    bindings = {
        f"{server}-{name}": {
            "uses": name,
            "namespace": "shop",
            "secret": "" if name == "helm-rollback" else server,
        }
        for name in get_args(ShippedTaskName)
        for server in ("orders", "stock")
    }
    tasks = ApprovalsSettings(tasks=bindings, task_image=IMAGE).task_catalogue.load_all_tasks()
    assert len({task.account for task in tasks}) == len(bindings)
    with pytest.raises(ValueError, match="need task_image"):
        ApprovalsSettings(tasks=bindings)


@pytest.mark.parametrize(
    ("build_model", "limit"),
    [
        (lambda size: TaskParameter(maximum=1, description="x" * size), 300),
        (lambda size: TaskParameter(choices=["x"] * size), 100),
        (lambda size: TaskParameter(pattern="x" * size), 300),
        (lambda size: TaskTemplate(**TEMPLATE | {"description": "x" * size}), 400),
        (lambda size: TaskTemplate(**TEMPLATE | {"command": ["x"] * size}), 50),
        (
            lambda size: TaskTemplate(
                **TEMPLATE | {"command": ["x"], "parameters": {"x" * size: {"maximum": 1}}}
            ),
            40,
        ),
        (lambda size: ApprovalsSettings(tasks={"x" * size: {"template": TEMPLATE, "namespace": "shop"}}), 40),
    ],
)
def test_names_and_texts_have_limits(build_model, limit):
    build_model(limit)
    with pytest.raises(ValueError, match="validation error"):
        build_model(limit + 1)


def test_a_template_may_reach_its_bounds_and_not_pass_them():
    required_fields = {"description": "a", "image": IMAGE, "command": ["true"]}
    parameter = TaskParameter(minimum=0, maximum=1)
    parameters = {f"size{number}": parameter for number in range(12)}
    assert parameter.description == ""
    assert parameter.accepts_value("-1") is False
    assert TaskParameter(pattern="a").accepts_value("b") is False
    assert TaskTemplate(**required_fields, deadline_seconds=1, memory="1Gi").parameters == {}
    assert TaskTemplate(**required_fields, parameters=parameters).parameters == parameters
    for excess in ({"description": ""}, {"parameters": {**parameters, "more": parameter}}):
        with pytest.raises(ValueError, match=next(iter(excess))):
            TaskTemplate(**required_fields | excess)


def test_a_session_task_without_its_transaction_is_told_where_to_find_it():
    template = load_shipped_template("postgres-end-session", IMAGE)
    with pytest.raises(BadInput) as refusal:
        template.validate_parameters({"session": 0, "connected_at": "2026-01-01T00:00:00Z"})
    assert refusal.value.message == (
        "the task cannot run: session must be a whole number from 1 to 2147483647; "
        "transaction_start is missing (as database_status shows it; none for an idle session)"
    )


@pytest.mark.parametrize(
    ("fields", "pattern"),
    [
        ({"command": [1], "risk": "low"}, r"command\.0: .* string; risk: "),
        ({"image": "tools"}, "file: .*digest"),
    ],
)
def test_each_problem_is_named_with_its_field_or_else_with_the_file(fields, pattern):
    with pytest.raises(ValidationError) as refusal:
        TaskTemplate(**TEMPLATE | fields)
    assert re.match(pattern, describe_validation_error(refusal.value))
