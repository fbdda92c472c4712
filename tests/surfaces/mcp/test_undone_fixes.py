"""A draft or a review tells its reader that it undoes a fix, and changes in no other way."""

import json
import re

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.intake.model import Question
from interlock.core.identity import Principal
from tests.fakes.changing import ANA, BO, DEE
from tests.support.git_files import commit_files
from tests.support.team_records import (
    build_container,
    build_raise,
    forbid_tools,
    mask_ids_and_times,
    open_team,
    render_deployment,
)

pytestmark = pytest.mark.system
PRICES = {"kind": "Deployment", "namespace": "shop", "name": "prices"}


def build_draft(path="deploy/shop/prices.yaml", old="192Mi", new="48Mi"):
    return {"title": "Save memory", "edits": [{"path": path, "old": old, "new": new}]}


def list_remarks(team, **edit):
    text = team.call_tool(ANA, "iac_draft", **build_draft(**edit))
    assert "Draft for" in text, text
    return re.findall("(?m)^remark: (.*)", text)


@pytest.fixture(scope="module")
def fixed_team(tmp_path_factory):
    with open_team(tmp_path_factory.mktemp("team")) as team:
        yield team, *team.raise_memory("shop")


def test_a_draft_that_sets_the_failed_value_gets_a_remark(fixed_team):
    team, incident, change = fixed_team
    (remark,) = list_remarks(team)
    assert remark.startswith(f"This undoes a change from incident {incident.id} (OutOfMemory")
    assert "resources.limits.memory: 192Mi → 48Mi, which failed on " in remark and change.id in remark


@pytest.mark.parametrize(
    "edit",
    [
        {"new": "64Mi"},
        {"new": "480Mi"},
        {"path": "deploy/shop/cart.yaml"},
        {"path": "deploy/vault/prices.yaml"},
        {"old": "cpu: '1'", "new": "cpu: 48Mi"},
    ],
)
def test_another_value_object_or_field_gets_none(fixed_team, edit):
    assert list_remarks(fixed_team[0], **edit) == []


def test_a_review_differs_only_in_its_remark(tmp_path):
    with open_team(tmp_path) as team:
        commit_files(
            team.repository, {"deploy/shop/prices.yaml": render_deployment("shop", "prices", "48Mi")}
        )
        team.raise_memory("shop")
        text = team.call_tool(ANA, "iac_review", revisions="HEAD")
        assert "remark: This undoes" in text
        assert "undoes" not in json.dumps(team.runtime.call_tool("iac_review", {"revisions": "HEAD"}).data)


def test_a_fix_that_did_not_hold_a_replica_count_and_a_hidden_value_are_skipped(tmp_path):
    with open_team(tmp_path) as team:
        team.raise_memory("shop", stage="not_helped")
        assert list_remarks(team) == []
        team.fix_incident("shop", "prices", "scale", {**PRICES, "replicas": 2}, title="Busy")
        assert list_remarks(team, old="replicas: 2", new="replicas: 1") == []
        team.kube.deploy("shop", "cart", **build_container("192Mi", password="heron-4Zt8w1Lm"))
        rollback = {**PRICES, "name": "cart", "revision": 1}
        team.fix_incident("shop", "cart", "rollout-undo", rollback, title="Login")
        path = "deploy/shop/cart.yaml"
        commit_files(
            team.repository,
            {path: render_deployment("shop", "cart", "192Mi").replace("otter-9Xk2v7Qp", "heron-4Zt8w1Lm")},
        )
        assert "remark" not in team.call_tool(ANA, "iac_review", revisions="HEAD")
        commit_files(team.repository, {path: render_deployment("shop", "cart", "48Mi")})
        commit_files(team.repository, {path: render_deployment("shop", "cart", "192Mi")})
        assert "remark: This undoes" in team.call_tool(ANA, "iac_review", revisions="HEAD")


def test_each_step_counts_for_its_own_object(tmp_path):
    cart_raise = {**build_raise("shop", "cart"), "limits": {"cpu": "2"}}
    steps = [
        {"action": "set-resources", "args": args} for args in (cart_raise, build_raise("shop", "prices"))
    ]
    with open_team(tmp_path) as team:
        team.fix_incident("shop", "prices", "steps", {"steps": steps})
        assert len(list_remarks(team)) == 1
        assert list_remarks(team, path="deploy/shop/cart.yaml") == []


def test_each_object_of_an_apply_counts_like_a_step(tmp_path):
    def build_object(name, limits):
        template = {"spec": {"containers": [{"name": "app", "resources": {"limits": limits}}]}}
        metadata = {"name": name, "namespace": "shop"}
        return {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": metadata,
            "spec": {"template": template},
        }

    objects = [build_object("cart", {"memory": "48Mi"}), build_object("prices", {"memory": "192Mi"})]
    with open_team(tmp_path, edits={"open": ["toy/shop"]}) as team:
        team.fix_incident("shop", "prices", "apply", {"objects": objects})
        assert len(list_remarks(team)) == 1
        assert list_remarks(team, path="deploy/shop/cart.yaml") == []


def test_the_default_cluster_is_only_a_guess_for_a_named_environment(tmp_path):
    with open_team(tmp_path, places=["envs/staging/shop"]) as team:
        team.raise_memory("shop")
        path = "envs/staging/shop/prices.yaml"
        assert list_remarks(team, path=path) == []
        commit_files(team.repository, {path: render_deployment("shop", "prices", "48Mi")})
        assert "remark: This undoes" in team.call_tool(ANA, "iac_review", revisions="HEAD", cluster="toy")


def test_a_list_of_toolsets_without_the_teams_records_gets_no_remark(tmp_path):
    with open_team(tmp_path, mcp={"toolsets": ["knowledge"]}) as team:
        team.raise_memory("shop")
        assert list_remarks(team) == []
        assert "Unknown tool" in team.call_tool(ANA, "team_knowledge", workload="prices")


@pytest.mark.parametrize("arguments", [{}, {"revisions": "HEAD.."}, {"change": "HEAD.."}])
def test_a_remote_review_says_whose_work_tree_it_read(fixed_team, arguments):
    assert "never your own work tree" in fixed_team[0].call_tool(ANA, "iac_review", **arguments)


def draft_in_chat(messages, tool_names):
    assert not any("undoes" in str(message.content) for message in messages)
    if "iac_draft" in tool_names and messages[-1].type != "tool":
        return Says(calls=(("iac_draft", build_draft()),))
    return Says("The draft is below.")


def test_two_worlds_give_the_same_to_a_reader_who_may_not_see_the_fix(tmp_path):
    rules = forbid_tools({BO: "past_incidents", DEE: "list_changes"})

    def read_world(stage):
        with open_team(tmp_path / stage, rules, model=lambda: ScriptedModel(script=draft_in_chat)) as team:
            team.raise_memory("shop", stage=stage)
            answers = []
            for audience in ([ANA], [ANA, BO], [ANA, DEE]):
                readers = [Principal(person) for person in audience]
                question = Question(
                    "draft 48Mi for prices",
                    readers[0],
                    channel="C1",
                    list_audience=lambda readers=readers: readers,
                )
                answers.append(list(team.runtime.ask(question))[-1].answer.model_dump(mode="json"))
            assert all(answer["draft"] and "undoes" not in json.dumps(answer["draft"]) for answer in answers)
            assert ("This undoes" in str(answers[0]["notices"])) == (stage == "held")
            drafts = [team.call_tool(person, "iac_draft", **build_draft()) for person in (BO, DEE)]
            return [answer["notices"] for answer in answers[1:]], list(map(mask_ids_and_times, drafts))

    assert read_world("held") == read_world("not_helped")
