"""The tools read unusual arguments, objects and logs correctly."""

from __future__ import annotations

import pytest
from pydantic import ValidationError

from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import Unreachable
from interlock.core.formats.json_view import JsonView
from interlock.surfaces.cli.tool_arguments import parse_tool_arguments
from interlock.tools.analysis.changes.recent import _build_changes_result
from interlock.tools.analysis.relations.owners import _find_controller_reference
from interlock.tools.sources.kubernetes.select import Condition
from interlock.tools.sources.logs.kinds.victorialogs import VictoriaStore
from interlock.tools.sources.logs.settings import LogSourceSettings
from interlock.tools.sources.metrics.alerts import _describe_silence
from tests.fakes.http_service import Reply, served


@pytest.mark.parametrize("value", ["", "many"])
def test_a_comparison_without_a_number_is_refused(value):
    with pytest.raises(ValidationError, match="needs a number"):
        Condition(attribute="restarts", operator="at least", value=value)


def test_a_victorialogs_entry_without_a_time_is_a_broken_answer():
    with served(lambda _: Reply.of({"_msg": "hello"}, connection="close")) as url:
        store = VictoriaStore("main", LogSourceSettings(kind="victorialogs", url=url), {})
        with pytest.raises(Unreachable, match="no valid _time"):
            store._fetch_timed_lines({"query": "*"})


def test_an_argument_with_a_leading_zero_is_not_octal():
    assert parse_tool_arguments(("name=010", "tail=10", "previous=true"), {}) == {
        "name": "010",
        "tail": 10,
        "previous": True,
    }


def test_the_locator_of_recent_changes_has_the_whole_time():
    query = "changes of any kind since 2026-04-18T10:50:00Z"
    assert _build_changes_result(f"{query}: 0", [], [], []).locators[0].query == query


def test_the_controller_comes_before_a_custom_owner_that_is_listed_first():
    owners = [
        {"apiVersion": "example.com/v1", "kind": "Tenant"},
        {"apiVersion": "apps/v1", "kind": "ReplicaSet", "controller": True},
    ]
    assert (
        _find_controller_reference(KubeObject({"metadata": {"ownerReferences": owners}})).get_text("kind")
        == "ReplicaSet"
    )


def test_the_local_end_of_a_silence_is_shown_in_utc():
    silence = JsonView(
        {"createdBy": "ana", "endsAt": "2026-04-18T11:50:00.123456789+01:00", "comment": "upgrade"}
    )
    assert _describe_silence(silence) == "by ana until 2026-04-18T10:50:00Z: upgrade"
