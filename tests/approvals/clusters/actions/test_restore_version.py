"""`restore-version` on a real API server, with the content that a request carries."""

import pytest

from interlock.core.errors import BadInput
from tests.support.acting.stage import roll, workload

VERSION = "0123456789abcdef"


def build_args(stage, kind, name, content):
    return stage.named(kind=kind, name=name, version=VERSION, content=content)


def add_config_map(stage):
    metadata = {"name": "settings", "namespace": stage.namespace}
    stage.cluster.apply(
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"POOL": "2", "NEW": "1"}}
    )


def test_a_config_map_gets_exactly_the_data_of_the_version(stage):
    add_config_map(stage)
    args = build_args(stage, "ConfigMap", "settings", {"data": {"POOL": "20"}})
    applied = stage.apply("restore-version", args)
    assert stage.verdict("restore-version", args, applied).state == "verified"
    assert stage.object("configmaps", "settings")["data"] == {"POOL": "20"}


def test_a_workload_gets_the_template_of_the_version(stage):
    name = workload(stage)
    template = stage.object("deployments.apps", name)["spec"]["template"]
    roll(stage, "app:2")
    args = build_args(stage, "Deployment", name, {"spec.template": template})
    applied = stage.apply("restore-version", args)
    assert stage.verdict("restore-version", args, applied).state == "verified"
    assert stage.object("deployments.apps", name)["spec"]["template"] == template


def test_the_approvals_refuse_content_that_a_card_would_not_show_whole(stage):
    add_config_map(stage)
    for content, reason in (
        ({"data": {"DB_PASSWORD": "Tr0ub4dor-horse-staple"}}, "redacted"),
        ({"data": {"MODE": "<secret:password>"}}, "redacted"),
        ({"data": {"FILE": "a line\n" * 5000}}, "too long"),
        ({"data": {}, "metadata.labels": {}}, "consists of data"),
        (None, "consists of data"),
    ):
        with pytest.raises(BadInput, match=reason):
            stage.preview("restore-version", build_args(stage, "ConfigMap", "settings", content))
