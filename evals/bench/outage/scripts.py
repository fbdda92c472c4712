"""What people ask, and which tools the model calls for each question."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

CLUSTER = "big"
ANSWER_MARK = "Proceed calmly."
"""Begins each answer of the model. An apology or the fixed report lacks it."""
Call = tuple[str, dict[str, Any]]


@dataclass(frozen=True)
class Trouble:
    """A Deployment whose pods are killed, because its last rollout cut the memory limit."""

    namespace: str
    name: str
    memory_limit: str


@dataclass(frozen=True)
class Script:
    """A question and the model's calls, one a round.

    Attributes:
        subject: what the model passes to `investigate` before these calls, if that tool is offered.
        cause: the text that the diagnosis must show to the model.
        min_call_seconds: keeps the question running when the model is unpaced.
    """

    kind: str
    text: str
    calls: tuple[Call, ...] = ()
    answer_tokens: int = 250
    subject: str | None = None
    cause: str = ""
    min_call_seconds: float = 0


def build_incident_script(trouble: Trouble) -> Script:
    place = {"namespace": trouble.namespace}
    calls = (
        ("kubernetes_get", {"kind": "deployment", "name": trouble.name, **place}),
        ("kubernetes_events", place),
        ("kubernetes_list", {"kind": "pods", **place}),
    )
    text = f"why is {trouble.name} failing?"
    return Script("incident", text, calls, subject=trouble.name, cause=trouble.memory_limit)


def build_scale_request(namespace: str, name: str) -> dict[str, Any]:
    arguments = {"namespace": namespace, "kind": "Deployment", "name": name, "replicas": 12}
    return {"action": "scale", "args": arguments, "reason": "more traffic"}


def build_change_script(namespace: str, name: str) -> Script:
    request = ("request_change", build_scale_request(namespace, name))
    return Script("change", f"scale {name} in {namespace} to 12", (request,))


_TROUBLED_NAMES = ("basket", "catalog", "coupons", "invoices", "loyalty", "mailer", "ratings", "refunds", "shipping", "wishlist")  # fmt: skip
TROUBLES = tuple(
    Trouble(f"team-{number}", name, f"{136 + 8 * number}Mi") for number, name in enumerate(_TROUBLED_NAMES)
)
SYMPTOMS = (
    "failing",
    "requests fail with errors",
    "customers cannot pay",
    "service is down",
    "pods keep crashing",
    "reported as failing, start unknown",
    "unavailable for users",
    "errors, possible outage",
    "not working",
    "payments do not go through",
    "unhealthy, cause unknown",
)
_FURTHER_READS = tuple(
    ("kubernetes_list", {"kind": kind, "namespace": "storefront"})
    for kind in ("replicasets", "services", "configmaps", "deployments", "endpoints")
)

INCIDENT = build_incident_script(Trouble("storefront", "checkout", "128Mi"))
VAGUE = replace(INCIDENT, kind="vague", text="is something down? customers cannot pay", subject="")
ALERT = replace(INCIDENT, kind="alert", text="", subject=None)
THANKS = Script("thanks", "thanks!", answer_tokens=10)
GENERAL = Script(
    "general", "what is the difference between a liveness and a readiness probe?", answer_tokens=150
)
HOW_TO = Script("how-to", "how do I renew an expiring certificate?", answer_tokens=300)
LOOK_UP = Script(
    "look-up", "which image does checkout in storefront run?", INCIDENT.calls[:1], answer_tokens=30
)
LONG = Script("long", "which version of checkout runs in storefront?", INCIDENT.calls + _FURTHER_READS)
MIX = (INCIDENT, VAGUE, INCIDENT, LOOK_UP, INCIDENT, HOW_TO, VAGUE, INCIDENT, LOOK_UP, GENERAL)


def list_mixed_scripts(count: int) -> list[Script]:
    return [MIX[number % len(MIX)] for number in range(count)]
