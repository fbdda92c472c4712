"""Reads the first evidence for a question that reports no incident: the objects that it names, and the best code."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.agent.context.names import CONTROLLER_KINDS
from interlock.agent.context.reader import Reader
from interlock.agent.question.frames import Frame
from interlock.agent.question.words import parse_word_set, tokenize_text
from interlock.tools.tool import ToolCall

_MAX_OBJECTS = 2
_MAX_ROWS = 40
_MAX_PAGES = 3
_MAX_MAP_ROWS = 70
_LISTED_KINDS = parse_word_set("""
    configmaps cronjobs daemonsets deployments hpas ingresses jobs namespaces nodes pods pvcs services statefulsets
""")


def plan_cluster_reads(reader: Reader, question: str, frame: Frame) -> Iterator[ToolCall]:
    """Yield the reads of the kinds, the workloads or the namespace that the question names."""
    mentions = reader.names.find_object_mentions(question)
    named_objects = dict.fromkeys(mention.objects[0] for mention in mentions if mention.is_exact)
    workloads = [ref for ref in named_objects if ref.kind in CONTROLLER_KINDS]
    namespaces = {ref.name for ref in named_objects if ref.kind == "Namespace"}
    namespace = namespaces.pop() if len(namespaces) == 1 else ""
    kinds = sorted(_LISTED_KINDS.intersection(tokenize_text(question))) if frame == "inventory" else []
    if namespace and not kinds and not workloads:
        kinds = ["pods"]
    for kind in kinds[:_MAX_OBJECTS]:
        yield ToolCall.from_arguments("kubernetes_list", kind=kind, namespace=namespace, limit=_MAX_ROWS)
    for workload in workloads[:_MAX_OBJECTS]:
        yield ToolCall.from_arguments(
            "kubernetes_get", kind=workload.kind.lower(), name=workload.name, namespace=workload.namespace
        )


def plan_code_reads(question: str, frame: Frame) -> Iterator[ToolCall]:
    """Yield a map of the repositories, and a search of the code."""
    if frame in ("incident", "inventory"):
        return
    if frame != "open":
        yield ToolCall.from_arguments("iac_grep", limit=_MAX_MAP_ROWS)
    if frame != "how_to":
        yield ToolCall.from_arguments("iac_search", query=question, limit=_MAX_PAGES)
