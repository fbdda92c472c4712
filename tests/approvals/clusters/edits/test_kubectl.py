"""A kubectl command in an answer becomes the edit with the same difference."""

import shlex

import pytest

from interlock.agent.llm.commands.catalogue import find_catalogue_action
from interlock.agent.llm.commands.kubectl import parse_kubectl_command
from interlock.core.clusters.objects import KubeObject
from interlock.core.redaction import Redactor
from tests.approvals.clusters.edits.shop import (
    Shop,
)

APP = "spec.template.spec.containers[app]"


def translate_command(shop, kind, line):
    redacted_object, _ = Redactor().clean_value(shop.get_object(kind))
    return find_catalogue_action(
        parse_kubectl_command(shlex.split(f"kubectl -n shop {line}")), KubeObject(redacted_object), None
    )


@pytest.mark.parametrize(
    ("kind", "line", "new_values"),
    [
        ("Deployment", "set env deploy/web POOL=9", {f"{APP}.env[POOL].value": "9"}),
        (
            "Deployment",
            "set env deploy web -c app POOL-",
            {f"{APP}.env[POOL].name": None, f"{APP}.env[POOL].value": None},
        ),
        ("CronJob", "set env cronjob/web POOL=9", {f"spec.jobTemplate.{APP}.env[POOL].value": "9"}),
        ("ConfigMap", "patch cm web -p 'data: {MODE: fast}'", {"data.MODE": "fast"}),
        ("Pool", """patch pool web --type merge -p '{"spec":{"size":2}}'""", {"spec.size": 2}),
        (
            "Service",
            """patch svc web --type=json -p='[{"op":"replace","path":"/spec/ports/0/targetPort","value":81}]'""",
            {"spec.ports[0].targetPort": 81},
        ),
        (
            "Deployment",
            """patch deploy web --type=json -p '[{"op":"add","path":"/spec/template/spec/containers/0/env/-","value":{"name":"A"}}]'""",
            {f"{APP}.env[A].name": "A"},
        ),
        (
            "Deployment",
            """patch deploy web --type=json -p '[{"op":"remove","path":"/spec/template/spec/containers/0/env/0"}]'""",
            {f"{APP}.env[POOL].name": None, f"{APP}.env[POOL].value": None},
        ),
        ("Service", "delete svc web", {"Service[shop/web]": None}),
    ],
)
def test_a_command_becomes_an_edit(kind, line, new_values):
    shop = Shop()
    command = translate_command(shop, kind, line)
    diff = shop.preview_action(command.action, {"cluster": "prod", **command.arguments}).diff
    assert {change.dotted_path: change.after for change in diff.changes} == new_values


@pytest.mark.parametrize(
    "line",
    [
        "set env deploy/web --list",
        "set env deploy/web POOL=$SIZE",
        "set env deploy/web -c other A=1",
        "patch deploy web -p '{'",
        "patch deploy web -p 'a: 2026-01-01'",
        "patch deploy web --type=json -p '[{op: move, path: /a}]'",
        "patch deploy web --dry-run=server -p 'a: b'",
    ],
)
def test_a_command_that_no_edit_expresses_gets_none(line):
    assert translate_command(Shop(), "Deployment", line) is None
