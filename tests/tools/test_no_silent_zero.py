"""A misspelt or ambiguous name never gives better news. The tools come from the registry."""

import random

import pytest

from interlock.core.errors import BadInput, InterlockError
from interlock.tools.registry import load_all_tools
from tests.support.statement_checks import list_unsupported_values

NAMESPACES = ("billing", "checkout")
WORKLOAD = "frontend"
TOOLS = {
    name: tool.args.model_fields
    for name, tool in load_all_tools().items()
    if "namespace" in tool.args.model_fields
    and {"kubernetes", "logs"} & set(tool.systems)
    # These need code, a history, a registry or several clusters.
    and not name.startswith(("iac_", "object_", "image_", "fleet_"))
}
NAME_ARGUMENTS = [
    (tool, argument)
    for tool in TOOLS
    for argument in ("name", "workload", "service", "pod")
    if argument in TOOLS[tool]
]


@pytest.fixture
def runner(tree, served, calls, make_object, make_pod):
    tree.objects("", "namespaces", *(make_object("Namespace", name, "") for name in NAMESPACES))
    labels = {"component": WORKLOAD}
    for namespace in NAMESPACES:
        pod = make_pod(f"{WORKLOAD}-0", namespace, {"waiting": {"reason": "CrashLoopBackOff"}})
        owner = {
            "kind": "StatefulSet",
            "name": WORKLOAD,
            "uid": f"uid-StatefulSet-{WORKLOAD}",
            "controller": True,
        }
        pod["metadata"] |= {"labels": labels, "ownerReferences": [owner]}
        template = {"metadata": {"labels": labels}, "spec": pod["spec"]}
        spec = {"replicas": 1, "selector": {"matchLabels": labels}, "template": template}
        workload = make_object("StatefulSet", WORKLOAD, namespace, spec=spec, metadata={"labels": labels})
        event = make_object("Event", "failed", namespace, type="Warning", reason="Failed", message="refused")
        event["involvedObject"] = {"kind": "StatefulSet", "name": WORKLOAD, "namespace": namespace}
        tree.objects(namespace, "pods", pod).objects(namespace, "events", event)
        tree.objects(namespace, "statefulsets.apps", workload).objects(namespace, "deployments.apps")
        tree.log(
            namespace,
            f"{WORKLOAD}-0",
            "api.log",
            f"2026-03-02T11:59:00Z ERROR refused in {namespace}\n".encode(),
        )
    return calls(cluster=served(tree.replay()))


def misspell_name(name, seed):
    position = random.Random(seed).randrange(1, len(name) - 1)
    return f"{name[:position]}q{name[position + 1 :]}"


def read_reply(runner, tool, **arguments):
    """Return all that the caller reads, and whether it is an error."""
    examples = {"kind": "statefulset", "kinds": ["statefulset"], "name": WORKLOAD, "pod": WORKLOAD}
    defaults = {name: examples.get(name, "") for name, field in TOOLS[tool].items() if field.is_required()}
    if "words" in TOOLS[tool]:
        defaults["words"] = ["refused"]
    try:
        evidence = runner.call_tool(tool, defaults | arguments)
    except InterlockError as error:
        return f"{error.message} {error.hint}", True
    return "\n".join([evidence.text, *evidence.limits]), False


@pytest.mark.parametrize("tool", TOOLS)
def test_a_misspelt_namespace_is_refused_or_corrected(runner, tool):
    reply, is_error = read_reply(runner, tool, namespace=misspell_name("checkout", tool))
    assert is_error or "checkout" in reply, reply


@pytest.mark.parametrize(("tool", "argument"), NAME_ARGUMENTS)
def test_a_misspelt_name_is_refused_or_corrected(runner, tool, argument):
    reply, is_error = read_reply(
        runner, tool, namespace="checkout", **{argument: misspell_name(WORKLOAD, tool)}
    )
    assert is_error or WORKLOAD in reply or "no workload is named" in reply, reply


@pytest.mark.parametrize(("tool", "argument"), NAME_ARGUMENTS)
def test_a_name_that_two_namespaces_have_never_stands_for_one_of_them(runner, tool, argument):
    reply, _ = read_reply(runner, tool, **{argument: WORKLOAD})
    assert ("billing" in reply) == ("checkout" in reply), reply


@pytest.mark.parametrize("tool", [tool for tool in TOOLS if tool != "log_search" and "labels" in TOOLS[tool]])
def test_a_misspelt_label_is_corrected(runner, tool):
    reply, _ = read_reply(runner, tool, labels=f"{misspell_name('component', tool)}={WORKLOAD}")
    assert "component" in reply, reply


@pytest.mark.parametrize("attribute", ["gpus", "restarts", "minutes"])
def test_a_misspelt_attribute_is_refused_with_the_choices(runner, attribute):
    typo = misspell_name(attribute, 0)
    for arguments in ({"group_by": typo}, {"order_by": typo}, {"where": [{"attribute": typo, "value": 1}]}):
        with pytest.raises(BadInput) as refusal:
            runner.call_tool("kubernetes_query", {"kind": "pods", **arguments})
        assert attribute in refusal.value.hint
    runner.call_tool("kubernetes_query", {"kind": "pods", "group_by": attribute})


@pytest.mark.parametrize("form", [{}, {"count_by": "time"}, {"patterns": True}])
def test_a_searched_text_supports_only_the_statement_that_it_was_not_found(runner, form):
    search = {"namespace": "checkout", "text": "4711 timeouts to pg-replica-9", **form}
    evidence = runner.call_tool("log_search", search)
    assert list_unsupported_values("It had 4711 timeouts to pg-replica-9.", evidence) == [
        "4711",
        "pg-replica-9",
    ]
    assert not list_unsupported_values("No line mentions pg-replica-9.", evidence)
    evidence = runner.call_tool("log_search", search | {"text": "refused"})
    assert not list_unsupported_values("It logs `refused`.", evidence)


@pytest.mark.parametrize(
    ("name", "status", "is_shown", "state"),
    [
        ("KernelReady", "True", False, "healthy"),
        ("KernelReady", "False", True, "unknown"),
        ("EtcdIsVoter", "True", True, "healthy"),
    ],
)
def test_a_condition_that_no_check_judges_is_shown(
    tree, served, calls, make_object, make_pod, name, status, is_shown, state
):
    ready = {"type": "Ready", "status": "True"}
    node = make_object("Node", "node-1", "", status={"conditions": [ready, {"type": name, "status": status}]})
    pod = make_pod("api-1")
    pod["status"]["conditions"] = [ready]
    tree.objects("", "nodes", node).objects("shop", "pods", pod).log("shop", "api-1", "api.log", b"")
    evidence = calls(cluster=served(tree.replay())).call_tool("diagnose", {"kind": "node", "name": "node-1"})
    assert (name in str(evidence.limits)) == is_shown
    assert evidence.data["verdict"]["state"] == state
