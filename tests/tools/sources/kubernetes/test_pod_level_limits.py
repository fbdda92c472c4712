"""A limit of the whole pod counts for each of its containers."""

from __future__ import annotations


def test_a_pod_with_its_own_limit_is_not_listed_as_unlimited(tree, served, calls, make_pod):
    limited, loose = make_pod("budget"), make_pod("loose")
    for pod in (limited, loose):
        pod["spec"]["containers"] = [{"name": "api"}]
    limited["spec"]["resources"] = {"limits": {"memory": "4Gi"}}
    door = calls(cluster=served(tree.objects("shop", "pods", limited, loose).replay()))
    condition = {"attribute": "missing", "operator": "is", "value": "memory limit"}
    text = door.call_tool("kubernetes_query", {"kind": "pods", "where": [condition]}).text
    assert "loose" in text
    assert "budget" not in text
    facts = door.call_tool("kubernetes_facts", {"name": "budget", "kind": "pods"}).text
    assert "memory limit of container api is 4Gi, shared by the whole pod" in facts
