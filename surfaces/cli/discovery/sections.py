"""Turns discovered stores and Git hosts into sections of the settings."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping

import yaml
from pydantic import JsonValue

from interlock.core.formats.mappings import merge_mappings
from interlock.surfaces.cli.discovery.search import DiscoveredSources
from interlock.surfaces.cli.discovery.stores import DiscoveredStore


def build_store_sections(stores: Iterable[DiscoveredStore], *, for_chart: bool) -> dict[str, JsonValue]:
    """Return the sections for these stores. A pod connects directly, and a laptop through the service proxy."""
    sections: dict[str, JsonValue] = {}
    counts: Counter[str] = Counter()
    for store in stores:
        kind = store.kind
        counts[kind.name] += 1
        name = f"{kind.name}-{counts[kind.name]}".removesuffix("-1")
        entry: dict[str, JsonValue] = {"url": store.url}
        if kind.section != "metrics":
            entry["kind"] = kind.name
        if kind.section != "logs":
            entry["cluster"] = store.cluster
        if store.tenant:
            entry["tenant"] = store.tenant
        if for_chart:
            entry["plain_http"] = True
        else:
            entry["via_cluster"] = store.cluster
        sections = merge_mappings(sections, {kind.section: {kind.group: {name: entry}}})
    return sections


def render_source_sections(sources: DiscoveredSources, environment: Mapping[str, str]) -> Iterator[str]:
    """Yield the lines of a laptop's settings. A source that cannot be used yet becomes a comment."""
    sections = build_store_sections([store for store in sources.stores if not store.problem], for_chart=False)
    for forge in sources.forges:
        entry = forge.build_entry() | {"secret_variable": forge.token_variable}
        section: dict[str, JsonValue] = {"platforms": {"sources": {forge.name: entry}}}
        if environment.get(forge.token_variable):
            sections = merge_mappings(sections, section)
        else:
            yield f"# With a token for {forge.origin} in {forge.token_variable}, add:"
            yield f"# platforms: {json.dumps(section['platforms'])}"
    yield from render_failed_stores(sources.stores, for_chart=False)
    if sections:
        yield "# Sources found in the cluster (`interlock manual connect/connection-options`)."
        yield render_yaml(sections).rstrip()


def render_failed_stores(stores: Iterable[DiscoveredStore], *, for_chart: bool) -> Iterator[str]:
    """Yield the settings of the stores that failed their test, as comments."""
    sections = build_store_sections([store for store in stores if store.problem], for_chart=for_chart)
    if sections:
        yield "# These stores failed their test. They may need a tenant or a login:"
        document = {"settings": sections} if for_chart else sections
        yield from (f"# {line}" for line in render_yaml(document).splitlines())


def render_yaml(document: Mapping[str, object]) -> str:
    return yaml.safe_dump(document, sort_keys=False, default_flow_style=None, width=160)
