"""Every read tool gives the same evidence from a real cluster and from the recording of it."""

from __future__ import annotations

import json
import re
from difflib import unified_diff
from typing import Any

import pytest

from interlock.core.clusters.reader import ClusterReader
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.tools.analysis.fleet.report import FLEET_TOOLS
from interlock.tools.registry import ToolRunner, load_all_tools
from tests.fakes.recording_proxy import RecordingProxy
from tests.system.live.arguments import ARGUMENTS, NO_CLUSTER
from tests.system.live.conftest import MakeToolRunner
from tests.system.live.reads import objections
from tests.system.live.stage import Stage

# An evidence has its own id and handle, and counts what was hidden on the way to it. A recording was redacted when it was
# made, with all of an object or log in sight: what stands for a secret may have another kind and number there.
MAY_DIFFER = ("id", "handle", "redactions")
HIDDEN = re.compile(r"<secret:[a-z0-9-]+#\d+")
SERVER_AGE = re.compile(r"\b(?:\d+[smhd])+\b *")
"""A live server prints ages by its own clock, which runs on after the recording."""
EVIDENCE_ID = re.compile(r"\bev_[0-9a-f]{16}\b")


def test_every_tool_that_reads_a_cluster_is_compared() -> None:
    left_out = {name for name, tool in load_all_tools().items() if set(tool.systems) <= set(NO_CLUSTER)}
    left_out |= set(FLEET_TOOLS)  # they need several clusters
    assert set(load_all_tools()) - left_out == set(ARGUMENTS)


@pytest.mark.cluster
@pytest.mark.xdist_group("live")
@pytest.mark.matrix
@pytest.mark.parametrize("tool", sorted(ARGUMENTS))
def test_a_tool_gives_the_same_evidence_live_and_recorded(
    tool: str,
    stage: Stage,
    live: ClusterReader,
    replayed: ClusterReader,
    make_runner: MakeToolRunner,
    proxy: RecordingProxy,
) -> None:
    differing, before = "", len(proxy.asked)
    for args in stage.filled(ARGUMENTS[tool]):
        one, other = _said(make_runner(live), tool, args), _said(make_runner(replayed), tool, args)
        difference = "\n".join(unified_diff(one, other, "live", "recorded", lineterm="", n=1))
        differing += f"\n{tool} {args}\n{difference}" if difference else ""
    assert not differing, differing
    assert proxy.asked[before:], "nothing was read"
    assert not objections(proxy, before)


def _said(calls: ToolRunner, tool: str, args: dict[str, Any]) -> list[str]:
    try:
        found = calls.call_tool(tool, args)
    except InterlockError as error:
        return [f"{type(error).__name__}: {error.message}", error.hint or ""]
    return _lines(found)


def _lines(found: Evidence) -> list[str]:
    """Everything of it but what may differ, a line each; ids of other evidence by the order in which they come."""
    fields = {name: value for name, value in vars(found).items() if name not in MAY_DIFFER}
    fields["locators"] = [locator.model_dump(mode="json") for locator in found.locators]
    text = json.dumps(fields, indent=1, default=str, ensure_ascii=False)
    text = HIDDEN.sub("<secret>", text)
    if found.tool == "kubernetes_list":
        text = SERVER_AGE.sub("<age>", text)
    names: dict[str, str] = {}
    return EVIDENCE_ID.sub(lambda m: names.setdefault(m[0], f"evidence-{len(names)}"), text).splitlines()
