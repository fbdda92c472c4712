"""Finds the workload that a host name or URL stands for, through the Ingress that serves it."""

from __future__ import annotations

import re

from interlock.agent.context.names import ROLLED_OUT
from interlock.agent.context.reader import Reader
from interlock.core.clusters.objects import JsonView, ObjectRef

_ADDRESS = re.compile(
    r"(?<![\w.@-])((?:[a-z0-9-]{1,63}\.){1,8}[a-z]{2,24})(?![\w-])(?::\d{1,5})?(/[\w./-]{0,200})?"
)


def served_at(text: str, read: Reader) -> ObjectRef | None:
    """Return the workload behind the first address that an Ingress serves; its Service where they differ in name."""
    for address in _ADDRESS.finditer(text.lower()):
        host, path = address[1], address[2] or "/"
        for row in read.table("ingresses").rows:
            ingress = ObjectRef("Ingress", row.text("namespace"), row.text("name"))
            if host in row.names("hosts") and (name := _backend(read.get(ingress).fields, host, path)):
                same = [
                    ref
                    for ref in read.names.objects
                    if (ref.namespace, ref.name) == (ingress.namespace, name)
                ]
                return next((ref for ref in same if ref.kind in ROLLED_OUT), next(iter(same), ingress))
    return None


def _backend(ingress: JsonView, host: str, path: str) -> str:
    """Return the Service of the longest matching path; '' if none matches."""
    routes = [
        (route.text("path").rstrip("/"), route.text("backend", "service", "name"))
        for rule in ingress.nodes("spec", "rules")
        if rule.text("host") == host
        for route in rule.nodes("http", "paths")
    ]
    matching = [(len(prefix), name) for prefix, name in routes if f"{path}/".startswith(f"{prefix}/")]
    return max(matching)[1] if matching else ""
