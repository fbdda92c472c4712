"""A card shows the unchanged fields that give a change its meaning, and none of their secrets."""

import pytest

from interlock.core.assessment.related_fields import MAX_LINES, list_related_lines
from interlock.core.errors import PolicyDenied
from tests.approvals.clusters.edits.shop import PASSWORD
from tests.approvals.tasks.gate import build_step
from tests.core.assessment.objects import build_object, build_workload, patch_object
from tests.support.change_routes import Effect, build_edit, open_gate, request_as_draft
from tests.support.gate.world import HEADER, PEOPLE, RULES

COMMAND = {"command": ["sh", "-c", "rm -r /data/${AREA}"]}
PRUNER = build_workload("CronJob", container={**COMMAND, "env": [{"name": "AREA", "value": "scratch"}]})


def test_an_edit_and_a_draft_show_the_command_that_uses_a_removed_variable():
    after = build_workload("CronJob", container=COMMAND)
    with open_gate(PRUNER) as gate:
        edit = gate.request_action(build_edit(PRUNER, after))
    for change in (edit, request_as_draft(Effect(PRUNER, after))):
        assert change.card.related == (
            "CronJob api containers[app]: command: … rm -r /data/${AREA}; name: app",
        )
        assert change.card.related[0] in change.card.render_text()


def test_a_resized_workload_shows_its_settings_without_their_secrets():
    variables = [{"name": "POOL", "value": "40"}, {"name": "DB_PASSWORD", "value": PASSWORD}]
    container = {
        "args": ["--quorum=3", "--password", PASSWORD[::-1]],
        "env": variables,
        "envFrom": [{"configMapRef": {"name": "jvm"}}],
    }
    settings = build_object("ConfigMap", "jvm", data={"JAVA_OPTS": "-Xmx3g", "API_TOKEN": PASSWORD.upper()})
    with open_gate(build_workload(container=container), settings) as gate:
        (line,) = gate.request_action(
            build_step("scale", kind="Deployment", name="api", replicas=2)
        ).card.related
    assert all(text in line for text in ("--quorum=3", "POOL=40", "JAVA_OPTS=-Xmx3g"))
    assert not any(secret in line for secret in (PASSWORD, PASSWORD[::-1], PASSWORD.upper()))


def test_a_value_that_another_step_changes_is_not_called_unchanged():
    settings = build_object("ConfigMap", "jvm", data={"JAVA_OPTS": "-Xmx3g"})
    container = {"args": ["--quorum=3"], "envFrom": [{"configMapRef": {"name": "jvm"}}]}
    edit = build_edit(settings, patch_object(settings, data={"JAVA_OPTS": "-Xmx1g"}))
    with open_gate(build_workload(container=container), settings) as gate:
        card = gate.request_steps(edit, build_step("scale", kind="Deployment", name="api", replicas=2)).card
    assert "--quorum=3" in "".join(card.related)
    assert "-Xmx3g" not in "".join(card.related)


def test_a_deleted_config_map_names_the_workload_that_silently_loses_it():
    rules = build_object("ConfigMap", "rules", data={"a": "b"})
    reader = build_workload(container={"envFrom": [{"configMapRef": {"name": "rules", "optional": True}}]})
    with open_gate(reader, rules) as gate:
        card = gate.request_action(build_edit(rules, None)).card
    assert card.warnings[0] == "Deletes the ConfigMap rules, so api will run without it."
    assert card.related == (
        "Deployment api containers[app].envFrom[0].configMapRef: name: rules; optional: true",
    )


def test_a_restart_has_no_related_fields_and_many_are_counted():
    workloads = [
        build_workload(name=f"user-{number}", container={"args": [f"--mode=mode-{number}"]})
        for number in range(9)
    ]
    modes = build_object("ConfigMap", "modes", data={f"key{number}": f"mode-{number}" for number in range(9)})
    with open_gate(*workloads, modes) as gate:
        assert (
            gate.request_action(build_step("rollout-restart", kind="Deployment", name="user-1")).card.related
            == ()
        )
        card = gate.request_action(
            build_edit(modes, patch_object(modes, data=dict.fromkeys(modes["data"], "off")))
        ).card
    assert card.related[MAX_LINES:] == ("and 3 more",)


def test_a_word_that_stands_everywhere_or_within_another_word_is_not_shown():
    neighbours = {f"rule.{number}": {"group": "ml-prod", "owner": "teamwork"} for number in range(9)}
    assert (
        list_related_lines(neighbours, neighbours | {"rule.new": {"group": "ml-prod", "owner": "team"}}) == []
    )


def test_an_edit_of_a_long_text_shows_the_keys_around_it():
    lines = [f"key{number} = text" for number in range(1, 21)]
    before = {"data": {"file": "\n".join(lines)}}
    after = {"data": {"file": "\n".join(lines).replace("key10 = text", "edited")}}
    (line,) = list_related_lines({"ConfigMap a": before}, {"ConfigMap a": after})
    assert line.startswith("ConfigMap a data.file will read, from line 6: key6 = … ⏎")
    assert line.endswith("key9 = … ⏎ edited ⏎ key11 = … ⏎ key12 = … ⏎ key13 = … ⏎ key14 = …")


def test_an_edit_of_nested_rules_shows_the_blocks_around_it():
    text = "allow 10.4.0.0/16;\ndeny all;\nlocation /in/ {\n  proxy_pass http://a;\n}"
    after = {"data": {"file": text.replace("location", "gzip on;\nlocation")}}
    (line,) = list_related_lines({"a": {"data": {"file": text}}}, {"a": after})
    assert line.endswith("allow … ⏎ deny all; ⏎ gzip on; ⏎ location /in/ { ⏎ … ⏎ }")


@pytest.mark.parametrize(
    ("command", "quote"),
    [
        ("kubectl delete deployments -l budget=gold", "… delete … -l budget=gold"),
        ("backup --selector=class=gold --keep=14", "backup --selector=class=gold …"),
        ("proxy --upstream=http://gold:5000", "… --upstream=…gold…"),
        ("tier = gold # or silver", "tier = gold …"),
    ],
)
def test_a_match_is_quoted_with_its_flag_and_what_is_done_to_it(command, quote):
    job = {"job": {"run": command}}
    lines = list_related_lines(job | {"a": {"tier": "gold"}}, job | {"a": {"tier": "iron"}})
    assert lines == [f"job: run: {quote}"]


def test_an_emptied_variable_shows_the_command_that_uses_it():
    before, after = (
        build_workload(container={**COMMAND, "env": [{"name": "AREA", "value": value}]})
        for value in ("scratch", "")
    )
    assert list_related_lines({"api": before}, {"api": after}) == [
        "api containers[app]: command: … rm -r /data/${AREA}; name: app"
    ]


@pytest.mark.parametrize(
    ("use", "quote"),
    [("$AREA", "$AREA"), ("${AREA-scratch}", "${AREA-…}"), ("$AREA.bak", "$AREA…"), ("$(AREA)", "$(AREA)")],
)
def test_a_variable_is_found_in_each_form_of_expansion(use, quote):
    before = build_workload(container={"args": [use], "env": [{"name": "AREA", "value": "x"}]})
    after = build_workload(container={"args": [use]})
    assert list_related_lines({"api": before}, {"api": after}) == [
        f"api containers[app]: args: {quote}; name: app"
    ]


def test_only_readers_of_a_namespace_see_its_neighbours():
    ban = '@id("no-shop") forbid(principal, action == Interlock::Action::"read", resource) when { context.namespace == "shop" };'
    with open_gate(build_workload(container={"args": ["--quorum=3"]})) as gate:
        gate.board.workload(namespace="open")
        gate.bundle(HEADER, RULES + ban)
        gate.restart(PEOPLE)
        scaling = build_step("scale", kind="Deployment", name="api", replicas=2)
        single_change = gate.request_action(scaling)
        assert (single_change.state, single_change.card.related, single_change.card.findings) == (
            "PROPOSED",
            (),
            (),
        )
        assert gate.change_client.get_redacted_change(single_change.id).card.related
        steps = gate.request_steps(
            scaling, build_step("scale", "open", kind="Deployment", name="web", replicas=2)
        )
        assert steps.namespaces == ["", "shop", "open"]
        with pytest.raises(PolicyDenied, match="no-shop"):
            gate.change_client.get(gate.who("ben"), steps.id)
        assert gate.change_client.list_visible_changes(gate.who("ben")) == []
