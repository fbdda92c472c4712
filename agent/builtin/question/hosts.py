"""The workload that a host name or URL in a question stands for, found through the Ingress that serves it."""

from __future__ import annotations

import re

from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import LIST, MOST, ROLLED_OUT
from interlock.core.clusters.objects import ObjectRef

_ADDRESS = re.compile(
    r"(?<![\w.@-])((?:[a-z0-9-]{1,63}\.){1,8}[a-z]{2,24})(?![\w-])(?::\d{1,5})?(/[\w./-]{0,200})?"
)


def served_at_host(inquiry: Inquiry) -> ObjectRef | None:
    """The workload behind the first address of the question that an Ingress serves; its Service if they differ in name."""
    for address in _ADDRESS.finditer(inquiry.text.lower()):
        host, path = address[1], address[2] or "/"
        for row in inquiry.calls.read(LIST, kind="ingresses", limit=MOST).rows:
            ingress = ObjectRef("Ingress", row.text("namespace"), row.text("name"))
            if host in row.names("hosts") and (name := _backend(inquiry, ingress, host, path)):
                same = [
                    o for o in inquiry.names.objects if (o.namespace, o.name) == (ingress.namespace, name)
                ]
                return next((o for o in same if o.kind in ROLLED_OUT), next(iter(same), ingress))
    return None


def _backend(inquiry: Inquiry, ingress: ObjectRef, host: str, path: str) -> str:
    """The Service of the longest matching path; '' if none matches."""
    routes = [
        (route.text("path").rstrip("/"), route.text("backend", "service", "name"))
        for rule in WorkloadFacts(inquiry, ingress).object.nodes("spec", "rules")
        if rule.text("host") == host
        for route in rule.nodes("http", "paths")
    ]
    matching = [(len(prefix), name) for prefix, name in routes if f"{path}/".startswith(f"{prefix}/")]
    return max(matching)[1] if matching else ""
