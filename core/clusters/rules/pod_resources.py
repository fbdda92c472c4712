"""Computes a pod's effective requests and limits, as the scheduler and quotas count them.

A spec holds what is wanted. While a resize waits, the status holds what is in force.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from decimal import Decimal

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.formats.json_view import JsonView

_POD_LEVEL_RESOURCES = ("cpu", "memory", "hugepages-")


def get_container_amount(container: JsonView, name: str) -> str:
    """Return an amount such as `requests.cpu` as written, or ''. A missing request equals the limit."""
    section, _, resource = name.partition(".")
    resources = container.get_child("resources")
    return resources.get_text(section, resource) or resources.get_text("limits", resource)


def get_limit_in_force(spec: JsonView, status: JsonView, resource: str) -> str:
    """Return the limit that a container or a pod runs with, or ''. Old clusters report none in the status."""
    return (status.get_child("resources") or spec.get_child("resources")).get_text("limits", resource)


def describe_waiting_resize(pod: KubeObject, wanted_amount: str) -> str:
    """Return a clause about a resize that is not in force yet, with the kubelet's reason."""
    condition = pod.get_condition("PodResizePending") or pod.get_condition("PodResizeInProgress")
    reason = condition.get_text("reason") or pod.get_text("status", "resize")
    explanation = ": ".join(filter(None, (reason, condition.get_text("message"))))
    return f"its resize to {wanted_amount} waits" + (f" ({explanation})" if explanation else "")


def list_pod_amounts(
    pod_spec: JsonView, name: str, find_default: Callable[[], str] = lambda: ""
) -> list[str]:
    """Return the quantities that add up to a pod's amount, such as `requests.cpu`, as they are written.

    `find_default` gives the amount of a container that sets none.
    """
    section, _, resource = name.partition(".")
    amounts = _list_peak_amounts(pod_spec, name, find_default)
    pod_amount = get_container_amount(pod_spec, name) if resource.startswith(_POD_LEVEL_RESOURCES) else ""
    # The pod's limit stands for its request only if no container requests the resource.
    if pod_amount and (pod_spec.get_text("resources", section, resource) or not amounts):
        amounts = [pod_amount]
    overhead = pod_spec.get_text("overhead", resource)
    if overhead and (amounts or section == "requests"):  # a pod without a limit stays unlimited
        amounts.append(overhead)
    return amounts


def sum_pod_amount(pod_spec: JsonView, name: str, find_default: Callable[[], str] = lambda: "") -> Decimal:
    return _sum_quantities(list_pod_amounts(pod_spec, name, find_default))


def _list_peak_amounts(pod_spec: JsonView, name: str, find_default: Callable[[], str]) -> list[str]:
    """Return the amounts of the containers that run together in the pod's most demanding phase.

    An init container runs beside the sidecars that are listed before it.
    """
    sidecar_amounts: list[str] = []
    init_phases: list[list[str]] = []
    for container in pod_spec.get_children("initContainers"):
        amount = get_container_amount(container, name) or find_default()
        if container.get_text("restartPolicy") == "Always":
            sidecar_amounts.append(amount)
        else:
            init_phases.append([*sidecar_amounts, amount])
    containers = pod_spec.get_children("containers")
    main_amounts = [get_container_amount(container, name) or find_default() for container in containers]
    peak_amounts = max([main_amounts + sidecar_amounts, *init_phases], key=_sum_quantities)
    return [amount for amount in peak_amounts if amount]


def _sum_quantities(quantities: Iterable[str]) -> Decimal:
    return sum((parse_quantity(quantity) or Decimal(0) for quantity in quantities), Decimal(0))
