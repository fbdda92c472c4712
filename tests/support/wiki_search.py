"""Indexes a wiki, and searches it as one reader."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from interlock.core.identity import Principal
from interlock.core.policy import LocalReadPolicy
from interlock.tools.knowledge.factory import build_knowledge_sources
from interlock.tools.knowledge.library import KnowledgeBase, KnowledgeOptions
from interlock.tools.knowledge.settings import KnowledgeSettings

POLICY = LocalReadPolicy()
BEN = Principal("local:ben")
Open = Callable[[], KnowledgeBase]


def build_wiki_opener(cache: Path, reader: str, settings: dict[str, str], secret: str) -> Open:
    source = {"reader": reader, "settings": settings, "secrets": {secret: "WIKI_TOKEN"}, "everyone": True}
    section = KnowledgeSettings.model_validate({"sources": [source]})
    means = KnowledgeOptions(str, "t", cache)
    return lambda: KnowledgeBase(build_knowledge_sources(section), means=means, use_shipped_runbooks=False)


def find_texts(library: KnowledgeBase, query: str, reader: Principal = BEN) -> str:
    return "\n".join(hit.text for hit in library.seen_by(POLICY, reader).find(query)[0])
