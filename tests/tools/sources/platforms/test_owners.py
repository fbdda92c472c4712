"""Whose is this, and where do I find them: from Backstage's catalog-info.yaml."""

from __future__ import annotations

import pytest

from evals.runner import opened
from tests.support.database.migrated import migrated
from tests.tools.sources.platforms import incidents

CATALOG = """\
apiVersion: backstage.io/v1alpha1
kind: Component
metadata:
  name: scoring
  annotations:
    pagerduty.com/service-id: PRISK01
    pagerduty.com/integration-key: 0123456789abcdef
  links:
    - url: https://chat.example.com/archives/C01
      title: Slack channel
    - {url: https://grafana.example.com, title: Dashboard}
spec:
  owner: group:default/risk-ml
---
apiVersion: backstage.io/v1alpha1
kind: Resource
metadata:
  name: churn_features
spec:
  owner: growth
---
apiVersion: backstage.io/v1alpha1
kind: Group
metadata:
  name: growth
  annotations:
    slack.com/channel: "#growth-help"
"""


@pytest.fixture(scope="module")
def runtime(tmp_path_factory):
    folder = tmp_path_factory.mktemp("owners")
    (folder / "code").mkdir()
    (folder / "code" / "catalog-info.yaml").write_text(CATALOG.replace("\n", "\r\n"), encoding="utf-8-sig")
    migrated(folder / "state")
    with opened(
        folder, incidents.alias_moved(folder / "replay"), knowledge=[folder / "code"]
    ) as opened_runtime:
        yield opened_runtime


def test_an_object_has_the_team_of_its_entry_and_no_key(runtime):
    text = runtime.call_tool("iac_owner", {"kind": "deployment", "name": "scoring"}).full_text
    assert (
        "scoring belongs to risk-ml; PagerDuty PRISK01, Slack channel https://chat.example.com/archives/C01"
        in text
    )
    assert "0123456789abcdef" not in text and "grafana" not in text


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("scoring", "belongs to risk-ml"),
        ("churn_features", "churn_features belongs to growth; Slack #growth-help"),
        ("growth", "churn_features belongs to growth"),
        ("billing", "none of the 3 entries"),
    ],
)
def test_the_catalog_is_searched_by_name_or_team(runtime, name, expected):
    assert expected in runtime.call_tool("iac_owner", {"kind": "catalog", "name": name}).full_text


@pytest.mark.parametrize(
    ("mistake", "reason"), [("\tname: scoring", "indented with a tab"), ("  nmae: scoring", "metadata.name")]
)
def test_a_descriptor_with_a_mistake_is_named_as_unreadable(tmp_path, mistake, reason):
    (tmp_path / "code").mkdir()
    (tmp_path / "code" / "catalog-info.yaml").write_text(CATALOG.replace("  name: scoring", mistake))
    migrated(tmp_path / "state")
    with opened(tmp_path, knowledge=[tmp_path / "code"]) as runtime:
        text = runtime.call_tool("iac_owner", {"kind": "catalog", "name": "scoring"}).full_text
    assert "catalog-info.yaml is unreadable" in text and reason in text
