"""Which GPUs the nodes have, and which workloads hold them."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.agent.builtin.facts.calls import Fact
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.tools.kubernetes.query import QueryData

QUERY = "kubernetes_query"


@dataclass(frozen=True)
class GpuUse:
    """The GPUs of the cluster: all, those that are free on each node, and how many each workload holds."""

    total: int
    free: dict[str, int]
    holders: Counter[str]
    facts: tuple[Fact, ...]

    @property
    def left(self) -> int:
        """How many are free."""
        return sum(max(count, 0) for count in self.free.values())


def gpu_use(inquiry: Inquiry) -> GpuUse | None:
    """As nodes and running pods tell; None where no node has a GPU or pods cannot be read."""
    some: JsonValue = {"attribute": "gpus", "operator": "at least", "value": 1}
    running: JsonValue = {"attribute": "finished", "operator": "is", "value": False}
    nodes = inquiry.calls.read(QUERY, kind="nodes", where=[some], limit=2000)
    pods = inquiry.calls.read(QUERY, kind="pods", where=[some, running], limit=2000)
    if nodes.error or pods.error:
        return None
    offered, held = (QueryData.model_validate(call.data.raw) for call in (nodes, pods))
    have = {row.name: int(str(row.cells["gpus"])) for row in offered.rows}
    if not have or offered.count > len(offered.rows) or held.count > len(held.rows):
        return None
    free, holders = dict(have), Counter[str]()
    for row in held.rows:
        if (node := str(row.cells.get("node"))) in free:
            free[node] -= int(str(row.cells["gpus"]))
            holders[row.owner or row.name] += int(str(row.cells["gpus"]))
    facts = (*map(nodes.fact, offered.lines[:12]), *map(pods.fact, held.lines[:12]))
    return GpuUse(sum(have.values()), free, holders, facts)
